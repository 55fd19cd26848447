//! Trunk health: how carriers responded to recent calls (ASR, PDD, MOS), and the demotion record.

use serde::Serialize;
use tandem_encoding::Record;

use crate::billing::CarrierRate;
use crate::bounds::{CARRIERS_MAX, NAME_MAX, truncate};
use crate::calls::{Attempt, Call, CallDirection, LegDirection, LegRecord};
use crate::ids::ClusterTime;

/// One carrier's response to an attempt.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct CarrierResponse {
    #[n(1)]
    pub trunk: String,
    /// The post-dial delay (PDD): the time until the callee rang, answered or rejected the call.
    #[n(2)]
    pub pdd_ms: Option<u32>,
    /// The SIP status with which the carrier refused the call; 408 if it did not respond.
    #[n(3)]
    pub refused: Option<u16>,
    /// The carrier's rate, if the trunk has a rate deck and the carrier accepted the call.
    #[n(4, since = 3)]
    pub rate: Option<Box<CarrierRate>>,
    /// The SIP status of a failure that concerns the callee, such as 486 or 404. It does not count against the trunk.
    #[n(5, since = 3)]
    pub rejected: Option<u16>,
    /// The STIR/SHAKEN signature with which the call was sent.
    #[n(66, since = 4)]
    pub signature: Option<crate::stir::Signature>,
    /// The tenant's caller ID, by which the call was rated. Set if the carrier accepted the call.
    #[n(83, since = 5)]
    pub caller_id: String,
    /// The first digits of a forwarded caller's number, if the carrier got that number in place of `caller_id`.
    #[n(84, since = 5)]
    pub forwarded_origin: String,
    /// The SIP Call-ID of the last INVITE to the carrier.
    #[n(85, since = 5)]
    pub sip_call_id: String,
}

impl CarrierResponse {
    /// The responses that a node reports, within their size limits.
    pub(crate) fn bounded(reported: &[CarrierResponse]) -> Vec<CarrierResponse> {
        let bound = |one: &Self| Self { trunk: truncate(&one.trunk, NAME_MAX).to_owned(), ..one.clone() };
        reported.iter().take(CARRIERS_MAX).map(bound).collect()
    }

    /// The SIP status with which the call failed at this carrier.
    pub fn failure(&self) -> Option<u16> {
        self.rejected.or(self.refused)
    }

    /// Whether the carrier has accepted or refused the call yet.
    pub(crate) fn is_decided(&self) -> bool {
        self.pdd_ms.is_some() || self.refused.is_some()
    }
}

impl Attempt {
    /// The response record of the trunk that is being tried, created if necessary.
    pub fn carrier(&mut self) -> Option<&mut CarrierResponse> {
        if self.trunk.is_empty() {
            return None;
        }
        if self.carriers.last().is_none_or(|last| last.trunk != self.trunk) {
            self.carriers.push(CarrierResponse { trunk: self.trunk.clone(), ..CarrierResponse::default() });
        }
        self.carriers.last_mut()
    }
}

impl Call {
    /// The call's outbound PSTN attempts that have not ended.
    pub(crate) fn open_outbound_attempts(&self) -> impl Iterator<Item = &Attempt> {
        let open = self.attempts.values().filter(|attempt| attempt.end.is_none());
        open.filter(|attempt| attempt.is_outbound(self.direction))
    }

    /// The open attempts that leave on a trunk without an E.164 number. They take the channels of a tenant's own trunk.
    /// The other attempts of an inbound call name the trunk that has brought it.
    pub fn open_short_attempts(&self) -> impl Iterator<Item = &Attempt> {
        self.attempts.values().filter(|attempt| {
            let is_leaving = self.direction != CallDirection::Inbound || attempt.by.is_some();
            is_leaving
                && attempt.end.is_none()
                && !attempt.trunk.is_empty()
                && !attempt.is_outbound(self.direction)
        })
    }

    /// The trunk of each open outbound attempt.
    pub(crate) fn outbound_trunks(&self) -> impl Iterator<Item = &str> {
        self.open_outbound_attempts().map(|attempt| attempt.trunk.as_str())
    }
}

