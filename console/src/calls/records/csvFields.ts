// The fields of the call records' two exports.

const CALL = ["direction", "from", "from_name", "to", "to_name", "status", "cause", "sip_code"];
const CHARGE = ["billed_s", "cost", "currency", "account_code"];
const CARRIER = ["trunk", "carrier_cost", "carrier_currency"];
const CARRIER_DETAILS = ["carriers", "carrier_prefix", "carrier_per_minute", "carrier_billed_s", "sip_call_id"];
const TIMING = ["answer", "end", "duration_s", "pdd_ms"];
const MEDIA = [
  "mos_x100",
  "loss_ppm",
  "jitter_us",
  "longest_gap_ms",
  "caller_packets",
  "callee_packets",
  "media_bytes",
  "fault",
];
const ORIGIN = ["tenant", "trunk", "id", "interaction", "call", "attempt", "node", "epoch"];
const NESTED = ["tariff", "faults", "quality.from_caller", "quality.from_callee"];

export function csvFields(isProviderWide: boolean, isOperator: boolean) {
  const csv = ["start", ...(isProviderWide ? ["tenant"] : []), ...CALL, ...CHARGE, ...(isOperator ? CARRIER : [])];
  const rest = [...TIMING, ...MEDIA, ...ORIGIN, ...NESTED, ...(isOperator ? CARRIER_DETAILS : [])];
  return { csv, fullCsv: [...new Set([...csv, ...rest])] };
}
