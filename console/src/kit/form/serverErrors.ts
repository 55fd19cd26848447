// Finds the form field that an API error is about.

import { ApiError } from "../../api/error";
import { getPath, isObject, isWithin } from "./paths";

const holds = (value: unknown, text: string): boolean =>
  isObject(value) ? Object.values(value).some((inner) => holds(inner, text)) : value === text;

/** The API names a field after its resource, as in "tenant acme account.rate_deck". */
function byName(field: string, names: string[]): string | undefined {
  const path = (field.split(" ").at(-1) ?? "").replace(/\[(\d+)]/g, ".$1");
  return (
    names.find((name) => name === path) ??
    names.find((name) => name.endsWith(`.${path}`) || path.endsWith(`.${name}`)) ??
    names.find((name) => isWithin(path, name) || isWithin(name, path))
  );
}

/** A missing reference names no field. Nor does the JSON parser, which quotes the value. */
function byValue(error: ApiError, names: string[], values: unknown): string | undefined {
  const text = /"([^"]+)"/.exec(error.message)?.[1] ?? String(error.paramsOf("no_resource")?.name ?? "");
  const matches = text ? names.filter((name) => holds(getPath(values, name), text)) : [];
  return matches.length === 1 ? matches[0] : undefined;
}

export function fieldOfError(error: unknown, names: string[], values: unknown): string | undefined {
  if (!(error instanceof ApiError)) return undefined;
  return (error.field ? byName(error.field, names) : undefined) ?? byValue(error, names, values);
}
