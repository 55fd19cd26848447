import { api, useSession } from "../api";
import { t } from "../i18n";
import { DescriptionList, Form, Page, ROLE_LABELS, SecretField, Section, formatDateTime, useForm } from "../kit";
import { NO_PASSWORD_HINT, NewPasswordFields, checkRepeated } from "./NewPassword";
import { SecondFactorSection } from "./SecondFactor";

function PasswordSection() {
  const form = useForm({
    initial: { present: "", password: "", repeated: "" },
    validate: checkRepeated,
    onSubmit: ({ present, password }) =>
      api.put("/v1/session/password", { body: { present: present || undefined, password } }),
    success: t("Your password is changed."),
    // The change ends the session. This request finds that out, which brings up the login form.
    onSuccess: () => void api.get("/v1/session").catch(() => undefined),
  });
  return (
    <Section title={t("Password")} description={t("Changing your password logs you out of all browsers.")}>
      <Form form={form} submitLabel={t("Change password")} worksWhenFrozen>
        <SecretField
          name="present"
          label={t("Current password")}
          description={NO_PASSWORD_HINT}
          autoComplete="current-password"
        />
        <NewPasswordFields />
      </Form>
    </Section>
  );
}

export default function Account() {
  const { name, email, role, limitedTo, phone, expires_at } = useSession();
  return (
    <Page title={t("My account")} width="narrow">
      <Section title={t("Profile")}>
        <DescriptionList
          items={[
            { label: t("Name"), value: name },
            { label: t("E-mail address"), value: email },
            { label: t("Role"), value: ROLE_LABELS[limitedTo ?? role] },
            !!phone && { label: t("Extension"), value: phone.extension },
            { label: t("Session ends"), value: formatDateTime(expires_at) },
          ]}
        />
      </Section>
      {email && <PasswordSection />}
      {email && <SecondFactorSection />}
    </Page>
  );
}
