import type { ReactElement } from "react";
import { formatDuration, useNow } from "../kit";

/** Counts up from a time, given in epoch milliseconds or as RFC 3339. */
export function Timer({ since }: { since: number | string }): ReactElement {
  const seconds = (useNow() - new Date(since).getTime()) / 1_000;
  return <span style={{ fontVariantNumeric: "tabular-nums" }}>{formatDuration(seconds)}</span>;
}
