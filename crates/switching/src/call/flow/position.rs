//! A call's position in a call flow, and the built-in flows: transfer, call forwarding, parking, queues, conferences,
//! voicemail, PIN checks, hot desking, fax, and scheduled calls.

mod directory;
mod forwarding;
pub(super) mod phone_test;
mod refusal;
mod request;
mod ring_group;
mod survey;

use std::sync::Arc;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use tandem_callflow::simulation::{SimulatedCaller, TranscriptLine, simulate};
use tandem_callflow::{
    ConferenceStep, Dial, Fax, Forwarding, Hangup, Hold, Mailbox, Menu, Play, Progress, QueueStep, Setting,
    Span, Step, Supervise, Voicemail,
};
use tandem_state as state;
use tandem_state::calls::Diversion;
use tandem_state::config::{Callflow, Page, Pbx, ScheduledCall};
use tandem_state::{ORIGINATE_FLOW, PIN_STEP_PREFIX, Party, State, StepKind, TenantId};

use self::directory::DIRECTORY;
use self::ring_group::RING_GROUP;
use super::trunk_test::{TRUNK_TEST, TestSide};
use crate::features::scheduled_call::{EMERGENCY_PAGE_TARGET, MOBILE_TARGET};
use crate::machine::Now;

/// A call flow and a call's position in it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FlowPosition {
    pub(in crate::call) flow: Arc<Callflow>,
    pub(in crate::call) progress: Progress,
    /// The tenant's IANA time zone.
    zone: String,
    /// The number of recordings that the call has finished so far.
    pub(in crate::call) recordings_done: u32,
    /// See [`state::Program::payer`].
    pub(in crate::call) payer: Option<Party>,
    /// The diversions that have led the caller into this flow, oldest first.
    pub(in crate::call) diversions: Vec<Diversion>,
    /// After a takeover: the step to which the caller returns if the transfer in progress fails.
    pub(in crate::call) origin: Option<Box<FlowPosition>>,
}

/// Transfer. The step ID is the target number.
///
/// No tenant's flow can have any of the built-in names. Step IDs encode the parameters from which a successor rebuilds
/// the flow.
const TRANSFER: &str = tandem_state::calls::TRANSFER_FLOW;
/// Call parking. The step IDs hold the parking slot and the extension that parked the call.
const PARKED: &str = tandem_state::calls::PARKED_FLOW;
/// A consultation call to a free parking slot, which waits for the transfer. The step ID is the same string.
const FREE_SLOT: &str = "(free slot)";
/// Leaving a voicemail. The step ID is the extension.
const LEAVE_VOICEMAIL: &str = "(voicemail)";
/// PBX failover. The step IDs hold the PBX and its fallback number, starting with the one that the step rings.
const PBX: &str = "(pbx)";
/// A queue. The step ID is its name.
const QUEUE: &str = "(queue)";
/// A conference. The step ID is its name.
const CONFERENCE: &str = "(room)";
/// Monitoring. The step ID is the monitored extension.
const MONITOR: &str = "(supervise)";
/// Call forwarding. The step IDs hold the forwarding condition and the extension.
const FORWARDED: &str = "(forwarded)";
/// A feature code that changes a setting. The step ID is the same string.
const SET: &str = "(set)";
/// A queue callback. The step IDs hold the queue, skill and level; the first has the prefix `accept`.
const CALLBACK: &str = "(called back)";
/// A call to the callback number of an emergency call. The step IDs hold the DID; the first has the prefix `rings`.
const EMERGENCY_CALLBACK: &str = "(emergency callback)";
/// A PIN-protected call. The step ID is the dialled number; the step that asks for the PIN has the prefix `pin`.
const PIN_PROTECTED: &str = "(guarded)";
/// An outgoing fax. The step ID is the document.
const FAX: &str = "(fax)";
/// A scheduled call or a page that plays a recording. The step ID is the prompt.
const RECORDING: &str = "(recording)";
/// A wake-up call. The steps are numbered.
const WAKE_UP: &str = "(wake-up)";
/// Voicemail retrieval. The step ID is the same string, or [`LOGIN_STEP_PREFIX`] and the mailbox, if it is known.
const MAILBOX: &str = "(mailbox)";
const LOGIN_STEP_PREFIX: &str = "login/";

