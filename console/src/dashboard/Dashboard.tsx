import { SimpleGrid, Text } from "@mantine/core";
import { useGet, useIsLimited, useMay } from "../api";
import { rich, t } from "../i18n";
import { Loaded, Page, Section, TextLink } from "../kit";
import { ClusterBadges, ClusterMap } from "../system/cluster/ClusterMap";
import { CallsChart, MoneyChart } from "./charts";
import { GettingStarted } from "./GettingStarted";
import { PeriodSwitch, usePeriod } from "./period";
import { Carriers, TopCustomers } from "./rankings";
import { TopAlerts } from "./TopAlerts";
import { useSales, useTraffic } from "./traffic";
import { TrafficStats } from "./TrafficStats";

function Now() {
  const nodes = useGet("/v1/cluster").data?.nodes;
  if (!nodes) return "\u00a0";
  const total = (count: "calls" | "registrations") => nodes.reduce((sum, node) => sum + node[count], 0);
  return (
    <>
      {rich("{value} and {value2}", {
        value: (
          <TextLink href="/live-calls">
            {t("{count, plural, one {# active call} other {# active calls}}", { count: total("calls") })}
          </TextLink>
        ),
        value2: (
          <TextLink href="/registrations">
            {t("{count, plural, one {# registered phone} other {# registered phones}}", {
              count: total("registrations"),
            })}
          </TextLink>
        ),
      })}
    </>
  );
}

function Cluster() {
  const query = useGet("/v1/cluster");
  const actions = (
    <>
      {query.data && <ClusterBadges cluster={query.data} />}
      <Text size="sm" ml="xs">
        <TextLink href="/cluster">{t("Manage nodes")}</TextLink>
      </Text>
    </>
  );
  return (
    <Section title={t("Cluster")} actions={actions}>
      <Loaded query={query}>{(cluster) => <ClusterMap cluster={cluster} />}</Loaded>
    </Section>
  );
}

export default function Dashboard() {
  const isOperator = useMay()("GET /v1/cluster");
  const isLimited = useIsLimited();
  const period = usePeriod();
  const traffic = useTraffic(period.step, period);
  const sales = useSales(period).data;
  return (
    <Page
      title={t("Dashboard")}
      description={isOperator ? <Now /> : t("Your customers' calls.")}
      actions={<PeriodSwitch />}
    >
      {isOperator && !isLimited && <GettingStarted />}
      <TopAlerts />
      <Loaded query={traffic}>
        {(rows) => (
          <>
            <TrafficStats rows={rows} sales={sales} />
            <SimpleGrid cols={{ base: 1, lg: 2 }} spacing="lg">
              <CallsChart rows={rows} period={period} />
              <MoneyChart rows={rows} sales={sales} period={period} />
            </SimpleGrid>
          </>
        )}
      </Loaded>
      <SimpleGrid cols={{ base: 1, lg: isOperator ? 2 : 1 }} spacing="lg">
        {isOperator && <Carriers period={period} />}
        <TopCustomers period={period} />
      </SimpleGrid>
      {isOperator && <Cluster />}
    </Page>
  );
}
