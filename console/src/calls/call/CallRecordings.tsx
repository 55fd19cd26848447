// The recordings of one call, if it has any.

import { type Schemas, useAll } from "../../api";
import { t } from "../../i18n";
import { Section, SimpleTable } from "../../kit";
import { recordingColumns } from "../recordingColumns";

/** A recording of a conference can begin before the call. */
const MARGIN_MS = 86_400_000;

const shifted = (time: string, ms: number) => new Date(Date.parse(time) + ms).toISOString();

type Props = { tenant: string; call: string; start: string; end?: string };

/** The call's times spare the node a search of all older recordings. */
export function CallRecordings({ tenant, call, start, end }: Props) {
  const query = { filter: `call:${call}`, since: shifted(start, -MARGIN_MS), until: end && shifted(end, MARGIN_MS) };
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
