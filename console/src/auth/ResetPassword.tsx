import { Anchor, Button } from "@mantine/core";
import { api } from "../api";
import { Form, useForm } from "../kit";
import { AuthCard } from "./AuthCard";
import { NewPasswordFields, checkRepeated } from "./NewPassword";

/** The page behind the link in an invitation or a password-reset e-mail. */
export default function ResetPassword({ token, onDone }: { token: string; onDone: () => void }) {
  const leave = () => {
    history.replaceState(null, "", "/");
    onDone();
  };
  const form = useForm({
    initial: { password: "", repeated: "" },
    validate: checkRepeated,
    onSubmit: ({ password }) => api.post("/v1/session/password-reset/confirm", { body: { token, password } }),
    success: "Your password is set. Log in with it now.",
    onSuccess: leave,
  });
  return (
    <AuthCard title="Choose a password">
      <Form form={form} submitLabel={false}>
        <NewPasswordFields />
        <Button type="submit" loading={form.isSubmitting}>
          Set password
        </Button>
      </Form>
      <Anchor component="button" type="button" size="sm" onClick={leave}>
        Back to login
      </Anchor>
    </AuthCard>
  );
}
