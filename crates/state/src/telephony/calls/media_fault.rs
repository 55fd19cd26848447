//! The media faults that a CDR names, each with its evidence. The API puts them into words.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use tandem_encoding::Record;

use crate::apply::{ApplyStep, Publication};
use crate::bounds::truncate;
use crate::calls::Cdr;
use crate::ids::CallId;

/// Faults of one CDR.
const FAULTS_MAX: usize = 8;
/// Bytes of a fault's text.
const TEXT_MAX: usize = 120;

/// The names under which faults are filtered and counted.
pub const FAULT_CODES: [&str; 13] = [
    "no_rtp",
    "rtp_not_received",
    "private_sdp_address",
    "sip_alg",
    "nat_rebinding",
    "loss_from_party",
    "loss_to_party",
    "jitter_from_party",
    "jitter_to_party",
    "clock_drift",
    "codec_mismatch",
    "srtp_mismatch",
    "unsignalled_rtp_source",
];

/// One fault in the media of one party.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct MediaFault {
    /// Defines the meaning of `amount`, `total`, `addresses` and `text`.
    #[n(1)]
    pub finding: FaultFinding,
    /// The fault is on the callee's leg, not on the caller's.
    #[n(2)]
    pub is_callee: bool,
    /// That leg is a trunk.
    #[n(3)]
    pub is_carrier: bool,
    #[n(4)]
    pub amount: u32,
    #[n(5)]
    pub total: u32,
    /// At most two.
    #[n(6)]
    pub addresses: Vec<SocketAddr>,
    /// Names of codecs, crypto suites or SIP fields. It holds no personal data.
    #[n(7)]
    pub text: String,
}

/// The observation behind a fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum FaultFinding {
    /// No RTP arrived in `total` seconds. The party's RTCP counted `amount` packets as sent.
    #[n(1)]
    NoRtp,
    /// No RTP arrived in the last `total` seconds. The party's RTCP counted `amount` packets as sent.
    #[n(2)]
    RtpStopped,
    /// `total` RTCP reports confirmed none of the `amount` packets that were sent to the address.
    #[n(3)]
    RtpNotReceived,
    /// The SDP names the first address, and SIP came from the second. No RTP arrived in `total` seconds.
    #[n(4)]
    PrivateAddress,
    /// The SDP names the first address, but the field `text` has the second. `amount` packets were not received; if
    /// that is 0, no RTP arrived in `total` seconds.
    #[n(5)]
    SipAlg,
    /// The RTP source changed `amount` times, last from the first address to the second.
    #[n(6)]
    NatRebinding,
    /// `amount` of `total` packets from the party were lost.
    #[n(7)]
    LossFrom,
    /// The party reported `amount` of `total` packets as lost.
    #[n(8)]
    LossTo,
    /// The party's packets had `amount` ms of jitter in `total` percent of the time.
    #[n(9)]
    JitterFrom,
    /// The party reported `amount` ms of jitter in `total` percent of its reports.
    #[n(10)]
    JitterTo,
    /// The party's RTP clock gained `amount` parts per million over `total` seconds.
    #[n(11)]
    ClockFast,
    /// The party's RTP clock lost `amount` parts per million over `total` seconds.
    #[n(12)]
    ClockSlow,
    /// `amount` packets had the payload type `total`. The negotiated codecs are `text`.
    #[n(13)]
    WrongPayloadType,
    /// The party rejected the codecs `text` with the status `amount`.
    #[n(14)]
    CodecsRejected,
    /// The party answered with none of the offered codecs `text`.
    #[n(15)]
    CodecsNotAnswered,
    /// The party offered only the codecs `text`, which Tandem cannot decode.
    #[n(16)]
    CodecsUnsupported,
    /// `amount` packets in `total` seconds failed SRTP authentication.
    #[n(17)]
    SrtpAuthentication,
    /// The party rejected SRTP with the status `amount`.
    #[n(18)]
    SrtpRejected,
    /// The party rejected plain RTP with the status `amount`, and gave encryption as the reason.
    #[n(19)]
    SrtpRequired,
    /// The party answered an SRTP offer without a usable key.
    #[n(20)]
    SrtpNotAnswered,
    /// The party offered SRTP only with `text`, which Tandem does not support.
    #[n(21)]
    SrtpUnsupported,
    /// The RTP came from the address, which signalling does not name, and was refused for `amount` ms.
    #[n(22, since = 5)]
    UnsignalledSource,
}

impl FaultFinding {
    /// One of [`FAULT_CODES`].
    pub fn code(self) -> &'static str {
        match self {
            Self::NoRtp | Self::RtpStopped => "no_rtp",
            Self::RtpNotReceived => "rtp_not_received",
            Self::PrivateAddress => "private_sdp_address",
            Self::SipAlg => "sip_alg",
            Self::NatRebinding => "nat_rebinding",
            Self::UnsignalledSource => "unsignalled_rtp_source",
            Self::LossFrom => "loss_from_party",
            Self::LossTo => "loss_to_party",
            Self::JitterFrom => "jitter_from_party",
            Self::JitterTo => "jitter_to_party",
            Self::ClockFast | Self::ClockSlow => "clock_drift",
            Self::WrongPayloadType
            | Self::CodecsRejected
            | Self::CodecsNotAnswered
            | Self::CodecsUnsupported => "codec_mismatch",
            Self::SrtpAuthentication
            | Self::SrtpRejected
            | Self::SrtpRequired
            | Self::SrtpNotAnswered
            | Self::SrtpUnsupported => "srtp_mismatch",
        }
    }
}

impl MediaFault {
    /// A fault on the leg of a calling phone. The numbers saturate.
    pub fn new(finding: FaultFinding, amount: u64, total: u64) -> MediaFault {
        let [amount, total] = [amount, total].map(|number| u32::try_from(number).unwrap_or(u32::MAX));
        let (addresses, text) = (Vec::new(), String::new());
        MediaFault { finding, is_callee: false, is_carrier: false, amount, total, addresses, text }
    }

    #[must_use]
    pub fn with_addresses(self, addresses: impl IntoIterator<Item = SocketAddr>) -> MediaFault {
        MediaFault { addresses: addresses.into_iter().take(2).collect(), ..self }
    }

    #[must_use]
    pub fn with_text(self, text: &str) -> MediaFault {
        MediaFault { text: truncate(text, TEXT_MAX).to_owned(), ..self }
    }
}

impl Cdr {
    /// Whether the caller's leg, or else the callee's, has a media fault.
    pub fn has_fault_at(&self, is_caller: bool) -> bool {
        self.faults.iter().any(|fault| fault.is_callee != is_caller)
    }
}

/// The faults within their size limits.
pub(super) fn bounded(faults: &[MediaFault]) -> Vec<MediaFault> {
    let bound = |fault: &MediaFault| {
        fault.clone().with_text(&fault.text).with_addresses(fault.addresses.iter().copied())
    };
    faults.iter().take(FAULTS_MAX).map(bound).collect()
}

/// Adds the faults, by attempt number, to the CDRs that this step has written for a call.
pub(super) fn add_to_cdrs(step: &mut ApplyStep<'_>, call: CallId, faults: &BTreeMap<u32, Vec<MediaFault>>) {
    for effect in step.effects.iter_mut() {
        if let Publication::Cdr(cdr) = effect
            && let Some(faults) = faults.get(&cdr.attempt).filter(|_| cdr.call == call)
        {
            cdr.faults = bounded(faults);
        }
    }
}
