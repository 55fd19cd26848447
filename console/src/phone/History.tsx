import { ActionIcon, Box, Group, ScrollArea, Text } from "@mantine/core";
import { Phone, PhoneIncoming, PhoneMissed, PhoneOutgoing } from "lucide-react";
import type { ReactElement } from "react";
import { type Schemas, useGet, useSession } from "../api";
import { NoteButton, noteSummary } from "../calls/notes/NoteButton";
import { useContactName } from "../crm/phoneBook/useContactName";
import { locale, t } from "../i18n";
import { Loaded, formatDuration } from "../kit";
import { formatPhone } from "../kit/format";
import { useCalleeNames } from "../kit/names";
import { isDialable, partyLabel } from "./state";
import { send } from "./store";

type Interaction = Schemas["InteractionView"];

const LENGTH = 50;
/** A call that has just ended is listed once its CDRs are written. */
const POLL_MS = 3_000;

function formatStart(startedAt: string): string {
  const start = new Date(startedAt);
  const isToday = start.toDateString() === new Date().toDateString();
  return start.toLocaleString(locale, isToday ? { timeStyle: "short" } : { month: "short", day: "numeric" });
}

function outcomeOf(call: Interaction, extension: string): string {
  const { outcome, answered_by: answeredBy } = call;
  const talk = formatDuration(call.talk_s);
  if (call.outcome_detail === "blocked") return t("Caller blocked");
  if (call.outcome_detail === "mailbox_login") return t("Mailbox login");
  if (call.outcome_detail === "fax") return t("Fax");
  if (call.outcome_detail === "setting" && outcome === "answered") return t("Setting");
  if (call.from === extension) {
    return (
      { answered: t("Outgoing, {talk}", { talk }), voicemail: t("Left a message") }[outcome as string] ??
      t("Not connected")
    );
  }
  if (outcome !== "answered") {
    const later = call.callback?.by_caller ? t(", called again") : t(", called back");
    return `${outcome === "voicemail" ? t("Voicemail") : t("Missed")}${call.called_back ? later : ""}`;
  }
  if (!answeredBy || answeredBy === extension) return t("Incoming, {talk}", { talk });
  const other = call.answered_by_name || answeredBy;
  return call.handled_by.includes(extension)
    ? t("Incoming, transferred to {other}", { other })
    : t("Answered by {other}", { other });
}

interface EntryProps {
  call: Interaction;
  extension: string;
  /** Replaces the button that calls the other party. */
  action?: ReactElement | null;
  /** Chooses the caller ID for that button. */
  prefix?: string;
}

export function Entry({ call, extension, action, prefix }: EntryProps): ReactElement {
  const isIncoming = call.from !== extension;
  const isMissed = isIncoming && call.outcome !== "answered" && call.outcome_detail !== "blocked";
  const Icon = isMissed ? PhoneMissed : isIncoming ? PhoneIncoming : PhoneOutgoing;
  const tenant = useSession().tenant ?? "";
  const [nameOf, contact] = [useCalleeNames(tenant), useContactName(tenant, isIncoming ? undefined : call.dialled)];
  const callee = contact ?? nameOf(call.dialled_name);
  const [number, name] = isIncoming ? [call.from, call.from_name] : [call.dialled, callee];
  const dial = (): void => send({ type: "dial", number, prefix });
  return (
    <Group component="li" gap="xs" wrap="nowrap" py={4}>
      <Icon size={16} color={`var(--mantine-color-${isMissed ? "error" : "dimmed"})`} />
      <Box flex={1} miw={0}>
        <Text size="sm" fw={500} truncate>
          {partyLabel({ name, number }) || t("Anonymous")}
        </Text>
        <Text size="xs" c="dimmed">
          {formatStart(call.started_at)} · {outcomeOf(call, extension)}
        </Text>
        <Text size="xs" fs="italic" truncate>
          {noteSummary(call)}
        </Text>
      </Box>
      <NoteButton {...{ tenant, call }} isIcon />
      {action}
      {action === undefined && isDialable(number) && (
        <ActionIcon variant="default" aria-label={t("Call {number}", { number: formatPhone(number) })} onClick={dial}>
          <Phone size={14} />
        </ActionIcon>
      )}
    </Group>
  );
}

/** The recent calls of all phones of the extension. */
export function History({ extension, prefix }: { extension: string; prefix?: string }): ReactElement {
  const tenant = useSession().tenant ?? "";
  const query = { extension, limit: LENGTH };
  const calls = useGet("/v1/tenants/{tenant}/interactions", { path: { tenant }, query, every: POLL_MS });
  return (
    <Loaded query={calls}>
      {({ items }) =>
        items.length === 0 ? (
          <Text size="sm" c="dimmed" ta="center" py="xl">
            {t("Calls that you make or receive appear here.")}
          </Text>
        ) : (
          <ScrollArea.Autosize mah={280} scrollbars="y">
            <Box component="ul" m={0} p={0} style={{ contain: "inline-size" }} miw={250} aria-label={t("Recent calls")}>
              {items.map((call) => (
                <Entry key={call.id} call={call} extension={extension} prefix={prefix} />
              ))}
            </Box>
          </ScrollArea.Autosize>
        )
      }
    </Loaded>
  );
}
