//! The requests that a call's features make of the replicated state. The actors, the simulator and the transcripts all
//! answer them with [`handle`], so a new request needs no change in any of them.

use tandem_callflow::{ConferenceCommand, Event, Lookup, MailboxRequest, Setting};
use tandem_state::calls::{ControlAction, ControlOrder};
use tandem_state::event::RecordingEventKind;
use tandem_state::hours::Circumstances;
use tandem_state::queues::QueueAction;
use tandem_state::{CallId, Command};

use super::{conference, linked_calls, monitoring, queue, settings, voicemail};
use crate::call::{Call, Input};
use crate::context::NodeContext;

/// In each variant, `extension` is the caller's own; a caller on a trunk has none.
#[derive(Debug, Clone, PartialEq)]
pub enum Request {
    /// Lists the voicemail of the caller's extension, or of a mailbox whose PIN the caller has entered; answered with
    /// [`Input::VoicemailList`].
    ListVoicemail { mailbox: String, is_by_pin: bool },
    /// Answered with [`Event::MailboxReply`]. `message` is the ID of the current one.
    Mailbox { request: MailboxRequest, extension: Option<String>, message: Option<String> },
    /// Marks a voicemail as heard, or deletes it.
    UpdateVoicemail { id: String, is_deleted: bool },
    /// Looks up the caller's position in this queue, at this priority; answered with [`Input::QueueStatus`].
    QueueStatus(String, u32),
    /// Searches the tenant's extensions for a directory or a menu; answered with [`Event::ExtensionSearched`].
    FindExtension(tandem_callflow::ExtensionSearch),
    /// Looks up the members of a ring group that ring next; answered with [`Event::RingTurn`].
    RingTurn(tandem_callflow::TurnRequest),
    /// Asks about a night mode, holidays or the caller's number; answered with [`Event::Fact`].
    LookUp { lookup: Lookup, caller: String },
    /// Changes forwarding, DND or another setting by a feature code; answered with [`Event::SettingChanged`].
    ChangeSetting { setting: Setting, extension: Option<String> },
    /// Asks for admission with the PIN that the caller has entered, if any; answered with [`Event::Admission`].
    JoinConference { conference: String, pin: String, extension: Option<String> },
    /// Mutes or locks the caller's conference.
    ControlConference(ConferenceCommand),
    /// Finds the call of `target` for a supervisor; answered with [`Event::MonitorTarget`]. A step that starts again
    /// after a takeover `resumes` its call, or else gets [`Event::MonitoredCallEnded`].
    Monitor { target: String, extension: Option<String>, resumes: Option<CallId> },
    /// Starts or stops the recording. The result arrives from the Raft log, as [`Input::RecordingDecision`].
    ToggleRecording { extension: String },
    /// Looks behind the call's links, which have these parties, before the transfer `order`; answered with
    /// [`Input::LinksInspected`].
    InspectLinks { numbers: Vec<String>, order: Box<ControlOrder> },
    /// Looks up the mobile of the extension on this leg; answered with [`Input::Control`] if it has one.
    HandOver { leg: tandem_state::LegId, extension: String },
}

/// The node's response to a [`Request`].
#[derive(Debug, Default)]
pub struct Response {
    /// Goes to the call at once.
    pub input: Option<Input>,
    pub commit: Option<Commit>,
}

/// A command to propose.
#[derive(Debug)]
pub struct Commit {
    pub command: Command,
    /// Goes to the call if the command is applied.
    pub on_success: Option<Input>,
    /// Goes to the call if the command is refused, or its outcome is unknown.
    pub on_failure: Option<Input>,
}

