//! Voicemail by phone: lists a mailbox, checks its PIN, changes its messages, and chooses its greeting.

#[cfg(test)]
mod tests;

use tandem_callflow::{Event, GreetingKind, MailboxRequest, Voicemail};
use tandem_media::plan::{AudioSegment, MediaPlan, ProcessorPlan};
use tandem_state::config::{
    CodeTable, ConfigChange, Kind, Number, Reference, SharedMailbox, VoicemailMessage,
};
use tandem_state::messaging::{PinAttempt, legacy};
use tandem_state::shares::{Share, TenantShares, has_mailbox_room};
use tandem_state::{Command, IntegrationAction, State, TenantId};

use super::{Commit, Response};
use crate::call::Input;

/// The prefix of the target that asks for a mailbox's PIN. The mailbox's number follows.
pub(crate) const LOGIN_TARGET: &str = "mailbox:";
/// The number that key 0 leads to, unless the mailbox has a `reception`.
const OPERATOR_NUMBER: &str = "0";
/// The prefix of a greeting's source name in media plans. The kind of greeting and the mailbox follow.
const GREETING_SOURCE_PREFIX: &str = "greeting ";

/// The voice messages of some mailboxes: new ones first, and oldest first within each group.
fn messages_in<'a>(state: &'a State, tenant: TenantId, mailboxes: &[&str]) -> Vec<&'a VoicemailMessage> {
    let referrers = mailboxes.iter().flat_map(|mailbox| {
        state.referring_to(tenant, &Reference { kind: Kind::Extension, key: (*mailbox).to_owned() })
    });
    let messages = referrers.filter(|by| by.kind == Kind::VoicemailMessage);
    let messages = messages.filter_map(|by| state.find::<VoicemailMessage>(tenant, &by.key));
    // Faxes cannot be played.
    let mut messages: Vec<&VoicemailMessage> = messages.filter(|message| message.pages == 0).collect();
    messages.sort_by(|one, other| (one.heard, &one.id).cmp(&(other.heard, &other.id)));
    messages
}

/// The mailboxes that a caller hears. An extension's include its shared ones. A PIN opens one mailbox, because the
/// shared ones have their own rules.
pub fn mailboxes_opened<'a>(
    state: &'a State,
    tenant: TenantId,
    number: &'a str,
    is_by_pin: bool,
) -> Vec<&'a str> {
    match state.extension(tenant, number) {
        Some(_) if !is_by_pin => state.mailboxes_of(tenant, number).collect(),
        _ => vec![number],
    }
}

/// The numbers of new and of old messages, for MWI.
pub(crate) fn counts(state: &State, tenant: TenantId, number: &str) -> (usize, usize) {
    let mailboxes = mailboxes_opened(state, tenant, number, false);
    let messages = messages_in(state, tenant, &mailboxes);
    let heard = messages.iter().filter(|message| message.heard).count();
    let bundled = mailboxes.iter().map(|mailbox| state.bundles.voicemail_counts(tenant, mailbox));
    bundled.fold((messages.len() - heard, heard), |sum, more| (sum.0 + more.0, sum.1 + more.1))
}

/// The IDs of the messages that a caller hears. `state` must have those of the mailboxes' bundles too.
pub(crate) fn list(state: &State, tenant: TenantId, mailbox: &str, is_by_pin: bool) -> Vec<String> {
    let messages = messages_in(state, tenant, &mailboxes_opened(state, tenant, mailbox, is_by_pin));
    messages.into_iter().map(|message| message.id.clone()).collect()
}

/// The command that marks a message as heard, or deletes it. `None` if there is nothing to change.
pub(crate) fn update_command(state: &State, tenant: TenantId, id: &str, is_deleted: bool) -> Option<Command> {
    let message =
        state.find::<VoicemailMessage>(tenant, id).filter(|message| is_deleted || !message.heard)?;
    // The caller may have heard silence, so the message stays new.
    if !is_deleted && state.object_stores.is_in_failing_store(&state.counterparts, message.sound) {
        return None;
    }
    if is_deleted {
        return Some(tandem_state::trash::discard_command(state, tenant, id));
    }
    let change =
        ConfigChange::put(state.tenant_name(tenant), VoicemailMessage { heard: true, ..message.clone() });
    Some(Command::Configure { changes: vec![change] })
}

