// The result of a run, in words and in figures. The prospect and the staff see the same.

import { Alert, Stack, Text } from "@mantine/core";
import type { Schemas } from "../api";
import { Stat, StatGrid, type Tone, plural } from "../kit";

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
export const capacity = (fit: number, run: Run) => (fit === run.calls_max ? "at least " : "") + plural(fit, "call");

/** The reason why a sample's quality was not good. */
export function faultOf(sample: Sample): string {
  const side = (figure: Figure) => (sample.upstream[figure] >= sample.downstream[figure] ? "upload" : "download");
  if (worse(sample, "loss_percent") > LOSS_PERCENT_MAX) return `the ${side("loss_percent")} loses packets`;
  if (worse(sample, "jitter_ms") > JITTER_MS_MAX) return `the ${side("jitter_ms")} delivers packets unevenly`;
  return "the delay is too long";
}

function Explanation({ run: { steps, calls_fit } }: { run: Run }) {
  const [failed] = steps.filter(({ good }) => !good).sort((one, other) => one.calls - other.calls);
  if (typeof calls_fit !== "number") return null;
  return (
    <Text size="sm">
      {failed
        ? `With ${plural(failed.calls, "call")}, ${faultOf(failed)}.`
        : "Every load that the test tried had good quality, so the connection may carry more."}
    </Text>
  );
}

export function Figures({ run }: { run: Run }) {
  const { quality } = run;
  if (!quality) return null;
  const figure = (name: Figure, isGood: (value: number) => boolean) => ({
    value: FORMATS[name](worse(quality, name)),
    tone: (isGood(worse(quality, name)) ? "good" : "bad") satisfies Tone as Tone,
    hint: `Upload ${FORMATS[name](quality.upstream[name])}, download ${FORMATS[name](quality.downstream[name])}`,
  });
  return (
    <Stack gap="sm">
      {run.relayed && (
        <Alert color="yellow" title="This result holds only for the browser phone">
          The network blocks the kind of traffic that calls use (UDP), so the test went through a relay. Desk phones
          have no audio until the network&apos;s administrator allows UDP.
        </Alert>
      )}
      <Explanation run={run} />
      <StatGrid>
        <Stat label="Voice quality (MOS)" {...figure("mos", (mos) => mos >= MOS_MIN)} />
        <Stat label="Packet loss" {...figure("loss_percent", (loss) => loss <= LOSS_PERCENT_MAX)} />
        <Stat label="Jitter" {...figure("jitter_ms", (jitter) => jitter <= JITTER_MS_MAX)} />
        <Stat label="Delay" value={FORMATS.jitter_ms(quality.rtt_ms)} hint="There and back" />
      </StatGrid>
      <Text size="xs" c="dimmed">
        Measured with {plural(quality.calls, "call")}. Calls sound good with a voice quality of {MOS_MIN.toFixed(1)} or
        more (the best is 4.4), at most {LOSS_PERCENT_MAX}% of lost packets, and at most {JITTER_MS_MAX} ms of jitter,
        which is the variation in delay.
      </Text>
    </Stack>
  );
}
