//! Puts the media faults of a CDR into words: a sentence with the evidence, and what to check.

use serde::{Deserialize, Serialize};
use tandem_state::{Cdr, FaultFinding, MediaFault, Message, message};
use utoipa::ToSchema;

/// A media fault on one leg of a call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FaultView {
    /// Fault code. `no_rtp`, `rtp_not_received`, `private_sdp_address`, `sip_alg`, `nat_rebinding`, `loss_from_party`,
    /// `loss_to_party`, `jitter_from_party`, `jitter_to_party`, `clock_drift`, `codec_mismatch`, `srtp_mismatch` or
    /// `unsignalled_rtp_source`. Example: `"loss_from_party"`.
    pub code: String,
    /// Leg. The party on whose leg the fault is: `caller` or `callee`. Example: `"caller"`.
    pub leg: String,
    /// Description. The fault and its evidence, for people. The wording may change.
    /// Example: `"5.2% of the packets from the caller were lost on their way to the server (156 of 3000)."`.
    pub description: String,
    /// Advice. The things to check. Example: `"Check the upload of the party's connection."`.
    pub advice: String,
    /// Messages. `description` and `advice`, each with its code and parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub messages: Vec<Message>,
}

/// The codes of a CDR's faults, each once, separated by spaces.
pub(super) fn codes(cdr: &Cdr) -> Option<String> {
    let mut codes: Vec<&str> = cdr.faults.iter().map(|fault| fault.finding.code()).collect();
    codes.sort_unstable();
    codes.dedup();
    (!codes.is_empty()).then(|| codes.join(" "))
}

impl FaultView {
    /// Only operators learn a carrier's addresses.
    pub(super) fn of(fault: &MediaFault, is_for_operator: bool) -> FaultView {
        let leg = if fault.is_callee { "callee" } else { "caller" };
        let party = if fault.is_carrier { format!("the {leg}'s carrier") } else { format!("the {leg}") };
        let address = |nth: usize| {
            let address = fault.addresses.get(nth).filter(|_| is_for_operator || !fault.is_carrier);
            address.map(
                |address| if address.port() == 0 { address.ip().to_string() } else { address.to_string() },
            )
        };
        let (mut evidence, remedy) = (describe(fault, &party, [address(0), address(1)]), advice(fault));
        evidence.text.get_mut(..1).into_iter().for_each(str::make_ascii_uppercase);
        FaultView {
            code: fault.finding.code().to_owned(),
            leg: leg.to_owned(),
            description: evidence.text.clone(),
            advice: remedy.text.clone(),
            messages: vec![evidence, remedy],
        }
    }
}

