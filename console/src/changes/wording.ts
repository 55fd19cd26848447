// A change's author, resource, field and values as words.

import type { Schemas } from "../api";
import { t, verbatim } from "../i18n";
import { API_LABELS } from "../i18n/apiWords";
import { type JsonSchema, ROLE_LABELS, formatDateTime, formatPhone, humanize, useOpenApi } from "../kit";
import type { Names } from "../kit/names";
import { type OpenApi, resolve } from "../kit/schema/openapi";
import { labelOf } from "../trash/entries";
import { COMMON_TITLES, TITLES } from "./titles";

export type Change = Schemas["ChangeView"];
export type Field = Schemas["FieldChange"];

const KINDS: Record<string, string> = {
  device: t("Desk phone"),
  flow: t("Call flow"),
  location: t("Location"),
  mailbox: t("Shared mailbox"),
  ring_group: t("Ring group"),
  room: t("Conference"),
  rota: t("On-call rota"),
  tenant: t("Account"),
};

/** The schemas that are not named as their kind. */
const SCHEMAS: Record<string, string> = verbatim({
  add_on: "Addon",
  flow: "Callflow",
  mailbox: "SharedMailbox",
  price: "ResalePrice",
  retention_rule: "Retention",
  stir_shaken_profile: "StirShaken",
});

/** Fields whose values are words of the API. */
const CHOICES = ["allow", "record", "strategy"];

export const kindText = (kind: string) => KINDS[kind] ?? humanize(kind);

export const itemText = (field: Field) => `${kindText(field.kind)} ${labelOf(field)}`;

export function authorText(principal: string): string {
  const [, kind, name = principal] = /^(\w+):(.*)/.exec(principal) ?? [];
  if (kind === "extension") return t("Phone of extension {name}", { name });
  if (kind === "token") return t("API token {name}", { name });
  if (kind === "node") return t("System");
  return principal === "provider" ? t("Your provider") : name;
}

const translated = (kind: string, name: string): string | undefined =>
  [TITLES[kind]?.[name], COMMON_TITLES[name], KINDS[name], API_LABELS.get(name)].find((one) => typeof one === "string");

function titleOf({ kind, path }: Field, document?: OpenApi): string {
  const type = SCHEMAS[kind] ?? kind.replace(/(?:^|_)(.)/g, (_, first: string) => first.toUpperCase());
  let schema: JsonSchema | undefined = document?.components.schemas[type];
  const titles = path.split(".").map((name) => {
    const { properties, additionalProperties: entry } = document ? resolve(document, schema) : {};
    schema = properties?.[name] ?? (typeof entry === "object" ? entry : undefined);
    return translated(kind, name) ?? properties?.[name]?.title ?? humanize(name);
  });
  return titles.join(" › ");
}

/** Gives a field's title. The large OpenAPI document loads only if one of `fields` needs it. */
export function useTitles(fields: Field[]): (field: Field) => string {
  const isNeeded = fields.some(({ kind, path }) => path && path.split(".").some((name) => !translated(kind, name)));
  const document = useOpenApi(isNeeded).data;
  return (field) => titleOf(field, document);
}

function stringText(value: string, name: string, names: Names): string {
  if (name === "role") return ROLE_LABELS[value as Schemas["UserRole"]] ?? value;
  if (CHOICES.includes(name) || value === "voicemail") return humanize(value);
  if (/^\d{4}-\d\d-\d\dT[\d:.]+Z$/.test(value) && Date.parse(value)) return formatDateTime(value);
  return /^\+\d+$/.test(value) ? formatPhone(value) : names(name, value);
}

/** `name` is that of the innermost field, which for a reference is the kind of its target. */
export function valueText(value: unknown, name: string, names: Names): string {
  if (value === null || value === undefined || value === "") return t("None");
  if (typeof value === "boolean") return value ? t("On") : t("Off");
  if (typeof value !== "object") return stringText(String(value), name, names);
  if (Array.isArray(value)) return value.map((item) => valueText(item, name, names)).join("; ") || t("None");
  const part = ([key, item]: [string, unknown]) =>
    (key === "to" ? "" : `${humanize(key)} `) + valueText(item, key, names);
  return Object.entries(value).map(part).join(", ") || t("On");
}
