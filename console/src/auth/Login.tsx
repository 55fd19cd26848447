import { Alert, Anchor, Button, Text } from "@mantine/core";
import { useState } from "react";
import { ApiError, type Schemas, type Session, api } from "../api";
import { logIn } from "../api/session";
import { t } from "../i18n";
import { Form, SecretField, TextField, useForm } from "../kit";
import { useOffer } from "../signup/visitor";
import { AuthCard } from "./AuthCard";
import { SsoButtons } from "./SsoButtons";

const TextButton = ({ onClick, children }: { onClick: () => void; children: string }) => (
  <Anchor component="button" type="button" size="sm" onClick={onClick}>
    {children}
  </Anchor>
);

function ForgotPassword({ email, onBack }: { email?: string; onBack: () => void }) {
  const [sentTo, setSentTo] = useState<string>();
  const form = useForm({
    initial: { email: email ?? "" },
    onSubmit: (body) => api.post("/v1/session/password-reset", { body }),
    onSuccess: (_, body) => setSentTo(body.email),
  });
  const back = <TextButton onClick={onBack}>{t("Back to login")}</TextButton>;
  if (sentTo) {
    const description = t(
      "If {sentTo} has an account and your provider has set up e-mail, you get a link that sets a new " +
        "password. If no e-mail arrives, ask your administrator or your provider for a link.",
      { sentTo },
    );
    return (
      <AuthCard title={t("Reset link requested")} description={description}>
        {back}
      </AuthCard>
    );
  }
  return (
    <AuthCard
      title={t("Reset your password")}
      description={t("The link arrives only if your provider has set up e-mail. Otherwise, ask your administrator.")}
    >
      <Form form={form} submitLabel={false}>
        <TextField
          name="email"
          label={t("E-mail address")}
          type="email"
          autoComplete="username"
          required
          withAsterisk={false}
          autoFocus
        />
        <Button type="submit" loading={form.isSubmitting}>
          {t("Request reset link")}
        </Button>
      </Form>
      {back}
    </AuthCard>
  );
}

function SignupLink() {
  if (!useOffer().data) return null;
  return (
    <Text size="sm" c="dimmed" ta="center">
      {t("No account yet?")}{" "}
      <Anchor href="/signup" inherit underline="always">
        {t("Sign up")}
      </Anchor>
    </Text>
  );
}

interface Props {
  notice?: string;
  /** A login that lacks only its second factor. */
  started?: Schemas["LoginBody"];
  onLogin: (session: Session) => void;
}

export default function Login({ notice, started, onLogin }: Props) {
  const [needsCode, setNeedsCode] = useState(Boolean(started));
  const [isForgotten, setForgotten] = useState(false);
  const [initial, setInitial] = useState<Schemas["LoginBody"]>(started ?? {});
  const submit = async (body: Schemas["LoginBody"]) => {
    try {
      onLogin(await logIn({ ...body, code: body.code?.replaceAll(" ", "") }));
    } catch (error) {
      if (needsCode || !(error instanceof ApiError) || error.field !== "code") throw error;
      setInitial(body);
      setNeedsCode(true);
    }
  };
  const form = useForm({ initial, onSubmit: submit });
  if (isForgotten) return <ForgotPassword email={form.values.email ?? undefined} onBack={() => setForgotten(false)} />;
  const required = { required: true, withAsterisk: false };
  return (
    <AuthCard title={t("Log in")}>
      {notice && <Alert color="yellow">{notice}</Alert>}
      <Form form={form} submitLabel={false}>
        <TextField
          name="email"
          label={t("E-mail address")}
          type="email"
          autoComplete="username"
          autoFocus
          {...required}
        />
        <SecretField name="password" label={t("Password")} autoComplete="current-password" {...required} />
        {needsCode && (
          <TextField
            name="code"
            label={t("Authentication code")}
            description={t("Enter the six digits from your authenticator app, or a recovery code.")}
            autoComplete="one-time-code"
            autoFocus
            {...required}
          />
        )}
        <Button type="submit" loading={form.isSubmitting}>
          {t("Log in")}
        </Button>
      </Form>
      <TextButton onClick={() => setForgotten(true)}>{t("Forgot your password?")}</TextButton>
      <SsoButtons />
      <SignupLink />
    </AuthCard>
  );
}
