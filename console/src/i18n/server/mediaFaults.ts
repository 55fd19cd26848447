import { t } from "..";
import type { Wordings } from "./reword";

/** The evidence of a media fault, and the advice for it. The page names the party. */
export const MEDIA_FAULTS: Wordings = [
  [/SIP ALG seems/, t("A SIP ALG seems to have rewritten this party's SDP.")],
  [
    /names a private address(.*?), but.*network(.*?)\. No RTP.* (\d+) s/,
    t("The SDP names a private address$1, but SIP comes from another network$2. No RTP arrived in $3 s."),
  ],
  [/[Nn]o RTP arrived from .* in (\d+) s/, t("No RTP arrived in $1 s.")],
  [/stopped (\d+) s before/, t("RTP stopped $1 s before the end.")],
  [/none of the last (\d+) packets/, t("This party received none of the last $1 packets.")],
  [/one source address(.*) to another(.*)\./, t("RTP moved from one address$1 to another$2.")],
  [
    /came from a host(.*) that neither.* first (\S+) s/,
    t("RTP came from an unannounced host$1, so the first $2 s were lost."),
  ],
  [/(\S+) of the packets .*\((\d+) of (\d+)\)/, t("$1 of the packets were lost ($2 of $3).")],
  [/(\d+) ms of jitter.* (\d+%)/, t("The jitter was $1 ms during $2 of the call.")],
  [/ran (.+) (?:fast|slow) over (\d+) s/, t("The RTP clock was off by $1 over $2 s.")],
  [
    /payload type (.+), but the SDP allows only (.+)\./,
    t("This party sent payload type $1, but the SDP allows only $2."),
  ],
  [/the offered codecs \((.+)\)/, t("This party took none of the offered codecs ($1).")],
  [/offered (?:only|SRTP only with) (.+), which/, t("This party offered only $1, which is not supported.")],
  [/failed SRTP authentication/, t("All packets failed SRTP authentication.")],
  [/the offer of SRTP/, t("This party did not accept SRTP.")],
  [/rejected plain RTP/, t("This party requires SRTP.")],
  [
    /report the call to the carrier|carrier's media gateways/,
    t("The fault is on the carrier's side. Report the call to your provider."),
  ],
  [/one public address for SIP/, t("Make the router use one public address for SIP and RTP, or enable SRTP.")],
  [/symmetric RTP/, t("Enable symmetric RTP or STUN on the phone, and let UDP through the firewall.")],
  [/lets UDP out/, t("Check that the phone was not muted, and that the firewall lets UDP out.")],
  [
    /lets UDP replies in/,
    t("Check that the firewall lets UDP replies in, and that the phone sends and receives on one port."),
  ],
  [
    /lost its network or power/,
    t("Check whether the phone lost its network or power, or a firewall closed the UDP session."),
  ],
  [/^Disable the SIP ALG/, t("Disable the router's SIP ALG, or connect the phone by TLS.")],
  [
    /short UDP timeout/,
    t("Check the router for a short UDP timeout, a full connection table, a restart or a change of uplink."),
  ],
  [
    /Wi-Fi or cable/,
    t("Check the phone's Wi-Fi or cable, and whether the line is saturated. Give RTP priority on the router."),
  ],
  [/hears clicks/, t("Check the headset's sample rate, the phone's firmware, and the clock of a virtual machine.")],
  [/only the negotiated codecs/, t("Enable only the negotiated codecs on the device, or update its firmware.")],
  [/^Enable G\.711/, t("Enable G.711, G.722 or Opus on the device, and check whether it requires SRTP.")],
  [/^Enable SRTP|its SRTP setting/, t("Give the device and its extension the same SRTP setting.")],
  [/SDES with the suite (\S+)/, t("Select SDES with the suite $1 on the device.")],
];