/// The ring timeout of an originated call.
const ORIGINATE_RING_TIMEOUT: Span = Span::seconds(30);
/// How often the wake-up prompt is played.
const WAKE_UP_REPEATS: u32 = 3;

impl FlowPosition {
    /// The start of a flow, with the tenant's time zone.
    pub fn first(flow: Arc<Callflow>, zone: &str) -> Option<FlowPosition> {
        let progress = Progress::at(&flow.steps, &flow.start, None)?;
        Some(FlowPosition {
            flow,
            progress,
            zone: zone.to_owned(),
            recordings_done: 0,
            payer: None,
            diversions: Vec::new(),
            origin: None,
        })
    }

    /// A flow that only rings this number, for a transfer.
    pub(crate) fn transfer(number: &str) -> Option<FlowPosition> {
        FlowPosition::built_in(
            TRANSFER,
            number,
            Dial { to: vec![number.to_owned()], ..Dial::default() }.into(),
        )
    }

    /// A flow that sends a document by fax.
    pub(crate) fn fax(document: &str) -> Option<FlowPosition> {
        FlowPosition::built_in(FAX, document, Fax { sends: document.to_owned(), ..Fax::default() }.into())
    }

    /// A flow that rings `number` after the caller has entered an extension's PIN.
    pub(crate) fn pin_protected(owner: &str, pin: &str, number: &str) -> Option<FlowPosition> {
        let rings = Dial { to: vec![number.to_owned()], ..Dial::default() };
        FlowPosition::behind_pin(PIN_PROTECTED, (owner, pin), number, rings.into())
    }

    /// A flow for hot desking: logs in as `guest` after a PIN check, or logs out if `guest` is empty. `None` if that
    /// extension has no PIN.
    pub(crate) fn hot_desk(state: &State, tenant: TenantId, guest: &str) -> Option<FlowPosition> {
        let hot_desk_setting = Setting::Sit(guest.to_owned());
        if guest.is_empty() {
            return FlowPosition::change_setting(hot_desk_setting);
        }
        let pin = state.extension(tenant, guest).map(|own| own.pin()).filter(|pin| !pin.is_empty())?;
        FlowPosition::behind_pin(SET, (guest, pin), SET, hot_desk_setting.into())
    }

    /// A flow that runs `step` only after the caller has entered the PIN.
    fn behind_pin(name: &str, (owner, pin): (&str, &str), id: &str, step: Step) -> Option<FlowPosition> {
        let prompt_id = format!("{PIN_STEP_PREFIX}{owner}/{id}");
        let prompt = "enter-pin".to_owned().into();
        let mut menu = Step::from(Menu { prompt, secret: true, ..Menu::default() });
        menu.then = [(pin.to_owned(), id.to_owned())].into();
        let steps = [(prompt_id.clone(), menu), (id.to_owned(), step)].into();
        FlowPosition::first(
            Arc::new(Callflow { name: name.to_owned(), display_name: None, start: prompt_id, steps }),
            "UTC",
        )
    }

    /// Restores the position of a caller who was being asked for a PIN.
    pub(crate) fn restore_at_pin(
        state: &State,
        tenant: TenantId,
        program: &state::Program,
    ) -> Option<FlowPosition> {
        let own = state.extension(tenant, program.pin_extension()?).filter(|own| !own.pin().is_empty())?;
        let position = match program.flow.as_str() {
            PIN_PROTECTED => FlowPosition::pin_protected(
                &own.number,
                own.pin(),
                program.path.last()?.id.rsplit('/').next()?,
            ),
            _ => FlowPosition::hot_desk(state, tenant, &own.number),
        };
        position.map(|position| position.at_step_of(program))
    }

