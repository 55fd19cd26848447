import { Button, Group, Text } from "@mantine/core";
import { Headphones } from "lucide-react";
import type { ReactElement } from "react";
import { type Schemas, ownExtension, useGet, useSession } from "../../api";
import { t } from "../../i18n";
import { SimpleTable, StatusBadge, formatDuration, formatPercent, humanize } from "../../kit";
import { useNames } from "../../kit/names";
import { May } from "../../kit/rights";
import { useFeatureCodes } from "../../pbx/codes/useFeatureCodes";
import { Timer } from "../../phone/Timer";
import { agentState } from "../agentState";
import { useTenantPhone } from "../useTenantPhone";
import { StateButtons } from "../workplace/controls";

type Agent = Schemas["AgentView"];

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
  const { label, tone } = agentState(state);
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

function Actions({ tenant, agent }: { tenant: string; agent: Agent }): ReactElement {
  const { extension, state } = agent;
  const phone = useTenantPhone(tenant);
  const { role } = useSession();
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
      <StateButtons tenant={tenant} agent={agent} />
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
  const [names, session] = [useNames(), useSession()];
  // A user cannot list the queues, and has their names from the workplace.
  const path = { tenant, extension: ownExtension(session, tenant) ?? "" };
  const own = useGet("/v1/tenants/{tenant}/agents/{extension}/workplace", { path, enabled: path.extension !== "" });
  const queueText = (key: string, { state, logged_in }: Agent): string => {
    const label = own.data?.queues.find(({ name }) => name === key)?.display_name ?? names("queue", key);
    return state === "away" || logged_in.includes(key) ? label : `${label} (${t("logged out")})`;
  };
  const figure = { align: "right", secondary: true } as const;
  const name = (agent: Agent): ReactElement => (
    <TwoLines detail={`${agent.extension} · ${agent.queues.map((key) => queueText(key, agent)).join(", ")}`}>
      {agent.name || agent.extension}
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
