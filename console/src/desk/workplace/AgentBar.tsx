import { Card, Group, Text } from "@mantine/core";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { StatusBadge, formatDuration, humanize } from "../../kit";
import { Timer } from "../../phone/Timer";
import { agentState } from "../agentState";
import { QueueLogin, StateButtons } from "./controls";
import { QueueCall } from "./QueueCall";
import { shortcut, useShortcuts } from "./shortcuts";

export interface WorkplaceProps {
  tenant: string;
  workplace: Schemas["WorkplaceView"];
}

export default function AgentBar({ tenant, workplace }: WorkplaceProps) {
  const { agent, queues, calls } = workplace;
  const { label, tone } = agentState(agent.state);
  // The last call stays during the next one, which may ring while the agent writes a note.
  const shown = calls.slice(0, calls[0]?.stage === "ended" ? 1 : 2);
  const answered = shown.find(({ stage }) => stage !== "ringing");
  return (
    <Card ref={useShortcuts()} role="region" aria-label={t("My queues")} padding="sm" maw={1280} mx="auto" mb="lg">
      <Group gap="xs" style={{ columnGap: 24 }}>
        <Group gap="xs">
          <StatusBadge tone={tone}>{label}</StatusBadge>
          <Text size="sm" c="dimmed">
            {agent.since && <Timer since={agent.since} />} {agent.reason && humanize(agent.reason)}
          </Text>
        </Group>
        {queues.map(({ name, display_name, waiting, wait_s }, index) => (
          <Group key={name} gap="xs">
            <QueueLogin {...{ tenant, agent }} queue={name} label={display_name} {...(index === 0 && shortcut("Q"))} />
            <StatusBadge tone={waiting > 0 ? "warning" : "neutral"}>
              {t("{count} waiting", { count: waiting })}
              {waiting > 0 && ` · ${formatDuration(wait_s)}`}
            </StatusBadge>
          </Group>
        ))}
        <Group gap={6} ml="auto">
          <StateButtons {...{ tenant, agent }} hasShortcuts />
        </Group>
      </Group>
      {shown.map((call) => (
        <QueueCall key={call.id} {...{ tenant, workplace, call }} hasShortcuts={call === answered} />
      ))}
    </Card>
  );
}