/// A caller in a `voicemail` or `mailbox` step.
pub(super) struct Visitor<'a> {
    pub(super) state: &'a State,
    pub(super) tenant: TenantId,
    /// `None` for a caller on a trunk.
    pub(super) extension: Option<&'a str>,
    /// The ID of the current message.
    pub(super) message: Option<&'a str>,
}

fn input(reply: Option<&str>) -> Option<Input> {
    Some(Input::FlowEvent(Event::MailboxReply(reply.map(str::to_owned))))
}

fn answer(reply: Option<&str>) -> Response {
    Response { input: input(reply), commit: None }
}

/// Gives the reply once the command is applied.
fn answer_after(command: Command, reply: Option<&str>) -> Response {
    Response {
        input: None,
        commit: Some(Commit { command, on_success: input(reply), on_failure: input(None) }),
    }
}

impl<'a> Visitor<'a> {
    pub(super) fn ask(&self, request: &MailboxRequest) -> Response {
        let response = match request {
            MailboxRequest::CallBack => Some(answer(self.number_to_call_back())),
            _ if legacy::predates_mailboxes(self.state) => None,
            MailboxRequest::LogIn { mailbox, pin } => Some(self.log_in(mailbox, pin)),
            MailboxRequest::Forward(to) => self.forward(to),
            MailboxRequest::EditGreetings(mailbox) => self.may_record(mailbox).then(|| answer(Some(""))),
            MailboxRequest::ToggleAway(mailbox) => self.toggle_away(mailbox),
            MailboxRequest::FindExit { mailbox, key } => Some(answer(self.exit(mailbox, *key).as_deref())),
        };
        response.unwrap_or_else(|| answer(None))
    }

    fn current_message(&self) -> Option<&'a VoicemailMessage> {
        self.state.find(self.tenant, self.message?)
    }

    /// A mailbox that the caller cannot open is tried under an empty number, so that it takes as long as a wrong PIN.
    fn log_in(&self, mailbox: &str, pin: &str) -> Response {
        let is_external = self.extension.is_none();
        let found = self.state.mailbox(self.tenant, mailbox);
        let found = found.filter(|one| !one.pin.is_empty() && (one.remote_access || !is_external));
        let is_correct = found.as_ref().is_some_and(|one| one.pin == pin);
        let tried = found.map(|one| one.number.to_owned()).unwrap_or_default();
        let attempt = PinAttempt { tenant: self.tenant, mailbox: tried, is_external, is_correct };
        answer_after(
            IntegrationAction::TryMailboxPin(Box::new(attempt)).into(),
            is_correct.then_some(mailbox),
        )
    }

    /// A caller can forge its number, so that must be neither a feature code nor an emergency number.
    fn number_to_call_back(&self) -> Option<&'a str> {
        let from = self.extension.and(self.current_message())?.from.as_str();
        let digits = from.strip_prefix('+').unwrap_or(from);
        let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
        let is_code = CodeTable::of(self.state, self.tenant).find(from).is_some();
        (is_number && !is_code && !self.state.is_emergency(self.tenant, from)).then_some(from)
    }

    fn forward(&self, to: &str) -> Option<Response> {
        let message = self.current_message().filter(|message| message.extension != to)?;
        self.state.mailbox(self.tenant, to).filter(|_| has_mailbox_room(self.state, self.tenant))?;
        let changes = self.state.message_delivery(self.tenant, message.copy_for(to));
        Some(answer_after(Command::Configure { changes }, Some("")))
    }

    fn may_record(&self, mailbox: &str) -> bool {
        let (state, tenant) = (self.state, self.tenant);
        state.mailbox(tenant, mailbox).is_some()
            && state.has_storage(tenant, 0)
            && TenantShares::of(&state.common, &state.commerce, tenant).has_room(Share::Files)
    }

    fn toggle_away(&self, mailbox: &str) -> Option<Response> {
        let (state, tenant) = (self.state, self.tenant);
        let away = !state.mailbox(tenant, mailbox)?.away;
        if away && state.greeting(tenant, mailbox, GreetingKind::Away).is_none() {
            return Some(answer(Some("not-possible")));
        }
        let name = state.tenant_name(tenant);
        let change = match state.find::<SharedMailbox>(tenant, mailbox) {
            Some(shared) => ConfigChange::put(name, SharedMailbox { away, ..shared.clone() }),
            None => ConfigChange::put(name, state.extension(tenant, mailbox)?.with_away(away)),
        };
        let prompt = if away { "switched-on" } else { "switched-off" };
        Some(answer_after(Command::Configure { changes: vec![change] }, Some(prompt)))
    }

    /// The target of a key during the greeting.
    fn exit(&self, mailbox: &str, key: char) -> Option<String> {
        let (state, tenant) = (self.state, self.tenant);
        let found = state.mailbox(tenant, mailbox)?;
        let has_operator = || {
            state.extension(tenant, OPERATOR_NUMBER).is_some()
                || state.find::<Number>(tenant, OPERATOR_NUMBER).is_some()
        };
        match key {
            '*' if found.remote_access => Some(format!("{LOGIN_TARGET}{mailbox}")),
            // The dial rules may have changed since the reception was set.
            '0' if !found.reception.is_empty() && !state.is_emergency(tenant, found.reception) => {
                Some(found.reception.to_owned())
            }
            '0' if has_operator() => Some(OPERATOR_NUMBER.to_owned()),
            _ => None,
        }
    }
}

