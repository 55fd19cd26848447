// The names of the media faults that a CDR can have.

import { t } from "../i18n";

const labels = (leg?: string): Record<string, string> => ({
  no_rtp: t("No RTP"),
  rtp_not_received: t("RTP not received"),
  private_sdp_address: t("Private address in SDP"),
  sip_alg: "SIP ALG",
  nat_rebinding: t("NAT binding changed"),
  loss_from_party: t("Loss from the {leg, select, caller {caller} callee {callee} other {party}}", { leg }),
  loss_to_party: t("Loss to the {leg, select, caller {caller} callee {callee} other {party}}", { leg }),
  jitter_from_party: t("Jitter from the {leg, select, caller {caller} callee {callee} other {party}}", { leg }),
  jitter_to_party: t("Jitter to the {leg, select, caller {caller} callee {callee} other {party}}", { leg }),
  clock_drift: t("Clock drift"),
  codec_mismatch: t("Codec mismatch"),
  srtp_mismatch: t("SRTP mismatch"),
  unsignalled_rtp_source: t("RTP from another host"),
});

/** The faults with which a party hears nothing. The others degrade the audio. */
const SILENCING = ["no_rtp", "rtp_not_received", "private_sdp_address", "sip_alg", "codec_mismatch", "srtp_mismatch"];

export const FAULT_OPTIONS = [
  { value: "any", label: t("Any fault") },
  ...Object.entries(labels()).map(([value, label]) => ({ value, label })),
];

export const faultLabel = ({ code, leg }: { code: string; leg: string }) => labels(leg)[code] ?? t("Media fault");

export const faultTone = (code: string) => (SILENCING.includes(code) ? "bad" : "warning");
