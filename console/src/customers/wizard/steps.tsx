// The wizard's steps between the company and the review.

import { ActionIcon, Button, Group, Switch } from "@mantine/core";
import { Plus, Trash2 } from "lucide-react";
import { useAll, useSession } from "../../api";
import { t } from "../../i18n";
import { FieldRow, type FormState, MoneyField, PickerField, Section, SelectField, TextField } from "../../kit";
import { formatPhone } from "../../kit";
import { DialRuleFields } from "../fields/DialRuleFields";
import { InvoiceFields } from "../fields/InvoiceFields";
import { PricingFields } from "../fields/PricingFields";
import { NoIssuerWarning, useBlankAccount } from "./invoicing";
import { type Answers, extensionPart } from "./values";

interface StepProps {
  form: FormState<Answers>;
}

export function BillingStep({ form }: StepProps) {
  const { account, currency, created } = form.values;
  const isOperator = useSession().role === "operator";
  const blankAccount = useBlankAccount();
  const setCharged = (isCharged: boolean) => {
    form.set("account", isCharged ? blankAccount : undefined);
    form.set("reseller", undefined);
  };
  return (
    <Section
      title={t("Plan and credit")}
      description={t("Outbound calls are prepaid. Internal and emergency calls are free.")}
    >
      {isOperator && (
        <Switch
          label={t("Charge for calls")}
          description={t("A customer that is not charged has no balance, no spend limits and no fraud detection.")}
          disabled={created.length > 0}
          checked={Boolean(account)}
          onChange={(event) => setCharged(event.currentTarget.checked)}
        />
      )}
      {account && (
        <>
          <PricingFields customer={form.values} />
          <FieldRow>
            <MoneyField
              name="account.balance"
              label={t("Opening credit")}
              currency={currency}
              disabled={created.length > 0}
            />
            <MoneyField name="account.credit_limit" label={t("Credit limit (overdraft)")} currency={currency} />
          </FieldRow>
          <InvoiceFields />
          <NoIssuerWarning customer={form.values} />
          {isOperator && (
            <PickerField name="reseller" kind="tenant" label={t("Reseller")} placeholder={t("Direct customer")} />
          )}
        </>
      )}
    </Section>
  );
}

export const DialRulesStep = () => (
  <Section
    title={t("Dial rules")}
    description={t("The rules let users dial numbers as they do on any phone in their country.")}
  >
    <DialRuleFields />
  </Section>
);

export function ExtensionsStep({ form }: StepProps) {
  const { extensions, created } = form.values;
  const add = () => {
    const highest = Math.max(0, ...extensions.map(({ number }) => Number(number) || 0));
    form.set("extensions", [...extensions, { number: String((highest || 200) + 1) }]);
  };
  return (
    <Section
      title={t("Extensions")}
      description={t("Each extension gets a random SIP password, which the last page shows.")}
    >
      {extensions.map(({ number }, index) => {
        // A repeated number must stay editable.
        const isFirst = extensions.findIndex((one) => one.number === number) === index;
        const exists = isFirst && created.includes(extensionPart(number));
        return (
          <Group
            key={index}
            role="group"
            aria-label={t("Extension {index}", { index: index + 1 })}
            align="flex-start"
            wrap="nowrap"
            gap="xs"
          >
            <TextField name={`extensions.${index}.number`} label={t("Number")} w={130} disabled={exists} required />
            <TextField name={`extensions.${index}.name`} label={t("Name")} flex={1} />
            <ActionIcon
              mt={25}
              size="input-sm"
              variant="default"
              aria-label={t("Remove extension {number}", { number: number ?? "" })}
              disabled={exists}
              onClick={() => form.set("extensions", extensions.toSpliced(index, 1))}
            >
              <Trash2 size={16} />
            </ActionIcon>
          </Group>
        );
      })}
      <Button variant="default" mr="auto" leftSection={<Plus size={15} />} onClick={add}>
        {t("Add extension")}
      </Button>
    </Section>
  );
}

/** A reseller moves one of its own DIDs to the customer. */
function OwnDidField({ tenant, chosen, disabled }: { tenant: string; chosen?: string; disabled: boolean }) {
  const numbers = useAll("/v1/tenants/{tenant}/numbers", { path: { tenant } }).data ?? [];
  const dids = [...new Set([chosen ?? "", ...numbers.map(({ number = "" }) => number)])].filter(
    (one) => one[0] === "+",
  );
  return (
    <SelectField
      clearable
      name="did"
      label={t("Phone number (DID)")}
      placeholder={dids.length > 0 ? t("One of your own numbers") : t("Ask your provider for numbers")}
      disabled={disabled}
      options={dids.map((value) => ({ value, label: formatPhone(value) }))}
    />
  );
}

export function AccessStep({ form }: StepProps) {
  const { extensions, created, did } = form.values;
  const { role, tenant } = useSession();
  const options = extensions.map(({ number = "", name }) => ({
    value: number,
    label: name ? `${number} – ${name}` : number,
  }));
  const hasNumber = created.includes("number");
  return (
    <>
      <Section
        title={t("Phone number")}
        description={t("Optional. The number is also the caller ID of outbound calls.")}
      >
        <FieldRow>
          {role === "reseller" ? (
            <OwnDidField tenant={tenant ?? ""} chosen={did} disabled={hasNumber} />
          ) : (
            <TextField
              name="did"
              label={t("Phone number (DID)")}
              type="tel"
              placeholder="+442079460000"
              disabled={hasNumber}
            />
          )}
          <SelectField name="didTarget" label={t("Rings extension")} options={options} />
        </FieldRow>
      </Section>
      <Section
        title={t("Administrator")}
        description={t("Optional. The administrator is invited by e-mail to choose a password.")}
      >
        <FieldRow>
          <TextField name="admin.name" label={t("Full name")} />
          <TextField name="admin.email" label={t("E-mail address")} type="email" />
        </FieldRow>
        <SelectField
          name="admin.extension"
          label={t("Own extension")}
          placeholder={t("No softphone")}
          options={options}
          clearable
        />
      </Section>
    </>
  );
}
