import { type Schemas, useTenant } from "../api";
import { t } from "../i18n";
import { Stat, StatGrid, TextLink, formatDuration, formatNumber, formatPercent } from "../kit";
import { type Row, callsPath } from "./report";

export function Totals({ total }: { total: Row }) {
  const tenant = useTenant();
  const count = (result?: Schemas["WaitResult"]) => (
    <TextLink href={callsPath(tenant, result ? { result } : {})}>{formatNumber(total[result ?? "offered"])}</TextLink>
  );
  const wait = (seconds?: number | null) =>
    typeof seconds === "number" && t("Average wait {duration}", { duration: formatDuration(seconds) });
  return (
    <StatGrid>
      <Stat label={t("Offered")} value={count()} hint={`${t("Overflowed")}: ${formatNumber(total.overflowed)}`} />
      <Stat label={t("Answered")} value={count("answered")} hint={wait(total.answer_speed_s)} />
      <Stat label={t("Abandoned")} value={count("abandoned")} hint={wait(total.abandon_wait_s)} />
      <Stat
        label={t("Service level")}
        value={formatPercent(total.service_level_percent)}
        hint={`${t("Longest wait")}: ${formatDuration(total.longest_wait_s)}`}
      />
      <Stat label={t("Handle time")} value={formatDuration(total.handle_s)} hint={t("Average talk and wrap-up")} />
      {total.scores > 0 && (
        <Stat
          label={t("Score")}
          value={formatNumber(total.score)}
          hint={t("{count, plural, one {# answer} other {# answers}}", { count: total.scores })}
        />
      )}
    </StatGrid>
  );
}
