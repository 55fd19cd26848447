//! Blanks a person's data in archive records.
//!
//! Every node must produce the same bytes, so these rules change only with the state machine version. A rule only
//! removes data: the record becomes shorter, and a second pass changes nothing. Amounts and times stay.

use std::net::{Ipv4Addr, SocketAddr};

use super::Person;
use crate::archive::{ArchivePayload, ArchiveRecord, AuditRecord};
use crate::calls::{CallDirection, Cdr, ControlEventKind, Party};
use crate::command::Principal;
use crate::event::{CallInfo, EventKind, QueueEventKind};
use crate::messaging::chat::{ChatMessage, ChatRecord, ConversationKey};
use crate::numbers::class::country;
use crate::phones::EndpointRole;
use crate::queues::Absence;
use crate::queues::log::{QueueEntry, QueueRecord};
use crate::registrations::{BindingKey, NewBinding};

impl Cdr {
    /// Whether an erasure has removed the called number, so that the CDR cannot be rated again.
    pub fn lacks_destination(&self) -> bool {
        let number = &self.to.number;
        !self.is_stream() && (number.is_empty() || (number.starts_with('+') && country(number) == number))
    }
}

/// A SIP Call-ID leads to the carrier's record of the call, which has both numbers.
fn blank_call_ids(cdr: &mut Cdr) {
    cdr.carriers.iter_mut().for_each(|carrier| carrier.sip_call_id.clear());
    cdr.carrier_cost.iter_mut().for_each(|cost| cost.inbound_call_id.clear());
    cdr.provenance.iter_mut().for_each(|provenance| provenance.call_id.clear());
}

impl Person {
    /// Removes the person's data from a record. Returns whether the record had any.
    pub fn blank(&self, record: &mut ArchiveRecord) -> bool {
        let mut blanker = Blanker { person: self, has_changed: false };
        match &mut record.payload {
            ArchivePayload::Cdr(cdr) if cdr.tenant == self.tenant => blanker.cdr(cdr),
            ArchivePayload::Event(event) => {
                let claimed =
                    if let EventKind::AuthFailed(report) = &event.kind { report.tenant } else { None };
                if event.tenant.or(claimed) == Some(self.tenant) {
                    blanker.event(&mut event.kind);
                }
            }
            ArchivePayload::Audit(audit) => blanker.audit(audit),
            ArchivePayload::Chat(chat) => blanker.chat(chat),
            ArchivePayload::Queue(record) => return self.blank_queue_record(record),
            ArchivePayload::Cdr(_) | ArchivePayload::Entry(_) | ArchivePayload::Lost => {}
        }
        blanker.has_changed
    }

    /// Like [`Person::blank`], also where only a call's provenance names the person. An export and a preview must not
    /// find those calls, because the tenant would learn who has withheld their number.
    pub(super) fn blank_all(&self, record: &mut ArchiveRecord) -> bool {
        let has_changed = self.blank(record);
        match &mut record.payload {
            ArchivePayload::Cdr(cdr) => self.blank_provenance(cdr) || has_changed,
            _ => has_changed,
        }
    }

    fn blank_provenance(&self, cdr: &mut Cdr) -> bool {
        let Some(provenance) = cdr.provenance.as_mut().filter(|_| cdr.tenant == self.tenant) else {
            return false;
        };
        let is_caller = provenance.caller_numbers().into_iter().any(|number| self.is_in(number));
        let is_called = self.is_in(&provenance.did);
        if is_caller {
            provenance.blank_caller();
        }
        if is_called {
            provenance.did.clear();
        }
        if is_caller || is_called {
            blank_call_ids(cdr);
        }
        is_caller || is_called
    }

    /// A note goes with its author, and with the caller whom it is about.
    pub fn blank_queue_record(&self, record: &mut QueueRecord) -> bool {
        if record.tenant != self.tenant {
            return false;
        }
        let mut blanker = Blanker { person: self, has_changed: false };
        let is_agent = blanker.number(&mut record.agent);
        match &mut record.entry {
            QueueEntry::Call(call) => {
                blanker.number(&mut call.dialled);
                if blanker.number(&mut call.caller) || is_agent {
                    call.note.clear();
                }
            }
            QueueEntry::Note(note) => {
                let named =
                    note.parties.iter_mut().map(|number| blanker.number(number)).filter(|is_named| *is_named);
                if named.count() > 0 || is_agent {
                    note.text.clear();
                }
                if is_agent {
                    (note.author, note.author_name) = Default::default();
                }
            }
            QueueEntry::Presence { pause: Some(reason), .. } if is_agent => reason.clear(),
            QueueEntry::Presence { .. } | QueueEntry::Missed(_) => {}
        }
        blanker.has_changed
    }

