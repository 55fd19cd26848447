// The server's OpenAPI document, as far as forms and the API reference read it.

import { useQuery } from "@tanstack/react-query";
import { request } from "../../api";

export interface JsonSchema {
  $ref?: string;
  type?: string | string[];
  format?: string;
  title?: string;
  description?: string;
  default?: unknown;
  examples?: unknown[];
  properties?: Record<string, JsonSchema>;
  additionalProperties?: JsonSchema | boolean;
  required?: string[];
  items?: JsonSchema;
  enum?: unknown[];
  const?: unknown;
  oneOf?: JsonSchema[];
  anyOf?: JsonSchema[];
  allOf?: JsonSchema[];
  writeOnly?: boolean;
  readOnly?: boolean;
}

export type Content = Record<string, { schema?: JsonSchema }>;

export interface ApiParameter {
  name: string;
  in: string;
  required?: boolean;
  description?: string;
  example?: unknown;
  schema?: JsonSchema;
}

export interface ApiOperation {
  operationId: string;
  tags?: string[];
  summary?: string;
  description?: string;
  parameters?: ApiParameter[];
  requestBody?: { content: Content };
  responses: Record<string, { description?: string; content?: Content }>;
  "x-minimum-role"?: string;
}

export interface OpenApi {
  info: { title: string; version: string; description?: string };
  paths: Record<string, Record<string, ApiOperation>>;
  components: { schemas: Record<string, JsonSchema> };
}

export const useOpenApi = (enabled = true) =>
  useQuery({
    queryKey: ["openapi"],
    queryFn: () => request<OpenApi>("GET", "/v1/openapi.json"),
    enabled,
    staleTime: Infinity,
    meta: { constant: true },
  });

/** Follows references, and unwraps a choice between one type and null. The outer title and description win. */
export function resolve(document: OpenApi, schema: JsonSchema = {}): JsonSchema {
  const { $ref, oneOf, anyOf, allOf, ...own } = schema;
  if ($ref) return { ...resolve(document, document.components.schemas[$ref.split("/").at(-1) ?? ""]), ...own };
  if (allOf) {
    const parts = allOf.map((part) => resolve(document, part));
    const properties = Object.assign({}, ...parts.map((part) => part.properties), own.properties);
    return parts.length === 1 ? { ...parts[0], ...own } : { type: "object", ...own, properties };
  }
  const variants = (oneOf ?? anyOf)?.filter(({ type }) => type !== "null");
  if (variants?.length === 1) return { ...resolve(document, variants[0]), ...own };
  return variants ? { ...own, oneOf: variants } : own;
}

export const typeOf = ({ type }: JsonSchema) => [type].flat().find((name) => name !== "null");

/** The allowed strings, if the schema is an enumeration. */
export function choicesOf(schema: JsonSchema): string[] | undefined {
  const values = schema.enum ?? schema.oneOf?.flatMap((variant) => variant.enum ?? [variant.const]);
  const choices = values?.filter((value) => value !== null);
  return choices?.length && choices.every((value) => typeof value === "string") ? choices : undefined;
}

/** The first paragraph of a description as plain text, with API names written as words. */
export const plainText = (description = "") =>
  (description.split("\n\n")[0] ?? "")
    .replace(/ Example: .*$/s, "")
    .replace(/`([^`]*)`/g, (_, code: string) => code.replaceAll("_", " "))
    .replace(/ \(RFC [^)]*\)|\*\*/g, "");
