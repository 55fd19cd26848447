import { t } from "../i18n";
import { type FormErrors, SecretField } from "../kit";

export const NO_PASSWORD_HINT = t("Leave this empty if you have no password yet.");

export interface NewPassword {
  password: string;
  repeated: string;
}

export const checkRepeated = ({ password, repeated }: NewPassword): FormErrors => ({
  repeated: password !== repeated && t("The passwords do not match."),
});

export const NewPasswordFields = () => (
  <>
    <SecretField name="password" label={t("New password")} description={t("Use at least 10 characters.")} required />
    <SecretField name="repeated" label={t("Repeat password")} required />
  </>
);
