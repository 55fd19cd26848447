import { useAllows, useGet, useTenant } from "../../api";
import { t } from "../../i18n";

/** The tenant's time zone, and a sentence that names it. */
export function useTimeZone(): { zone?: string; note?: string } {
  const read = { path: { tenant: useTenant() }, live: false, enabled: useAllows("GET /v1/tenants/{tenant}") };
  const zone = useGet("/v1/tenants/{tenant}", read).data?.timezone || undefined;
  return { zone, note: zone && t("Times are in the time zone {zone}.", { zone: zone.replaceAll("_", " ") }) };
}
