// The columns of a table of recordings, with the player in the row.

import { Group } from "@mantine/core";
import { type Schemas, api, apiUrl, download, useMay } from "../api";
import { t } from "../i18n";
import { AudioPlayer, type Column, ConfirmButton, formatDateTime, formatDuration } from "../kit";
import { NameOf } from "../kit/names";
import { DownloadButton } from "../customers/DownloadButton";
import { Transcript } from "../speech/Transcript";
import { partyText } from "./display";

type Recording = Schemas["RecordingView"];

const partiesOf = ({ legs }: Recording) =>
  legs.map(({ number, name }) => partyText(number, name)).join(` ${t("and")} `);

function Parties({ tenant, recording }: { tenant: string; recording: Recording }) {
  const [parties, path] = [partiesOf(recording), { tenant, id: recording.id }];
  return (
    <>
      {parties}
      <Transcript
        list="recordings"
        path={path}
        label={t("recording of {parties}", { parties })}
        summary={recording.transcript}
      />
    </>
  );
}

function Actions({ tenant, recording }: { tenant: string; recording: Recording }) {
  const may = useMay();
  const path = { tenant, id: recording.id };
  const url = apiUrl("/v1/tenants/{tenant}/recordings/{id}/sound", { path });
  const label = t("recording of {parties}", { parties: partiesOf(recording) });
  const fileName = `recording-${recording.start.slice(0, 19).replaceAll(":", "-")}.wav`;
  return (
    <Group gap="xs" justify="flex-end">
      <AudioPlayer url={url} label={label} />
      <DownloadButton what={label} onDownload={() => download(url, fileName)}>
        {t("Download")}
      </DownloadButton>
      {may("DELETE /v1/tenants/{tenant}/recordings/{id}") && (
        <ConfirmButton
          size="xs"
          title={t("Delete this recording?")}
          message={t("The {label} cannot be restored. The call record stays.", { label })}
          success={t("Recording deleted")}
          onConfirm={() => api.delete("/v1/tenants/{tenant}/recordings/{id}", { path })}
        >
          {t("Delete")}
        </ConfirmButton>
      )}
    </Group>
  );
}

export const recordingColumns = (tenant: string): Column<Recording>[] => [
  { header: t("Time"), sort: "start", cell: (one) => formatDateTime(one.start) },
  { header: t("Parties"), cell: (one) => <Parties tenant={tenant} recording={one} /> },
  { header: t("Queue"), sort: "queue", secondary: true, cell: (one) => <NameOf kind="queue" name={one.queue} /> },
  { header: t("Length"), sort: "duration_s", align: "right", cell: (one) => formatDuration(one.duration_s) },
  { header: "", cell: (one) => <Actions tenant={tenant} recording={one} /> },
];