    /// Whether this flow dials only after a PIN check.
    pub(in crate::call) fn is_pin_protected(&self) -> bool {
        self.flow.name == PIN_PROTECTED
    }

    /// Whether this flow only joins a conference or plays a prompt, so that its caller needs no codec in
    /// common with a later party.
    pub(in crate::call) fn ends_at_tandem(&self) -> bool {
        [CONFERENCE, WAKE_UP, RECORDING].contains(&self.flow.name.as_str())
    }

    /// A flow that originates a scheduled call.
    pub(crate) fn scheduled_call(
        ScheduledCall { id, calls, is_at_mobile, page, .. }: &ScheduledCall,
    ) -> Option<FlowPosition> {
        let prefix = match page {
            Some(Page::Emergency) => EMERGENCY_PAGE_TARGET,
            _ if *is_at_mobile => MOBILE_TARGET,
            _ => "",
        };
        let (to, ring) = (vec![format!("{prefix}{calls}")], Some(ORIGINATE_RING_TIMEOUT));
        let dial = Dial { to, ring, ignore_forwarding: true, ..Dial::default() };
        FlowPosition::built_in(ORIGINATE_FLOW, id, dial.into())
    }

    /// A flow for a queue callback. The callee must press 1 to enter the queue, so that voicemail takes no place in it.
    pub(crate) fn callback(queue: &str, skill: &str, level: u32) -> Option<FlowPosition> {
        let waits = format!("{queue}/{skill}/{level}");
        let prompt_id = format!("accept/{waits}");
        let wait = QueueStep { queue: queue.to_owned(), skill: skill.to_owned(), level, priority: 0 };
        let mut menu = Step::from(Menu { prompt: "call-back-accept".to_owned().into(), ..Menu::default() });
        menu.then = [("1".to_owned(), waits.clone())].into();
        let steps = [(prompt_id.clone(), menu), (waits, wait.into())].into();
        FlowPosition::first(
            Arc::new(Callflow { name: CALLBACK.to_owned(), display_name: None, start: prompt_id, steps }),
            "UTC",
        )
    }

    /// A flow that rings the targets `first`, and then follows the DID's normal route.
    pub(crate) fn emergency_callback(did: &str, first: Vec<String>) -> Option<FlowPosition> {
        let start = format!("rings/{did}");
        let mut rings = Step::from(Dial { to: first, ring: Some(Span::seconds(25)), ..Dial::default() });
        let outcomes = ["busy", "declined", "no_answer", "unreachable"];
        rings.then = outcomes.map(|outcome| (outcome.to_owned(), did.to_owned())).into();
        let normal = Dial { to: vec![did.to_owned()], ..Dial::default() };
        let steps = [(start.clone(), rings), (did.to_owned(), normal.into())].into();
        FlowPosition::first(
            Arc::new(Callflow { name: EMERGENCY_CALLBACK.to_owned(), display_name: None, start, steps }),
            "UTC",
        )
    }

    pub(in crate::call) fn is_emergency_callback(&self) -> bool {
        self.flow.name == EMERGENCY_CALLBACK
    }

    /// Whether an emergency callback has yet to follow the DID's normal route.
    pub(in crate::call) fn rings_emergency_callers(&self) -> bool {
        self.is_emergency_callback() && self.progress.step() == self.flow.start
    }

    /// The DID of the emergency callback that the call is in.
    pub(crate) fn called_back_did(program: &state::Program) -> Option<&str> {
        let step = program.path.last().filter(|_| program.flow == EMERGENCY_CALLBACK)?;
        Some(step.id.trim_start_matches("rings/"))
    }

