//! Finds and removes one person's rows in the state.

use tandem_encoding::Record;

use super::{Addresses, Person};
use crate::apply::{ApplyStep, Publication};
use crate::calls::{Calls, Party};
use crate::config::{
    Common, ConfigChange, Contact, Extension, InstantMessage, Object, Recording, ResourceTable,
    ScheduledCall, ScheduledTarget, SmsOptOut, StoredAudio, User, VoicemailMessage,
};
use crate::ids::{FileHash, TenantId};
use crate::messaging::chat::{Chat, Conversation, ConversationKey};
use crate::outcome::Refusal;
use crate::privacy::{Privacy, legacy};
use crate::speech::{AudioKey, AudioKind, Speech};
use crate::tables::State;

/// The resources that an erasure removes or blanks.
#[derive(Debug)]
pub struct Holdings<'a> {
    pub extension: Option<&'a Extension>,
    pub users: Vec<&'a User>,
    pub contacts: Vec<&'a Contact>,
    /// Voicemail and faxes, in the person's mailbox or from the person.
    pub messages: Vec<&'a VoicemailMessage>,
    /// The greetings and the spoken name of the person's mailbox.
    pub greetings: Vec<&'a Object>,
    pub recordings: Vec<&'a Recording>,
    pub scheduled_calls: Vec<&'a ScheduledCall>,
    /// The instant messages that wait for a phone.
    pub texts: Vec<&'a InstantMessage>,
    /// These stay, because the person still wants no SMS.
    pub sms_opt_outs: Vec<&'a SmsOptOut>,
}

impl Person {
    pub(crate) fn is_party(&self, party: &Party) -> bool {
        self.is_in(&party.number)
    }

    /// Whether the conversation is between the person and one other party.
    pub(crate) fn is_side_of(&self, key: &ConversationKey) -> bool {
        match key {
            ConversationKey::Direct(one, other) => self.is_in(one) || self.is_in(other),
            ConversationKey::Sms { remote, .. } => self.is_in(remote),
            ConversationKey::Group(_) => false,
        }
    }

    pub(crate) fn has_message(&self, message: &VoicemailMessage) -> bool {
        self.is_in(&message.extension) || self.is_in(&message.from)
    }

    pub(crate) fn has_greeting(&self, file: &Object) -> bool {
        Object::mailbox_in(&file.name).is_some_and(|mailbox| self.is_in(mailbox))
    }

    pub(crate) fn is_recorded_in(&self, recording: &Recording) -> bool {
        recording.parties.iter().any(|party| self.is_party(party))
            || recording.participants.iter().any(|number| self.is_in(number))
    }

    pub(crate) fn is_scheduled_in(&self, call: &ScheduledCall) -> bool {
        let is_target = matches!(&call.to, ScheduledTarget::Number(number) if self.is_in(number));
        is_target
            || self.is_in(&call.calls)
            || call.callback.as_ref().is_some_and(|back| self.is_party(&back.party))
    }
}

impl Holdings<'_> {
    fn changes(&self, tenant: &str) -> Vec<ConfigChange> {
        let mut changes: Vec<ConfigChange> = Vec::new();
        changes.extend(self.extension.map(|extension| ConfigChange::put(tenant, without_person(extension))));
        changes.extend(removals(tenant, &self.users).chain(removals(tenant, &self.contacts)));
        changes.extend(removals(tenant, &self.messages).chain(removals(tenant, &self.recordings)));
        changes.extend(removals(tenant, &self.greetings));
        changes.extend(removals(tenant, &self.scheduled_calls).chain(removals(tenant, &self.texts)));
        changes
    }
}

fn removals<T: ResourceTable>(tenant: &str, rows: &[&T]) -> impl Iterator<Item = ConfigChange> {
    rows.iter().map(move |one| ConfigChange::remove::<T>(tenant, one.key()))
}

/// The extension stays in service, because DIDs, queues and phones refer to it.
pub(crate) fn without_person(extension: &Extension) -> Extension {
    let mut blank = extension.clone();
    blank.erase_personal();
    blank
}

