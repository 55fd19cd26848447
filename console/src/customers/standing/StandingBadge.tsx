import { type Schemas, useGet } from "../../api";
import { t } from "../../i18n";
import { StatusBadge, type Tone, humanize } from "../../kit";

export type Standing = Schemas["Standing"];
export type StandingView = Schemas["StandingView"];

const TONES: Record<Standing, Tone> = { active: "good", restricted: "warning", suspended: "bad", terminated: "bad" };

export const EFFECTS: Record<Exclude<Standing, "active">, string> = {
  restricted: t("Outbound calls and orders are refused. Inbound and emergency calls work."),
  suspended: t("All calls and orders are refused. Emergency calls work."),
  terminated: t("All calls but emergency calls are refused, and the account's numbers, plans and add-ons have ended."),
};

export const FROZEN = t("Its users and API tokens can only read and pay.");

export const useStanding = (tenant: string) => useGet("/v1/tenants/{tenant}/standing", { path: { tenant } }).data;

export const StandingBadge = ({ standing }: { standing: Standing }) => (
  <StatusBadge tone={TONES[standing]}>{humanize(standing)}</StatusBadge>
);
