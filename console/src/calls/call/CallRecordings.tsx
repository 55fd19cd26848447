// The recordings of one call, if it has any.

import { type Schemas, useAll } from "../../api";
import { t } from "../../i18n";
import { Section, SimpleTable } from "../../kit";
import { recordingColumns } from "../recordingColumns";

/** `filter` is `call:ID`. */
export function CallRecordings({ tenant, filter }: { tenant: string; filter: string }) {
  const query = { filter };
  const recordings = useAll("/v1/tenants/{tenant}/recordings", { path: { tenant }, query }).data;
  return <Recordings tenant={tenant} recordings={recordings} />;
}

export function Recordings({ tenant, recordings }: { tenant: string; recordings?: Schemas["RecordingView"][] }) {
  const columns = recordingColumns(tenant);
  if (!recordings?.length) return null;
  return (
    <Section title={t("Recording")}>
      <SimpleTable label={t("Recordings")} rows={recordings} rowKey={(one) => one.id} columns={columns} />
    </Section>
  );
}
