// Asks for the user's password when the server wants it for a change that grants access.

import { ApiError } from "./error";

/** One task can have several such changes, as when an administrator is added and then invited. */
const REMEMBERED_MS = 30_000;

export interface PasswordRequest {
  /** Repeats the change. Throws if the password is refused. */
  submit: (password: string) => Promise<void>;
  cancel: () => void;
}

/** Dispatches `ask`, with a `PasswordRequest` as its detail. */
export const passwordRequests = new EventTarget();

let remembered: string | undefined;

export const needsPassword = (error: unknown): error is ApiError =>
  error instanceof ApiError && error.code === "password_required";

export const encodePassword = (password: string) => btoa(String.fromCharCode(...new TextEncoder().encode(password)));

/** Repeats a change with the password. Throws `refusal` if the user cancels. */
export function withPassword(repeat: (password: string) => Promise<Response>, refusal: ApiError): Promise<Response> {
  if (remembered) return repeat(remembered);
  return new Promise((resolve, reject) => {
    const submit = async (password: string) => {
      try {
        const response = await repeat(password);
        remembered = password;
        setTimeout(() => (remembered = undefined), REMEMBERED_MS);
        resolve(response);
      } catch (error) {
        if (needsPassword(error)) throw error;
        reject(error instanceof Error ? error : refusal);
      }
    };
    const detail: PasswordRequest = { submit, cancel: () => reject(refusal) };
    passwordRequests.dispatchEvent(new CustomEvent("ask", { detail }));
  });
}