impl Common {
    pub fn holdings(&self, person: &Person) -> Holdings<'_> {
        let tenant = person.tenant;
        let (messages, recordings) =
            (self.all_of::<VoicemailMessage>(tenant), self.all_of::<Recording>(tenant));
        let (scheduled_calls, texts) =
            (self.all_of::<ScheduledCall>(tenant), self.all_of::<InstantMessage>(tenant));
        Holdings {
            extension: self.extension(tenant, person.number()),
            users: self.users_of(person).collect(),
            contacts: self.contacts_of(person).collect(),
            messages: messages.filter(|one| person.has_message(one)).collect(),
            greetings: self.all_of::<Object>(tenant).filter(|one| person.has_greeting(one)).collect(),
            recordings: recordings.filter(|one| person.is_recorded_in(one)).collect(),
            scheduled_calls: scheduled_calls.filter(|one| person.is_scheduled_in(one)).collect(),
            sms_opt_outs: person
                .numbers
                .iter()
                .filter_map(|number| self.find::<SmsOptOut>(tenant, number))
                .collect(),
            texts: texts.filter(|one| person.is_in(&one.from) || person.is_in(&one.to)).collect(),
        }
    }

    pub(super) fn users_of<'a>(&'a self, person: &Person) -> impl Iterator<Item = &'a User> {
        self.all_of::<User>(person.tenant)
            .filter(move |user| user.extension.as_deref() == Some(person.number()))
    }

    pub(super) fn contacts_of<'a>(&'a self, person: &Person) -> impl Iterator<Item = &'a Contact> {
        let all = self.all_of::<Contact>(person.tenant);
        all.filter(move |contact| contact.numbers.iter().any(|one| person.is_in(&one.number)))
    }
}

impl Privacy {
    /// Whether an open erasure covers audio that is still in a node's spool. Audio of an active call is later data.
    pub fn is_erased_audio(&self, calls: &Calls, tenant: TenantId, audio: &StoredAudio) -> bool {
        let (call, start) = audio.call_and_start();
        let later = self.open_erasures().filter(|(_, one)| one.tenant == tenant && start <= one.at);
        let mut people = later.filter_map(|(_, one)| one.person.as_ref());
        !calls.active().contains_key(&call)
            && people.any(|person| match audio {
                StoredAudio::Message(message) => person.has_message(message),
                StoredAudio::Greeting(greeting) => person.has_greeting(&greeting.file),
                StoredAudio::Call(recording) => person.is_recorded_in(recording),
            })
    }
}

pub(super) fn conversations_with<'a>(
    chat: &'a Chat,
    person: &Person,
) -> impl Iterator<Item = (&'a ConversationKey, &'a Conversation)> {
    chat.tenant_conversations(person.tenant).filter(move |(key, _)| person.is_side_of(key))
}

/// Removes all of the person's rows, or none. Returns the files that they referred to.
pub(super) fn remove_holdings(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    person: &Person,
) -> Result<Vec<FileHash>, Refusal> {
    let before = state.clone();
    let holdings = before.holdings(person);
    let addresses = Addresses::of(&before.common, &before.trash, person);
    let mut changes = addresses.changes(&before.common, person);
    changes.extend(holdings.changes(&person.tenant_name));
    if legacy::lifts_opt_outs(state) {
        changes.extend(removals(&person.tenant_name, &holdings.sms_opt_outs));
    }
    if let Err(refusal) = state.change_all(step, changes.iter()) {
        *state = before.clone();
        step.effects.clear();
        return Err(refusal);
    }
    // The erasure has one audit record, which names nothing that it removed.
    step.effects.retain(|effect| !matches!(effect, Publication::Audit(_) | Publication::Change(_)));
    state.drop_sms_of(step, person.tenant, &|number| person.is_in(number));
    let (common, subjects) = state.subjects_mut();
    subjects.for_each(|subject| subject.erase(common, person));
    state.trash.erase_addresses(person.tenant, &addresses);
    if !legacy::keeps_queued_voicemail(state) {
        state.outbox.remove_voicemail_to(person.tenant, &|address| addresses.has(address));
    }
    Ok([files_of(&before.speech, person.tenant, &holdings), before.trash.files_of(person)].concat())
}

fn files_of(speech: &Speech, tenant: TenantId, holdings: &Holdings<'_>) -> Vec<FileHash> {
    let messages = holdings.messages.iter().map(|one| (AudioKind::Voicemail, &one.id, one.sound));
    let recordings = holdings.recordings.iter().map(|one| (AudioKind::Recording, &one.id, one.sound));
    let mut files: Vec<FileHash> = holdings.greetings.iter().map(|file| file.hash).collect();
    for (kind, id, sound) in messages.chain(recordings) {
        let transcript = speech.transcripts().get(&AudioKey::new(tenant, kind, id));
        files.extend(transcript.and_then(|transcript| transcript.file).into_iter().chain([sound]));
    }
    files
}
