//! The JSON types of the call history.

use serde::{Deserialize, Serialize};
use tandem_cluster::archive::{CallOutcome, Callback, Interaction};
use tandem_state::billing::money::Money;
use tandem_state::{CallDirection, Cdr, Party};
use utoipa::ToSchema;

use super::timeline::TimelineEntryView;
use crate::views::{CdrView, RecordingView, variant_name};

/// How a call ended for its caller.
///
/// - `answered`: a person or a conference took the call. A menu, a queue or a mailbox does not count.
/// - `missed`: nobody took the call or its last transfer, and the caller left no message.
/// - `voicemail`: the caller left a message.
/// - `failed`: the call was refused, or could not be routed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum InteractionOutcome {
    Answered,
    Missed,
    Voicemail,
    Failed,
}

impl From<CallOutcome> for InteractionOutcome {
    fn from(outcome: CallOutcome) -> InteractionOutcome {
        match outcome {
            CallOutcome::Answered => InteractionOutcome::Answered,
            CallOutcome::Missed => InteractionOutcome::Missed,
            CallOutcome::Voicemail => InteractionOutcome::Voicemail,
            CallOutcome::Failed => InteractionOutcome::Failed,
        }
    }
}

/// A call as its caller experienced it, with all of its attempts and transfers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InteractionView {
    /// ID. The `interaction` of the call's CDRs, events and recordings. Example: `"5f0c2a9e7b1d4c38a6e2f91b03d7c845"`.
    pub id: String,
    /// Start time. When the first attempt started, in UTC.
    #[schema(format = DateTime)]
    pub started_at: String,
    /// End time. When the last party left, in UTC.
    #[schema(format = DateTime)]
    pub ended_at: String,
    /// Direction. `internal`, `inbound` or `outbound`, as the call began. Example: `"inbound"`.
    pub direction: String,
    /// Calling number. An extension or a phone number. Example: `"+447700900123"`.
    pub from: String,
    /// Caller name. The caller's display name, or empty if it is unknown. Example: `"Alice Smith"`.
    pub from_name: String,
    /// Dialled number. The DID, extension or phone number that the caller dialled. Example: `"+442079460100"`.
    pub dialled: String,
    /// Dialled name. The name of that extension or call flow, or empty. Example: `"front-desk"`.
    pub dialled_name: String,
    /// Outcome. How the call ended for its caller.
    pub outcome: InteractionOutcome,
    /// Outcome detail. `blocked` for a blocked caller, `mailbox_login` for a mailbox that was opened with its PIN,
    /// `setting` for a feature code that changes a setting, `fax` for a received fax, or `null`. Later releases may add
    /// values. Example: `"blocked"`.
    pub outcome_detail: Option<String>,
    /// Answered by. The number of the last party that the caller was connected to, or `null`. Example: `"102"`.
    pub answered_by: Option<String>,
    /// Name of the answering party. Empty if it is unknown. Example: `"Bob Jones"`.
    pub answered_by_name: String,
    /// Handled by. The extensions that answered, in order, such as a transferor and its target. Example: `["101", "102"]`.
    pub handled_by: Vec<String>,
    /// Mailbox. The mailbox that took the message, if the outcome is `voicemail`. Example: `"101"`.
    pub mailbox: Option<String>,
    /// Talk time. The seconds with a person or in a conference, without ringing, menus and queues. Example: `61`.
    pub talk_s: u32,
    /// Cost. The sum of the CDRs' costs as a decimal string, or `null` if all are free of charge. Example: `"0.0122"`.
    pub cost: Option<String>,
    /// Currency. The ISO 4217 code of the cost's currency. Example: `"GBP"`.
    pub currency: String,
    /// Called back. Whether somebody in the tenant called the caller's number in the next seven days, or the caller got
    /// through in that time. `null` unless this is an unanswered inbound call with a caller ID that is not blocked.
    pub called_back: Option<bool>,
    /// Callback. The first such call that was answered, or else the latest.
    pub callback: Option<CallbackView>,
    /// Notes. Each author's note on the call, oldest first. Omitted if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<CallNoteView>,
}

/// A user's note on a call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CallNoteView {
    /// Written at. When the author last changed it.
    #[schema(format = DateTime)]
    pub at: String,
    /// Author. The author's name, or else the login or extension. Example: `"Ann Lee"`.
    pub author: String,
    /// Own. Whether you are the author.
    pub own: bool,
    /// Outcome code. A short label, or empty. Example: `"quote sent"`.
    pub outcome: String,
    /// Note. The text, or empty. Example: `"Wants a call on Monday"`.
    pub note: String,
}

/// A call back to the caller of an unanswered call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CallbackView {
    /// Interaction ID. The callback's own entry in the call history. Example: `"9a1b2c3d4e5f40718293a4b5c6d7e8f9"`.
    pub interaction: String,
    /// Time. When the callback started, in UTC.
    #[schema(format = DateTime)]
    pub at: String,
    /// Extension. The extension that called back. Example: `"102"`.
    pub by: String,
    /// Name. That extension's name, or empty. Example: `"Bob Jones"`.
    pub by_name: String,
    /// Answered. Whether the callback was answered.
    pub answered: bool,
    /// By the caller. The caller called again and got through. `by` is then the party that answered.
    #[serde(default)]
    pub by_caller: bool,
}

