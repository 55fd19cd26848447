import { language, t } from "../i18n";
import { isStaffReading } from "../i18n/language";
import { refusalText } from "../i18n/refusals";
import type { Code } from "../i18n/server/reword";
import type { Message, Schemas } from "./types";

/** An error response of the API (RFC 9457). The status is 0 if no node responded. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    detail: string,
    readonly field?: string,
    readonly errors: string[] = [],
    readonly code?: string,
    readonly reason?: string,
    private readonly coded: Message[] = [],
  ) {
    super(detail);
  }

  /** One message for each of `errors`, or else for the detail. */
  get messages(): Message[] {
    if (this.coded.length > 0) return this.coded;
    return (this.errors.length > 0 ? this.errors : [this.message]).map((text) => ({ text, code: "other", params: {} }));
  }

  /** The parameters of the message with this code, if the error has one. */
  paramsOf(code: Code): Message["params"] | undefined {
    return this.coded.find((message) => message.code === code)?.params;
  }

  /** The error for a name or key that is taken. */
  static alreadyInUse(field: string): ApiError {
    return new ApiError(409, t("is already in use"), field, [], "conflict", "duplicate");
  }

  /** The same error, at another field of a form. */
  at(field: string | undefined): ApiError {
    return new ApiError(this.status, this.message, field, this.errors, this.code, this.reason, this.coded);
  }
}

/** The resource is not as the page has loaded it. */
export class EditConflict extends Error {}

let messages: typeof import("../i18n/server/messages") | undefined;

/** The API's own terms, for which customers get other words in English too. */
const JARGON = /`|\b(tenant|DIDs?|PSTN)\b/;
const needsWording = (detail: string) => language !== "en" || (JARGON.test(detail) && !isStaffReading());

/** A refusal in the console's words, if it needs them and has some. */
export const wordingOf = (refusal: Message) =>
  needsWording(refusal.text) ? messages?.refusalWording(refusal) : undefined;

/** One of the messages of a refusal that has several. */
export const detailText = (detail: Message) => messages?.noteText(detail) ?? sentenceOf(detail.text);

/** The first name that a text marks as one of the API's. */
export const settingIn = ({ text }: Message): string | undefined => /`(\w+)`/.exec(text)?.[1];

export async function toApiError(response: Response): Promise<ApiError | EditConflict> {
  const problem: Partial<Schemas["Problem"]> & { code?: string } = await response.json().catch(() => ({}));
  const detail = problem.detail ?? t("The server responded with status {status}", { status: response.status });
  if (problem.code === "precondition_failed" && problem.field === "If-Match")
    return new EditConflict(t("Somebody else has changed or deleted this in the meantime, so nothing was saved"));
  if (response.status !== 401 && response.status < 500 && needsWording(detail))
    messages ??= await import("../i18n/server/messages").catch(() => undefined);
  const { field, errors, code, reason } = problem;
  return new ApiError(response.status, detail, field ?? undefined, errors, code, reason ?? undefined, problem.messages);
}

export const isNotFound = (error: unknown) => error instanceof ApiError && error.status === 404;

/** The detail of a refused value ("is empty") has a reason, and gets `subject` or its field. */
function sentenceOf(error: unknown, subject?: string): string {
  const detail = (error instanceof Error ? error.message : String(error)).replaceAll("`", "");
  const field = error instanceof ApiError ? error.field?.split(/[ .]/).at(-1)?.replaceAll("_", " ") : undefined;
  const isPredicate =
    error instanceof ApiError && error.reason !== undefined && (error.code === "invalid_value" || field !== undefined);
  const text = isPredicate ? `${subject ?? field ?? t("The value")} ${detail}` : detail;
  return text.charAt(0).toUpperCase() + text.slice(1) + (/[.?!]$/.test(text) ? "" : ".");
}

/** An error as a sentence, in the console's language as far as there is a wording. */
export function errorText(error: unknown, subject?: string): string {
  if (!(error instanceof ApiError) || !error.code) return sentenceOf(error, subject);
  if (error.paramsOf("not_e164") && error.errors.length === 0)
    return t("Enter the whole number, with + and its country code.");
  const [only, ...others] = error.messages;
  const wording = only && others.length === 0 && wordingOf(only);
  const title = !subject && messages?.fieldTitle(error.field?.split(" ").at(-1));
  if (wording) return title ? `${title}: ${wording}` : wording;
  return language === "en" ? sentenceOf(error, subject) : refusalText(error.code, error.reason, sentenceOf(error));
}
