import { useGet } from "../../api";
import { CALL } from "../../calls/control/actions";
import { RecordButton } from "../../calls/control/RecordButton";
import { t } from "../../i18n";
import { StatusBadge } from "../../kit";
import type { CallProps } from "./QueueCall";
import { shortcut } from "./shortcuts";

const POLL_MS = 2_000;

export function Recording({ tenant, call: { call: id, recording } }: CallProps) {
  const live = useGet(CALL, { path: { tenant, id }, every: POLL_MS }).data;
  if (!recording && !live?.recording_available) return null;
  return (
    <>
      <span role="status">
        <StatusBadge tone={recording ? "bad" : "neutral"}>
          {recording ? t("Recording on") : t("Recording off")}
        </StatusBadge>
      </span>
      {live && <RecordButton call={{ ...live, recording }} size="xs" {...shortcut("R")} />}
    </>
  );
}
