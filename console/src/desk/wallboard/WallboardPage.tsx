import { Button, SegmentedControl } from "@mantine/core";
import { Headset } from "lucide-react";
import { type ReactElement, Suspense, lazy } from "react";
import { useAll, useGet, useMay, useMayAdminister, useTenant } from "../../api";
import { t } from "../../i18n";
import { EmptyState, LinkButton, Loaded, Page, Section, tenantPath, useUrlState } from "../../kit";
import { May } from "../../kit/rights";
import { Agents } from "./Agents";
import { MonitorBar } from "./MonitorBar";
import { PERIODS } from "./QueueChart";
import { QueueSection } from "./QueueSection";

const DisplayLinks = lazy(() => import("../display/DisplayLinks"));
const DisplayMode = lazy(() => import("../display/DisplayMode"));

const POLL_MS = 2_000;

function NoAgents({ tenant, seesQueues }: { tenant: string; seesQueues: boolean }): ReactElement {
  const mayCreate = useMayAdminister("PUT /v1/tenants/{tenant}/queues/{key}");
  const action = (
    <LinkButton href={tenantPath(tenant, "queues")}>
      {t("Go to queues")}
    </LinkButton>
  );
  return (
    <Section>
      <EmptyState
        icon={Headset}
        title={seesQueues ? t("No queue has agents yet") : t("You are not an agent of any queue")}
        description={
          mayCreate
            ? t("Add agents to a queue. Their states then appear here.")
            : t("An administrator adds agents to a queue. Their states then appear here.")
        }
        action={mayCreate && action}
      />
    </Section>
  );
}

export default function WallboardPage(): ReactElement {
  const tenant = useTenant();
  const seesQueues = useMay()("GET /v1/tenants/{tenant}/queues");
  const [chosen, setPeriod] = useUrlState("days", "1");
  const period = PERIODS.some(({ value }) => value === chosen) ? chosen : "1";
  const path = { tenant };
  const agents = useAll("/v1/tenants/{tenant}/agents", { path, every: POLL_MS });
  const queues = useAll("/v1/tenants/{tenant}/queues", { path, enabled: seesQueues }).data ?? [];
  const today = useGet("/v1/tenants/{tenant}/agents/figures", { path }).data;
  const board = useGet("/v1/tenants/{tenant}/wallboard", { path, enabled: seesQueues, every: POLL_MS }).data;
  const [view, setView] = useUrlState("view");
  const actions = (
    <>
      <SegmentedControl aria-label={t("Chart period")} data={PERIODS} value={period} onChange={setPeriod} />
      <May to="POST /v1/tenants/{tenant}/display-links">
        <Button variant="default" onClick={() => setView("links")}>
          {t("Display links")}
        </Button>
      </May>
      <Button variant="default" onClick={() => setView("display")}>
        {t("Display mode")}
      </Button>
    </>
  );
  return (
    <Page
      title={t("Wallboard")}
      description={
        seesQueues
          ? t("The live state of your queues and agents.")
          : t("Your state as a queue agent, and your calls today.")
      }
      actions={queues.length > 0 && actions}
    >
      <Loaded query={agents}>
        {(agents) => (
          <>
            {queues.map(({ name = "" }) => (
              <QueueSection
                key={name}
                {...{ tenant, name, agents }}
                figures={today?.queues}
                days={Number(period)}
                alerts={board?.queues.find((queue) => queue.name === name)?.alerts}
              />
            ))}
            <MonitorBar tenant={tenant} agents={agents} />
            {agents.length === 0 ? (
              <NoAgents tenant={tenant} seesQueues={seesQueues} />
            ) : (
              <Section title={t("Agents")} description={t("Today's figures, since midnight.")}>
                <Agents tenant={tenant} agents={agents} today={today?.agents} />
              </Section>
            )}
          </>
        )}
      </Loaded>
      <Suspense>
        {view === "links" && <DisplayLinks onClose={() => setView(null)} />}
        {view === "display" && <DisplayMode onClose={() => setView(null)} />}
      </Suspense>
    </Page>
  );
}
