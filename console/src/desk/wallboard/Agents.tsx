import { Button, Group, Menu, Text } from "@mantine/core";
import { Headphones } from "lucide-react";
import type { ReactElement } from "react";
import { type Schemas, api, useSession } from "../../api";
import { t } from "../../i18n";
import { SimpleTable, StatusBadge, type Tone, formatDuration, formatPercent, humanize, useAction } from "../../kit";
import { useNames } from "../../kit/names";
import { May } from "../../kit/rights";
import { useFeatureCodes } from "../../pbx/codes/useFeatureCodes";
import { Timer } from "../../phone/Timer";
import { useTenantPhone } from "../useTenantPhone";

type Agent = Schemas["AgentView"];

const STATES: Record<string, { label: string; tone: Tone }> = {
  idle: { label: t("Available"), tone: "good" },
  offered: { label: t("Ringing"), tone: "warning" },
  talking: { label: t("On a call"), tone: "bad" },
  wrap_up: { label: t("Wrap-up"), tone: "info" },
  paused: { label: t("Paused"), tone: "warning" },
  away: { label: t("Offline"), tone: "neutral" },
};

function TwoLines({
  children,
  detail,
}: {
  children: ReactElement | string;
  detail: ReactElement | string;
}): ReactElement {
  return (
    <>
      {children}
      <Text size="xs" c="dimmed">
        {detail}
      </Text>
    </>
  );
}

function State({ agent: { state, reason, since } }: { agent: Agent }): ReactElement {
  const { label, tone } = STATES[state] ?? { label: humanize(state), tone: "neutral" };
  const detail = (
    <>
      {since && <Timer since={since} />} {reason && humanize(reason)}
    </>
  );
  return (
    <TwoLines detail={detail}>
      <StatusBadge tone={tone}>{label}</StatusBadge>
    </TwoLines>
  );
}

const PAUSE_REASONS = ["break", "lunch", "meeting", "training"];

function PauseMenu({ onPause }: { onPause: (reason?: string) => void }): ReactElement {
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <Button size="xs" variant="default">
          {t("Pause")}
        </Button>
      </Menu.Target>
      <Menu.Dropdown>
        {PAUSE_REASONS.map((reason) => (
          <Menu.Item key={reason} onClick={() => onPause(reason)}>
            {humanize(reason)}
          </Menu.Item>
        ))}
        <Menu.Item onClick={() => onPause()}>{t("Without a reason")}</Menu.Item>
      </Menu.Dropdown>
    </Menu>
  );
}

function Actions({ tenant, agent: { extension, state } }: { tenant: string; agent: Agent }): ReactElement {
  const phone = useTenantPhone(tenant);
  const { role } = useSession();
  const set = useAction((body: { state: Schemas["Wanted"]; reason?: string }) =>
    api.put("/v1/tenants/{tenant}/agents/{extension}", { path: { tenant, extension }, body }),
  );
  const button = (label: string, next: Schemas["Wanted"]): ReactElement => (
    <Button size="xs" variant="default" onClick={() => set.run({ state: next })}>
      {label}
    </Button>
  );
  const code = useFeatureCodes(tenant).of("monitor");
  const canMonitor = phone && code && role !== "user" && state === "talking" && extension !== phone.extension;
  return (
    <Group gap={6} justify="flex-end">
      {canMonitor && (
        <Button
          size="xs"
          variant="light"
          leftSection={<Headphones size={14} />}
          disabled={phone.phase !== "ready"}
          onClick={() => phone.dial(code + extension)}
        >
          {t("Monitor")}
        </Button>
      )}
      {state === "away" && button(t("Log in"), "idle")}
      {state === "paused" && button(t("Unpause"), "idle")}
      {state !== "away" && state !== "paused" && (
        <PauseMenu onPause={(reason) => set.run({ state: "paused", reason })} />
      )}
      {state !== "away" && button(t("Log out"), "away")}
    </Group>
  );
}

interface Props {
  tenant: string;
  agents: Agent[];
  /** Today's statistics, by extension. */
  today?: Record<string, Schemas["FiguresView"]>;
}

export function Agents({ tenant, agents, today = {} }: Props): ReactElement {
  const names = useNames();
  const figure = { align: "right", secondary: true } as const;
  const name = ({ name, extension, queues }: Agent): ReactElement => (
    <TwoLines detail={`${extension} · ${queues.map((key) => names("queue", key)).join(", ")}`}>
      {name || extension}
    </TwoLines>
  );
  return (
    <SimpleTable
      label={t("Agents")}
      rows={agents}
      rowKey={({ extension }) => extension}
      columns={[
        { header: t("Agent"), cell: name },
        { header: t("State"), cell: (agent) => <State agent={agent} /> },
        { header: t("Answered"), ...figure, cell: ({ extension }) => today[extension]?.answered },
        { header: t("Talk time"), ...figure, cell: ({ extension }) => formatDuration(today[extension]?.talk_s) },
        {
          header: t("Occupancy"),
          ...figure,
          cell: ({ extension }) => formatPercent(today[extension]?.occupancy_percent),
        },
        {
          header: "",
          cell: (agent) => (
            <May to="PUT /v1/tenants/{tenant}/agents/{extension}">
              <Actions tenant={tenant} agent={agent} />
            </May>
          ),
        },
      ]}
    />
  );
}