/// An address is missing if it is hidden or erased.
fn describe(fault: &MediaFault, party: &str, [address, other]: [Option<String>; 2]) -> Message {
    let [first, second] =
        [&address, &other].map(|one| one.as_ref().map(|one| format!(" ({one})")).unwrap_or_default());
    let MediaFault { amount, total, text, .. } = fault;
    let percent = || format!("{:.1}", f64::from(*amount) * 100.0 / f64::from((*total).max(1)));
    let drift = || format!("{:.2}", f64::from(*amount) / 10_000.0);
    let claimed = || match amount {
        0 => String::new(),
        _ => format!(", although its RTCP reports counted {amount} packets as sent"),
    };
    match fault.finding {
        FaultFinding::NoRtp => {
            message!(no_rtp(seconds = total), "no RTP arrived from {party} in {total} s{}.", claimed())
        }
        FaultFinding::RtpStopped => {
            message!(
                rtp_stopped(seconds = total),
                "RTP from {party} stopped {total} s before the end{}.",
                claimed()
            )
        }
        FaultFinding::RtpNotReceived => message!(
            rtp_not_received(packets = amount),
            "{party} reported by RTCP that it received none of the last {amount} packets that the server sent to \
             it{first}."
        ),
        FaultFinding::PrivateAddress => message!(
            private_sdp_address(address, other, seconds = total),
            "the SDP of {party} names a private address{first}, but its SIP comes from another network{second}. No \
             RTP arrived from it in {total} s, so the server could not learn where to send audio."
        ),
        FaultFinding::SipAlg => {
            let symptom = match amount {
                0 => format!("No RTP arrived from it in {total} s."),
                _ => format!("It reported that it received none of the last {amount} packets."),
            };
            message!(
                sip_alg,
                "a SIP ALG seems to have rewritten the SDP of {party}: the media address is the router's{first}, but \
                 {text} still has a private one{second}. {symptom}"
            )
        }
        FaultFinding::NatRebinding => message!(
            nat_rebinding(address, other),
            "the NAT binding of {party} changed {}: its RTP moved from one source address{first} to another{second}.",
            if *amount == 1 { "during the call".to_owned() } else { format!("{amount} times") }
        ),
        FaultFinding::UnsignalledSource => message!(
            unsignalled_rtp_source(address, seconds = f64::from(*amount) / 1_000.0),
            "the RTP of {party} came from a host{first} that neither its SDP nor its SIP names, so the first \
             {seconds:.1} s of its audio and DTMF were lost."
        ),
        FaultFinding::LossFrom => message!(
            packet_loss(percent = percent(), lost = amount, total),
            "{percent}% of the packets from {party} were lost on their way to the server ({amount} of {total})."
        ),
        FaultFinding::LossTo => message!(
            packet_loss(percent = percent(), lost = amount, total),
            "{party} reported that {percent}% of the packets from the server were lost ({amount} of {total})."
        ),
        FaultFinding::JitterFrom => {
            message!(
                jitter(milliseconds = amount, percent = total),
                "the packets from {party} arrived with {amount} ms of jitter during {total}% of the call."
            )
        }
        FaultFinding::JitterTo => message!(
            jitter(milliseconds = amount, percent = total),
            "{party} reported {amount} ms of jitter in the packets from the server, in {total}% of its RTCP reports."
        ),
        FaultFinding::ClockFast => message!(
            clock_drift(percent = drift(), seconds = total),
            "the RTP clock of {party} ran {percent}% fast over {total} s."
        ),
        FaultFinding::ClockSlow => message!(
            clock_drift(percent = drift(), seconds = total),
            "the RTP clock of {party} ran {percent}% slow over {total} s."
        ),
        FaultFinding::WrongPayloadType => {
            let sent = named(*total);
            message!(
                wrong_payload_type(sent, allowed = text),
                "{party} sent {amount} packets with payload type {sent}, but the SDP allows only {text}."
            )
        }
        FaultFinding::CodecsRejected => {
            message!(
                codecs_refused(codecs = text),
                "{party} rejected the offered codecs ({text}) with {amount}."
            )
        }
        FaultFinding::CodecsNotAnswered => {
            message!(
                codecs_refused(codecs = text),
                "{party} answered with none of the offered codecs ({text})."
            )
        }
        FaultFinding::CodecsUnsupported => {
            message!(
                offer_unsupported(offered = text),
                "{party} offered only {text}, which the server cannot decode."
            )
        }
        FaultFinding::SrtpAuthentication => {
            message!(
                srtp_authentication,
                "all {amount} packets that {party} sent in {total} s failed SRTP authentication."
            )
        }
        FaultFinding::SrtpRejected => {
            message!(srtp_refused, "{party} rejected the offer of SRTP with {amount}.")
        }
        FaultFinding::SrtpRequired => {
            message!(srtp_required, "{party} requires SRTP, and rejected plain RTP with {amount}.")
        }
        FaultFinding::SrtpNotAnswered => {
            message!(srtp_refused, "{party} answered the offer of SRTP without a usable key.")
        }
        FaultFinding::SrtpUnsupported => {
            message!(
                offer_unsupported(offered = text),
                "{party} offered SRTP only with {text}, which the server does not support."
            )
        }
    }
}

/// A payload type, with its codec if it is a common static one (RFC 3551).
fn named(payload_type: u32) -> String {
    let names = [(0, "PCMU"), (3, "GSM"), (4, "G723"), (8, "PCMA"), (9, "G722"), (18, "G729")];
    match names.iter().find(|(number, _)| *number == payload_type) {
        Some((_, name)) => format!("{payload_type} ({name})"),
        None => payload_type.to_string(),
    }
}