    /// A flow that plays the wake-up prompt several times.
    pub(crate) fn wake_up() -> Option<FlowPosition> {
        let steps = (1..=WAKE_UP_REPEATS).map(|number| {
            let mut play = Step::from(Play { prompt: "wake-up".to_owned().into() });
            let next = (number < WAKE_UP_REPEATS).then(|| ("done".to_owned(), (number + 1).to_string()));
            play.then = next.into_iter().collect();
            (number.to_string(), play)
        });
        let (name, start) = (WAKE_UP.to_owned(), "1".to_owned());
        FlowPosition::first(
            Arc::new(Callflow { name, display_name: None, start, steps: steps.collect() }),
            "UTC",
        )
    }

    /// A flow that plays one of the tenant's prompts.
    pub(crate) fn recording(prompt: &str) -> Option<FlowPosition> {
        FlowPosition::built_in(RECORDING, prompt, Play { prompt: prompt.to_owned().into() }.into())
    }

    /// A flow that plays the caller's voicemail.
    pub(crate) fn mailbox() -> Option<FlowPosition> {
        FlowPosition::built_in(MAILBOX, MAILBOX, Mailbox::default().into())
    }

    /// A flow that asks for the PIN of this mailbox, and first for the mailbox if that is empty.
    pub(crate) fn mailbox_login(of: &str) -> Option<FlowPosition> {
        let step = Mailbox { login: true, of: of.to_owned() };
        FlowPosition::built_in(MAILBOX, &format!("{LOGIN_STEP_PREFIX}{of}"), step.into())
    }

    /// A flow that changes a setting of the caller's extension.
    pub(crate) fn change_setting(setting: Setting) -> Option<FlowPosition> {
        FlowPosition::built_in(SET, SET, setting.into())
    }

    /// Whether this is the flow of a feature code that sets something.
    pub(crate) fn changes_setting(&self) -> bool {
        self.flow.name == SET
    }

    /// A flow that answers a feature code with a prompt, and changes nothing.
    pub(crate) fn announcement(prompt: &str) -> Option<FlowPosition> {
        FlowPosition::built_in(SET, SET, Play { prompt: prompt.to_owned().into() }.into())
    }

    /// A flow that tells an answered caller that nobody takes the call.
    pub(in crate::call) fn failure_announcement() -> Option<FlowPosition> {
        FlowPosition::announcement("not-available")
    }

    /// The extension whose call forwarding flow the call is in.
    pub(crate) fn forwarding_extension(program: &state::Program) -> Option<&str> {
        let step = program.path.last().filter(|_| program.flow == FORWARDED)?;
        step.id.split_once('/').map(|(_, number)| number)
    }

    /// This flow at the replicated step. The position is unchanged if the flow no longer has that step.
    pub(crate) fn at_step_of(self, program: &state::Program) -> FlowPosition {
        let step = program.path.last().and_then(|step| match &step.kind {
            StepKind::Named(step_state) => Progress::at(&self.flow.steps, &step.id, Some(step_state.clone())),
            StepKind::Dial { .. } => None,
        });
        FlowPosition {
            progress: step.unwrap_or(self.progress),
            recordings_done: program.recordings_done,
            ..self
        }
    }

    /// The start of this flow without the steps that the tenant's plans do not include. `None` if the first step is one
    /// of those.
    pub(crate) fn within_plans(self, state: &State, tenant: TenantId) -> Option<FlowPosition> {
        FlowPosition::first(state.without_unpaid_steps(tenant, self.flow), &self.zone)
    }

    /// Sets the party that pays for the flow's outbound calls.
    pub(crate) fn paid_by(self, payer: Option<&Party>) -> FlowPosition {
        FlowPosition { payer: payer.map(state::bounds::truncate_party), ..self }
    }

    pub(crate) fn returning_to(self, origin: Option<FlowPosition>) -> FlowPosition {
        FlowPosition { origin: origin.map(Box::new), ..self }
    }

