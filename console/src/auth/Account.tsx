import { Button, Center, Text } from "@mantine/core";
import { useState } from "react";
import { type Schemas, api, useSession } from "../api";
import { CopyField, DescriptionList, Form, FormDialog, Page, QrCode, ROLE_LABELS, SecretField, Section } from "../kit";
import { TextField, formatDateTime, useAction, useForm } from "../kit";
import { NewPasswordFields, checkRepeated } from "./NewPassword";

const NO_PASSWORD_HINT = "Leave this empty if you have no password yet.";

function PasswordSection() {
  const form = useForm({
    initial: { present: "", password: "", repeated: "" },
    validate: checkRepeated,
    onSubmit: ({ present = "", password }) => api.put("/v1/session/password", { body: { present, password } }),
    success: "Your password is changed.",
    // The change ends the session. This request finds that out, which brings up the login form.
    onSuccess: () => void api.get("/v1/session").catch(() => undefined),
  });
  return (
    <Section title="Password" description="Changing your password logs you out of all browsers.">
      <Form form={form} submitLabel="Change password">
        <SecretField name="present" label="Current password" description={NO_PASSWORD_HINT} autoComplete="current-password" />
        <NewPasswordFields />
      </Form>
    </Section>
  );
}

function SecondFactorDialog({ factor, onClose }: { factor: Schemas["SecondFactorView"]; onClose: () => void }) {
  const form = useForm({
    initial: { code: "", password: "" },
    onSubmit: ({ code, password = "" }) =>
      api.put("/v1/session/second-factor", { body: { secret: factor.secret, code: code.replaceAll(" ", ""), password } }),
    success: "Two-factor authentication is on. Your next login asks for a code.",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title="Set up two-factor authentication" submitLabel="Turn on" onClose={onClose}>
      <Text size="sm">Scan this QR code with an authenticator app, or enter the setup key there.</Text>
      <Center>
        <QrCode text={factor.uri} label="QR code for your authenticator app" />
      </Center>
      <CopyField label="Setup key" value={factor.secret} />
      <TextField name="code" label="Authentication code" inputMode="numeric" autoComplete="one-time-code" required />
      <SecretField name="password" label="Your password" description={NO_PASSWORD_HINT} autoComplete="current-password" />
    </FormDialog>
  );
}

function SecondFactorSection() {
  const [factor, setFactor] = useState<Schemas["SecondFactorView"]>();
  const start = useAction(() => api.post("/v1/session/second-factor"), { onSuccess: setFactor });
  return (
    <Section
      title="Two-factor authentication"
      description="Each login also asks for a code from an authenticator app. A new setup replaces the previous one."
      actions={
        <Button variant="default" loading={start.isPending} onClick={() => start.run()}>
          Set up
        </Button>
      }
    >
      {factor && <SecondFactorDialog factor={factor} onClose={() => setFactor(undefined)} />}
    </Section>
  );
}

export default function Account() {
  const { name, email, role, phone, expires_at } = useSession();
  return (
    <Page title="My account" width="narrow">
      <Section title="Profile">
        <DescriptionList
          items={[
            { label: "Name", value: name },
            { label: "E-mail address", value: email },
            { label: "Role", value: ROLE_LABELS[role] },
            { label: "Extension", value: phone?.extension },
            { label: "Session ends", value: formatDateTime(expires_at) },
          ]}
        />
      </Section>
      {email && <PasswordSection />}
      {email && <SecondFactorSection />}
    </Page>
  );
}
