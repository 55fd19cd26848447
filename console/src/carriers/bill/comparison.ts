// Sends a carrier's CDR file to the server, and saves the differences that it finds.

import { useMutation } from "@tanstack/react-query";
import { type Schemas, api, saveFile } from "../../api";
import { type Pair, formatPairs } from "../import/mapping";

export type Comparison = Schemas["ReconciliationView"];
export type Sums = Schemas["ReconciledSumsView"];
export type Difference = Schemas["CallDifferenceView"];
export type Direction = "outbound" | "inbound" | "both";

export interface Bill {
  trunk: string;
  file: File | null;
  direction: Direction;
  timezone: string;
  /** A local date and time, or empty for the file's first call. */
  since: string;
  /** A local date and time, or empty for the file's last call. */
  until: string;
  tolerance: number;
  pairs: Pair[];
  savesMap: boolean;
}

/** The most differences that one response can list. */
const LISTED_MAX = 100_000;

const CSV_COLUMNS = [
  "kind",
  "time",
  "to",
  "line",
  "cdr",
  "carrier_s",
  "tandem_s",
  "carrier_price",
  "tandem_cost",
  "difference",
] as const;

function compare(bill: Bill, limit: number, skip = 0) {
  const time = (local: string) => (local ? new Date(local).toISOString() : undefined);
  const query = {
    map: formatPairs(bill.pairs),
    save_map: bill.savesMap && skip === 0,
    direction: bill.direction,
    timezone: bill.timezone,
    since: time(bill.since),
    until: time(bill.until),
    tolerance_s: bill.tolerance,
    max_differences: limit,
    skip,
  };
  const body = new Blob(bill.file ? [bill.file] : [], { type: "application/octet-stream" });
  return api.post("/v1/trunks/{key}/reconciliation", { path: { key: bill.trunk }, query, body });
}

export const useComparison = () => useMutation({ mutationFn: (bill: Bill) => compare(bill, 200) });

/** Saves all differences as CSV. No value can contain a comma or a quote. */
export async function saveDifferences(bill: Bill, first: Comparison) {
  let all = first.differences;
  while (all.length < first.difference_count) {
    const { differences } = await compare(bill, LISTED_MAX, all.length);
    if (differences.length === 0) break;
    all = all.concat(differences);
  }
  const rows = all.map((one) => CSV_COLUMNS.map((name) => one[name] ?? "").join(","));
  const text = [CSV_COLUMNS.join(","), ...rows, ""].join("\r\n");
  saveFile(new Blob([text], { type: "text/csv" }), `${bill.trunk}-differences.csv`);
}
