// The audio quality of a call in each direction.

import { Text } from "@mantine/core";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { Section, SimpleTable, StatusBadge, formatNumber } from "../../kit";
import { PROVIDER } from "../../kit/names";
import { type Cdr, formatDelay, partyText } from "../display";

interface Stream {
  source: string;
  /** Missing if no audio arrived, or if the CDR has only figures for both directions together. */
  figures?: Schemas["StreamQualityView"] | null;
  packets: number;
}

function streamsOf({ quality, ...cdr }: Cdr): Stream[] {
  if (!quality) return [];
  const { from_caller, from_callee, caller_packets, callee_packets } = quality;
  const packets = caller_packets + callee_packets;
  if (!from_caller && !from_callee && packets > 0) return [{ source: t("Both parties"), figures: quality, packets }];
  // A trunk test's call has the carrier as its only party.
  if (cdr.tenant === PROVIDER) return [{ source: cdr.trunk, figures: from_caller ?? from_callee, packets }];
  return [
    {
      source: t("Caller: {from}", { from: partyText(cdr.from, cdr.from_name) }),
      figures: from_caller,
      packets: caller_packets,
    },
    {
      source: t("Callee: {to}", { to: partyText(cdr.to, cdr.to_name) }),
      figures: from_callee,
      packets: callee_packets,
    },
  ];
}

/** The limits follow the user satisfaction bands of ITU-T G.107, Annex B. */
function Rating({ figures, packets }: Stream) {
  if (!figures) return packets === 0 && <StatusBadge tone="bad">{t("No audio arrived")}</StatusBadge>;
  if (figures.mos_x100 >= 403) return <StatusBadge tone="good">{t("Good")}</StatusBadge>;
  if (figures.mos_x100 >= 360) return <StatusBadge tone="warning">{t("Fair")}</StatusBadge>;
  return <StatusBadge tone="bad">{t("Poor")}</StatusBadge>;
}

/** The phones that sent no RTP although their leg has no fault. */
function silentPhones({ quality, phones, faults }: Cdr) {
  return (["caller", "callee"] as const).filter(
    (leg) =>
      quality?.[`${leg}_packets`] === 0 &&
      phones?.some(({ party }) => party === leg) &&
      !faults?.some((fault) => fault.leg === leg),
  );
}

export function Quality({ cdr }: { cdr: Cdr }) {
  if (!cdr.quality || !cdr.answer) {
    const why = cdr.answer
      ? t("This call has no RTP statistics.")
      : t("The call was not answered, so it has no audio.");
    return <Section title={t("Audio quality")} description={why} />;
  }
  return (
    <Section title={t("Audio quality")} description={t("Each party's audio, as it arrived at the server.")}>
      <SimpleTable
        label={t("Audio quality")}
        rows={streamsOf(cdr)}
        rowKey={(stream) => stream.source}
        columns={[
          { header: t("Audio from"), cell: (stream) => stream.source },
          { header: t("Rating"), cell: (stream) => <Rating {...stream} /> },
          { header: "MOS", align: "right", cell: ({ figures }) => figures && (figures.mos_x100 / 100).toFixed(2) },
          {
            header: t("Packet loss"),
            align: "right",
            cell: ({ figures }) => figures && `${formatNumber(figures.loss_ppm / 10_000, 2)}%`,
          },
          {
            header: t("Jitter"),
            align: "right",
            cell: ({ figures }) => figures && formatDelay(figures.jitter_us / 1000),
          },
          { header: t("Packets"), align: "right", cell: (stream) => formatNumber(stream.packets) },
        ]}
      />
      {silentPhones(cdr).map((leg) => (
        <Text key={leg} size="sm">
          {t(
            "No audio arrived from the {leg, select, caller {caller} other {callee}}, but nothing points to a " +
              "network fault. The phone may have been muted or on hold, or the call was too short to tell.",
            { leg },
          )}
        </Text>
      ))}
      <Text size="sm" c="dimmed">
        {t("The longest gap in the audio was {longestGapMs}. A muted phone can cause a gap.", {
          longestGapMs: formatDelay(cdr.quality.longest_gap_ms),
        })}
      </Text>
    </Section>
  );
}