    /// Blanks a CDR that reaches the archive only after the erasure.
    pub(crate) fn blank_cdr(&self, cdr: &mut Cdr) {
        if cdr.tenant == self.tenant {
            Blanker { person: self, has_changed: false }.cdr(cdr);
            self.blank_provenance(cdr);
        }
    }

    /// Whether a word of an audit record, such as `acme/101` after `extension`, names the person.
    fn is_named_by(&self, noun: &str, word: &str) -> bool {
        let key = word.strip_prefix(self.tenant_name.as_str()).and_then(|rest| rest.strip_prefix('/'));
        let is_key = key.is_some_and(|key| match noun {
            "contact" => self.contacts.iter().any(|id| id == key),
            "extension" | "number" => self.is_in(key),
            _ => false,
        });
        is_key || self.emails.iter().any(|email| email == key.unwrap_or(word))
    }
}

struct Blanker<'a> {
    person: &'a Person,
    has_changed: bool,
}

impl Blanker<'_> {
    fn clear(&mut self, text: &mut String) {
        self.has_changed |= !text.is_empty();
        text.clear();
    }

    /// Clears a text that has the person's number. Returns whether it had.
    fn number(&mut self, text: &mut String) -> bool {
        let is_own = self.person.is_in(text);
        if is_own {
            self.clear(text);
        }
        is_own
    }

    /// An originated call has the number of its destination as the caller's name.
    fn party(&mut self, party: &mut Party) -> bool {
        let is_own = self.number(&mut party.number);
        if is_own || self.person.is_in(&party.name) {
            self.clear(&mut party.name);
        }
        is_own
    }

    /// An outbound call keeps its country code, so that traffic reports stay the same.
    fn cdr(&mut self, cdr: &mut Cdr) {
        let is_pstn = cdr.direction == CallDirection::Outbound && cdr.to.number.starts_with('+');
        let code =
            Some(country(&cdr.to.number)).filter(|code| is_pstn && *code != cdr.to.number).map(str::to_owned);
        if self.party(&mut cdr.from) {
            blank_phone(cdr, EndpointRole::Caller);
            cdr.provenance.iter_mut().for_each(|provenance| provenance.blank_caller());
            blank_call_ids(cdr);
        }
        if self.party(&mut cdr.to) {
            cdr.to.number = code.unwrap_or_default();
            blank_phone(cdr, EndpointRole::Callee);
            blank_call_ids(cdr);
        }
        if let Some(summary) = &mut cdr.summary {
            if let Some(from) = &mut summary.from {
                self.party(from);
            }
            for number in summary.timeline.numbers_mut() {
                self.number(number);
            }
        }
        for carrier in &mut cdr.carriers {
            self.number(&mut carrier.caller_id);
            self.number(&mut carrier.forwarded_origin);
        }
        if let Some(cost) = cdr.carrier_cost.as_mut().filter(|cost| cost.prefix.starts_with('+')) {
            self.number(&mut cost.prefix);
        }
        let mut level = cdr.charge.as_mut();
        while let Some(charge) = level {
            if charge.prefix.starts_with('+') {
                self.number(&mut charge.prefix);
            }
            level = charge.reseller_charge.as_mut().map(|above| &mut above.charge);
        }
    }

    fn call(&mut self, call: &mut CallInfo) {
        let connected = call.connected.iter_mut().flat_map(|both| [&mut both.from, &mut both.to]);
        for party in [&mut call.from, &mut call.to].into_iter().chain(connected) {
            self.party(party);
        }
    }

    fn event(&mut self, kind: &mut EventKind) {
        if let Some(call) = kind.call_mut() {
            self.call(call);
        }
        for number in numbers_in(kind) {
            self.number(number);
        }
        match kind {
            EventKind::RegistrationAdded(binding)
            | EventKind::RegistrationChanged(binding)
            | EventKind::RegistrationRemoved(binding, _) => self.binding(&mut binding.spec),
            EventKind::AuthFailed(report) if self.person.is_in(&report.user) => {
                self.clear(&mut report.user);
                (report.from, report.user_agent) = (Ipv4Addr::UNSPECIFIED.into(), String::new());
            }
            EventKind::Agent(extension, absence) => {
                if let (true, Some(Absence::Paused(reason))) = (self.number(extension), absence) {
                    reason.clear();
                }
            }
            EventKind::QualityReported(report) if self.person.is_in(&report.extension) => {
                self.clear(&mut report.extension);
                report.sip_call_id.clear();
            }
            EventKind::Chat(event) => self.conversation(&mut event.conversation),
            EventKind::Sms(event) if self.person.is_in(&event.remote) => {
                self.clear(&mut event.remote);
                (event.text, event.details.error) = Default::default();
            }
            _ => {}
        }
    }

    fn binding(&mut self, binding: &mut NewBinding) {
        if self.number(&mut binding.number) {
            (binding.contact, binding.path, binding.call_id, binding.user_agent, binding.device) =
                Default::default();
            binding.key = BindingKey::Contact(String::new());
            binding.flow.remote = SocketAddr::new(Ipv4Addr::UNSPECIFIED.into(), 0);
        }
    }

    fn conversation(&mut self, key: &mut ConversationKey) {
        if let ConversationKey::Direct(one, other) | ConversationKey::Sms { did: one, remote: other } = key {
            self.number(one);
            self.number(other);
        }
    }

    fn chat(&mut self, record: &mut ChatRecord) {
        match record {
            ChatRecord::Message(message) if message.tenant == self.person.tenant => self.message(message),
            ChatRecord::Update(update) if self.person.threads.contains(&update.id.thread) => {
                self.clear(&mut update.sms.error);
            }
            ChatRecord::Message(_) | ChatRecord::Update(_) => {}
        }
    }

    /// The person's own messages go, and both sides of a conversation with one other party.
    fn message(&mut self, message: &mut ChatMessage) {
        let is_author = self.number(&mut message.from);
        if is_author {
            self.clear(&mut message.from_name);
        }
        if is_author || self.person.is_side_of(&message.conversation) {
            self.clear(&mut message.text);
        }
        self.conversation(&mut message.conversation);
    }

    fn audit(&mut self, audit: &mut AuditRecord) {
        self.has_changed |= audit.change.as_mut().is_some_and(|change| change.blank(self.person));
        if let Principal::Token(email) = &mut audit.principal
            && self.person.emails.contains(email)
        {
            self.clear(email);
            audit.client = None;
        }
        let nouns = std::iter::once("").chain(audit.action.split(' '));
        let shown = |(noun, word)| if self.person.is_named_by(noun, word) { "*" } else { word };
        let action = nouns.zip(audit.action.split(' ')).map(shown).collect::<Vec<&str>>().join(" ");
        self.has_changed |= action != audit.action;
        audit.action = action;
    }
}

