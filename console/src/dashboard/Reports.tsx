import { Group, Select, SimpleGrid, Text } from "@mantine/core";
import { ChartColumn } from "lucide-react";
import { useAll, useMay } from "../api";
import { t, uncapitalize } from "../i18n";
import { Loaded, Page, Picker, UrlTable, setUrlParams, useParam, useUrlState } from "../kit";
import { COUNTED, CallCounts } from "./CallCounts";
import { CallsChart, MinutesChart, MoneyChart } from "./charts";
import { PeriodPicker, usePeriod } from "./period";
import { DIMENSIONS, reportColumns } from "./reportColumns";
import { type Dimension, type TrafficRow, trafficUrl, useTraffic } from "./traffic";
import { TrafficStats } from "./TrafficStats";

/** The provider's traffic report, or in a tenant its usage report. */
export default function Reports() {
  const tenant = useParam("tenant");
  const isUsage = tenant !== "";
  const seesTrunks = useMay()("GET /v1/trunks") && !isUsage;
  const isOffered = (by: string) => (by === "trunk" ? seesTrunks : by !== (isUsage ? "tenant" : "account_code"));
  const offered = (Object.keys(DIMENSIONS) as Dimension[]).filter(isOffered);
  const [chosen] = useUrlState("by");
  const [customer, setCustomer] = useUrlState("customer");
  const [trunk, setTrunk] = useUrlState("trunk");
  const [direction, setDirection] = useUrlState("direction");
  const by = offered.find((one) => one === chosen) ?? "day";
  const countable = isUsage ? COUNTED : [];
  const counted = countable.find(({ value }) => value === chosen);
  const dimensions = offered.map((value) => ({ value, label: DIMENSIONS[value].label }));
  const usageGroupings = [
    { group: t("Attempts"), items: dimensions },
    { group: t("Calls"), items: [...countable] },
  ];
  const period = usePeriod();
  const scope = isUsage ? { tenant } : { customer, trunk, direction };
  const traffic = useTraffic(period.step, period, scope);
  // The server refuses to count a period with very many calls.
  const outcomes = useAll("/v1/tenants/{tenant}/reports/outcomes", {
    path: { tenant },
    query: { since: period.since.toISOString(), until: period.until.toISOString() },
    live: false,
    enabled: isUsage,
  });
  const description = isUsage
    ? t("Calls, minutes and charges. Days are in your browser's time zone.")
    : t("Traffic, revenue and margin, with one row for each currency. Days are in your browser's time zone.");
  return (
    <Page title={isUsage ? t("Usage") : t("Reports")} description={description}>
      <Group gap="sm" align="flex-start">
        <PeriodPicker />
        <Select
          label={t("Group by")}
          w={160}
          allowDeselect={false}
          data={isUsage ? usageGroupings : dimensions}
          value={counted?.value ?? by}
          onChange={(next) => setUrlParams({ by: next, sort: null })}
        />
        {!isUsage && (
          <Picker
            kind="tenant"
            label={t("Customer")}
            placeholder={t("All customers")}
            value={customer}
            onChange={(next) => setCustomer(next ?? null)}
          />
        )}
        {seesTrunks && (
          <Picker
            kind="trunk"
            label={t("Trunk")}
            placeholder={t("All trunks")}
            value={trunk}
            onChange={(next) => setTrunk(next ?? null)}
          />
        )}
        {!isUsage && (
          <Select
            label={t("Direction")}
            placeholder={t("All calls")}
            w={160}
            data={[
              { value: "outbound", label: t("Outbound") },
              { value: "inbound", label: t("Inbound") },
              { value: "internal", label: t("Internal") },
            ]}
            value={direction || null}
            onChange={setDirection}
          />
        )}
      </Group>
      <Loaded query={traffic}>
        {(rows) =>
          rows.length > 0 && (
            <>
              <TrafficStats rows={rows} isUsage={isUsage} outcomes={outcomes.data} />
              <SimpleGrid cols={{ base: 1, lg: 2 }} spacing="lg">
                {isUsage ? <MinutesChart rows={rows} period={period} /> : <CallsChart rows={rows} period={period} />}
                <MoneyChart rows={rows} period={period} isUsage={isUsage} />
              </SimpleGrid>
            </>
          )
        }
      </Loaded>
      {counted ? (
        <CallCounts key={chosen} by={counted} period={period} />
      ) : (
        <UrlTable<TrafficRow>
          key={by}
          url={trafficUrl(by, period, scope)}
          label={
            isUsage
              ? t("Usage by {label}", { label: uncapitalize(DIMENSIONS[by].label) })
              : t("Traffic by {label}", { label: uncapitalize(DIMENSIONS[by].label) })
          }
          search={by === "tenant" || by === "trunk" ? t("Name") : false}
          defaultSort={by === "day" || by === "hour" ? "-key" : "-minutes"}
          toolbar={
            by === "destination" && (
              <Text size="sm" c="dimmed" pb={8}>
                {t("Outbound calls, by country code")}
              </Text>
            )
          }
          live={false}
          columns={reportColumns(by, isUsage)}
          rowKey={(row) => `${row.key}/${row.currency}`}
          empty={{ icon: ChartColumn, title: t("No calls in this period"), description: t("Choose a longer period.") }}
        />
      )}
    </Page>
  );
}