/// A call with its timeline and its CDRs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InteractionDetailView {
    /// Call. The same fields as in the call history.
    #[serde(flatten)]
    pub call: InteractionView,
    /// Timeline. The decisions that the call met, its attempts and its carriers, oldest first.
    pub timeline: Vec<TimelineEntryView>,
    /// Timeline truncated. Whether the middle of a call's timeline was dropped, because it had over 40 decisions.
    pub timeline_truncated: bool,
    /// CDRs. One for each attempt, oldest first.
    pub cdrs: Vec<CdrView>,
    /// Recordings. The files that you may see, oldest first, with those of a consultation before a transfer.
    pub recordings: Vec<RecordingView>,
}

/// The unanswered inbound calls to one number, in one hour of the day, or both.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MissedCallsView {
    /// Dialled number. `null` in a report by hour. Example: `"+442079460100"`.
    pub number: Option<String>,
    /// Hour. The hour of the day in which the calls started, from 0 to 23. `null` in a report by number. Example: `9`.
    pub hour: Option<u8>,
    /// Missed. The calls whose callers left no message. Example: `12`.
    pub missed: u64,
    /// Voicemail. The calls whose callers left a message. Example: `5`.
    pub voicemail: u64,
}

/// The calls in one direction, by their outcome in the call history.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CallOutcomesView {
    /// Key. The direction, the dialled number or the extension, as `by` asks. Example: `"101"`.
    #[serde(default)]
    pub key: String,
    /// Direction. `inbound`, `outbound` or `internal`. Example: `"inbound"`.
    pub direction: String,
    /// Calls. The sum of the four outcomes. Example: `120`.
    pub calls: u64,
    /// Answered. Example: `100`.
    pub answered: u64,
    /// Missed. Example: `12`.
    pub missed: u64,
    /// Voicemail. Example: `5`.
    pub voicemail: u64,
    /// Failed. Example: `3`.
    pub failed: u64,
    /// Talk time. The seconds of the whole calls. Example: `9400`.
    #[serde(default)]
    pub talk_s: u64,
}

/// An interaction as one role may see it.
#[derive(Debug, Clone, Copy)]
pub struct Visible<'a> {
    pub call: &'a Interaction,
    /// Set for the role `user`, which sees only the CDRs of this extension.
    pub extension: Option<&'a str>,
}

impl<'a> Visible<'a> {
    pub(crate) fn has_cdr(self, cdr: &Cdr) -> bool {
        self.extension.is_none_or(|own| own == cdr.from.number || own == cdr.to.number)
    }

    pub fn cdrs(self) -> impl Iterator<Item = &'a Cdr> {
        self.call.cdrs.iter().filter(move |cdr| self.has_cdr(cdr))
    }

    /// Whether the role may see the call at all. An erased number is empty, and is nobody's.
    pub fn is_shown(self) -> bool {
        self.extension.is_none_or(|own| !own.is_empty() && self.parties().iter().any(|one| one.number == own))
    }

    /// The parties by which the role can find the call.
    pub fn parties(self) -> Vec<&'a Party> {
        let attempts = self.cdrs().flat_map(|cdr| [&cdr.from, &cdr.to]);
        attempts.chain([&self.call.from, &self.call.dialled]).collect()
    }

    /// A user sees the colleague who forwarded or transferred the call to the PSTN, and not that number.
    fn answered_by(self) -> Option<&'a Party> {
        let party = self.call.answered_by.as_ref()?;
        let is_hidden = |cdr: &&Cdr| {
            cdr.direction == CallDirection::Outbound && cdr.to.number == party.number && !self.has_cdr(cdr)
        };
        let payer =
            self.call.cdrs.iter().find(is_hidden).filter(|_| party.number != self.call.dialled.number);
        Some(payer.map_or(party, |cdr| &cdr.from))
    }

    /// `callback` is `None` for a call that needs none, and `Some(None)` if nobody has called back.
    pub fn view(self, callback: Option<Option<Callback>>) -> InteractionView {
        let (call, answered_by) = (self.call, self.answered_by());
        let costs = self.cdrs().filter_map(|cdr| cdr.cost);
        InteractionView {
            id: call.id.to_string(),
            started_at: call.start.rfc3339(),
            ended_at: call.end.rfc3339(),
            direction: variant_name(call.direction),
            from: call.from.number.clone(),
            from_name: call.from.name.clone(),
            dialled: call.dialled.number.clone(),
            dialled_name: call.dialled.name.clone(),
            outcome: call.outcome.into(),
            outcome_detail: call.detail.map(|detail| detail.name().to_owned()),
            answered_by: answered_by.map(|party| party.number.clone()),
            answered_by_name: answered_by.map(|party| party.name.clone()).unwrap_or_default(),
            handled_by: call.handled_by.clone(),
            mailbox: call.mailbox.clone(),
            talk_s: call.talk_s,
            cost: costs.reduce(|sum, cost| Money(sum.0.saturating_add(cost.0))).map(|sum| sum.to_string()),
            currency: call.cdrs.first().map(|cdr| cdr.currency.clone()).unwrap_or_default(),
            notes: Vec::new(),
            called_back: callback.as_ref().map(Option::is_some),
            callback: callback.flatten().map(|one| CallbackView {
                interaction: one.interaction.to_string(),
                at: one.at.rfc3339(),
                answered: one.is_answered,
                by: one.by.number,
                by_name: one.by.name,
                by_caller: one.is_by_caller,
            }),
        }
    }
}
