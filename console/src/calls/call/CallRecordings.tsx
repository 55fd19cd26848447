// The recordings of one call, if it has any.

import { useAll } from "../../api";
import { Section, SimpleTable } from "../../kit";
import { recordingColumns } from "../recordingColumns";

export function CallRecordings({ tenant, call }: { tenant: string; call: string }) {
  const query = { filter: `call:${call}` };
  const recordings = useAll("/v1/tenants/{tenant}/recordings", { path: { tenant }, query }).data;
  const columns = recordingColumns(tenant);
  if (!recordings?.length) return null;
  return (
    <Section title="Recording">
      <SimpleTable label="Recordings" rows={recordings} rowKey={(one) => one.id} columns={columns} />
    </Section>
  );
}
