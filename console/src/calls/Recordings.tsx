import { Mic } from "lucide-react";
import { useGet, useMay, useTenant } from "../api";
import { DataTable, Page, tenantPath } from "../kit";
import { recordingColumns } from "./recordingColumns";

export default function Recordings() {
  const tenant = useTenant();
  const may = useMay();
  const settings = useGet("/v1/tenants/{tenant}", { path: { tenant }, enabled: may("GET /v1/tenants/{tenant}") }).data;
  const description =
    settings && !settings.recording
      ? "Call recording is turned off for this account. The provider turns it on in the account's settings."
      : "A call is recorded if its extension or queue is set to record, or if somebody starts a recording.";
  return (
    <Page title="Recordings" description="Play or download recorded calls. The audit log notes each access.">
      <DataTable
        list="/v1/tenants/{tenant}/recordings"
        label="Recordings"
        search="Number, name or queue"
        defaultSort="-start"
        columns={recordingColumns(tenant)}
        rowKey={(one) => one.id}
        rowHref={(one) => tenantPath(tenant, "calls", one.call)}
        empty={{ icon: Mic, title: "No recordings yet", description }}
      />
    </Page>
  );
}
