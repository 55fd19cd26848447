import { Alert, Button, Group, Progress, Stepper, Text } from "@mantine/core";
import { useState } from "react";
import { flushSync } from "react-dom";
import { rich, t } from "../../i18n";
import { apiWord } from "../../i18n/apiWords";
import { Form, type FormState, TextLink, tenantPath, useForm } from "../../kit";
import type { Customer } from "../account";
import { CompanyStep } from "./CompanyStep";
import { Review } from "./Review";
import { conflictsOfStep } from "./conflicts";
import { useBlankAccount } from "./invoicing";
import { type Provisioned, provision } from "./provision";
import { AccessStep, BillingStep, DialRulesStep, ExtensionsStep } from "./steps";
import { type Answers, STEP, errorsOfStep } from "./values";

const LABELS = [t("Company"), t("Billing"), t("Dial rules"), t("Extensions"), t("Access"), t("Review")];

const initialAnswers = (account: Customer["account"], seller?: Customer): Answers => ({
  currency: seller?.currency,
  timezone: seller?.timezone,
  account,
  extensions: [{ number: "201" }, { number: "202" }],
  didTarget: "201",
  admin: {},
  created: [],
});

function Steps({ step, onChange }: { step: number; onChange: (step: number) => void }) {
  return (
    <>
      <Stepper
        visibleFrom="sm"
        size="xs"
        iconSize={26}
        active={step}
        allowNextStepsSelect={false}
        onStepClick={onChange}
      >
        {LABELS.map((label) => (
          <Stepper.Step key={label} label={label} />
        ))}
      </Stepper>
      <Text hiddenFrom="sm" size="sm" c="dimmed">
        {t("Step {step} of {count}", { step: step + 1, count: LABELS.length })}
      </Text>
      <Progress hiddenFrom="sm" size="sm" aria-label={t("Progress")} value={(100 * (step + 1)) / LABELS.length} />
    </>
  );
}

function PartlyCreated({ form }: { form: FormState<Answers> }) {
  const { name = "", display_name, created } = form.values;
  if (created.length === 0 || form.isSubmitting) return null;
  return (
    <Alert color="yellow" title={t("The setup is not finished")}>
      {rich(
        "These parts of {value} exist: {created}. Correct any error and finish the setup. Nothing is created or" +
          " credited twice.",
        {
          value: <TextLink href={tenantPath(name)}>{display_name || name}</TextLink>,
          created: created.map((part) => part.replace(/^\w+/, apiWord)).join(", "),
        },
      )}
    </Alert>
  );
}

/** `seller` is the reseller's own tenant. */
export function Wizard({ seller, onDone }: { seller?: Customer; onDone: (result: Provisioned) => void }) {
  const [step, setStep] = useState(STEP.company);
  const [isChecking, setChecking] = useState(false);
  const form: FormState<Answers> = useForm({
    initial: initialAnswers(useBlankAccount(), seller),
    draft: "new-customer",
    validate: (answers) => errorsOfStep(step, answers),
    onSubmit: (answers) =>
      provision(answers, {
        onCreated: (parts) => form.set("created", parts),
        // The step's fields must be mounted before the form places the error.
        onRefused: (refused) => flushSync(() => setStep(refused)),
      }),
    onSuccess: onDone,
  });
  const isLast = step === STEP.review;
  const next = async () => {
    setChecking(true);
    const conflicts = await conflictsOfStep(step, form.values, seller?.name ?? form.values.reseller ?? undefined);
    setChecking(false);
    if (form.check(conflicts)) setStep((now) => (now === step ? step + 1 : now));
  };
  const startOver = () => {
    form.reset();
    setStep(STEP.company);
  };
  const finish = form.values.created.length > 0 && !form.isSubmitting ? t("Finish setup") : t("Create customer");
  return (
    <Form form={{ ...form, reset: startOver, submit: isLast ? form.submit : next }} submitLabel={false}>
      <Steps step={step} onChange={setStep} />
      <PartlyCreated form={form} />
      {step === STEP.company && <CompanyStep form={form} />}
      {step === STEP.billing && <BillingStep form={form} />}
      {step === STEP.dialRules && <DialRulesStep />}
      {step === STEP.extensions && <ExtensionsStep form={form} />}
      {step === STEP.access && <AccessStep form={form} />}
      {isLast && <Review answers={form.values} />}
      <Group justify="flex-end" gap="xs">
        {step > STEP.company && (
          <Button variant="default" disabled={form.isSubmitting} onClick={() => setStep(step - 1)}>
            {t("Back")}
          </Button>
        )}
        <Button type="submit" loading={form.isSubmitting || isChecking}>
          {isLast ? finish : t("Continue")}
        </Button>
      </Group>
    </Form>
  );
}