/// Removes the addresses and the phone of one party. A former party may have been the same person.
fn blank_phone(cdr: &mut Cdr, role: EndpointRole) {
    for endpoint in cdr.endpoints.iter_mut().filter(|one| [role, EndpointRole::Former].contains(&one.role)) {
        (endpoint.user_agent, endpoint.address, endpoint.dialog) = Default::default();
    }
    for fault in cdr.faults.iter_mut().filter(|fault| fault.is_callee == (role == EndpointRole::Callee)) {
        fault.addresses.clear();
    }
}

/// The fields of an event that hold a number alone, besides the parties of its call.
fn numbers_in(kind: &mut EventKind) -> Vec<&mut String> {
    match kind {
        EventKind::ExtensionSuspected(number, _)
        | EventKind::ExtensionBlocked(number, _)
        | EventKind::ExtensionUnblocked(number)
        | EventKind::ScheduledCallMissed(number)
        | EventKind::ScheduledCallDue { id: number, .. }
        | EventKind::VoicemailReceived { extension: number, .. } => vec![number],
        EventKind::Emergency(event) => vec![&mut event.extension],
        EventKind::Queue(event) => match &mut event.kind {
            QueueEventKind::Offered { to: agents, .. }
            | QueueEventKind::Missed(agents)
            | QueueEventKind::Transferred(agents) => agents.iter_mut().collect(),
            QueueEventKind::Answered { by, .. } | QueueEventKind::Served { by, .. } => vec![by],
            _ => Vec::new(),
        },
        EventKind::QueueLogin(login) => vec![&mut login.agent],
        EventKind::Monitor(event) => vec![&mut event.agent],
        EventKind::Control(event) => match &mut event.kind {
            ControlEventKind::Move(moved) => vec![&mut event.party, &mut moved.to],
            ControlEventKind::Muted(_) | ControlEventKind::Playing(_) => vec![&mut event.party],
        },
        EventKind::Chat(event) => vec![&mut event.extension],
        EventKind::Sms(event) => vec![&mut event.did],
        _ => Vec::new(),
    }
}
