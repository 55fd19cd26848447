import type { Schemas } from "./types";

/** An error response of the API (RFC 9457). The status is 0 if no node responded. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    detail: string,
    readonly field?: string,
    readonly errors: string[] = [],
  ) {
    super(detail);
  }
}

export async function toApiError(response: Response): Promise<ApiError> {
  const problem: Partial<Schemas["Problem"]> = await response.json().catch(() => ({}));
  const detail = problem.detail ?? `The server responded with status ${response.status}`;
  return new ApiError(response.status, detail, problem.field ?? undefined, problem.errors);
}

export const isNotFound = (error: unknown) => error instanceof ApiError && error.status === 404;

/** An error as a sentence. The API words some errors as predicates ("is empty"), which get `subject` or their field. */
export function errorText(error: unknown, subject?: string): string {
  const detail = (error instanceof Error ? error.message : String(error)).replaceAll("`", "");
  const field = error instanceof ApiError ? error.field?.split(/[ .]/).at(-1)?.replaceAll("_", " ") : undefined;
  const isPredicate = /^(is|are|has|have|names|must|needs|cannot|contains|does) /.test(detail);
  const text = isPredicate ? `${subject ?? field ?? "The value"} ${detail}` : detail;
  return text.charAt(0).toUpperCase() + text.slice(1) + (/[.?!]$/.test(text) ? "" : ".");
}
