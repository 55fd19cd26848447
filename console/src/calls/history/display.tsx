// How the call history and a call's page show an outcome.

import { Stack, Text } from "@mantine/core";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { StatusBadge, type Tone } from "../../kit";
import { partyText } from "../display";
import { noteSummary } from "../notes/NoteButton";

export type Interaction = Schemas["InteractionView"];

const TONES: Record<Interaction["outcome"], Tone> = {
  answered: "good",
  voicemail: "info",
  missed: "warning",
  failed: "bad",
};

export function OutcomeBadge({ call }: { call: Interaction }) {
  if (call.outcome_detail === "blocked") return <StatusBadge>{t("Caller blocked")}</StatusBadge>;
  if (call.outcome_detail === "mailbox_login") return <StatusBadge>{t("Mailbox login")}</StatusBadge>;
  if (call.outcome_detail === "fax") return <StatusBadge tone="info">{t("Fax")}</StatusBadge>;
  if (call.outcome_detail === "setting" && call.outcome === "answered") {
    return <StatusBadge>{t("Setting")}</StatusBadge>;
  }
  // "Missed" would suggest that the tenant has to call back.
  if (call.outcome === "missed" && call.direction === "outbound") return <StatusBadge>{t("Not answered")}</StatusBadge>;
  const labels = { answered: t("Answered"), voicemail: t("Voicemail"), missed: t("Missed"), failed: t("Failed") };
  return <StatusBadge tone={TONES[call.outcome]}>{labels[call.outcome]}</StatusBadge>;
}

export function callbackText({ called_back: isCalledBack, callback }: Interaction): string | undefined {
  if (!callback) return isCalledBack === false ? t("Not called back") : undefined;
  const by = partyText(callback.by, callback.by_name);
  if (callback.by_caller) return by ? t("Called again, answered by {by}", { by }) : t("Called again");
  return callback.answered ? t("Called back by {by}", { by }) : t("Called back by {by}, no answer", { by });
}

/** The party that answered, or the callback. */
export function resultDetail(call: Interaction): string | undefined {
  const party = call.direction !== "outbound" || call.answered_by !== call.dialled ? call.answered_by : undefined;
  return party ? t("by {party}", { party: partyText(party, call.answered_by_name) }) : callbackText(call);
}

export function Result({ call }: { call: Interaction }) {
  const [detail, note] = [resultDetail(call), noteSummary(call)];
  return (
    <Stack gap={2} align="flex-start">
      <OutcomeBadge call={call} />{" "}
      {detail && (
        <Text size="xs" c="dimmed">
          {detail}
        </Text>
      )}
      {note && (
        <Text size="xs" fs="italic" maw={220} truncate>
          {note}
        </Text>
      )}
    </Stack>
  );
}