    /// The position as the replicated state stores it.
    pub(in crate::call) fn to_program(&self, recordings_done: u32) -> state::Program {
        let kind = StepKind::Named(self.progress.step_state().clone());
        let path = vec![state::ProgramStep { id: self.progress.step().to_owned(), kind }];
        state::Program {
            flow: self.flow.name.clone(),
            path,
            recordings_done,
            payer: self.payer.clone().map(Box::new),
        }
    }

    pub(in crate::call) fn is_built_in(&self) -> bool {
        self.flow.name.starts_with('(')
    }

    /// Whether the callee configured this forwarding, and so pays for it.
    pub(crate) fn is_paid_by_callee(&self) -> bool {
        [FORWARDED, PBX].contains(&self.flow.name.as_str())
    }

    /// A flow that puts the caller in this queue.
    pub(crate) fn queue(name: &str) -> Option<FlowPosition> {
        FlowPosition::built_in(QUEUE, name, QueueStep::in_queue(name).into())
    }

    pub(crate) fn is_queue(&self) -> bool {
        self.flow.name == QUEUE
    }

    /// A flow in which a supervisor monitors this extension's call.
    pub(crate) fn monitor(of: &str) -> Option<FlowPosition> {
        FlowPosition::built_in(MONITOR, of, Supervise(of.to_owned()).into())
    }

    /// A flow that puts the caller in this conference.
    pub(crate) fn conference(name: &str) -> Option<FlowPosition> {
        FlowPosition::built_in(CONFERENCE, name, ConferenceStep(name.to_owned()).into())
    }

    /// A flow that parks the caller in the slot `slot` until it is retrieved, and periodically recalls the extension
    /// `by`.
    pub(crate) fn parked(slot: &str, by: &str) -> Option<FlowPosition> {
        let (waits, back) = (format!("{slot}/{by}"), format!("{by}/{slot}"));
        let (mut hold, dial) =
            (Step::from(Hold::default()), Dial { to: vec![by.to_owned()], ..Dial::default() });
        let mut dial = Step::from(Dial { ring: Some(Span::seconds(20)), ..dial });
        hold.then = [("done".to_owned(), back.clone())].into();
        dial.then = [("no_answer".to_owned(), waits.clone())].into();
        let steps = [(waits.clone(), hold), (back, dial)].into();
        FlowPosition::first(
            Arc::new(Callflow { name: PARKED.to_owned(), display_name: None, start: waits, steps }),
            "UTC",
        )
    }

    /// A flow that rings a PBX, and its `when_down` number if the PBX is unreachable. `None` if it has no such number.
    pub(crate) fn of_pbx(extension: &str, pbx: &Pbx) -> Option<FlowPosition> {
        let other = Some(pbx.when_down.as_str()).filter(|number| !number.is_empty())?;
        FlowPosition::pbx_failover(extension, other)
    }

    /// The PBX and its fallback number, if this is a PBX failover flow.
    pub(crate) fn pbx(&self) -> Option<(&str, &str)> {
        self.flow.start.split_once('/').filter(|_| self.flow.name == PBX)
    }

    fn pbx_failover(extension: &str, other: &str) -> Option<FlowPosition> {
        let (rings, down) = (format!("{extension}/{other}"), format!("{other}/{extension}"));
        let dial = |to: &str| {
            Step::from(Dial { to: vec![to.to_owned()], ignore_forwarding: true, ..Dial::default() })
        };
        let (mut first, second) = (dial(extension), dial(other));
        // Busy or no answer shows that the PBX is up.
        first.then = [("unreachable".to_owned(), down.clone())].into();
        let steps = [(rings.clone(), first), (down, second)].into();
        FlowPosition::first(
            Arc::new(Callflow { name: PBX.to_owned(), display_name: None, start: rings, steps }),
            "UTC",
        )
    }

    /// The slot in which a replicated call is parked.
    pub(crate) fn parking_slot(program: &state::Program) -> Option<&str> {
        program.parking().map(|(slot, _)| slot)
    }

