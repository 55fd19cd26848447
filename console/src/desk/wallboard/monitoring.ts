// A supervisor dials the code for monitoring and an agent's extension, and then selects the mode by DTMF.

import { t } from "../../i18n";
import type { CallState } from "../../phone";

export const TAKE_OVER_KEY = "4";
export const MODES = [
  { value: "1", label: t("Monitor"), hint: t("Nobody hears you.") },
  { value: "2", label: t("Whisper"), hint: t("Only the agent hears you.") },
  { value: "3", label: t("Barge"), hint: t("The agent and the caller hear you.") },
] as const;

/** The agent and the mode of a monitoring call. Undefined for other calls, and once the supervisor has taken over. */
export function monitoringOf(
  call?: CallState,
  code?: string,
): { agent: string; mode: (typeof MODES)[number] } | undefined {
  if (!code || call?.phase !== "connected" || call.isIncoming || !call.target.startsWith(code)) return undefined;
  if (call.digits.includes(TAKE_OVER_KEY)) return undefined;
  const key = call.digits.match(/[123]/g)?.at(-1);
  return { agent: call.target.slice(code.length), mode: MODES.find(({ value }) => value === key) ?? MODES[0] };
}
