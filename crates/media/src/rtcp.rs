//! RTCP (RFC 3550 section 6, RFC 3611, RFC 4585): parses received packets and writes Tandem's own reports.
//!
//! Reports are not relayed, because each leg is a separate RTP session. Tandem sends with its own SSRC, sequence
//! numbers and packet counts, and sees loss on one leg that the other never learns of. A relayed report would name
//! SSRCs and counts that its receiver has never seen, and would yield the round-trip time of the wrong path. So SR, RR,
//! SDES and BYE packets terminate here, and each end gets reports about its own leg (a back-to-back RTP session, RFC
//! 7667 section 3.2.1). Only feedback for the media *source* (PLI, FIR, NACK) is forwarded, with SSRCs and sequence
//! numbers translated to the source's.

mod extended;
mod read;
mod write;

pub use extended::VoipMetrics;
pub use read::{Compound, Malformed, Packet, ReportBlock, read};
pub use write::{Feedback, Report, Request, SenderInfo, write_feedback, write_report};

/// Sender report.
pub(crate) const SENDER_REPORT: u8 = 200;
/// Receiver report.
pub(crate) const RECEIVER_REPORT: u8 = 201;
/// Source description.
pub(crate) const SDES: u8 = 202;
/// Goodbye.
pub(crate) const BYE: u8 = 203;
/// Application-defined.
pub(crate) const APPLICATION: u8 = 204;
/// Transport-layer feedback (RFC 4585 section 6.2).
pub(crate) const TRANSPORT_FEEDBACK: u8 = 205;
/// Payload-specific feedback (RFC 4585 section 6.3).
pub(crate) const PAYLOAD_FEEDBACK: u8 = 206;
/// Extended report (RFC 3611).
pub(crate) const EXTENDED_REPORT: u8 = 207;

/// The middle 32 bits of an NTP timestamp, as report blocks carry it.
pub fn middle(ntp: u64) -> u32 {
    u32::try_from((ntp >> 16) & 0xffff_ffff).unwrap_or(0)
}