impl LegRecord {
    /// The trunk on which this leg arrived, if it is an inbound PSTN leg.
    pub(crate) fn inbound_trunk(&self) -> Option<&str> {
        (self.direction == LegDirection::In && !self.trunk.is_empty()).then_some(&self.trunk)
    }
}

/// A trunk's call quality over its recent calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct TrunkHealth {
    /// Calls that the carrier accepted, of those sent to it.
    #[n(1)]
    pub accepted: SuccessWindow,
    /// Calls that were answered, of those accepted (ASR).
    #[n(2)]
    pub answered: SuccessWindow,
    /// The moving average of the post-dial delay (PDD).
    #[n(3)]
    pub pdd_ms: u32,
    /// The moving average of the MOS times 100, or 0 if unknown.
    #[n(4)]
    pub mos_x100: u16,
    /// The most recent demotion.
    #[n(5)]
    pub demotion: Option<Demotion>,
    /// Answers that came late enough to be genuine, for detecting false answer supervision.
    #[n(6)]
    pub plausible: SuccessWindow,
    /// The SIP status of the last attempt to register at the carrier, if it failed. 408 stands for no response.
    #[n(7, since = 3)]
    pub registration_failure: Option<u16>,
    #[n(8, since = 7)]
    pub suspicion: super::suspicion::Suspicion,
}

/// A sliding window of the latest successes and failures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct SuccessWindow {
    /// One bit for each sample, set for a success. The newest sample is the lowest bit.
    #[n(1)]
    pub successes: u32,
    /// The number of samples, up to [`SuccessWindow::SIZE`].
    #[n(2)]
    pub count: u32,
}

impl SuccessWindow {
    /// Older samples are dropped.
    pub const SIZE: u32 = 20;

    pub(crate) fn add(&mut self, is_success: bool) {
        self.successes = (self.successes << 1 | u32::from(is_success)) & ((1 << SuccessWindow::SIZE) - 1);
        self.count = (self.count + 1).min(SuccessWindow::SIZE);
    }

    /// The percentage of successes, or 100 if there are no samples.
    pub fn percent(&self) -> u32 {
        (self.successes.count_ones() * 100).checked_div(self.count).unwrap_or(100)
    }
}

/// A period in which a trunk ranks after all others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Demotion {
    #[n(1)]
    pub why: DemotionReason,
    #[n(2)]
    pub since: ClusterTime,
    /// When probing starts.
    #[n(3)]
    pub until: ClusterTime,
    /// The number of consecutive demotions before this one.
    #[n(4)]
    pub repeats: u32,
    /// Whether the trunk has passed its probes and is restored.
    #[n(5)]
    pub is_restored: bool,
    /// The earliest time for the next probe, while one is in progress.
    #[n(6)]
    pub next_probe: ClusterTime,
}

/// Why a trunk was demoted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum DemotionReason {
    /// It accepts fewer than half of its calls.
    #[n(1)]
    FewTaken,
    /// Its ASR is below `expected.answered_percent`.
    #[n(2)]
    FewAnswered,
    /// Its PDD is above `expected.rings_within`.
    #[n(3)]
    SlowToRing,
    /// Its MOS is below `expected.mos_x100`.
    #[n(4)]
    PoorSound,
    /// Most answers come sooner than `expected.answers_after` (false answer supervision).
    #[n(5)]
    FalseAnswers,
}

impl DemotionReason {
    /// A phrase for messages, to follow the trunk's name.
    pub fn as_text(self) -> &'static str {
        match self {
            DemotionReason::FewTaken => "accepts too few calls",
            DemotionReason::FewAnswered => "has a low answer rate (ASR)",
            DemotionReason::SlowToRing => "has a high post-dial delay (PDD)",
            DemotionReason::PoorSound => "has poor audio quality (MOS)",
            DemotionReason::FalseAnswers => "answers too early (false answer supervision)",
        }
    }
}
