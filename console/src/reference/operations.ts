// The OpenAPI document, arranged for reading.

import { type ApiOperation, type JsonSchema, type OpenApi, choicesOf, resolve, typeOf } from "../kit/schema/openapi";

export interface Endpoint extends ApiOperation {
  method: string;
  path: string;
  tag: string;
}

export const endpointsOf = (document: OpenApi): Endpoint[] =>
  Object.entries(document.paths).flatMap(([path, operations]) =>
    Object.entries(operations).map(([method, operation]) => ({
      ...operation,
      method: method.toUpperCase(),
      path,
      tag: operation.tags?.[0] ?? "other",
    })),
  );

export function matchesSearch({ method, path, summary, description, tag }: Endpoint, search: string): boolean {
  const text = [method, path, summary, description, tag].join(" ").toLowerCase();
  return search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.includes(word));
}

export function typeName(document: OpenApi, unresolved?: JsonSchema): string {
  const schema = resolve(document, unresolved);
  if (choicesOf(schema)) return "string";
  if (schema.oneOf) return "one of";
  if (typeOf(schema) === "array") return `array of ${typeName(document, schema.items)}`;
  return schema.format === "date-time" ? "timestamp" : (typeOf(schema) ?? "any");
}

const EXAMPLE_DEPTH = 4;

/** A value built from the schema's examples. A request leaves out read-only fields, and a response write-only ones. */
export function exampleOf(
  document: OpenApi,
  unresolved: JsonSchema | undefined,
  isRequest: boolean,
  depth = 0,
): unknown {
  const schema = resolve(document, unresolved);
  const inner = (part?: JsonSchema) => exampleOf(document, part, isRequest, depth + 1);
  if (schema.examples?.length) return schema.examples[0];
  if (depth > EXAMPLE_DEPTH) return undefined;
  if (schema.items) return [inner(schema.items)].filter((item) => item !== undefined);
  if (!schema.properties) return schema.enum?.[0] ?? (schema.oneOf ? inner(schema.oneOf[0]) : schema.default);
  const shown = Object.entries(schema.properties).filter(
    ([, field]) => !(isRequest ? field.readOnly : field.writeOnly),
  );
  return Object.fromEntries(shown.map(([name, field]) => [name, inner(field)]));
}

/** The examples of a schema's fields may exclude each other, so a request has only the required or first fields. */
function requestBody(document: OpenApi, endpoint: Endpoint, unresolved?: JsonSchema): unknown {
  const schema = resolve(document, unresolved);
  const example = exampleOf(document, schema, true);
  if (schema.examples?.length || !schema.properties) return example;
  const fields = Object.entries(example as object);
  const required = fields.filter(([name]) => schema.required?.includes(name));
  // The first field of a resource is its key, which is in the path.
  const first = /\{(key|tenant)}$/.test(endpoint.path) ? fields.slice(1, 2) : fields.slice(0, 2);
  return Object.fromEntries(required.length > 0 ? required : first);
}

const quote = (text: string) => `'${text.replaceAll("'", `'\\''`)}'`;

export function curlOf(document: OpenApi, endpoint: Endpoint): string {
  const { method, parameters = [] } = endpoint;
  const example = (name: string) =>
    encodeURIComponent(String(parameters.find((one) => one.name === name)?.example ?? name.toUpperCase()));
  const path = endpoint.path.replace(/\{(\w+)}/g, (_, name: string) => example(name));
  const query = parameters
    .filter((one) => one.in === "query" && one.required)
    .map(({ name }) => `${name}=${example(name)}`);
  const url = location.origin + path + (query.length > 0 ? `?${query.join("&")}` : "");
  const lines = [`curl ${method === "GET" ? "" : `-X ${method} `}${quote(url)}`];
  if (endpoint["x-minimum-role"]) lines.push('-H "Authorization: Bearer $TANDEM_TOKEN"');
  const [type, content] = Object.entries(endpoint.requestBody?.content ?? {})[0] ?? [];
  if (type) lines.push(`-H 'Content-Type: ${type}'`);
  if (type === "application/json") {
    lines.push(`-d ${quote(JSON.stringify(requestBody(document, endpoint, content?.schema) ?? {}, null, 2))}`);
  } else if (type) lines.push("--data-binary @FILE");
  return lines.join(" \\\n  ");
}
