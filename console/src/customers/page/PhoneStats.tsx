// An office manager's main figures: missed calls, and extensions without a phone online.

import { useAll } from "../../api";
import { t } from "../../i18n";
import { Stat, TextLink, tenantPath } from "../../kit";

const POLL_MS = 60_000;

export default function PhoneStats({ tenant }: { tenant: string }) {
  const read = { path: { tenant }, live: false, every: POLL_MS };
  const since = new Date(new Date().setHours(0, 0, 0, 0)).toISOString();
  const rows = useAll("/v1/tenants/{tenant}/reports/missed-calls", { ...read, query: { since } }).data;
  const extensions = useAll("/v1/tenants/{tenant}/extensions", read).data;
  const missed = rows?.reduce((sum, row) => sum + row.missed + row.voicemail, 0);
  const offline = extensions?.filter((one) => !one.registrations && !one.pbx?.address && !one.teams_number).length;
  const link = (page: string, count?: number) => count && <TextLink href={tenantPath(tenant, page)}>{count}</TextLink>;
  return (
    <>
      <Stat label={t("Missed today")} value={link("missed-calls", missed)} />
      <Stat label={t("Extensions offline")} value={link("extensions", offline)} />
    </>
  );
}
