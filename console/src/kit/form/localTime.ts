// Converts between the API's times and the values of date inputs, which are in the browser's time zone.

/** The value of a `datetime-local` input. */
export function localTimeOf(time: string | number = Date.now()): string {
  const date = new Date(time);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, "2028-04-01T00:00".length);
}

/** The value of a `date` input. The default is today. */
export const dayOf = (time?: string | number): string => localTimeOf(time).slice(0, "2028-04-01".length);

/** `undefined` for an input that is empty or incomplete. */
export function timeOf(local: string): string | undefined {
  const date = new Date(local);
  return Number.isNaN(date.getTime()) ? undefined : date.toISOString();
}

export const startOfDay = (day: string): string | undefined => (day ? timeOf(`${day}T00:00`) : undefined);

/** The latest of `times` that is ahead. */
export function latestAhead(times: (string | undefined)[]): string | undefined {
  const latest = Math.max(...times.map((time) => Date.parse(time ?? "") || 0));
  return latest > Date.now() ? new Date(latest).toISOString() : undefined;
}
