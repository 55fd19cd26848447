// The phones of a call, and their own measurements from RTCP-XR and from published reports.

import { type Schemas, useAll } from "../api";
import type { Cdr } from "../calls/display";
import { t } from "../i18n";
import { Section, SimpleTable, formatPercent } from "../kit";
import { formatMs, formatScore } from "./groups";

interface Report {
  id: string;
  party: string;
  source: string;
  metrics: Schemas["PhoneMetricsView"];
}

const PARTIES: Record<string, string> = { caller: t("Caller"), callee: t("Callee"), former: t("Earlier party") };

const percent = (ppm?: number | null) => formatPercent(typeof ppm === "number" ? ppm / 10_000 : null);

function mos({ mos_lq_x100, mos_cq_x100 }: Report["metrics"]) {
  const score = mos_lq_x100 ?? mos_cq_x100;
  return formatScore(score ? score / 100 : null);
}

function useReports({ tenant, call, quality, phones }: Cdr): Report[] {
  const published = useAll("/v1/tenants/{tenant}/calls/{id}/quality-reports", {
    path: { tenant, id: call },
    enabled: Boolean(phones?.length),
  });
  const inCall = Object.entries({ Caller: quality?.caller_xr, Callee: quality?.callee_xr });
  return [
    ...inCall.flatMap(([party, metrics]) => (metrics ? [{ id: party, party, source: "RTCP-XR", metrics }] : [])),
    ...(published.data ?? []).map(({ party, extension, codec, metrics }, nth) => ({
      id: String(nth),
      party: `${PARTIES[party] ?? party} (${extension})`,
      source: codec ? t("Final report, {codec}", { codec }) : t("Final report"),
      metrics,
    })),
  ];
}

export default function PhoneQuality({ cdr }: { cdr: Cdr }) {
  const reports = useReports(cdr);
  const phones = (cdr.phones ?? []).map((phone, nth) => ({ ...phone, id: String(nth) }));
  const figure = { align: "right" } as const;
  const detail = { ...figure, secondary: true };
  return (
    <>
      {phones.length > 0 && (
        <Section title={t("Phones")}>
          <SimpleTable
            label={t("Phones")}
            rows={phones}
            rowKey={({ id }) => id}
            columns={[
              { header: t("Party"), cell: ({ party }) => PARTIES[party] },
              { header: t("Model"), cell: ({ model }) => model || t("Unknown") },
              { header: t("Firmware"), cell: ({ firmware }) => firmware || undefined },
              phones.some(({ site }) => site) && { header: t("Site"), secondary: true, cell: ({ site }) => site },
            ]}
          />
        </Section>
      )}
      {reports.length > 0 && (
        <Section
          title={t("Reported quality")}
          description={t("Each party’s own measurements of the audio that it received.")}
        >
          <SimpleTable
            label={t("Reported quality")}
            rows={reports}
            rowKey={({ id }) => id}
            columns={[
              { header: t("Party"), cell: ({ party }) => party },
              { header: t("Source"), secondary: true, cell: ({ source }) => source },
              { header: "MOS", ...figure, cell: ({ metrics }) => mos(metrics) },
              { header: t("Packet loss"), ...figure, cell: ({ metrics }) => percent(metrics.loss_ppm) },
              { header: t("Discarded"), ...detail, cell: ({ metrics }) => percent(metrics.discard_ppm) },
              { header: t("Jitter"), ...detail, cell: ({ metrics }) => formatMs(metrics.jitter_ms) },
              { header: t("Round trip"), ...detail, cell: ({ metrics }) => formatMs(metrics.round_trip_ms) },
              { header: t("Jitter buffer"), ...detail, cell: ({ metrics }) => formatMs(metrics.jitter_buffer_ms) },
            ]}
          />
        </Section>
      )}
    </>
  );
}
