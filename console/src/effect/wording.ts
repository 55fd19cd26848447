// The effect of a change in sentences. The server has replayed the calls: this file only words its counts.

import { type Message, type Schemas, errorText } from "../api";
import { t } from "../i18n";
import { type Tone, formatMoney } from "../kit";

export type Impact = Schemas["ImpactView"];
type CallEffect = Schemas["CallEffect"];

export const EFFECTS: Record<CallEffect, { label: string; tone: Tone }> = {
  refused: { label: t("Refused|call"), tone: "bad" },
  rerouted: { label: t("Rerouted"), tone: "warning" },
  admitted: { label: t("Newly connected"), tone: "good" },
  repriced: { label: t("Repriced"), tone: "info" },
};

/** The effects that some call has, from the worst to the mildest. */
export const effectsOf = (impact: Impact): CallEffect[] =>
  (Object.keys(EFFECTS) as CallEffect[]).filter((effect) => impact[effect] > 0);

/** The destinations that the change puts below cost. */
export const lossesOf = (impact?: Impact | null): Schemas["BelowCostView"][] => impact?.below_cost ?? [];

/** Whether the user should agree before the change is saved. A replay that was cut short may have missed the harm. */
export function needsConsent(impact: Impact): boolean {
  const { refused, rerouted, revenue_change, margin_change, note_messages: notes = [] } = impact;
  const changesMoney = Number(revenue_change ?? 0) !== 0 || Number(margin_change ?? 0) !== 0;
  const isCutShort = notes.some(({ code }) => code === "replay_cut_short");
  return refused + rerouted + lossesOf(impact).length > 0 || changesMoney || isCutShort;
}

function callsSentence(impact: Impact, effect: CallEffect, namesCustomers: boolean): string {
  const [count, customers] = [impact[effect], impact.tenants.filter((tenant) => tenant[effect] > 0).length];
  const plain = t("{count, plural, one {# call} other {# calls}}", { count });
  const calls = namesCustomers
    ? t("{calls} of {customers, plural, one {# customer} other {# customers}}", { calls: plain, customers })
    : plain;
  // Other languages inflect the verb.
  return {
    refused: t("{calls} {count, plural, other {would}} be refused.", { calls, count }),
    rerouted: t("{calls} {count, plural, other {would}} take another route.", { calls, count }),
    admitted: t("{calls} {count, plural, other {would}} no longer be refused.", { calls, count }),
    repriced: t("{calls} {count, plural, other {would}} have another price or cost.", { calls, count }),
  }[effect];
}

function moneySentences({ revenue_change, margin_change, currency }: Impact): string[] {
  const [revenue, margin] = [Number(revenue_change ?? 0), Number(margin_change ?? 0)];
  const size = (change: number) => formatMoney(Math.abs(change), currency);
  return [
    revenue > 0 && t("Revenue would rise by {amount}.", { amount: size(revenue) }),
    revenue < 0 && t("Revenue would fall by {amount}.", { amount: size(revenue) }),
    margin > 0 && t("The margin would rise by {amount}.", { amount: size(margin) }),
    margin < 0 && t("The margin would fall by {amount}.", { amount: size(margin) }),
  ].filter((sentence) => sentence !== false);
}

function replaySummary(impact: Impact, namesCustomers: boolean): string {
  const [effects, count] = [effectsOf(impact), impact.calls_tried];
  if (count === 0) return t("There are no recent calls to try this change on.");
  if (effects.length === 0)
    return t("{count, plural, one {# recent call was} other {# recent calls were}} tried, and none would change.", {
      count,
    });
  const sentences = effects.map((effect) => callsSentence(impact, effect, namesCustomers));
  return [...sentences, ...moneySentences(impact)].join(" ");
}

/** The server lists no more. */
const LOSSES_MAX = 100;

export function lossSentence(impact?: Impact | null): string {
  const count = lossesOf(impact).length;
  if (count >= LOSSES_MAX) return t("At least {count} destinations would be sold below cost.", { count });
  return count > 0
    ? t("{count, plural, one {# destination} other {# destinations}} would be sold below cost.", { count })
    : "";
}

/** "412 calls of 9 customers would be refused. The margin would fall by £31.00." */
export const summaryOf = (impact: Impact, namesCustomers: boolean): string =>
  `${replaySummary(impact, namesCustomers)} ${lossSentence(impact)}`.trim();

const NOTES: Record<string, (count: number) => string> = {
  latest_cdrs_only: () => t("Only the latest calls were tried."),
  replay_cut_short: () => t("The time ran out, so this result is incomplete."),
  choices_unknown: (count) =>
    t("Callers who dialled an extension or a code in a menu: {count}. A change behind that menu is not shown for them.", {
      count,
    }),
  sums_lack_tenants: (count) =>
    t("Customers that the sums leave out, for lack of an exchange rate: {count}.", { count }),
  margin_lacks_calls: (count) =>
    t("Calls that the margin leaves out, because their cost is unknown: {count}.", { count }),
};

export const noteOf = ({ code, text, params }: Message): string =>
  NOTES[code]?.(Number(params.count)) ?? errorText(text);

/** "+£1.20" or "-£31.00". */
export const signedMoney = (amount: string | null | undefined, currency: string): string =>
  (Number(amount) > 0 ? "+" : "") + formatMoney(amount, currency);
