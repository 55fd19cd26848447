// The first half of a sign-up: plan, number and details. It ends with the confirmation e-mail.

import { Button, Group } from "@mantine/core";
import { useState } from "react";
import { ApiError, errorText } from "../api";
import { language, rich, t } from "../i18n";
import { Form, type FormErrors, toast, useAction, useForm } from "../kit";
import { COUNTRY_CODES } from "../kit/form/countryCodes";
import { DetailsFields } from "./DetailsFields";
import { Frame, type Step, stepsOf } from "./Frame";
import { NumberField } from "./NumberField";
import { PlanField } from "./PlanField";
import { Summary } from "./Summary";
import { type Offer, type SignupRequest, ask } from "./visitor";

const TEXTS = {
  plan: { title: t("Choose your plan"), description: t("You can change it at any time.") },
  number: {
    title: t("Choose your number"),
    description: t("You can add more numbers later, or port the ones you have."),
  },
  details: {
    title: t("Enter your details"),
    description: t("You pay nothing until you have confirmed your e-mail address."),
  },
};

/** The steps that show a field which the server can refuse later. */
const STEP_OF_FIELD: Record<string, Step> = { plan: "plan", number: "number" };

const send = (values: SignupRequest) => ask("/v1/signup", { ...values, company: values.address?.name, language });

function detailErrors(offer: Offer, { email, accepts_terms }: SignupRequest): FormErrors {
  return {
    email: !!email && !/^\S+@\S+\.\S+$/.test(email.trim()) && t("Enter an address such as ann@example.com."),
    accepts_terms: !!offer.terms_url && !accepts_terms && t("Accept the terms of service to continue."),
  };
}

function Sent({ values, onBack }: { values: SignupRequest; onBack: () => void }) {
  const resend = useAction(send, { success: t("The e-mail was sent again") });
  return (
    <Group gap="xs">
      <Button variant="default" loading={resend.isPending} onClick={() => resend.run(values)}>
        {t("Send again")}
      </Button>
      <Button variant="subtle" onClick={onBack}>
        {t("Change my details")}
      </Button>
    </Group>
  );
}

export function Wizard({ offer }: { offer: Offer }) {
  const steps = stepsOf(offer.plans);
  const [step, setStep] = useState(steps[0] ?? "number");
  const address = { country: COUNTRY_CODES[offer.calling_code]?.[0] };
  const [initial, setInitial] = useState<SignupRequest>({ plan: offer.plans[0]?.name, address });
  const go = (distance: number) => setStep(steps[steps.indexOf(step) + distance] ?? step);

  const submit = async (values: SignupRequest) => {
    try {
      if (step === "details") await send(values);
      setInitial(values);
      go(1);
    } catch (error) {
      const field = (error instanceof ApiError && error.field) || "";
      if (!STEP_OF_FIELD[field]) throw error;
      toast.warning(errorText(error));
      setInitial({ ...values, [field]: undefined });
      setStep(STEP_OF_FIELD[field]);
    }
  };
  const validate = (values: SignupRequest): FormErrors =>
    step === "details"
      ? detailErrors(offer, values)
      : { number: step === "number" && !values.number && t("Choose a number.") };
  const form = useForm({ initial, validate, onSubmit: submit });
  const skipNumber = () => {
    form.set("number", undefined);
    go(1);
  };

  const frame = {
    progress: { steps, step },
    summary: <Summary offer={offer} plan={form.values.plan} number={form.values.number} />,
  };
  if (step === "confirm") {
    const description = (
      <>
        {rich(
          "We have sent an e-mail to {email}. Open its link within 24 hours to choose your password and " +
            "finish your order. If it does not arrive, look in your spam folder.",
          { email: <b>{initial.email}</b> },
        )}
      </>
    );
    return (
      <Frame {...frame} title={t("Check your e-mail")} description={description}>
        <Sent values={initial} onBack={() => go(-1)} />
      </Frame>
    );
  }
  // A customer cannot change a plan freely within its minimum term.
  const isBinding = step === "plan" && offer.plans.some((plan) => plan.minimum_months);
  return (
    <Frame {...frame} title={TEXTS[step].title} description={!isBinding && TEXTS[step].description}>
      <Form form={form} submitLabel={false}>
        {step === "plan" && <PlanField offer={offer} />}
        {step === "number" && <NumberField offer={offer} />}
        {step === "details" && <DetailsFields offer={offer} />}
        <Group justify="flex-end" gap="xs" mt="xs">
          {step !== steps[0] && (
            <Button variant="default" mr="auto" onClick={() => go(-1)}>
              {t("Back")}
            </Button>
          )}
          {step === "number" && (
            <Button variant="subtle" px="xs" onClick={skipNumber}>
              {t("Choose later")}
            </Button>
          )}
          <Button type="submit" loading={step === "details" && form.isSubmitting}>
            {step === "details" ? t("Send confirmation link") : t("Continue")}
          </Button>
        </Group>
      </Form>
    </Frame>
  );
}