fn advice(fault: &MediaFault) -> Message {
    use FaultFinding::*;
    match fault.finding {
        NoRtp | RtpNotReceived | PrivateAddress | SipAlg | NatRebinding | RtpStopped if fault.is_carrier => {
            message!(
                report_to_carrier,
                "Check that the firewalls on both sides pass UDP between the carrier's media servers and the nodes' \
                 RTP ports. If they do, report the call to the carrier."
            )
        }
        LossFrom | LossTo | JitterFrom | JitterTo | ClockFast | ClockSlow if fault.is_carrier => {
            message!(
                report_to_carrier,
                "The fault is on the path to the carrier, or beyond it. Compare other calls on this trunk, and \
                 report the call to the carrier if they have it too."
            )
        }
        UnsignalledSource if fault.is_carrier => {
            message!(report_to_carrier, "Add the carrier's media gateways to the trunk's `from` networks.")
        }
        UnsignalledSource => {
            message!(
                use_one_address,
                "Make the site's router use one public address for SIP and RTP, or enable SRTP for the extension."
            )
        }
        // Only RTCP that counts sent packets rules out mute.
        NoRtp if fault.amount == 0 => {
            message!(
                check_udp_out,
                "Check that the firewall at the phone's site lets UDP out to the server's RTP ports. If other calls of \
             this phone have audio, it may only have been muted: without RTCP, the two look the same."
            )
        }
        NoRtp => message!(
            check_udp_out,
            "Check that the firewall at the phone's site lets UDP out to the server's RTP ports."
        ),
        RtpStopped => {
            message!(
                check_power,
                "Check whether the phone lost its network or power, or a firewall closed the UDP session."
            )
        }
        RtpNotReceived => {
            message!(
                check_udp_in,
                "Check that the firewall at the phone's site lets UDP replies in, and that the phone receives RTP \
                 on the port from which it sends."
            )
        }
        PrivateAddress => {
            message!(
                enable_symmetric_rtp,
                "Enable symmetric RTP or STUN on the phone, so that it sends first or names its public address. Check \
             that the firewall at its site lets UDP out to the server's RTP ports."
            )
        }
        SipAlg => {
            message!(
                disable_sip_alg,
                "Disable the SIP ALG on the site's router, or connect the phone by TLS, which an ALG cannot rewrite."
            )
        }
        NatRebinding => {
            message!(
                check_router,
                "Check the site's router for a short UDP timeout, a full connection table, a restart, or a switch \
                 between two uplinks."
            )
        }
        LossFrom | JitterFrom => {
            message!(
                check_line,
                "Check the phone's Wi-Fi or cable, and whether the site's upload is saturated. Give RTP priority on \
                 the router."
            )
        }
        LossTo | JitterTo => {
            message!(
                check_line,
                "Check the phone's Wi-Fi or cable, and whether the site's download is saturated. Give RTP priority \
                 on the router."
            )
        }
        ClockFast | ClockSlow => {
            message!(
                check_clock,
                "The listener hears clicks or growing delay. Check the sample rate of the headset or audio device, the \
             phone's firmware, and the clock of a virtual machine."
            )
        }
        WrongPayloadType => {
            message!(limit_codecs, "Enable only the negotiated codecs on the device, or update its firmware.")
        }
        CodecsRejected => {
            message!(
                enable_codecs,
                "Enable G.711, G.722 or Opus on the device or the trunk. A device that requires SRTP may reject a \
                 call in the same way."
            )
        }
        CodecsNotAnswered | CodecsUnsupported => {
            message!(enable_codecs, "Enable G.711, G.722 or Opus on the device or the trunk.")
        }
        SrtpAuthentication => {
            message!(
                match_srtp,
                "The party sends plain RTP, or uses another key than its SDP names. Check its SRTP setting and \
                 firmware, and any device that rewrites SDP."
            )
        }
        SrtpRejected | SrtpNotAnswered => {
            message!(
                match_srtp,
                "Enable SRTP (SDES) on the device, or disable it for the extension or trunk."
            )
        }
        SrtpRequired => {
            message!(match_srtp, "Enable SRTP for the extension or trunk, or make it optional on the device.")
        }
        SrtpUnsupported => message!(
            select_suite(suite = "AES_CM_128_HMAC_SHA1_80"),
            "Select SDES with the suite {suite} on the device."
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_description_gives_the_party_and_the_evidence() {
        let loss = FaultView::of(&MediaFault::new(FaultFinding::LossFrom, 156, 3_000), false);
        assert_eq!(
            loss.description,
            "5.2% of the packets from the caller were lost on their way to the server (156 of 3000)."
        );
        let codec = MediaFault::new(FaultFinding::WrongPayloadType, 400, 18).with_text("PCMA");
        let codec = FaultView::of(&MediaFault { is_callee: true, ..codec }, false);
        assert_eq!((codec.code.as_str(), codec.leg.as_str()), ("codec_mismatch", "callee"));
        assert_eq!(
            codec.description,
            "The callee sent 400 packets with payload type 18 (G729), but the SDP allows only PCMA."
        );
    }

    #[test]
    fn the_advice_for_missing_rtp_names_mute_unless_rtcp_counted_packets() {
        let names_mute = |counted| {
            FaultView::of(&MediaFault::new(FaultFinding::NoRtp, counted, 16), false).advice.contains("muted")
        };
        assert_eq!([names_mute(0), names_mute(800)], [true, false]);
    }

    #[test]
    fn only_operators_see_the_addresses_of_a_carrier() {
        let addresses = ["192.0.2.1:4000", "192.0.2.1:5000"].map(|address| address.parse().unwrap());
        let phone = MediaFault::new(FaultFinding::NatRebinding, 1, 0).with_addresses(addresses);
        let carrier = MediaFault { is_carrier: true, ..phone.clone() };
        let shows =
            |fault, is_for_operator| FaultView::of(fault, is_for_operator).description.contains("192.0.2.1");
        assert_eq!(
            [shows(&phone, false), shows(&carrier, true), shows(&carrier, false)],
            [true, true, false]
        );
        assert_eq!(
            FaultView::of(&carrier, false).description,
            "The NAT binding of the caller's carrier changed during the call: its RTP moved from one source address \
             to another."
        );
    }
}
