import { Group, Text } from "@mantine/core";
import type { ReactElement } from "react";
import { type Schemas, useGet } from "../../api";
import { Section, Stat, StatGrid, StatusBadge, formatDuration, formatPercent, plural } from "../../kit";
import { partyLabel } from "../../phone";
import { Timer } from "../../phone/Timer";
import { type Caller, callbacksOf, waitingOf } from "../liveFields";
import { QueueChart } from "./QueueChart";

const CALLERS_SHOWN = 5;
const POLL_MS = 2_000;

function Callers({ title, callers }: { title: string; callers: Caller[] }): ReactElement | null {
  if (callers.length === 0) return null;
  return (
    <Group gap="xs" role="group" aria-label={title}>
      <Text size="sm" fw={600}>
        {title}
      </Text>
      {callers.slice(0, CALLERS_SHOWN).map(({ from, from_name, since }, index) => (
        <StatusBadge key={index} tone="warning">
          {partyLabel({ name: from_name, number: from }) || "Anonymous"} · <Timer since={since} />
        </StatusBadge>
      ))}
      {callers.length > CALLERS_SHOWN && <Text size="sm">and {callers.length - CALLERS_SHOWN} more</Text>}
    </Group>
  );
}

interface Props {
  tenant: string;
  name: string;
  agents: Schemas["AgentView"][];
  today?: Schemas["FiguresView"];
  /** The chart's period. */
  days: number;
}

export function QueueSection({ tenant, name, agents, today, days }: Props): ReactElement {
  // The list of queues leaves out the waiting callers.
  const queue = useGet("/v1/tenants/{tenant}/queues/{key}", { path: { tenant, key: name }, every: POLL_MS }).data;
  const waiting = waitingOf(queue);
  const members = agents.filter(({ queues }) => queues.includes(name));
  const available = members.filter(({ state }) => state === "idle").length;
  const averageWait = today?.answered ? `Average wait ${formatDuration(today.answer_speed_s)}` : undefined;
  return (
    <Section title={name} description={`${available} of ${plural(members.length, "agent")} available`}>
      <StatGrid>
        <Stat label="Waiting" value={queue && waiting.length} tone={waiting.length > 0 ? "warning" : undefined} />
        <Stat label="Longest wait" value={waiting[0] && <Timer since={waiting[0].since} />} />
        <Stat label="Answered today" value={today?.answered ?? 0} hint={averageWait} />
        <Stat label="Abandoned today" value={today?.abandoned ?? 0} />
        <Stat label="Service level" value={formatPercent(today?.service_level_percent)} />
      </StatGrid>
      <Callers title="Waiting callers" callers={waiting} />
      <Callers title="Pending callbacks" callers={callbacksOf(queue)} />
      <QueueChart tenant={tenant} queue={name} days={days} />
    </Section>
  );
}
