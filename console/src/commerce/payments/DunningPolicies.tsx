import { ActionIcon, Button, Group } from "@mantine/core";
import { BellRing, Plus, Trash2 } from "lucide-react";
import { type Schemas, api, useAll } from "../../api";
import { amountError, nameError } from "../../customers/account";
import { type FormState, MoneyField, NumberField, SelectField, SwitchField, formatMoney, plural } from "../../kit";
import { ResourceTable } from "../../system/ResourceTable";
import { NameField, toOptions } from "../fields";

type Policy = Schemas["DunningPolicy"];

const PATH = "/v1/dunning-policies/{key}";
const STEPS_MAX = 10;
const ACTIONS = { remind: "Send a reminder", restrict: "Restrict outbound calls", suspend: "Suspend all calls" };
const USUAL_STEPS: Policy["steps"] = [
  { after_days: 3, action: "remind" },
  { after_days: 14, action: "restrict" },
  { after_days: 30, action: "suspend" },
];

function Steps({ form }: { form: FormState<Policy> }) {
  const { steps = [] } = form.values;
  const add = () =>
    form.set("steps", [...steps, { after_days: (steps.at(-1)?.after_days ?? 0) + 7, action: "remind" }]);
  const remove = (index: number) =>
    form.set(
      "steps",
      steps.filter((_, at) => at !== index),
    );
  return (
    <>
      {steps.map((_, index) => (
        <Group key={index} role="group" aria-label={`Step ${index + 1}`} gap="xs" align="flex-start" wrap="nowrap">
          <NumberField name={`steps.${index}.after_days`} label="Days overdue" required w={120} />
          <div style={{ flex: 1 }}>
            <SelectField name={`steps.${index}.action`} label="Action" options={toOptions(ACTIONS)} required />
          </div>
          <ActionIcon variant="default" size="input-sm" mt={25} aria-label="Remove step" onClick={() => remove(index)}>
            <Trash2 size={16} />
          </ActionIcon>
        </Group>
      ))}
      <Group>
        <Button variant="default" leftSection={<Plus size={16} />} disabled={steps.length >= STEPS_MAX} onClick={add}>
          Add step
        </Button>
      </Group>
    </>
  );
}

const stepsOf = ({ steps = [] }: Policy) =>
  steps.map(({ after_days: days, action }, index) => (
    <div key={index}>
      {plural(days, "day")} overdue: {ACTIONS[action]}
    </div>
  ));

function save(policy: Policy, isNew: boolean) {
  const steps = [...(policy.steps ?? [])].sort((a, b) => a.after_days - b.after_days);
  return (isNew ? api.create : api.put)(PATH, { path: { key: policy.name ?? "" }, body: { ...policy, steps } });
}

export function DunningPolicies() {
  const hasDefault = useAll("/v1/dunning-policies").data?.some(({ name }) => name === "default");
  return (
    <ResourceTable<Policy>
      list="/v1/dunning-policies"
      label="Dunning policies"
      noun="dunning policy"
      description="Each step sends an e-mail. Payment lifts a restriction at once, and emergency calls always work."
      icon={BellRing}
      keyOf={(policy) => policy.name}
      columns={[
        { header: "Name", sort: "name", cell: (policy) => policy.name },
        { header: "Steps", cell: stepsOf },
        { header: "Tolerance", align: "right", secondary: true, cell: (one) => formatMoney(one.tolerance, undefined) },
      ]}
      blank={{ name: hasDefault ? undefined : "default", steps: USUAL_STEPS }}
      validate={({ name, tolerance }, saved) => ({
        name: !saved && nameError(name),
        tolerance: amountError(tolerance),
      })}
      save={save}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Without a policy, an overdue invoice has no consequences."
      removal="A policy that a customer's invoice settings name cannot be deleted."
      fields={(_, isNew, form) => (
        <>
          {isNew && (
            <NameField example="strict" description="The policy “default” applies to customers without another." />
          )}
          <Steps form={form} />
          <MoneyField
            name="tolerance"
            label="Tolerance"
            description="No step is taken while at most this amount is overdue, in the customer's currency."
          />
          {form.values.name === "default" && (
            <SwitchField
              name="on_balance"
              label="Also for customers without invoices"
              description="The days count from when the balance goes beyond the credit limit."
            />
          )}
        </>
      )}
    />
  );
}
