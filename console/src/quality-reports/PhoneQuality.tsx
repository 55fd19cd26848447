// The phones of a call, and their own measurements from RTCP-XR and from published reports.

import { type Schemas, useAll } from "../api";
import type { Cdr } from "../calls/display";
import { Section, SimpleTable, formatPercent } from "../kit";
import { formatMs, formatScore } from "./groups";

interface Report {
  id: string;
  party: string;
  source: string;
  metrics: Schemas["PhoneMetricsView"];
}

const PARTIES: Record<string, string> = { caller: "Caller", callee: "Callee", former: "Earlier party" };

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
      source: codec ? `Final report, ${codec}` : "Final report",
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
        <Section title="Phones">
          <SimpleTable
            label="Phones"
            rows={phones}
            rowKey={({ id }) => id}
            columns={[
              { header: "Party", cell: ({ party }) => PARTIES[party] },
              { header: "Model", cell: ({ model }) => model || "Unknown" },
              { header: "Firmware", cell: ({ firmware }) => firmware || undefined },
              phones.some(({ site }) => site) && { header: "Site", secondary: true, cell: ({ site }) => site },
            ]}
          />
        </Section>
      )}
      {reports.length > 0 && (
        <Section title="Reported quality" description="Each party’s own measurements of the audio that it received.">
          <SimpleTable
            label="Reported quality"
            rows={reports}
            rowKey={({ id }) => id}
            columns={[
              { header: "Party", cell: ({ party }) => party },
              { header: "Source", secondary: true, cell: ({ source }) => source },
              { header: "MOS", ...figure, cell: ({ metrics }) => mos(metrics) },
              { header: "Packet loss", ...figure, cell: ({ metrics }) => percent(metrics.loss_ppm) },
              { header: "Discarded", ...detail, cell: ({ metrics }) => percent(metrics.discard_ppm) },
              { header: "Jitter", ...detail, cell: ({ metrics }) => formatMs(metrics.jitter_ms) },
              { header: "Round trip", ...detail, cell: ({ metrics }) => formatMs(metrics.round_trip_ms) },
              { header: "Jitter buffer", ...detail, cell: ({ metrics }) => formatMs(metrics.jitter_buffer_ms) },
            ]}
          />
        </Section>
      )}
    </>
  );
}