/// Answers a request from the node's view of the replicated state.
pub fn handle(ctx: &NodeContext<'_>, call: &Call, request: Request) -> Response {
    let (view, tenant, id) = (ctx.view, call.tenant(), call.id());
    match request {
        Request::ListVoicemail { mailbox, is_by_pin } => {
            answer(Input::VoicemailList(voicemail::list(view, tenant, &mailbox, is_by_pin)))
        }
        Request::Mailbox { request, extension, message } => {
            let (extension, message) = (extension.as_deref(), message.as_deref());
            voicemail::Visitor { state: view, tenant, extension, message }.ask(&request)
        }
        Request::UpdateVoicemail { id, is_deleted } => {
            let on_failure = is_deleted.then_some(Input::NothingRecorded);
            let command = voicemail::update_command(view, tenant, &id, is_deleted);
            Response {
                input: None,
                commit: command.map(|command| Commit { command, on_success: None, on_failure }),
            }
        }
        Request::FindExtension(search) => {
            let result = tandem_state::callflows::directory::find_extension(view, tenant, search);
            answer(Input::FlowEvent(Event::ExtensionSearched(Box::new(result))))
        }
        Request::RingTurn(wanted) => super::ring_group::next_turn(view, tenant, &wanted),
        Request::QueueStatus(name, priority) => answer(Input::QueueStatus(queue::queue_status(
            ctx,
            (tenant, id),
            &call.parties(),
            &name,
            priority,
        ))),
        Request::LookUp { lookup, caller } => {
            let call = Circumstances { state: view, tenant, now: ctx.now.cluster, caller: &caller };
            answer(Input::FlowEvent(Event::Fact(call.look_up(&lookup))))
        }
        Request::ChangeSetting { setting, extension } => change_setting(ctx, call, &setting, extension),
        Request::JoinConference { conference, pin, extension } => {
            let caller = (tenant, id, extension.as_deref());
            let input = Some(Input::FlowEvent(Event::Admission(conference::admission(
                view,
                caller,
                &conference,
                &pin,
            ))));
            Response { input, ..propose(conference::wrong_pin_command(view, caller, &conference, &pin)) }
        }
        Request::ControlConference(order) => propose(conference::control_command(view, tenant, id, order)),
        Request::Monitor { target, extension, resumes } => {
            let by = extension.as_deref();
            let event = match monitoring::monitor_target(view, tenant, by, &target, resumes) {
                None if resumes.is_some() => Event::MonitoredCallEnded,
                found => Event::MonitorTarget(found),
            };
            let input = Some(Input::FlowEvent(event));
            Response { input, ..propose(monitoring::refusal_audit(view, tenant, by, &target)) }
        }
        Request::InspectLinks { numbers, order } => {
            answer(Input::LinksInspected { found: Box::new(linked_calls::inspect(ctx, id, numbers)), order })
        }
        Request::HandOver { leg, extension } => {
            let mobile = view.extension(tenant, &extension).map(|own| own.mobile.clone());
            let action = mobile.filter(|mobile| !mobile.is_empty()).map(ControlAction::ToMobile);
            let input =
                action.map(|action| Input::Control(Box::new(ControlOrder { legs: vec![leg], action })));
            Response { input, commit: None }
        }
        Request::ToggleRecording { extension } if !super::recording::has_code(view, tenant, &extension) => {
            answer(Input::RecordingDecision(RecordingEventKind::Refused(
                super::recording::UNAVAILABLE.to_owned(),
            )))
        }
        Request::ToggleRecording { extension } => {
            propose(Some(Command::SetRecording { call: id, by: Some(extension), on: None }))
        }
    }
}

fn change_setting(
    ctx: &NodeContext<'_>,
    call: &Call,
    setting: &Setting,
    extension: Option<String>,
) -> Response {
    let result = |prompt| Input::FlowEvent(Event::SettingChanged(prompt));
    let change = match setting {
        Setting::Score(score) => Some(("goodbye", QueueAction::Score(call.id(), *score).of(call.tenant()))),
        _ => extension.as_ref().and_then(|extension| settings::set(ctx, call.tenant(), extension, setting)),
    };
    let Some((prompt, mut command)) = change else {
        return answer(result(None));
    };
    if let Command::ConfigureIf(wanted) = &mut command {
        wanted.phone = extension.unwrap_or_default();
    }
    let commit = Commit { command, on_success: Some(result(Some(prompt))), on_failure: Some(result(None)) };
    Response { input: None, commit: Some(commit) }
}

fn answer(input: Input) -> Response {
    Response { input: Some(input), commit: None }
}

fn propose(command: Option<Command>) -> Response {
    Response {
        input: None,
        commit: command.map(|command| Commit { command, on_success: None, on_failure: None }),
    }
}
