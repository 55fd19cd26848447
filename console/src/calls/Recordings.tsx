import { Mic } from "lucide-react";
import { useGet, useMay, useTenant } from "../api";
import { t } from "../i18n";
import { DataTable, Page, tenantPath } from "../kit";
import { recordingColumns } from "./recordingColumns";

export default function Recordings() {
  const tenant = useTenant();
  const may = useMay();
  const settings = useGet("/v1/tenants/{tenant}", { path: { tenant }, enabled: may("GET /v1/tenants/{tenant}") }).data;
  const description =
    settings && !settings.recording
      ? t("Call recording is turned off for this account. The provider turns it on in the account's settings.")
      : t("A call is recorded if its extension or queue is set to record, or if somebody starts a recording.");
  return (
    <Page title={t("Recordings")} description={t("Play or download recorded calls. The audit log notes each access.")}>
      <DataTable
        list="/v1/tenants/{tenant}/recordings"
        label={t("Recordings")}
        search={t("Number, name or queue")}
        defaultSort="-start"
        columns={recordingColumns(tenant)}
        rowKey={(one) => one.id}
        rowHref={(one) => tenantPath(tenant, "calls", one.call)}
        empty={{ icon: Mic, title: t("No recordings yet"), description }}
      />
    </Page>
  );
}
