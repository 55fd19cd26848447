// The values of the port order form, and their way to the API.

import { type Schemas, api, apiUrl, request } from "../../api";
import { t } from "../../i18n";
import { toE164 } from "../../kit";
import { type Destination, isSame } from "../../pbx/routing/destination";

export type Port = Schemas["PortOrderView"];
export type DocumentKind = Schemas["PortDocumentKind"];
type Rules = Schemas["DialRules"] | null | undefined;

export const PORT = "/v1/tenants/{tenant}/port-orders/{id}";

export const REMAINING_NUMBERS: Record<Schemas["RemainingNumbers"], string> = {
  none: t("There are none"),
  keep: t("They stay with the current carrier"),
  disconnect: t("They are disconnected"),
};

export interface Values {
  /** The numbers as they were typed or pasted. */
  numbers?: string;
  to?: Destination;
  routesEach?: boolean;
  destinations?: Record<string, Destination>;
  holder?: Schemas["PortHolder"];
  requested?: string;
  supplier?: string;
  loa?: File;
  bill?: File;
  /** The texts and the new files that answer the carrier's requirements, by `answerKey`. */
  answers?: Record<string, string | undefined>;
  files?: Record<string, File | undefined>;
  isDraft?: boolean;
}

export const isE164 = (number: string) => /^\+[1-9]\d{6,14}$/.test(number);

const NUMBERS_MAX = 1_000;

/** The numbers of a range such as "+442079460210..+442079460219". It ends just after the most that an order takes. */
function parseRange(text: string, rules: Rules): string[] | undefined {
  for (const { 0: mark, index } of text.matchAll(/\.\.|to|[-–]/g)) {
    const ends = [text.slice(0, index), text.slice(index + mark.length)].map((end) => toE164(end, rules));
    const [first = 0, last = 0] = ends.map(Number);
    if (!ends.every(isE164) || first >= last) continue;
    return Array.from({ length: Math.min(last - first, NUMBERS_MAX) + 1 }, (_, at) => `+${first + at}`);
  }
  return undefined;
}

/** The different numbers of a list. Spaces within a number are allowed, so a space separates only before a plus. */
export function parseNumbers(text: string | undefined, rules: Rules): string[] {
  const parts = (text ?? "").split(/[\n\t,;]|(?<=\d)\s+(?=\+)/).filter((part) => part.trim());
  return [...new Set(parts.flatMap((part) => parseRange(part, rules) ?? toE164(part.trim(), rules)))];
}

export function numbersError(numbers: string[]): string | false {
  if (numbers.length > NUMBERS_MAX) return t("A port order has at most {count} numbers.", { count: NUMBERS_MAX });
  const bad = numbers.filter((number) => !isE164(number));
  if (bad.length === 0) return false;
  return t("Write one phone number per line, such as +442079460000. Correct these entries: {entries}", {
    entries: bad.join(", "),
  });
}

/** The key of a requirement in a form, whose paths cannot contain the dots of an ID. */
export const answerKey = ({ id }: { id: string }) => `q${id.replace(/\W/g, "_")}`;

export function toValues({ numbers, holder, requested, supplier, requirements }: Port, timeZone = "UTC"): Values {
  const to = numbers[0]?.to ?? undefined;
  return {
    numbers: numbers.map(({ number }) => number).join("\n"),
    to,
    routesEach: numbers.some((one) => !isSame(one.to ?? undefined, to)),
    destinations: Object.fromEntries(numbers.flatMap((one) => (one.to ? [[one.number, one.to]] : []))),
    holder,
    answers: Object.fromEntries(requirements.map((one) => [answerKey(one), holder.answers?.[one.id]])),
    requested: requested ? new Date(requested).toLocaleDateString("sv", { timeZone }) : undefined,
    supplier: supplier ?? undefined,
  };
}

/** The answer for a document is the name of its file. */
function toAnswers({ answers, files }: Values, requirements: Port["requirements"]): Record<string, string> {
  const answer = (key: string) => files?.[key]?.name ?? answers?.[key] ?? "";
  return Object.fromEntries(requirements.map((one) => [one.id, answer(answerKey(one))]));
}

export function toBody(
  values: Values,
  rules: Rules,
  direction: Port["direction"],
  requirements: Port["requirements"] = [],
): Schemas["PortOrderBody"] {
  const { to, routesEach, destinations = {}, requested, supplier } = values;
  const holder = { ...values.holder, answers: toAnswers(values, requirements) };
  const numbers = parseNumbers(values.numbers, rules);
  const own = Object.entries(destinations).filter(([number]) => routesEach && numbers.includes(number));
  return { direction, numbers, to, destinations: Object.fromEntries(own), holder, requested, supplier };
}

export function upload(path: { tenant: string; id: string }, kind: DocumentKind, file: File) {
  return request("POST", apiUrl(`${PORT}/documents`, { path, query: { kind, name: file.name } }), file);
}

export const submit = (path: { tenant: string; id: string }) => api.post(`${PORT}/submit`, { path });
