import { Button, Group, Text } from "@mantine/core";
import { type ReactElement, type ReactNode, Suspense, lazy, useState } from "react";
import { type Schemas, useGet } from "../../api";
import { t } from "../../i18n";
import { Section, Stat, StatGrid, StatusBadge, formatDuration, formatPercent } from "../../kit";
import { labelOf } from "../../kit/names";
import { May } from "../../kit/rights";
import { partyLabel } from "../../phone";
import { Timer } from "../../phone/Timer";
import { type Caller, callbacksOf, waitingOf } from "../liveFields";
import { QueueChart } from "./QueueChart";
import { ThresholdMark } from "./ThresholdMark";

const TeamDialog = lazy(() => import("./TeamDialog"));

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
          {partyLabel({ name: from_name, number: from }) || t("Anonymous")} · <Timer since={since} />
        </StatusBadge>
      ))}
      {callers.length > CALLERS_SHOWN && (
        <Text size="sm">{t("and {count} more", { count: callers.length - CALLERS_SHOWN })}</Text>
      )}
    </Group>
  );
}

const withMark = (value: ReactNode) => (
  <>
    <ThresholdMark />
    {value}
  </>
);

interface Props {
  tenant: string;
  name: string;
  agents: Schemas["AgentView"][];
  /** The figures of all queues, once they have loaded. */
  figures?: Record<string, Schemas["FiguresView"]>;
  /** The chart's period. */
  days: number;
  /** The keys of the thresholds that the queue has reached. */
  alerts?: string[];
}

export function QueueSection({ tenant, name, agents, figures, days, alerts = [] }: Props): ReactElement {
  const [isManaging, setManaging] = useState(false);
  const today = figures?.[name];
  // The list of queues leaves out the waiting callers.
  const queue = useGet("/v1/tenants/{tenant}/queues/{key}", { path: { tenant, key: name }, every: POLL_MS }).data;
  const waiting = waitingOf(queue);
  const members = agents.filter(({ queues }) => queues.includes(name));
  const available = members.filter(({ state, logged_in }) => state === "idle" && logged_in.includes(name)).length;
  const averageWait = today?.answered
    ? t("Average wait {duration}", { duration: formatDuration(today.answer_speed_s) })
    : undefined;
  const marked = (threshold: string, value: ReactNode) =>
    alerts.includes(threshold) ? { tone: "bad" as const, value: withMark(value) } : { value };
  const manage = (
    <May to="PUT /v1/tenants/{tenant}/queues/{queue}/agents/{extension}">
      <Button size="xs" variant="default" onClick={() => setManaging(true)}>
        {t("Manage agents")}
      </Button>
    </May>
  );
  return (
    <Section
      actions={manage}
      title={labelOf(queue ?? { name })}
      description={t("{available} of {count, plural, one {# agent} other {# agents}} available", {
        available,
        count: members.length,
      })}
    >
      <StatGrid>
        <Stat
          label={t("Waiting")}
          tone={waiting.length > 0 ? "warning" : undefined}
          {...marked("waiting", queue && waiting.length)}
        />
        <Stat label={t("Longest wait")} {...marked("wait_s", waiting[0] && <Timer since={waiting[0].since} />)} />
        <Stat label={t("Answered today")} value={figures && (today?.answered ?? 0)} hint={averageWait} />
        <Stat label={t("Abandoned today")} value={figures && (today?.abandoned ?? 0)} />
        <Stat
          label={t("Service level")}
          {...marked("service_level_percent", formatPercent(today?.service_level_percent))}
        />
      </StatGrid>
      <Callers title={t("Waiting callers")} callers={waiting} />
      <Callers title={t("Pending callbacks")} callers={callbacksOf(queue)} />
      <QueueChart tenant={tenant} queue={name} days={days} />
      <Suspense>
        {isManaging && <TeamDialog {...{ tenant, members }} queue={name} onClose={() => setManaging(false)} />}
      </Suspense>
    </Section>
  );
}
