//! The measurements from which a call names its media faults.
//!
//! They cover only the time in which audio is expected: not early media, hold, T.38, or the seconds after a takeover.

use std::net::SocketAddr;

/// The facts from signalling that an end needs to judge its party's packets.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Expected {
    /// Identifies the party. The evidence starts again when an end is given to another party.
    pub party: u64,
    /// Bit n is set if the party may send payload type n. 0 if that is unknown.
    pub payload_types: u128,
    /// The payload types whose clock rate is not 8000 Hz, for an end that relays payload types unchanged.
    pub clock_rates: Vec<(u8, u32)>,
    /// Another node has carried the party's media before.
    pub is_taken_over: bool,
}

/// The evidence about one party.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Evidence {
    /// See [`Expected::party`].
    pub party: u64,
    /// How long the party was expected to send audio.
    pub expected_ms: u64,
    /// Any RTP has arrived from the party, also on hold or before the answer.
    pub has_sent_rtp: bool,
    /// The part of `expected_ms` since its last RTP packet.
    pub silent_ms: u64,
    /// The part of `expected_ms` since its last RTCP report; `None` if it has sent none.
    pub rtcp_silent_ms: Option<u64>,
    /// The packets that its sender reports have counted since its last RTP packet arrived.
    pub missing_packets: u64,
    pub has_carried_fax: bool,
    /// Seconds in which all packets failed SRTP authentication.
    pub undecryptable: BadSeconds,
    /// Seconds with audio in a payload type that was not negotiated.
    pub foreign: BadSeconds,
    /// The last such payload type.
    pub foreign_type: u8,
    /// How often the stream moved to another source address without signalling.
    pub rebinds: u32,
    /// The addresses before and after the last move.
    pub last_rebind: Option<[SocketAddr; 2]>,
    /// The path from the party, with one sample per second.
    pub inbound: Path,
    /// The path to the party, with one sample per RTCP report. Loss and jitter that the stream already had when it
    /// left this node are deducted.
    pub outbound: Path,
    pub drift: Drift,
    pub unconfirmed: Unconfirmed,
    /// The source address of the party's RTP.
    pub latched: Option<SocketAddr>,
    /// How long that source was refused, because signalling does not name it.
    pub refused_ms: u64,
}

/// The seconds that had a certain defect, and the packets concerned.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct BadSeconds {
    pub seconds: u32,
    pub packets: u64,
}

/// Loss and jitter in one direction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Path {
    /// Packets sent, including the lost ones.
    pub packets: u64,
    /// A late packet takes back its loss, so the sum can be negative.
    pub lost: i64,
    /// Samples with loss.
    pub lossy: u32,
    /// Samples of jitter.
    pub samples: u32,
    /// Samples with high jitter.
    pub jittery: u32,
    /// The sum of the interarrival jitter (RFC 3550) of those samples.
    pub jitter_sum_us: u64,
}

/// The change in the lowest transit time from each second to the next.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Drift {
    pub steps: u32,
    /// Steps in which the party's clock gained.
    pub fast: u32,
    /// Steps in which it lost.
    pub slow: u32,
    /// The time that it gained in all steps.
    pub gained_us: i64,
    /// The duration of all steps.
    pub span_us: u64,
}

/// The RTCP reports since the last one that showed that the party receives RTP.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Unconfirmed {
    pub reports: u32,
    /// The packets that were sent to the party in that time.
    pub packets: u64,
    /// The last report has a report block, whose highest sequence number stands still.
    pub has_block: bool,
    /// An earlier report has shown reception.
    pub was_confirmed: bool,
}

impl BadSeconds {
    pub(super) fn add(&mut self, packets: u64) {
        self.seconds += 1;
        self.packets += packets;
    }
}

impl Path {
    pub(super) fn add_loss(&mut self, packets: u64, lost: i64) {
        self.packets += packets;
        self.lost += lost;
        self.lossy += u32::from(lost > 0);
    }

    pub(super) fn add_jitter(&mut self, jitter_us: u64, is_high: bool) {
        self.samples += 1;
        if is_high {
            self.jittery += 1;
            self.jitter_sum_us += jitter_us;
        }
    }
}

impl Drift {
    /// A smaller change is noise.
    const STEP_MIN_PPM: u64 = 500;
    /// A larger change is a timestamp jump or a new route.
    const STEP_MAX_PPM: u64 = 150_000;

    pub(super) fn add(&mut self, gained_us: i64, span_us: u64) {
        let ppm = gained_us.unsigned_abs().saturating_mul(1_000_000) / span_us.max(1);
        self.steps += 1;
        if ppm > Self::STEP_MAX_PPM {
            return;
        }
        self.gained_us += gained_us;
        self.span_us += span_us;
        self.fast += u32::from(ppm >= Self::STEP_MIN_PPM && gained_us > 0);
        self.slow += u32::from(ppm >= Self::STEP_MIN_PPM && gained_us < 0);
    }
}
