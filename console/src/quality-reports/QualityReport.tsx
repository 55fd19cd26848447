// Audio quality by phone model, firmware, site and carrier, for the provider or one tenant.

import { Group, Select, Text } from "@mantine/core";
import { AudioLines } from "lucide-react";
import { apiUrl, useMay } from "../api";
import { CustomerLink } from "../calls/display";
import { useScope } from "../calls/scope";
import { PeriodPicker, usePeriod } from "../dashboard/period";
import { t, uncapitalize } from "../i18n";
import { type Column, Page, StatusBadge, UrlTable, formatNumber, formatPercent } from "../kit";
import { setUrlParams, useUrlState } from "../kit";
import { GROUPINGS, type Grouping, POOR_MOS, type Row, callsPath, formatMs, formatScore, nameOf } from "./groups";

/** A share of calls from which a row stands out, in percent. */
const NOTABLE_PERCENT = 5;

function Share({ calls, percent }: { calls: number; percent: number }) {
  const text = calls > 0 ? `${formatNumber(calls)} (${formatPercent(percent)})` : "0";
  return percent >= NOTABLE_PERCENT ? <StatusBadge tone="warning">{text}</StatusBadge> : text;
}

function columnsOf(by: Grouping, isProviderWide: boolean): (Column<Row> | false)[] {
  const figure = { align: "right" } as const;
  const detail = { ...figure, secondary: true };
  return [
    { header: GROUPINGS[by === "firmware" ? "model" : by], sort: "key", cell: (row) => nameOf(row.key) },
    by === "firmware" && {
      header: t("Firmware"),
      sort: "firmware",
      cell: (row) => row.firmware && nameOf(row.firmware),
    },
    by === "site" &&
      isProviderWide && {
        header: t("Customer"),
        sort: "tenant",
        cell: (row) => row.tenant && <CustomerLink tenant={row.tenant} />,
      },
    { header: t("Calls"), sort: "calls", ...figure, cell: (row) => formatNumber(row.calls) },
    { header: "MOS", sort: "mos", ...figure, cell: (row) => formatScore(row.mos) },
    {
      header: t("Poor calls"),
      sort: "poor_percent",
      ...figure,
      cell: (row) => <Share calls={row.poor_calls} percent={row.poor_percent} />,
    },
    {
      header: t("With a fault"),
      sort: "fault_percent",
      ...detail,
      cell: (row) => <Share calls={row.fault_calls} percent={row.fault_percent} />,
    },
    { header: t("Packet loss"), sort: "loss_percent", ...detail, cell: (row) => formatPercent(row.loss_percent) },
    { header: t("Jitter"), sort: "jitter_ms", ...detail, cell: (row) => formatMs(row.jitter_ms) },
    { header: t("Reported MOS"), sort: "reported_mos", ...detail, cell: (row) => formatScore(row.reported_mos) },
  ];
}

export default function QualityReport() {
  const [tenant, may, period, [chosen]] = [useScope(), useMay(), usePeriod(), useUrlState("by")];
  const offered = (Object.keys(GROUPINGS) as Grouping[]).filter((by) => by !== "carrier" || may("GET /v1/trunks"));
  const by = offered.find((one) => one === chosen) ?? "model";
  const query = { by, since: period.since.toISOString(), until: period.until.toISOString() };
  const url = apiUrl(tenant ? "/v1/tenants/{tenant}/reports/quality" : "/v1/reports/quality", {
    path: { tenant },
    query,
  });
  return (
    <Page
      title={t("Phone quality")}
      description={t("The groups with the most poor calls come first. Open one to see its calls.")}
    >
      <Group gap="sm" align="flex-start">
        <PeriodPicker />
        <Select
          label={t("Group by")}
          w={160}
          allowDeselect={false}
          data={offered.map((value) => ({ value, label: GROUPINGS[value] }))}
          value={by}
          onChange={(next) => setUrlParams({ by: next, sort: null, q: null })}
        />
      </Group>
      <UrlTable<Row>
        key={by}
        url={url}
        label={t("Quality by {by}", { by: uncapitalize(GROUPINGS[by]) })}
        search={by === "site" ? t("Address") : t("Name")}
        live={false}
        columns={columnsOf(by, !tenant)}
        rowKey={(row) => [row.key, row.firmware, row.tenant].join("/")}
        rowHref={(row) => callsPath(by, row, tenant)}
        empty={{
          icon: AudioLines,
          title: t("No answered calls in this period"),
          description: t("Choose a longer period."),
        }}
      />
      <Text size="sm" c="dimmed">
        {t(
          "MOS, packet loss and jitter describe the audio that arrived from each group. A call is poor " +
            "below a MOS of {poorMos}. The reported MOS is the group’s own score for the audio that it " +
            "received.",
          { poorMos: POOR_MOS },
        )}
        {by === "site" && ` ${t("A site is the public address from which a customer’s phones connect.")}`}
      </Text>
    </Page>
  );
}