    /// A flow that plays music to a user who has dialled a free parking slot, until the user completes the transfer.
    pub(crate) fn free_slot() -> Option<FlowPosition> {
        FlowPosition::built_in(FREE_SLOT, FREE_SLOT, Hold::default().into())
    }

    /// A flow that records a voicemail for this extension.
    pub(crate) fn voicemail(of: &str) -> Option<FlowPosition> {
        FlowPosition::built_in(
            LEAVE_VOICEMAIL,
            of,
            Voicemail { of: of.to_owned(), ..Voicemail::default() }.into(),
        )
    }

    /// The start of the current step, for a party that is transferred to it. `None` if the step is private to the
    /// caller who reached it.
    pub(crate) fn for_transferee(self) -> Option<FlowPosition> {
        let chosen = Some(self.progress.step_state()).filter(|state| state.rings_chosen_extension()).cloned();
        let progress = Progress::at(&self.flow.steps, self.progress.step(), chosen)
            .filter(|_| self.is_open_to_transferee())?;
        Some(FlowPosition { progress, recordings_done: 0, ..self })
    }

    pub(crate) fn is_open_to_transferee(&self) -> bool {
        !self.is_built_in()
            || [FORWARDED, DIRECTORY, RING_GROUP, QUEUE, CONFERENCE, LEAVE_VOICEMAIL].contains(&self.name())
    }

    /// The call flow's name.
    pub(crate) fn name(&self) -> &str {
        &self.flow.name
    }

    /// The extension whose call forwarding this flow is.
    pub(in crate::call) fn forwarder(&self) -> Option<&str> {
        self.flow.start.split_once('/').map(|(_, number)| number).filter(|_| self.flow.name == FORWARDED)
    }

    /// How far the current step follows the call forwarding of the extensions that it rings.
    pub(in crate::call) fn step_forwarding(&self) -> Forwarding {
        // A parked caller stays parked if the recall is not answered.
        let step = self.flow.steps.get(self.progress.step()).filter(|_| self.flow.name != PARKED);
        self.present_forwarding().or(step.map(Step::forwarding)).unwrap_or_default()
    }

    /// A built-in flow with one step.
    pub(super) fn built_in(name: &str, start: &str, step: Step) -> Option<FlowPosition> {
        let (name, steps) = (name.to_owned(), [(start.to_owned(), step)].into());
        FlowPosition::first(
            Arc::new(Callflow { name, display_name: None, start: start.to_owned(), steps }),
            "UTC",
        )
    }

