// One run for the staff: its result, the steps of its ramp, and the timeline of a long probe.

import { Alert, Stack, Title } from "@mantine/core";
import type { Schemas } from "../api";
import { t } from "../i18n";
import { Section, SimpleTable, StatusBadge, TimeChart, formatDateTime, formatDuration } from "../kit";
import { FORMATS, Figures, type Sample, faultOf, worse } from "./Result";
import { RunBadge } from "./RunBadge";

type Run = Schemas["LineRunView"];

const CHARTS = [
  ["loss_percent", t("Packet loss over time"), FORMATS.loss_percent],
  ["mos_min", t("Lowest MOS over time"), FORMATS.mos],
] as const;

const both = (figure: "loss_percent" | "jitter_ms") => (step: Sample) =>
  `${FORMATS[figure](step.upstream[figure])} / ${FORMATS[figure](step.downstream[figure])}`;

function Verdict({ step }: { step: Sample }) {
  if (step.good) return <StatusBadge tone="good">{t("Good")}</StatusBadge>;
  return (
    <StatusBadge tone="bad">
      <span title={faultOf(step)}>{t("Poor")}</span>
    </StatusBadge>
  );
}

function Timeline({ periods }: { periods: Sample[] }) {
  return CHARTS.map(([figure, label, format]) => (
    <Stack key={figure} gap={4}>
      <Title order={3} size="sm">
        {label}
      </Title>
      <TimeChart
        label={label}
        height={160}
        format={format}
        times={periods.map(({ at }) => Date.parse(at))}
        series={[
          { label: t("Upload|direction"), kind: "line", values: periods.map(({ upstream }) => upstream[figure]) },
          { label: t("Download|direction"), kind: "line", values: periods.map(({ downstream }) => downstream[figure]) },
        ]}
      />
    </Stack>
  ));
}

function summary({ status, node, periods, quality }: Run): string {
  const time =
    periods.length > 0 && quality ? t(", for {durationS}", { durationS: formatDuration(quality.duration_s) }) : "";
  const state = { running: ` ${t("It is still running.")}`, abandoned: ` ${t("It was not completed.")}` }[status] ?? "";
  return t("Measured against node {node}{time}.{state}", { node, time, state });
}

export function RunSection({ run }: { run: Run }) {
  const title = `${run.kind === "probe" ? t("Long probe") : t("Browser test")}, ${formatDateTime(run.started_at)}`;
  return (
    <Section title={title} description={summary(run)} actions={<RunBadge run={run} />}>
      {run.status === "abandoned" && run.steps.length === 0 && (
        <Alert color="yellow">{t("Nothing was measured. The test was closed early, or a firewall blocks UDP.")}</Alert>
      )}
      {run.interruptions > 0 && (
        <Alert color="yellow">
          {t(
            "The probe lost its connection {count, plural, one {# time} other {# times}}, for {interruptedS} in" +
              " all. The line or a node was down. The figures leave that time out.",
            { count: run.interruptions, interruptedS: formatDuration(run.interrupted_s) },
          )}
        </Alert>
      )}
      <Figures run={run} />
      {run.periods.length > 1 && <Timeline periods={run.periods} />}
      {run.steps.length > 0 && (
        <SimpleTable
          label={t("Loads of {title}", { title })}
          rows={run.steps.toSorted((one, other) => one.calls - other.calls)}
          rowKey={({ calls }) => String(calls)}
          columns={[
            {
              header: t("Load"),
              cell: ({ calls }) => t("{count, plural, one {# call} other {# calls}}", { count: calls }),
            },
            { header: t("Quality"), cell: (step) => <Verdict step={step} /> },
            { header: t("Loss up / down"), align: "right", cell: both("loss_percent") },
            { header: t("Jitter up / down"), align: "right", secondary: true, cell: both("jitter_ms") },
            { header: t("Delay"), align: "right", secondary: true, cell: ({ rtt_ms }) => FORMATS.jitter_ms(rtt_ms) },
            { header: "MOS", align: "right", secondary: true, cell: (step) => FORMATS.mos(worse(step, "mos")) },
          ]}
        />
      )}
    </Section>
  );
}
