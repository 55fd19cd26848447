import { type FormErrors, SecretField } from "../kit";

export const NO_PASSWORD_HINT = "Leave this empty if you have no password yet.";

export interface NewPassword {
  password: string;
  repeated: string;
}

export const checkRepeated = ({ password, repeated }: NewPassword): FormErrors => ({
  repeated: password !== repeated && "The passwords do not match.",
});

export const NewPasswordFields = () => (
  <>
    <SecretField name="password" label="New password" description="Use at least 10 characters." required />
    <SecretField name="repeated" label="Repeat password" required />
  </>
);