/// The source name that stands for a mailbox's greeting until [`choose_greetings`] replaces it.
pub(crate) fn greeting_source(mailbox: &str, is_busy: bool) -> String {
    let kind = if is_busy { GreetingKind::Busy } else { GreetingKind::Standard };
    format!("{GREETING_SOURCE_PREFIX}{} {mailbox}", kind.name())
}

/// Replaces each greeting in a plan with the files and prompts that the mailbox has for it. A call cannot choose them,
/// because it does not read the replicated state.
pub fn choose_greetings(plan: &mut MediaPlan, state: &State, tenant: TenantId) {
    for processor in &mut plan.processors {
        let ProcessorPlan::Player { clip: Some(clip), .. } = processor else { continue };
        let chosen = std::mem::take(&mut clip.segments).into_iter().flat_map(|segment| {
            match greeting(state, tenant, &segment.name) {
                Some(names) => names.into_iter().map(|name| AudioSegment { name, samples: None }).collect(),
                None => vec![segment],
            }
        });
        clip.segments = chosen.collect();
    }
}

/// `None` if the source is not a greeting.
fn greeting(state: &State, tenant: TenantId, source: &str) -> Option<Vec<String>> {
    let (kind, mailbox) = source.strip_prefix(GREETING_SOURCE_PREFIX)?.split_once(' ')?;
    let is_busy = kind == GreetingKind::Busy.name();
    let is_away = state.mailbox(tenant, mailbox).is_some_and(|found| found.away);
    let file = |kind| state.greeting(tenant, mailbox, kind).map(|file| file.name.clone());
    let wanted = [is_away.then_some(GreetingKind::Away), is_busy.then_some(GreetingKind::Busy)];
    if let Some(own) = wanted.into_iter().flatten().chain([GreetingKind::Standard]).find_map(file) {
        return Some(vec![own]);
    }
    let status = if is_busy { "is-busy" } else { "is-unavailable" };
    let introduction = file(GreetingKind::Name).into_iter().flat_map(|name| [name, status.to_owned()]);
    Some(introduction.chain([Voicemail::DEFAULT_GREETING.to_owned()]).collect())
}
