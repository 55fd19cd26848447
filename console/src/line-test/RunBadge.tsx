import type { Schemas } from "../api";
import { t } from "../i18n";
import { StatusBadge } from "../kit";
import { capacity } from "./Result";

export function RunBadge({ run }: { run: Schemas["LineRunView"] }) {
  const { calls_fit, status, quality, interruptions } = run;
  if (typeof calls_fit !== "number") {
    return status === "running" ? (
      <StatusBadge tone="info">{t("Running")}</StatusBadge>
    ) : (
      <StatusBadge>{t("Incomplete")}</StatusBadge>
    );
  }
  if (calls_fit === 0) return <StatusBadge tone="bad">{t("No call fits")}</StatusBadge>;
  const isSteady = quality?.good && interruptions === 0;
  return (
    <StatusBadge tone={isSteady && !run.relayed ? "good" : "warning"}>
      {t("Carries {callsFit}", { callsFit: capacity(calls_fit, run) })}
      {!isSteady && t(", at times poorly")}
      {run.relayed && t(", only in browsers")}
    </StatusBadge>
  );
}
