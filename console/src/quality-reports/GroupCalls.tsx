// The calls behind one row of the quality report.

import { Group, Select } from "@mantine/core";
import { Ban, History } from "lucide-react";
import { useMay } from "../api";
import { Callee, type Cdr, CustomerLink, Party, StartTime } from "../calls/display";
import { faultLabel, faultTone } from "../calls/faults";
import { scopedPath, useScope } from "../calls/scope";
import { PeriodPicker, usePeriod } from "../dashboard/period";
import { t } from "../i18n";
import {
  type Column,
  DataTable,
  LinkButton,
  Page,
  StatusBadge,
  formatDuration,
  formatPercent,
  useUrlState,
} from "../kit";
import { type Grouping, formatScore, nameOf, periodParameters } from "./groups";

const AUDIO = [
  { value: "all", label: t("All calls") },
  { value: "poor", label: t("Poor calls") },
  { value: "fault", label: t("Calls with a fault") },
];

function FaultBadges({ faults }: { faults: NonNullable<Cdr["faults"]> }) {
  return (
    <Group gap={4}>
      {faults.map((fault) => (
        <StatusBadge key={`${fault.leg} ${fault.code}`} tone={faultTone(fault.code)}>
          {faultLabel(fault)}
        </StatusBadge>
      ))}
    </Group>
  );
}

function columnsOf(isProviderWide: boolean): (Column<Cdr> | false)[] {
  return [
    { header: t("Time"), cell: (cdr) => <StartTime at={cdr.start} /> },
    isProviderWide && { header: t("Customer"), secondary: true, cell: (cdr) => <CustomerLink tenant={cdr.tenant} /> },
    { header: t("From"), cell: (cdr) => <Party number={cdr.from} name={cdr.from_name} /> },
    {
      header: t("To"),
      cell: (cdr) => <Callee number={cdr.to} name={cdr.to_name} tenant={isProviderWide ? cdr.tenant : undefined} />,
    },
    { header: t("Talk time"), align: "right", secondary: true, cell: (cdr) => formatDuration(cdr.billed_s) },
    { header: t("Media fault"), cell: ({ faults }) => (faults?.length ? <FaultBadges faults={faults} /> : undefined) },
    {
      header: "MOS",
      align: "right",
      cell: ({ quality }) => formatScore(quality?.mos_x100 ? quality.mos_x100 / 100 : null),
    },
    {
      header: t("Packet loss"),
      align: "right",
      secondary: true,
      cell: ({ quality }) => formatPercent(quality?.mos_x100 ? quality.loss_ppm / 10_000 : null),
    },
  ];
}

function useGroup() {
  const [[model], [firmware]] = [useUrlState("model"), useUrlState("firmware")];
  const [[site], [carrier]] = [useUrlState("site"), useUrlState("carrier")];
  const given = { firmware, site, carrier };
  const by = (Object.keys(given) as (keyof typeof given)[]).find((name) => given[name]) ?? "model";
  const name = [model, firmware, site, carrier].filter(Boolean).map(nameOf).join(" ");
  return { by: by satisfies Grouping, name, conditions: { phone_model: model, ...given } };
}

function DenyButton({ model, firmware }: { model: string; firmware: string }) {
  const draft = new URLSearchParams({ model, firmware: firmware === "unknown" ? "" : firmware });
  return (
    <LinkButton href={`/denied-phones/new?${draft.toString()}`} variant="default" leftSection={<Ban size={16} />}>
      {t("Add to deny list")}
    </LinkButton>
  );
}

export default function GroupCalls() {
  const [scope, may, period, { by, name, conditions }] = [useScope(), useMay(), usePeriod(), useGroup()];
  const [[customer], [audio, setAudio]] = [useUrlState("customer"), useUrlState("audio", "all")];
  const tenant = scope ?? customer;
  const { phone_model: model, firmware } = conditions;
  const report = `${scopedPath(scope, "phone-quality")}?by=${by}&${periodParameters().toString()}`;
  const times = { since: period.since.toISOString(), until: period.until.toISOString() };
  return (
    <Page
      title={name ? t("Calls of {name}", { name }) : t("Calls")}
      description={t("Each call shows the figures of its worse direction. Open a call to see both.")}
      breadcrumbs={[{ label: t("Phone quality"), href: report }]}
      actions={
        model && model !== "unknown" && may("PUT /v1/denied-phones/{key}") && <DenyButton {...{ model, firmware }} />
      }
    >
      <Group gap="sm" align="flex-start">
        <PeriodPicker />
        <Select label={t("Show")} w={180} allowDeselect={false} data={AUDIO} value={audio} onChange={setAudio} />
      </Group>
      <DataTable
        list={tenant ? "/v1/tenants/{tenant}/cdrs" : "/v1/cdrs"}
        path={{ tenant }}
        label={t("Calls")}
        search={false}
        live={false}
        query={{ ...conditions, ...times, audio: audio === "all" ? undefined : audio }}
        columns={columnsOf(!scope)}
        rowKey={(cdr) => cdr.id}
        rowHref={(cdr) => scopedPath(scope, "calls", cdr.call)}
        empty={{ icon: History, title: t("No such calls in this period"), description: t("Choose a longer period.") }}
      />
    </Page>
  );
}
