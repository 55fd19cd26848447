import { Anchor, Button } from "@mantine/core";
import { ApiError, type Schemas, type Session } from "../api";
import { logIn } from "../api/session";
import { send } from "../api/transport";
import { t } from "../i18n";
import { Form, toast, useForm } from "../kit";
import { AuthCard } from "./AuthCard";
import { NewPasswordFields, checkRepeated } from "./NewPassword";

/** A session, or a login that lacks only its second factor. With neither, the user logs in as usual. */
interface Outcome {
  session?: Session;
  started?: Schemas["LoginBody"];
}

/** Sets the password, and logs in with it if the response names the user. */
async function setPassword(token: string, password: string): Promise<Outcome> {
  const response = await send("/v1/session/password-reset/confirm", { method: "POST", body: { token, password } });
  const user = response.headers.get("x-tandem-user");
  if (!user) return {};
  const started = { email: decodeURIComponent(user), password };
  // The link is used up by now, so a failed login leads to the login form.
  return logIn(started).then(
    (session) => ({ session }),
    (error: unknown) => (error instanceof ApiError && error.field === "code" ? { started } : {}),
  );
}

/** The page behind the link in an invitation or a password-reset e-mail. */
export default function ResetPassword({ token, onDone }: { token: string; onDone: (outcome: Outcome) => void }) {
  const leave = (outcome: Outcome) => {
    history.replaceState(null, "", "/");
    onDone(outcome);
  };
  const form = useForm({
    initial: { password: "", repeated: "" },
    validate: checkRepeated,
    onSubmit: ({ password }) => setPassword(token, password),
    onSuccess: (outcome) => {
      toast.success(outcome.session ? t("Your password is set.") : t("Your password is set. Log in with it now."));
      leave(outcome);
    },
  });
  return (
    <AuthCard title={t("Choose a password")}>
      <Form form={form} submitLabel={false}>
        <NewPasswordFields />
        <Button type="submit" loading={form.isSubmitting}>
          {t("Set password")}
        </Button>
      </Form>
      <Anchor component="button" type="button" size="sm" onClick={() => leave({})}>
        {t("Back to login")}
      </Anchor>
    </AuthCard>
  );
}
