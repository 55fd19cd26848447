import { t } from "..";
import type { Wordings } from "./reword";

/** An address is empty if it is hidden or erased. */
const aside = (address: string): string => address && ` (${address})`;
const withSign = (percent: string): string => `${percent}%`;

/** The evidence of a media fault, and the advice for it. The page names the party. */
export const MEDIA_FAULTS = {
  sip_alg: () => t("A SIP ALG seems to have rewritten this party's SDP."),
  private_sdp_address: ({ address, other, seconds }) =>
    t(
      "The SDP names a private address{address}, but SIP comes from another network{other}. No RTP arrived" +
        " in {seconds} s.",
      { address: aside(address), other: aside(other), seconds },
    ),
  no_rtp: ({ seconds }) => t("No RTP arrived in {seconds} s.", { seconds }),
  rtp_stopped: ({ seconds }) => t("RTP stopped {seconds} s before the end.", { seconds }),
  rtp_not_received: ({ packets }) => t("This party received none of the last {packets} packets.", { packets }),
  nat_rebinding: ({ address, other }) =>
    t("RTP moved from one address{address} to another{other}.", { address: aside(address), other: aside(other) }),
  unsignalled_rtp_source: ({ address, seconds }) =>
    t("RTP came from an unannounced host{address}, so the first {seconds} s were lost.", {
      address: aside(address),
      seconds,
    }),
  packet_loss: ({ percent, lost, total }) =>
    t("{percent} of the packets were lost ({lost} of {total}).", { percent: withSign(percent), lost, total }),
  jitter: ({ milliseconds, percent }) =>
    t("The jitter was {milliseconds} ms during {percent} of the call.", { milliseconds, percent: withSign(percent) }),
  clock_drift: ({ percent, seconds }) =>
    t("The RTP clock was off by {percent} over {seconds} s.", { percent: withSign(percent), seconds }),
  wrong_payload_type: ({ sent, allowed }) =>
    t("This party sent payload type {sent}, but the SDP allows only {allowed}.", { sent, allowed }),
  codecs_refused: ({ codecs }) => t("This party took none of the offered codecs ({codecs}).", { codecs }),
  offer_unsupported: ({ offered }) => t("This party offered only {offered}, which is not supported.", { offered }),
  srtp_authentication: () => t("All packets failed SRTP authentication."),
  srtp_refused: () => t("This party did not accept SRTP."),
  srtp_required: () => t("This party requires SRTP."),
  report_to_carrier: () => t("The fault is on the carrier's side. Report the call to your provider."),
  use_one_address: () => t("Make the router use one public address for SIP and RTP, or enable SRTP."),
  enable_symmetric_rtp: () => t("Enable symmetric RTP or STUN on the phone, and let UDP through the firewall."),
  check_udp_out: () => t("Check that the phone was not muted, and that the firewall lets UDP out."),
  check_udp_in: () =>
    t("Check that the firewall lets UDP replies in, and that the phone sends and receives on one port."),
  check_power: () => t("Check whether the phone lost its network or power, or a firewall closed the UDP session."),
  disable_sip_alg: () => t("Disable the router's SIP ALG, or connect the phone by TLS."),
  check_router: () =>
    t("Check the router for a short UDP timeout, a full connection table, a restart or a change of uplink."),
  check_line: () =>
    t("Check the phone's Wi-Fi or cable, and whether the line is saturated. Give RTP priority on the router."),
  check_clock: () => t("Check the headset's sample rate, the phone's firmware, and the clock of a virtual machine."),
  limit_codecs: () => t("Enable only the negotiated codecs on the device, or update its firmware."),
  enable_codecs: () => t("Enable G.711, G.722 or Opus on the device, and check whether it requires SRTP."),
  match_srtp: () => t("Give the device and its extension the same SRTP setting."),
  select_suite: ({ suite }) => t("Select SDES with the suite {suite} on the device.", { suite }),
} satisfies Wordings;
