// The page behind the link in the confirmation e-mail. It creates the account, and leads to the payment.

import { Alert, Button, Text, TextInput } from "@mantine/core";
import { useState } from "react";
import { ApiError, type Schemas, errorText } from "../api";
import { t } from "../i18n";
import { ErrorAlert, Form, Loading, SecretField, useForm } from "../kit";
import { Frame, stepsOf } from "./Frame";
import { NumberField } from "./NumberField";
import { Summary, useQuote } from "./Summary";
import { type Offer, type SignupRequest, WELCOME_PATH, ask, useAnswer } from "./visitor";

interface Values {
  password?: string;
  number?: string;
}

/** The browser's Back button leads from the gateway to the welcome page, where the payment can be resumed. */
function leave({ checkout_url: checkout }: Schemas["SignupResultView"]) {
  history.replaceState(null, "", WELCOME_PATH);
  addEventListener("pageshow", (event) => event.persisted && location.reload());
  if (checkout) location.assign(checkout);
  else location.reload();
}

function PasswordForm({ offer, token, request }: { offer: Offer; token: string; request: SignupRequest }) {
  const [initial, setInitial] = useState<Values>({ number: request.number || undefined });
  const [numberError, setNumberError] = useState<string>();
  const [isLeaving, setLeaving] = useState(false);
  const submit = async ({ password, number = "" }: Values) => {
    try {
      const result = await ask<Schemas["SignupResultView"]>("/v1/signup/confirm", { token, password, number });
      setInitial({ password, number });
      setLeaving(true);
      leave(result);
    } catch (error) {
      if (!(error instanceof ApiError) || error.field !== "number") throw error;
      setInitial({ password });
      setNumberError(errorText(error));
    }
  };
  const form = useForm({ initial, onSubmit: submit });
  const choice = { plan: request.plan, number: form.values.number };
  const isPaid = Number(useQuote(choice).data?.total) > 0;
  const lacksNumber = numberError && !choice.number;
  return (
    <Frame
      title={t("Choose your password")}
      description={t("Your e-mail address is confirmed. This is the last step to open the account of {company}.", {
        company: request.company,
      })}
      progress={{ steps: stepsOf(offer.plans), step: "confirm" }}
      summary={<Summary offer={offer} {...choice} />}
    >
      <Form form={form} submitLabel={false}>
        <TextInput
          label={t("E-mail address")}
          autoComplete="username"
          variant="filled"
          value={request.email}
          readOnly
        />
        <SecretField name="password" label={t("Password")} description={t("Use at least 10 characters.")} required />
        {numberError && <Alert color="yellow">{numberError}</Alert>}
        {numberError && <NumberField key={numberError} offer={offer} />}
        <Button
          type="submit"
          size="md"
          variant={lacksNumber ? "default" : "filled"}
          loading={form.isSubmitting || isLeaving}
        >
          {isPaid ? t("Continue to payment") : t("Open my account")}
          {lacksNumber && ` ${t("without a number")}`}
        </Button>
        {isPaid && (
          <Text size="xs" c="dimmed" ta="center">
            {t("You pay on our payment provider's page. Your card is saved there, and pays your future invoices.")}
          </Text>
        )}
      </Form>
    </Frame>
  );
}

function Unusable({ error, retry }: { error: unknown; retry: () => void }) {
  const status = error instanceof ApiError ? error.status : 0;
  if (status === 409) {
    return (
      <Frame
        title={t("This link was already used")}
        description={t("Your account is open. You can also finish a payment there.")}
      >
        <Button component="a" href={WELCOME_PATH}>
          {t("Go to my account")}
        </Button>
      </Frame>
    );
  }
  if (status === 401) {
    return (
      <Frame
        title={t("This link does not work")}
        description={t("It is older than 24 hours, or a part of it is missing.")}
      >
        <Button component="a" href="/signup">
          {t("Sign up again")}
        </Button>
      </Frame>
    );
  }
  return (
    <Frame title={t("Confirm your e-mail address")}>
      {error ? <ErrorAlert error={error} retry={retry} /> : <Loading />}
    </Frame>
  );
}

export function Confirm({ offer, token }: { offer: Offer; token: string }) {
  const link = useAnswer<SignupRequest>("/v1/signup/link", { body: { token } });
  if (!link.data) return <Unusable error={link.error} retry={link.refetch} />;
  return <PasswordForm offer={offer} token={token} request={link.data} />;
}
