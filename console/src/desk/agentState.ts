import { t } from "../i18n";
import { type Tone, humanize } from "../kit";

const STATES: Record<string, { label: string; tone: Tone }> = {
  idle: { label: t("Available"), tone: "good" },
  offered: { label: t("Ringing"), tone: "warning" },
  talking: { label: t("On a call"), tone: "bad" },
  wrap_up: { label: t("Wrap-up"), tone: "info" },
  paused: { label: t("Paused"), tone: "warning" },
  away: { label: t("Offline"), tone: "neutral" },
};

export const agentState = (state: string) => STATES[state] ?? { label: humanize(state), tone: "neutral" as const };
