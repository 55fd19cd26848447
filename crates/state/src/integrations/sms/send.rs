//! Accepts an outbound message: checks its sender, limits and price, and queues it or delivers it within the cluster.

use tandem_callflow::reason;

use super::gateway::sms_gateway_for;
use super::inbound::{post_inbound_sms, sms_recipient};
use super::opt_out::check_recipient;
use super::price::{charge_sms, sms_charges};
use super::segments::Segments;
use super::{
    OutboundSms, PARTS_MAX, PROBATION_PARTS_PER_DAY, QUEUED_PER_TENANT_MAX, ROWS_MAX, SmsEvent, Stage,
};
use crate::apply::ApplyStep;
use crate::billing::Billing;
use crate::bounds::{DAY_MS, invalid};
use crate::commerce::{Commerce, Standing};
use crate::config::{Common, Number, RateDeck, check_e164};
use crate::event::EventKind;
use crate::ids::TenantId;
use crate::messaging::chat::{ConversationKey, DeliveryState, MessageId, NewMessage, SmsDetails};
use crate::numbers::Numbers;
use crate::numbers::class::NumberClass;
use crate::outcome::Refusal;
use crate::sms::Sms;
use crate::tables::State;

impl State {
    /// Charges and queues a message. `extension` is empty for a program. A refusal may leave changes to undo.
    pub(crate) fn send_sms(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        extension: &str,
        did: &str,
        remote: &str,
        text: &str,
    ) -> Result<MessageId, Refusal> {
        let mut sms = OutboundSms {
            tenant,
            did: did.to_owned(),
            remote: remote.to_owned(),
            extension: extension.to_owned(),
            text: text.to_owned(),
            parts: count_parts(text)?,
            gateway: String::new(),
            created: step.now,
            charges: Vec::new(),
            stage: Stage::Queued,
            claim: 0,
            accepted: Vec::new(),
            entries: Vec::new(),
        };
        check_sms_sender(&self.common, &self.numbers, &sms)?;
        check_recipient(&self.common, &self.commerce, step, tenant, remote)?;
        let recipient = self.numbers.find_hosted_did(&self.common, remote).map(|(recipient, _)| recipient);
        if recipient != Some(tenant) {
            check_sms_destination(&self.common, &self.billing, &self.commerce, &sms)?;
            sms.charges = sms_charges(&self.common, &self.billing, &self.commerce, &sms)?;
            self.sms.count_sms_parts(&self.common, &self.commerce, &sms)?;
        }
        match recipient {
            Some(_) => deliver_sms_here(self, step, &mut sms),
            None => queue_sms(self, step, sms),
        }
    }
}

impl Common {
    /// The extensions that read and send a DID's SMS.
    pub fn sms_members(&self, tenant: TenantId, did: &str) -> Vec<String> {
        let settings = self.find::<Number>(tenant, did).and_then(|number| number.sms.as_ref());
        settings.map(|sms| sms.extensions.clone()).unwrap_or_default()
    }

    /// The DIDs from which an extension can send, in order of their numbers.
    pub fn sms_numbers_of(&self, tenant: TenantId, extension: &str) -> Vec<String> {
        let is_listed =
            |did: &&Number| did.sms.iter().flat_map(|sms| &sms.extensions).any(|one| one == extension);
        self.all_of::<Number>(tenant).filter(is_listed).map(|did| did.number.clone()).collect()
    }
}

impl Sms {
    /// Counts a message towards the tenant's daily limit.
    fn count_sms_parts(
        &mut self,
        common: &Common,
        commerce: &Commerce,
        sms: &OutboundSms,
    ) -> Result<(), Refusal> {
        let probation = commerce.customer(sms.tenant).probation.map(|_| PROBATION_PARTS_PER_DAY);
        let limit = common.known_tenant(sms.tenant)?.limits.sms_per_day.into_iter().chain(probation).min();
        let today = sms.created.0 / DAY_MS;
        let known = self.daily_parts.get(&sms.tenant).filter(|(day, _)| *day == today);
        let parts = known.map_or(0, |(_, parts)| *parts).saturating_add(sms.parts);
        if let Some(limit) = limit.filter(|limit| parts > *limit) {
            return Err(Refusal::LimitReached { name: "SMS parts per day".to_owned(), limit });
        }
        self.daily_parts.insert(sms.tenant, (today, parts));
        Ok(())
    }
}

fn check_sms_sender(common: &Common, numbers: &Numbers, sms: &OutboundSms) -> Result<(), Refusal> {
    crate::commerce::cutover::check_active(common, sms.tenant)?;
    let own = numbers.find_hosted_did(common, &sms.did).filter(|(tenant, _)| *tenant == sms.tenant);
    let (_, number) = own.ok_or_else(|| {
        invalid("from", reason!(UnknownReference as not_own_number, "is not one of the tenant's DIDs"))
    })?;
    let settings = number.sms.as_ref();
    let settings = settings.ok_or_else(|| {
        invalid("from", reason!(WrongState as sms_off, "has no SMS; turn it on in the number's settings"))
    })?;
    if !sms.extension.is_empty() && !settings.extensions.contains(&sms.extension) {
        return Err(invalid(
            "from",
            reason!(NotAllowed as sms_off, "does not list extension {} for SMS", sms.extension),
        ));
    }
    if check_e164("to", &sms.remote).is_err() || sms.remote.len() < "+1234567".len() {
        return Err(invalid(
            "to",
            reason!(
                BadNumber as expects(example = "+447700900123"),
                "must be a complete phone number, such as {example}"
            ),
        ));
    }
    if sms.remote == sms.did {
        return Err(invalid("to", reason!(Mismatch as cannot_receive_sms, "is the sender's own number")));
    }
    Ok(())
}

