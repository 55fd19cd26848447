import { useGet } from "../../api";
import { formatDate } from "../../kit";

export const dayText = (day: string) => formatDate(day, "UTC");

/** A date input has a value such as 0002-01-01 while its year is being typed. */
export const isWholeDay = (day: string) => /^[1-9]\d{3}-\d\d-\d\d$/.test(day);

/** Today in the tenant's time zone. */
export function useToday(tenant: string): string | undefined {
  const { data } = useGet("/v1/tenants/{tenant}", { path: { tenant } });
  // Swedish dates are written as in ISO 8601.
  return data && new Date().toLocaleDateString("sv", { timeZone: data.timezone ?? "UTC" });
}
