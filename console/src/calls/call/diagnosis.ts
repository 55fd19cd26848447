// Explains in words how a call ended.

import { t } from "../../i18n";
import { type Cause, causeOf } from "../causes";
import type { Cdr } from "../display";
import { carrierAdvice, sipStatus } from "../sipCodes";

/** Attempts that end this close to the end of the call may have ended it. */
const SAME_END_MS = 1_000;

const isFailure = (cdr: Cdr) => causeOf(cdr.cause).tone === "failure";

/** The attempt that decided the call. An earlier failure, such as of one phone of a ring group, does not. */
export function decisiveAttempt(attempts: Cdr[]): Cdr | undefined {
  const end = Math.max(...attempts.map((cdr) => Date.parse(cdr.end)));
  const final = attempts.filter((cdr) => end - Date.parse(cdr.end) <= SAME_END_MS);
  return final.findLast(isFailure) ?? final.findLast((cdr) => cdr.answer) ?? final.at(-1);
}

export interface Diagnosis extends Pick<Cause, "meaning" | "advice" | "remedy"> {
  heading: string;
}

/** The causes that a carrier's final response leads to. */
const CARRIER_CAUSES = ["unreachable", "failed", "forbidden", "unknown_number"];

function carrierRefusal({ carriers = [], sip_code: code = 0 }: Cdr): Omit<Diagnosis, "heading"> {
  const last = carriers.at(-1);
  const carrier = last ? t("The carrier {trunk}", { trunk: last.trunk }) : t("The carrier");
  // The CDR also has 408 for a carrier that sent no response.
  const refusal =
    code === 408
      ? t("{carrier} did not respond in time.", { carrier })
      : t("{carrier} refused the call with {code}.", { carrier, code: sipStatus(code) });
  if (!last) {
    const advice = t("Check the number and call again. If the fault persists, give the call ID to your provider.");
    return { meaning: refusal, advice };
  }
  const earlier = carriers.length > 1 ? `${t("{count} carriers were tried.", { count: carriers.length })} ` : "";
  return { meaning: earlier + refusal, advice: carrierAdvice(code), remedy: "trunks" };
}

export function diagnose(cdr: Cdr): Diagnosis {
  const cause = causeOf(cdr.cause);
  if (cdr.answer)
    return { ...cause, heading: isFailure(cdr) ? t("Why was this call cut off?") : t("This call connected") };
  if (cdr.stir_shaken?.rejected) {
    const meaning = t("The provider rejects calls whose caller ID cannot be verified, and this one could not be.");
    return {
      meaning,
      advice: t("See the reason under “Caller ID authentication”."),
      heading: t("Why did this call fail?"),
    };
  }
  if (!isFailure(cdr)) return { ...cause, heading: t("Why was this call not answered?") };
  const isFromCarrier = cdr.direction === "outbound" && cdr.trunk && CARRIER_CAUSES.includes(cdr.cause);
  return { ...(isFromCarrier ? carrierRefusal(cdr) : cause), heading: t("Why did this call fail?") };
}
