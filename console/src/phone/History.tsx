import { ActionIcon, Box, Button, Group, ScrollArea, Stack, Text } from "@mantine/core";
import { Phone, PhoneIncoming, PhoneMissed, PhoneOutgoing } from "lucide-react";
import { type ReactElement, useState } from "react";
import { formatDuration } from "../kit";
import { isDialable, partyLabel } from "./state";
import { type LoggedCall, callLog } from "./storage";
import { send } from "./store";

function formatStart(startedAt: number): string {
  const start = new Date(startedAt);
  const isToday = start.toDateString() === new Date().toDateString();
  return start.toLocaleString([], isToday ? { timeStyle: "short" } : { month: "short", day: "numeric" });
}

function outcomeOf({ isIncoming, seconds }: LoggedCall): string {
  if (seconds === undefined) return isIncoming ? "Missed" : "Not connected";
  return `${isIncoming ? "Incoming" : "Outgoing"}, ${formatDuration(seconds)}`;
}

function Entry({ call }: { call: LoggedCall }): ReactElement {
  const isMissed = call.isIncoming && call.seconds === undefined;
  const Icon = isMissed ? PhoneMissed : call.isIncoming ? PhoneIncoming : PhoneOutgoing;
  const dial = (): void => send({ type: "dial", number: call.number });
  return (
    <Group component="li" gap="xs" wrap="nowrap" py={4}>
      <Icon size={16} color={`var(--mantine-color-${isMissed ? "error" : "dimmed"})`} />
      <Box flex={1} miw={0}>
        <Text size="sm" fw={500} truncate>
          {partyLabel(call)}
        </Text>
        <Text size="xs" c="dimmed">
          {formatStart(call.startedAt)} · {outcomeOf(call)}
        </Text>
      </Box>
      {isDialable(call.number) && (
        <ActionIcon variant="default" aria-label={`Call ${call.number}`} onClick={dial}>
          <Phone size={14} />
        </ActionIcon>
      )}
    </Group>
  );
}

export function History({ uri }: { uri: string }): ReactElement {
  const [calls, setCalls] = useState(() => callLog.load(uri));
  const [isConfirming, setConfirming] = useState(false);
  const clear = (): void => {
    callLog.clear(uri);
    setCalls([]);
  };
  if (calls.length === 0) {
    return (
      <Text size="sm" c="dimmed" ta="center" py="xl">
        Calls that you make or receive in this browser appear here.
      </Text>
    );
  }
  return (
    <Stack gap={4}>
      <ScrollArea.Autosize mah={280} scrollbars="y">
        <Box component="ul" m={0} p={0} style={{ contain: "inline-size" }} miw={250} aria-label="Recent calls">
          {calls.map((call) => (
            <Entry key={call.startedAt} call={call} />
          ))}
        </Box>
      </ScrollArea.Autosize>
      <Button variant="default" size="compact-sm" onClick={isConfirming ? clear : () => setConfirming(true)}>
        {isConfirming ? "Yes, clear the history" : "Clear history"}
      </Button>
    </Stack>
  );
}
