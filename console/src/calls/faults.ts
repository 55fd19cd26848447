// The names of the media faults that a CDR can have.

const LABELS: Record<string, string> = {
  no_rtp: "No RTP",
  rtp_not_received: "RTP not received",
  private_sdp_address: "Private address in SDP",
  sip_alg: "SIP ALG",
  nat_rebinding: "NAT binding changed",
  loss_from_party: "Loss from the party",
  loss_to_party: "Loss to the party",
  jitter_from_party: "Jitter from the party",
  jitter_to_party: "Jitter to the party",
  clock_drift: "Clock drift",
  codec_mismatch: "Codec mismatch",
  srtp_mismatch: "SRTP mismatch",
  unsignalled_rtp_source: "RTP from another host",
};

/** The faults with which a party hears nothing. The others degrade the audio. */
const SILENCING = ["no_rtp", "rtp_not_received", "private_sdp_address", "sip_alg", "codec_mismatch", "srtp_mismatch"];

export const FAULT_OPTIONS = [
  { value: "any", label: "Any fault" },
  ...Object.entries(LABELS).map(([value, label]) => ({ value, label })),
];

export const faultLabel = ({ code, leg }: { code: string; leg: string }) =>
  LABELS[code]?.replace("the party", leg) ?? "Media fault";

export const faultTone = (code: string) => (SILENCING.includes(code) ? "bad" : "warning");
