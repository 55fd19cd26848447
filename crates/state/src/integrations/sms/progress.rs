//! Follows an outbound message from its claim to its final state.

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::opt_out::{Keyword, OPTED_OUT, has_opted_out};
use super::price::refund_sms;
use super::{FIRST_ID, OutboundSms, ROWS_MAX, Stage, Submission};
use crate::apply::ApplyStep;
use crate::billing::legacy;
use crate::bounds::truncate;
use crate::messaging::chat::{Chat, ConversationKey, DeliveryState, MessageId, SmsDetails};
use crate::outcome::Refusal;
use crate::sms::Sms;
use crate::tables::State;

const REFERENCE_BYTES_MAX: usize = 128;
const ERROR_BYTES_MAX: usize = 200;

/// A step of the node that sends a message.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Progress {
    /// The node is about to send a queued message. It may do so only if the message then has its claim.
    #[n(1)]
    Claimed,
    /// The gateway has accepted the next submission.
    #[n(2)]
    Accepted {
        #[n(1)]
        reference: String,
        #[n(2)]
        is_last: bool,
    },
    /// The gateway has certainly not accepted the next submission, which can be tried again.
    #[n(3)]
    Deferred,
    /// The gateway has refused the message for good, for this reason.
    #[n(4)]
    Refused(#[n(1)] String),
    /// The gateway may or may not have accepted the next submission, for this reason.
    #[n(5)]
    Lost(#[n(1)] String),
}

/// A gateway's report about a submission.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Receipt {
    #[n(1)]
    pub gateway: String,
    #[n(2)]
    pub reference: String,
    /// The message and its recipient, if a webhook names them. They identify a message whose reference was lost.
    #[n(3)]
    pub message: Option<(MessageId, String)>,
    #[n(4)]
    pub result: ReceiptResult,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum ReceiptResult {
    /// The gateway has the message.
    #[n(1)]
    Pending,
    #[n(2)]
    Delivered,
    #[n(3)]
    Failed(#[n(1)] String),
}

impl Sms {
    pub(super) fn outbound_sms(&self, id: MessageId) -> Option<OutboundSms> {
        self.outbound.get(&id).map(|sms| OutboundSms::clone(sms))
    }

    pub(super) fn lose_sms(
        &mut self,
        chat: &Chat,
        step: &mut ApplyStep<'_>,
        id: MessageId,
        sms: OutboundSms,
        why: &str,
    ) {
        publish_sms(
            chat,
            step,
            id,
            &sms,
            sms.details(DeliveryState::Unknown, truncate(why, ERROR_BYTES_MAX)),
        );
        self.put(id, OutboundSms { stage: Stage::Unknown, ..sms });
    }
}

pub(super) fn report_sms(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    id: MessageId,
    claim: u64,
    progress: &Progress,
) -> Result<(), Refusal> {
    let is_allowed = |sms: &OutboundSms| match progress {
        Progress::Claimed => sms.stage == Stage::Queued,
        Progress::Lost(_) => sms.claim == claim && sms.stage == Stage::Sending,
        // A former leader can still learn the outcome after its successor has given the message up.
        _ => sms.claim == claim && matches!(sms.stage, Stage::Sending | Stage::Unknown),
    };
    let sms = state.sms.outbound_sms(id).filter(is_allowed);
    let sms =
        sms.ok_or_else(|| Refusal::Conflict(reason!(WrongState, "the SMS is not in the expected state")))?;
    match progress {
        // Each attempt to send starts with a claim. The node then finds that the message is gone.
        Progress::Claimed if has_opted_out(&state.common, sms.tenant, &sms.remote) => {
            fail_sms(state, step, id, &sms, OPTED_OUT)
        }
        Progress::Claimed => state.sms.put(id, OutboundSms { stage: Stage::Sending, claim, ..sms }),
        Progress::Accepted { reference, is_last } => {
            accept_submission(state, step, id, sms, reference, *is_last)
        }
        Progress::Deferred => {
            if sms.stage == Stage::Unknown {
                publish_sms(&state.chat, step, id, &sms, sms.details(DeliveryState::Queued, ""));
            }
            state.sms.put(id, OutboundSms { stage: Stage::Queued, ..sms });
        }
        Progress::Refused(why) => fail_sms(state, step, id, &sms, why),
        Progress::Lost(why) => state.sms.lose_sms(&state.chat, step, id, sms, why),
    }
    Ok(())
}

fn accept_submission(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    id: MessageId,
    mut sms: OutboundSms,
    reference: &str,
    is_last: bool,
) {
    let reference = truncate(reference, REFERENCE_BYTES_MAX);
    sms.accepted.push(Submission { reference: reference.to_owned(), is_delivered: false });
    let is_sent = is_last || sms.accepted.len() >= sms.parts as usize;
    if is_sent {
        (sms.stage, sms.text) = (Stage::Sent, String::new());
        publish_sms(&state.chat, step, id, &sms, sms.details(DeliveryState::Sent, ""));
    }
    let tables = &mut state.sms;
    let early = tables.early_receipts.remove(&(sms.gateway.clone(), reference.to_owned()));
    tables.put(id, sms);
    if let Some((_, result)) = early {
        settle_submission(state, step, id, reference, &result);
    }
    // A full table keeps no further message for its receipts.
    if is_sent && state.sms.outbound.len() > ROWS_MAX {
        state.sms.take(id);
    }
}

pub(super) fn take_receipt(state: &mut State, step: &mut ApplyStep<'_>, receipt: &Receipt) {
    let (gateway, reference) = (&receipt.gateway, truncate(&receipt.reference, REFERENCE_BYTES_MAX));
    if let Some((id, remote)) = &receipt.message
        && let Some(sms) = state.sms.outbound_sms(*id)
        && matches!(sms.stage, Stage::Sending | Stage::Unknown)
        && (&sms.gateway, &sms.remote) == (gateway, remote)
    {
        accept_submission(state, step, *id, sms, reference, true);
    }
    let tables = &mut state.sms;
    let next = tables.references.range((gateway.clone(), reference.to_owned(), FIRST_ID)..).next();
    let known = next.filter(|((of, known, _), ())| of == gateway && known == reference);
    match known.map(|((.., id), ())| *id) {
        Some(id) => settle_submission(state, step, id, reference, &receipt.result),
        None if receipt.result == ReceiptResult::Pending || tables.early_receipts.len() >= ROWS_MAX => {}
        None => {
            let result = match &receipt.result {
                ReceiptResult::Failed(why) => {
                    ReceiptResult::Failed(truncate(why, ERROR_BYTES_MAX).to_owned())
                }
                other => other.clone(),
            };
            tables.early_receipts.insert((gateway.clone(), reference.to_owned()), (step.now, result));
        }
    }
}

/// A message is delivered when all its parts are, and fails with any of them.
fn settle_submission(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    id: MessageId,
    reference: &str,
    result: &ReceiptResult,
) {
    let Some(mut sms) = state.sms.outbound_sms(id) else { return };
    match result {
        ReceiptResult::Pending => {}
        ReceiptResult::Failed(why) => fail_sms(state, step, id, &sms, why),
        ReceiptResult::Delivered => {
            let same = sms.accepted.iter_mut().filter(|one| one.reference == reference);
            same.for_each(|one| one.is_delivered = true);
            if sms.stage == Stage::Sent && sms.accepted.iter().all(|one| one.is_delivered) {
                finish_sms(state, step, id, &sms, None);
            } else {
                state.sms.put(id, sms);
            }
        }
    }
}

pub(super) fn fail_sms(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    id: MessageId,
    sms: &OutboundSms,
    why: &str,
) {
    let is_listed = why == OPTED_OUT && !super::legacy::ignores_gateways_opt_outs(state);
    if is_listed && state.tenant(sms.tenant).is_some() && !state.is_moving(sms.tenant) {
        Keyword::Stop.follow(&mut state.common, &state.commerce, step, sms.tenant, (&sms.did, &sms.remote));
    }
    finish_sms(state, step, id, sms, Some(truncate(why, ERROR_BYTES_MAX)));
}

/// Gives a message its final state. A failed one is refunded.
pub(crate) fn finish_sms(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    id: MessageId,
    sms: &OutboundSms,
    failure: Option<&str>,
) {
    state.sms.take(id);
    if crate::moves::backlog::diverts_receipt(state, id, sms, failure) {
        return;
    }
    let Some(why) = failure else {
        return publish_sms(&state.chat, step, id, sms, sms.details(DeliveryState::Delivered, ""));
    };
    let bookings = refund_sms(&state.common, &mut state.billing, step, id, sms);
    if !legacy::defers_sms_refunds(state) {
        bookings.iter().for_each(|(payer, _)| state.use_refund(step, *payer));
    }
    let details = sms.details(DeliveryState::Failed, why);
    publish_sms(&state.chat, step, id, sms, SmsDetails { bookings, ..details });
}

/// Archives and announces a new state. The tenant's event does not show its reseller's price.
fn publish_sms(chat: &Chat, step: &mut ApplyStep<'_>, id: MessageId, sms: &OutboundSms, details: SmsDetails) {
    sms.announce(step, id, SmsDetails { bookings: Vec::new(), ..details.clone() });
    chat.update_sms(step, sms.tenant, &ConversationKey::sms(&sms.did, &sms.remote), id, details);
}
