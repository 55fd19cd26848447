// The result of a run, in words and in figures. The prospect and the staff see the same.

import { Alert, Stack, Text } from "@mantine/core";
import type { Schemas } from "../api";
import { t } from "../i18n";
import { Stat, StatGrid, type Tone } from "../kit";

type Run = Schemas["LineRunView"];
export type Sample = Schemas["LineSampleView"];
type Figure = "loss_percent" | "jitter_ms" | "mos";

const MOS_MIN = 4;
const LOSS_PERCENT_MAX = 2;
const JITTER_MS_MAX = 30;

export const FORMATS: Record<Figure, (value: number) => string> = {
  loss_percent: (value) => `${value.toFixed(1)}%`,
  jitter_ms: (value) => `${value.toFixed(0)} ms`,
  mos: (value) => value.toFixed(1),
};

export function worse({ upstream, downstream }: Sample, figure: Figure): number {
  return (figure === "mos" ? Math.min : Math.max)(upstream[figure], downstream[figure]);
}

/** Such as "at least 20 calls". */
export const capacity = (fit: number, run: Run) =>
  (fit === run.calls_max ? `${t("at least")} ` : "") +
  t("{count, plural, one {# call} other {# calls}}", { count: fit });

/** The reason why a sample's quality was not good. */
export function faultOf(sample: Sample): string {
  const side = (figure: Figure) => (sample.upstream[figure] >= sample.downstream[figure] ? t("upload") : t("download"));
  if (worse(sample, "loss_percent") > LOSS_PERCENT_MAX)
    return t("the {value} loses packets", { value: side("loss_percent") });
  if (worse(sample, "jitter_ms") > JITTER_MS_MAX)
    return t("the {value} delivers packets unevenly", { value: side("jitter_ms") });
  return t("the delay is too long");
}

function Explanation({ run: { steps, calls_fit } }: { run: Run }) {
  const [failed] = steps.filter(({ good }) => !good).sort((one, other) => one.calls - other.calls);
  if (typeof calls_fit !== "number") return null;
  return (
    <Text size="sm">
      {failed
        ? t("With {count, plural, one {# call} other {# calls}}, {failed}.", {
            count: failed.calls,
            failed: faultOf(failed),
          })
        : t("Every load that the test tried had good quality, so the connection may carry more.")}
    </Text>
  );
}

export function Figures({ run }: { run: Run }) {
  const { quality } = run;
  if (!quality) return null;
  const figure = (name: Figure, isGood: (value: number) => boolean) => ({
    value: FORMATS[name](worse(quality, name)),
    tone: (isGood(worse(quality, name)) ? "good" : "bad") satisfies Tone as Tone,
    hint: t("Upload {value}, download {value2}", {
      value: FORMATS[name](quality.upstream[name]),
      value2: FORMATS[name](quality.downstream[name]),
    }),
  });
  return (
    <Stack gap="sm">
      {run.relayed && (
        <Alert color="yellow" title={t("This result holds only for the browser phone")}>
          {t(
            "The network blocks the kind of traffic that calls use (UDP), so the test went through a relay. " +
              "Desk phones have no audio until the network's administrator allows UDP.",
          )}
        </Alert>
      )}
      <Explanation run={run} />
      <StatGrid>
        <Stat label={t("Voice quality (MOS)")} {...figure("mos", (mos) => mos >= MOS_MIN)} />
        <Stat label={t("Packet loss")} {...figure("loss_percent", (loss) => loss <= LOSS_PERCENT_MAX)} />
        <Stat label={t("Jitter")} {...figure("jitter_ms", (jitter) => jitter <= JITTER_MS_MAX)} />
        <Stat label={t("Delay")} value={FORMATS.jitter_ms(quality.rtt_ms)} hint={t("There and back")} />
      </StatGrid>
      <Text size="xs" c="dimmed">
        {t(
          "Measured with {count, plural, one {# call} other {# calls}}. Calls sound good with a voice quality " +
            "of {mosMin} or more (the best is 4.4), at most {lossPercentMax}% of lost packets, and at most " +
            "{jitterMsMax} ms of jitter, which is the variation in delay.",
          {
            count: quality.calls,
            mosMin: MOS_MIN.toFixed(1),
            lossPercentMax: LOSS_PERCENT_MAX,
            jitterMsMax: JITTER_MS_MAX,
          },
        )}
      </Text>
    </Stack>
  );
}
