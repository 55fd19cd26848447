// The dashboard's tables of carriers and customers.

import { Text } from "@mantine/core";
import { Cable, Users } from "lucide-react";
import { trunkPath } from "../carriers/paths";
import { t } from "../i18n";
import {
  Loaded,
  Section,
  SimpleTable,
  TextLink,
  formatDuration,
  formatNumber,
  formatPercent,
  tenantPath,
} from "../kit";
import { PROVIDER, tenantName } from "../kit/names";
import { Amounts } from "./Amounts";
import type { Period } from "./period";
import { formatPdd, totalsByKey, useTraffic } from "./traffic";

const ROWS_MAX = 6;

function ReportLink({ by }: { by: string }) {
  const params = new URLSearchParams(location.search);
  params.set("by", by);
  return (
    <Text size="sm">
      <TextLink href={`/reports?${params}`}>{t("Full report")}</TextLink>
    </Text>
  );
}

export function Carriers({ period }: { period: Period }) {
  return (
    <Section title={t("Carriers")} actions={<ReportLink by="trunk" />}>
      <Loaded query={useTraffic("trunk", period)}>
        {(rows) => (
          <SimpleTable
            label={t("Carriers")}
            rows={totalsByKey(rows.filter(({ key }) => key)).slice(0, ROWS_MAX)}
            rowKey={({ key }) => key}
            rowHref={({ key }) => trunkPath(key)}
            columns={[
              { header: t("Trunk"), cell: ({ key }) => key },
              { header: t("Attempts"), align: "right", cell: ({ attempts }) => formatNumber(attempts) },
              { header: "ASR", align: "right", cell: ({ asr }) => formatPercent(asr) },
              { header: "ACD", align: "right", cell: ({ acd }) => formatDuration(acd) },
              { header: "PDD", align: "right", secondary: true, cell: ({ pdd }) => formatPdd(pdd) },
            ]}
            empty={{ icon: Cable, title: t("No trunk had calls in this period") }}
          />
        )}
      </Loaded>
    </Section>
  );
}

export function TopCustomers({ period }: { period: Period }) {
  return (
    <Section title={t("Top customers")} actions={<ReportLink by="tenant" />}>
      <Loaded query={useTraffic("tenant", period)}>
        {(rows) => (
          <SimpleTable
            label={t("Top customers")}
            rows={totalsByKey(rows.filter(({ key }) => key !== PROVIDER)).slice(0, ROWS_MAX)}
            rowKey={({ key }) => key}
            rowHref={({ key }) => tenantPath(key)}
            columns={[
              { header: t("Customer"), cell: ({ key }) => tenantName(key) },
              { header: t("Minutes"), align: "right", cell: ({ minutes }) => formatNumber(minutes, 0) },
              { header: t("Call revenue"), align: "right", cell: ({ revenue }) => <Amounts amounts={revenue} /> },
              { header: t("Margin"), align: "right", cell: ({ margin }) => <Amounts amounts={margin} /> },
            ]}
            empty={{ icon: Users, title: t("No customer had calls in this period") }}
          />
        )}
      </Loaded>
    </Section>
  );
}