/// Applies the rules of outbound calls: standing, fraud blocks, number classes and probation.
fn check_sms_destination(
    common: &Common,
    billing: &Billing,
    commerce: &Commerce,
    sms: &OutboundSms,
) -> Result<(), Refusal> {
    if commerce.standing(common, sms.tenant) != Standing::Active {
        return Err(Refusal::Suspended);
    }
    if billing.fraud_block(sms.tenant, &sms.extension).is_some() {
        return Err(Refusal::ExtensionBlocked(sms.extension.clone()));
    }
    let config = common.known_tenant(sms.tenant)?;
    let Some(terms) = config.account.as_deref() else { return Ok(()) };
    let rate =
        common.find::<RateDeck>(TenantId::PROVIDER, &terms.rate_deck).and_then(|deck| deck.rate(&sms.remote));
    let home = config.dial_rules.as_ref().map_or("", |rules| &rules.country);
    let class = NumberClass::for_account(Some(terms), &sms.remote, rate, home);
    if !terms.allow.contains(&class) {
        return Err(invalid(
            "to",
            reason!(
                NotAllowed as class_not_allowed,
                "is a number of the class {class}, which the account does not allow"
            ),
        ));
    }
    if commerce.probation_bars(common, sms.tenant, class, &sms.remote) {
        return Err(invalid(
            "to",
            reason!(
                NotAllowed as abroad_on_probation,
                "is abroad, and a new account can send only within its country"
            ),
        ));
    }
    Ok(())
}

fn deliver_sms_here(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    sms: &mut OutboundSms,
) -> Result<MessageId, Refusal> {
    let recipient = sms_recipient(&state.common, &state.commerce, &sms.remote)
        .ok_or_else(|| invalid("to", reason!(Unavailable as cannot_receive_sms, "cannot receive SMS")))?;
    if state.is_moving(recipient) {
        return Err(invalid(
            "to",
            reason!(Unavailable as cannot_receive_sms, "cannot receive SMS at present"),
        ));
    }
    let id = record_sms(state, step, sms, DeliveryState::Delivered)?;
    let posted = post_inbound_sms(state, step, recipient, (&sms.remote, &sms.did), &sms.text, sms.parts);
    posted.map(|()| id).map_err(|_| {
        invalid("to", reason!(Unavailable as cannot_receive_sms, "cannot receive SMS at present"))
    })
}

fn queue_sms(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    mut sms: OutboundSms,
) -> Result<MessageId, Refusal> {
    let gateway = sms_gateway_for(&state.common, &state.numbers, &sms.did, &sms.remote);
    let unreachable = || {
        invalid(
            "to",
            reason!(
                Unavailable as ask_provider,
                "is reached by no SMS gateway from this DID; ask your provider"
            ),
        )
    };
    sms.gateway = gateway.ok_or_else(unreachable)?.name.clone();
    let tables = &state.sms;
    let own = tables.queued(&sms.gateway, sms.tenant).take_while(|(tenant, _)| *tenant == sms.tenant);
    if own.count() >= QUEUED_PER_TENANT_MAX as usize || tables.queue.len() >= ROWS_MAX {
        return Err(Refusal::LimitReached { name: "queued SMS".to_owned(), limit: QUEUED_PER_TENANT_MAX });
    }
    let id = record_sms(state, step, &mut sms, DeliveryState::Queued)?;
    state.sms.put(id, sms);
    Ok(id)
}

/// Archives, charges and announces a new outbound message.
fn record_sms(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    sms: &mut OutboundSms,
    delivery: DeliveryState,
) -> Result<MessageId, Refusal> {
    let message = NewMessage {
        tenant: sms.tenant,
        conversation: &ConversationKey::sms(&sms.did, &sms.remote),
        from: &sms.extension,
        text: &sms.text,
        sms: Some(SmsDetails { bookings: sms.charges.clone(), ..sms.details(delivery, "") }),
        original: None,
    };
    let id = state.chat.post_chat(
        &mut state.common,
        &state.commerce,
        &state.archive,
        &state.registrations,
        step,
        message,
    )?;
    sms.entries = charge_sms(&state.common, &mut state.billing, step, id, sms);
    sms.announce(step, id, sms.details(delivery, ""));
    Ok(id)
}

impl OutboundSms {
    pub(super) fn announce(&self, step: &mut ApplyStep<'_>, id: MessageId, details: SmsDetails) {
        let event =
            SmsEvent { id, did: self.did.clone(), remote: self.remote.clone(), text: String::new(), details };
        step.event(Some(self.tenant), EventKind::Sms(Box::new(event)));
    }
}

fn count_parts(text: &str) -> Result<u32, Refusal> {
    if text.trim().is_empty() {
        return Err(invalid("text", reason!(Required as required, "is empty")));
    }
    // A part holds at most 160 characters of four bytes, so a longer text need not be encoded.
    let parts = (text.len() <= PARTS_MAX as usize * 640).then(|| Segments::of(text).count());
    let why = reason!(
        TooLong as sms_too_long(most = "1,530", most_unicode = 670),
        "needs more than 10 parts: shorten it to {most} characters, or to {most_unicode} with emoji or non-Latin \
         letters"
    );
    parts.filter(|parts| *parts <= PARTS_MAX).ok_or_else(|| invalid("text", why))
}
