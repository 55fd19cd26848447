// The transcript of a voicemail message or a recording, in its table row.

import { Anchor, Button, Group, Modal, Stack, Text } from "@mantine/core";
import { useState } from "react";
import { type Schemas, api, saveFile, useGet, useMay } from "../api";
import { t } from "../i18n";
import { CopyButton, Loaded, formatDuration, formatPhone, sentence, useAction } from "../kit";

type Turn = Schemas["TranscriptTurnView"];

interface Props {
  list: "messages" | "recordings";
  path: { tenant: string; id: string };
  /** Names the audio, such as "voicemail from Ann". */
  label: string;
  summary?: Schemas["TranscriptSummaryView"] | null;
}

const speakerOf = ({ name, number }: Turn) => name || (number ? formatPhone(number) : t("Unknown"));
const timeOf = ({ start_ms }: Turn) => formatDuration(Math.floor(start_ms / 1000));

function FullText({ text, turns }: Schemas["TranscriptView"]) {
  const plain = turns.map((turn) => `${timeOf(turn)} ${speakerOf(turn)}: ${turn.text}\n`).join("") || text;
  return (
    <Stack gap="sm">
      {turns.length === 0 && <Text size="sm">{text}</Text>}
      {turns.map((turn) => (
        <div key={`${turn.channel}/${turn.start_ms}`}>
          <Group gap="xs">
            <Text size="sm" fw={600} c={turn.channel === "left" ? undefined : "var(--tone-info)"}>
              {speakerOf(turn)}
            </Text>
            <Text size="xs" c="dimmed">
              {timeOf(turn)}
            </Text>
          </Group>
          <Text size="sm">{turn.text}</Text>
        </div>
      ))}
      <Group justify="space-between" gap="xs">
        <Text size="xs" c="dimmed">
          {t("An automatic transcript can contain errors.")}
        </Text>
        <Group gap="xs">
          <CopyButton value={plain} label={t("transcript")} />
          <Button size="xs" variant="default" onClick={() => saveFile(new Blob([plain]), "transcript.txt")}>
            {t("Download")}
          </Button>
        </Group>
      </Group>
    </Stack>
  );
}

/** Each read of a recording's transcript is an entry in the audit log, so the query does not reload. */
function TranscriptDialog({ list, path, label, onClose }: Props & { onClose: () => void }) {
  const query = useGet(`/v1/tenants/{tenant}/${list}/{id}/transcript`, { path, live: false });
  return (
    <Modal opened size="lg" title={t("Transcript of the {label}", { label })} onClose={onClose}>
      <Loaded query={query}>{(transcript) => <FullText {...transcript} />}</Loaded>
    </Modal>
  );
}

function Link({ name, onClick, children }: { name: string; onClick: () => void; children: string }) {
  return (
    <Anchor component="button" size="sm" underline="always" aria-label={`${children}: ${name}`} onClick={onClick}>
      {children}
    </Anchor>
  );
}

export function Transcript(props: Props) {
  const { list, path, label, summary } = props;
  const route = `/v1/tenants/{tenant}/${list}/{id}/transcript` as const;
  const mayRequest = useMay()(`POST ${route}`);
  const request = useAction(() => api.post(route, { path }));
  const [isOpen, setOpen] = useState(false);
  if (!summary) return null;
  const { status, text, has_more, error } = summary;
  const note = {
    not_requested: "",
    pending: t("Transcribing…"),
    done: text || has_more ? "" : t("Nobody speaks."),
    failed: sentence(error),
  }[status];
  const canRequest = mayRequest && (status === "not_requested" || status === "failed");
  return (
    // A click in the dialog must not reach the table row, which may be a link.
    <div style={{ maxWidth: 460, whiteSpace: "normal" }} onClick={(event) => event.stopPropagation()}>
      {text && <Text size="sm">{has_more ? `${text}…` : text}</Text>}
      {note && (
        <Text size="sm" c={status === "failed" ? "var(--tone-bad)" : "dimmed"}>
          {note}
        </Text>
      )}
      {has_more && (
        <Link name={label} onClick={() => setOpen(true)}>
          {t("Read transcript")}
        </Link>
      )}
      {canRequest && (
        <Link name={label} onClick={() => request.run()}>
          {status === "failed" ? t("Try again") : t("Transcribe")}
        </Link>
      )}
      {isOpen && <TranscriptDialog {...props} onClose={() => setOpen(false)} />}
    </div>
  );
}
