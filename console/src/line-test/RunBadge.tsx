import type { Schemas } from "../api";
import { StatusBadge } from "../kit";
import { capacity } from "./Result";

export function RunBadge({ run }: { run: Schemas["LineRunView"] }) {
  const { calls_fit, status, quality, interruptions } = run;
  if (typeof calls_fit !== "number") {
    return status === "running" ? (
      <StatusBadge tone="info">Running</StatusBadge>
    ) : (
      <StatusBadge>Incomplete</StatusBadge>
    );
  }
  if (calls_fit === 0) return <StatusBadge tone="bad">No call fits</StatusBadge>;
  const isSteady = quality?.good && interruptions === 0;
  return (
    <StatusBadge tone={isSteady && !run.relayed ? "good" : "warning"}>
      Carries {capacity(calls_fit, run)}
      {!isSteady && ", at times poorly"}
      {run.relayed && ", only in browsers"}
    </StatusBadge>
  );
}