    /// Restores a call's position from the replicated state. The flow restarts if it no longer has that step.
    pub fn restore(
        flow: Option<Arc<Callflow>>,
        zone: &str,
        program: &state::Program,
    ) -> Option<FlowPosition> {
        let step = program.path.last()?;
        if program.flow == TRANSFER {
            return FlowPosition::transfer(&step.id);
        }
        if program.flow == WAKE_UP {
            return FlowPosition::wake_up().map(|position| position.at_step_of(program));
        }
        if program.flow == RECORDING {
            return FlowPosition::recording(&step.id);
        }
        if program.flow == FAX {
            return FlowPosition::fax(&step.id).map(|position| position.at_step_of(program));
        }
        if program.flow == PIN_PROTECTED && program.pin_extension().is_none() {
            return FlowPosition::pin_protected("", "", &step.id)
                .map(|position| position.at_step_of(program));
        }
        if program.flow == CALLBACK {
            let mut parts = step.id.trim_start_matches("accept/").split('/');
            let (queue, skill, level) = (parts.next()?, parts.next()?, parts.next()?.parse().ok()?);
            return FlowPosition::callback(queue, skill, level).map(|position| position.at_step_of(program));
        }
        if program.flow == PARKED {
            let (one, other) = step.id.split_once('/')?;
            let (slot, by) = if one.starts_with('*') { (one, other) } else { (other, one) };
            let position = FlowPosition::parked(slot, by)?;
            let progress = Progress::at(&position.flow.steps, &step.id, None)?;
            return Some(FlowPosition { progress, ..position });
        }
        if program.flow == TRUNK_TEST {
            return FlowPosition::trunk_test(TestSide::of_step(&step.id)?);
        }
        if program.flow == state::registrations::verdicts::PHONE_TEST_FLOW {
            return FlowPosition::phone_test().map(|position| position.at_step_of(program));
        }
        if program.flow == FREE_SLOT {
            return FlowPosition::free_slot();
        }
        if program.flow == LEAVE_VOICEMAIL {
            return FlowPosition::voicemail(&step.id).map(|position| position.at_step_of(program));
        }
        if program.flow == MAILBOX {
            let login = step.id.strip_prefix(LOGIN_STEP_PREFIX);
            let position = login.map_or_else(FlowPosition::mailbox, FlowPosition::mailbox_login);
            return position.map(|position| position.at_step_of(program));
        }
        if program.flow == SET || program.flow == PIN_PROTECTED {
            // Either the setting was already changed, and the confirmation is skipped, or the PIN has been removed.
            return FlowPosition::built_in(SET, SET, Hangup {}.into());
        }
        if program.flow == QUEUE {
            return FlowPosition::queue(&step.id).map(|position| position.at_step_of(program));
        }
        if program.flow == survey::SURVEY {
            return FlowPosition::survey(step.id.split_once('/')?.1)
                .map(|position| position.at_step_of(program));
        }
        if program.flow == DIRECTORY {
            return FlowPosition::directory().map(|position| position.at_step_of(program));
        }
        if program.flow == RING_GROUP {
            return FlowPosition::ring_group(&step.id).map(|position| position.at_step_of(program));
        }
        if program.flow == MONITOR {
            return FlowPosition::monitor(&step.id).map(|position| position.at_step_of(program));
        }
        if program.flow == CONFERENCE {
            return FlowPosition::conference(&step.id).map(|position| position.at_step_of(program));
        }
        if program.flow == PBX {
            let (one, other) = step.id.split_once('/')?;
            let is_down = one.starts_with('+');
            let position = if is_down {
                FlowPosition::pbx_failover(other, one)?
            } else {
                FlowPosition::pbx_failover(one, other)?
            };
            let progress = Progress::at(&position.flow.steps, &step.id, None)?;
            return Some(FlowPosition { progress, ..position });
        }
        FlowPosition::first(flow?, zone).map(|first| first.at_step_of(program))
    }

    /// Whether this built-in flow only dials, so that no further step follows.
    pub(in crate::call) fn only_dials(&self) -> bool {
        [TRANSFER, ORIGINATE_FLOW, PIN_PROTECTED].contains(&self.flow.name.as_str())
    }

    /// Simulates the flow for a caller who calls at `now` and sends `keys` as DTMF.
    pub(crate) fn dry_run(
        &self,
        (now, keys): (Now, &str),
        unanswered: tandem_callflow::simulation::Unanswered<'_>,
        ring_group: &dyn Fn(&tandem_callflow::TurnRequest) -> tandem_callflow::RingTurn,
        look_up: &dyn Fn(&tandem_callflow::Lookup) -> tandem_callflow::Fact,
    ) -> Vec<TranscriptLine> {
        let caller = SimulatedCaller {
            at: self.local_time(now),
            keys,
            unanswered,
            ring_group,
            extensions: &tandem_callflow::SearchResult::nothing,
            webhook_outcome: None,
            look_up,
        };
        simulate(self.progress.step(), &self.flow.steps, &caller)
    }

    /// The local time in the tenant's time zone.
    pub(in crate::call) fn local_time(&self, now: Now) -> DateTime {
        let at = i64::try_from(now.cluster.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        TimeZone::get(&self.zone).unwrap_or(TimeZone::UTC).to_datetime(at.unwrap_or_default())
    }
}

#[cfg(test)]
mod tests;
