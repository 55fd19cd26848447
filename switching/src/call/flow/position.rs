//! A call's position in a call flow, and the built-in flows: transfer, call forwarding, parking, queues, conferences,
//! voicemail, PIN checks, hot desking, fax, and scheduled calls.

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use tandem_callflow::simulation::{Caller, Happening, rehearse};
use tandem_callflow::{
    Dial, Fax, Hangup, Hold, Mailbox, Meet, Menu, Play, Progress, Setting, Span, Step, Supervise, Voicemail,
    Wait,
};
use tandem_state as state;
use tandem_state::config::{Callflow, Extension, Pbx, VOICEMAIL};
use tandem_state::{APPOINTMENT, ASKS_PIN, Party, State, StepKind, TenantId};

use crate::machine::Now;

/// A call flow and a call's position in it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Place {
    pub(in crate::call) flow: Arc<Callflow>,
    pub(in crate::call) progress: Progress,
    /// The tenant's IANA time zone.
    zone: String,
    /// The number of recordings that the call has finished so far.
    pub(in crate::call) recorded: u32,
    /// See [`state::Program::payer`].
    pub(in crate::call) payer: Option<Party>,
}

/// Transfer. The step ID is the target number.
///
/// No tenant's flow can have any of the built-in names. Step IDs encode the parameters from which a successor rebuilds
/// the flow.
const PUT_THROUGH: &str = "(put through)";
/// Call parking. The step IDs hold the parking slot and the extension that parked the call.
const PARKED: &str = "(parked)";
/// PBX failover. The step IDs hold the PBX and its fallback number, starting with the one that the step rings.
const PBX: &str = "(pbx)";
/// A queue. The step ID is its name.
const QUEUE: &str = "(queue)";
/// A conference. The step ID is its name.
const ROOM: &str = "(room)";
/// Monitoring. The step ID is the monitored extension.
const SUPERVISE: &str = "(supervise)";
/// Call forwarding. The step IDs hold the forwarding condition and the extension.
const DIVERTED: &str = "(forwarded)";
/// A feature code that changes a setting. The step ID is the same string.
const SET: &str = "(set)";
/// A queue callback. The step IDs hold the queue, skill and level; the first has the prefix `accept`.
const CALLED_BACK: &str = "(called back)";
/// A PIN-protected call. The step ID is the dialled number; the step that asks for the PIN has the prefix `pin`.
const GUARDED: &str = "(guarded)";
/// An outgoing fax. The step ID is the document.
const FAX: &str = "(fax)";
/// A wake-up call. The steps are numbered.
const WAKE_UP: &str = "(wake-up)";
/// Voicemail retrieval. The step ID is the same string.
const MAILBOX: &str = "(mailbox)";

/// The ring timeout of an originated call.
const CALLED: Span = Span::seconds(30);
/// How often the wake-up prompt is played.
const SAID: u32 = 3;

impl Place {
    /// The start of a flow, with the tenant's time zone.
    pub fn first(flow: Arc<Callflow>, zone: &str) -> Option<Place> {
        let progress = Progress::at(&flow.steps, &flow.start, None)?;
        Some(Place { flow, progress, zone: zone.to_owned(), recorded: 0, payer: None })
    }

    /// A flow that only rings this number, for a transfer.
    pub(crate) fn put_through(number: &str) -> Option<Place> {
        Place::own(PUT_THROUGH, number, Dial { to: vec![number.to_owned()], ..Dial::default() }.into())
    }

    /// A flow that sends a document by fax.
    pub(crate) fn fax(document: &str) -> Option<Place> {
        Place::own(FAX, document, Fax { sends: document.to_owned(), ..Fax::default() }.into())
    }

    /// A flow that rings `number` after the caller has entered an extension's PIN.
    pub(crate) fn guarded(whose: &str, pin: &str, number: &str) -> Option<Place> {
        let rings = Dial { to: vec![number.to_owned()], ..Dial::default() };
        Place::behind(GUARDED, (whose, pin), number, rings.into())
    }

    /// A flow for hot desking: logs in as `guest` after a PIN check, or logs out if `guest` is empty. `None` if that
    /// extension has no PIN.
    pub(crate) fn sit(state: &State, tenant: TenantId, as_whom: &str) -> Option<Place> {
        let sits = Setting::Sit(as_whom.to_owned());
        if as_whom.is_empty() {
            return Place::set(sits);
        }
        let pin = state.extension(tenant, as_whom).map(|own| own.pin()).filter(|pin| !pin.is_empty())?;
        Place::behind(SET, (as_whom, pin), SET, sits.into())
    }

    /// A flow that runs `step` only after the caller has entered the PIN.
    fn behind(name: &str, (whose, pin): (&str, &str), id: &str, step: Step) -> Option<Place> {
        let asked = format!("{ASKS_PIN}{whose}/{id}");
        let mut menu = Step::from(Menu { prompt: "enter-pin".to_owned().into(), ..Menu::default() });
        menu.then = [(pin.to_owned(), id.to_owned())].into();
        let steps = [(asked.clone(), menu), (id.to_owned(), step)].into();
        Place::first(Arc::new(Callflow { name: name.to_owned(), start: asked, steps }), "UTC")
    }

    /// Restores the position of a caller who was being asked for a PIN.
    pub(crate) fn at_pin(state: &State, tenant: TenantId, program: &state::Program) -> Option<Place> {
        let own = state.extension(tenant, program.asks_pin_of()?).filter(|own| !own.pin().is_empty())?;
        let place = match program.flow.as_str() {
            GUARDED => Place::guarded(&own.number, own.pin(), program.path.last()?.id.rsplit('/').next()?),
            _ => Place::sit(state, tenant, &own.number),
        };
        place.map(|place| place.at_step_of(program))
    }

    /// Whether this flow dials only after a PIN check.
    pub(in crate::call) fn is_guarded(&self) -> bool {
        self.flow.name == GUARDED
    }

    /// A flow that originates the scheduled call `id` to this number.
    pub(crate) fn appointment(id: &str, number: &str) -> Option<Place> {
        let dial = Dial { to: vec![number.to_owned()], ring: Some(CALLED), ..Dial::default() };
        Place::own(APPOINTMENT, id, dial.into())
    }

    /// A flow for a queue callback. The callee must press 1 to enter the queue, so that voicemail takes no place in it.
    pub(crate) fn called_back(queue: &str, skill: &str, level: u32) -> Option<Place> {
        let waits = format!("{queue}/{skill}/{level}");
        let asked = format!("accept/{waits}");
        let wait = Wait { queue: queue.to_owned(), skill: skill.to_owned(), level };
        let mut menu = Step::from(Menu { prompt: "call-back-accept".to_owned().into(), ..Menu::default() });
        menu.then = [("1".to_owned(), waits.clone())].into();
        let steps = [(asked.clone(), menu), (waits, wait.into())].into();
        Place::first(Arc::new(Callflow { name: CALLED_BACK.to_owned(), start: asked, steps }), "UTC")
    }

    /// A flow that plays the wake-up prompt several times.
    pub(crate) fn wake_up() -> Option<Place> {
        let steps = (1..=SAID).map(|number| {
            let mut play = Step::from(Play { prompt: "wake-up".to_owned().into() });
            let next = (number < SAID).then(|| ("done".to_owned(), (number + 1).to_string()));
            play.then = next.into_iter().collect();
            (number.to_string(), play)
        });
        let (name, start) = (WAKE_UP.to_owned(), "1".to_owned());
        Place::first(Arc::new(Callflow { name, start, steps: steps.collect() }), "UTC")
    }

    /// A flow that plays the caller's voicemail.
    pub(crate) fn mailbox() -> Option<Place> {
        Place::own(MAILBOX, MAILBOX, Mailbox {}.into())
    }

    /// A flow that changes a setting of the caller's extension.
    pub(crate) fn set(setting: Setting) -> Option<Place> {
        Place::own(SET, SET, setting.into())
    }

    /// The call forwarding flow of an extension. `None` if it has no forwarding, or is busy and has no forwarding for
    /// that case.
    pub(crate) fn diverted(extension: &Extension, is_busy: bool) -> Option<Place> {
        let forward = extension.forward.as_deref().filter(|forward| !forward.is_none())?;
        let number = &extension.number;
        let named = |what: &str| format!("{what}/{number}");
        let leads = |to: &str| match to {
            VOICEMAIL => Step::from(Voicemail { of: number.clone(), ..Voicemail::default() }),
            to => Step::from(Dial { to: vec![to.to_owned()], ..Dial::default() }),
        };
        let known = [
            ("always", &forward.always),
            ("busy", &forward.busy),
            ("no_answer", &forward.no_answer),
            ("unreachable", &forward.unreachable),
        ];
        let known = known.into_iter().filter(|(_, to)| !to.is_empty());
        let mut steps: BTreeMap<String, Step> = known.map(|(what, to)| (named(what), leads(to))).collect();
        let start = match is_busy {
            _ if steps.contains_key(&named("always")) => named("always"),
            true if steps.contains_key(&named("busy")) => named("busy"),
            true => return None,
            false => named("rings"),
        };
        let after = forward.after.unwrap_or(Span::seconds(20));
        let ring = Some(after).filter(|_| !forward.no_answer.is_empty());
        let mut rings = Step::from(Dial { to: vec![number.clone()], ring, ..Dial::default() });
        // A declined call is treated as busy.
        let outcomes = [
            ("busy", "busy"),
            ("declined", "busy"),
            ("no_answer", "no_answer"),
            ("unreachable", "unreachable"),
        ];
        let outcomes = outcomes.into_iter().filter(|(_, what)| steps.contains_key(&named(what)));
        rings.then = outcomes.map(|(outcome, what)| (outcome.to_owned(), named(what))).collect();
        steps.insert(named("rings"), rings);
        Place::first(Arc::new(Callflow { name: DIVERTED.to_owned(), start, steps }), "UTC")
    }

    /// The extension whose call forwarding flow the call is in.
    pub(crate) fn diverted_by(program: &state::Program) -> Option<&str> {
        let step = program.path.last().filter(|_| program.flow == DIVERTED)?;
        step.id.split_once('/').map(|(_, number)| number)
    }

    /// This flow at the replicated step. The position is unchanged if the flow no longer has that step.
    pub(crate) fn at_step_of(self, program: &state::Program) -> Place {
        let step = program.path.last().and_then(|step| match &step.kind {
            StepKind::Named(stand) => Progress::at(&self.flow.steps, &step.id, Some(stand.clone())),
            StepKind::Dial { .. } => None,
        });
        Place { progress: step.unwrap_or(self.progress), recorded: program.recorded, ..self }
    }

    /// The start of this flow without the steps that the tenant's plans do not include. `None` if the first step is one
    /// of those.
    pub(crate) fn within_plans(self, state: &State, tenant: TenantId) -> Option<Place> {
        Place::first(state.within_plans(tenant, self.flow), &self.zone)
    }

    /// Sets the party that pays for the flow's outbound calls.
    pub(crate) fn paid_by(self, payer: Option<&Party>) -> Place {
        Place { payer: payer.map(state::bounds::cut_party), ..self }
    }

    /// The number to which an extension forwards this call before any of its phones rings.
    pub(crate) fn forwards_to<'a>(&self, extension: &'a Extension, is_reached: bool) -> Option<&'a str> {
        let forward = extension.forward.as_deref().filter(|_| self.flow.name == DIVERTED)?;
        match self.flow.start.split_once('/')?.0 {
            "always" => Some(&forward.always),
            "busy" => Some(&forward.busy),
            _ => {
                let has_step = self.flow.steps.keys().any(|step| step.starts_with("unreachable/"));
                (has_step && !is_reached).then_some(&forward.unreachable)
            }
        }
    }

    /// Whether the callee configured this forwarding, and so pays for it.
    pub(crate) fn is_callees(&self) -> bool {
        [DIVERTED, PBX].contains(&self.flow.name.as_str())
    }

    /// A flow that puts the caller in this queue.
    pub(crate) fn queue(name: &str) -> Option<Place> {
        Place::own(QUEUE, name, Wait::in_queue(name).into())
    }

    /// A flow in which a supervisor monitors this extension's call.
    pub(crate) fn supervise(of: &str) -> Option<Place> {
        Place::own(SUPERVISE, of, Supervise(of.to_owned()).into())
    }

    /// A flow that puts the caller in this conference.
    pub(crate) fn room(name: &str) -> Option<Place> {
        Place::own(ROOM, name, Meet(name.to_owned()).into())
    }

    /// A flow that parks the caller in the slot `place` until it is retrieved, and periodically recalls the extension
    /// `by`.
    pub(crate) fn parked(place: &str, by: &str) -> Option<Place> {
        let (waits, back) = (format!("{place}/{by}"), format!("{by}/{place}"));
        let (mut hold, dial) =
            (Step::from(Hold::default()), Dial { to: vec![by.to_owned()], ..Dial::default() });
        let mut dial = Step::from(Dial { ring: Some(Span::seconds(20)), ..dial });
        hold.then = [("done".to_owned(), back.clone())].into();
        dial.then = [("no_answer".to_owned(), waits.clone())].into();
        let steps = [(waits.clone(), hold), (back, dial)].into();
        Place::first(Arc::new(Callflow { name: PARKED.to_owned(), start: waits, steps }), "UTC")
    }

    /// A flow that rings a PBX, and its `when_down` number if the PBX is unreachable. `None` if it has no such number.
    pub(crate) fn of_pbx(extension: &str, pbx: &Pbx) -> Option<Place> {
        let other = Some(pbx.when_down.as_str()).filter(|number| !number.is_empty())?;
        Place::instead(extension, other)
    }

    /// The PBX and its fallback number, if this is a PBX failover flow.
    pub(crate) fn pbx(&self) -> Option<(&str, &str)> {
        self.flow.start.split_once('/').filter(|_| self.flow.name == PBX)
    }

    fn instead(extension: &str, other: &str) -> Option<Place> {
        let (rings, down) = (format!("{extension}/{other}"), format!("{other}/{extension}"));
        let dial = |to: &str| Step::from(Dial { to: vec![to.to_owned()], ..Dial::default() });
        let (mut first, second) = (dial(extension), dial(other));
        // Busy or no answer shows that the PBX is up.
        first.then = [("unreachable".to_owned(), down.clone())].into();
        let steps = [(rings.clone(), first), (down, second)].into();
        Place::first(Arc::new(Callflow { name: PBX.to_owned(), start: rings, steps }), "UTC")
    }

    /// Whether a replicated call is parked in this slot.
    pub(crate) fn is_parked_at(program: &state::Program, place: &str) -> bool {
        let is_there = |step: &state::Step| step.id.split('/').any(|part| part == place);
        program.flow == PARKED && program.path.last().is_some_and(is_there)
    }

    /// A built-in flow with one step.
    fn own(name: &str, start: &str, step: Step) -> Option<Place> {
        let (name, steps) = (name.to_owned(), [(start.to_owned(), step)].into());
        Place::first(Arc::new(Callflow { name, start: start.to_owned(), steps }), "UTC")
    }

    /// Restores a call's position from the replicated state. The flow restarts if it no longer has that step.
    pub fn recorded(flow: Option<Arc<Callflow>>, zone: &str, program: &state::Program) -> Option<Place> {
        let step = program.path.last()?;
        if program.flow == PUT_THROUGH {
            return Place::put_through(&step.id);
        }
        if program.flow == WAKE_UP {
            return Place::wake_up().map(|place| place.at_step_of(program));
        }
        if program.flow == FAX {
            return Place::fax(&step.id).map(|place| place.at_step_of(program));
        }
        if program.flow == GUARDED && program.asks_pin_of().is_none() {
            return Place::guarded("", "", &step.id).map(|place| place.at_step_of(program));
        }
        if program.flow == CALLED_BACK {
            let mut parts = step.id.trim_start_matches("accept/").split('/');
            let (queue, skill, level) = (parts.next()?, parts.next()?, parts.next()?.parse().ok()?);
            return Place::called_back(queue, skill, level).map(|place| place.at_step_of(program));
        }
        if program.flow == PARKED {
            let (one, other) = step.id.split_once('/')?;
            return if one.starts_with('*') { Place::parked(one, other) } else { Place::parked(other, one) };
        }
        if program.flow == MAILBOX {
            return Place::mailbox();
        }
        if program.flow == SET || program.flow == GUARDED {
            // Either the setting was already changed, and the confirmation is skipped, or the PIN has been removed.
            return Place::own(SET, SET, Hangup {}.into());
        }
        if program.flow == QUEUE {
            return Place::queue(&step.id).map(|place| place.at_step_of(program));
        }
        if program.flow == SUPERVISE {
            return Place::supervise(&step.id).map(|place| place.at_step_of(program));
        }
        if program.flow == ROOM {
            return Place::room(&step.id).map(|place| place.at_step_of(program));
        }
        if program.flow == PBX {
            let (one, other) = step.id.split_once('/')?;
            let is_down = one.starts_with('+');
            let place = if is_down { Place::instead(other, one)? } else { Place::instead(one, other)? };
            let progress = Progress::at(&place.flow.steps, &step.id, None)?;
            return Some(Place { progress, ..place });
        }
        Place::first(flow?, zone).map(|first| first.at_step_of(program))
    }

    /// Whether this built-in flow only dials, so that no further step follows.
    pub(in crate::call) fn is_put_through(&self) -> bool {
        [PUT_THROUGH, APPOINTMENT, GUARDED].contains(&self.flow.name.as_str())
    }

    /// Simulates the flow for a caller who calls at `now` and sends no DTMF.
    pub(crate) fn rehearsed(
        &self,
        now: Now,
        unanswered: &dyn Fn(&[String]) -> Option<&'static str>,
    ) -> Vec<Happening> {
        let caller = Caller { at: self.clock(now), keys: "", unanswered, server: None };
        rehearse(self.progress.step(), &self.flow.steps, &caller)
    }

    /// The local time in the tenant's time zone.
    pub(in crate::call) fn clock(&self, now: Now) -> DateTime {
        let at = i64::try_from(now.cluster.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        TimeZone::get(&self.zone).unwrap_or(TimeZone::UTC).to_datetime(at.unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use tandem_state::ClusterTime;

    use super::*;

    #[test]
    fn the_clock_is_right_on_the_days_with_23_and_25_hours() {
        let dial = Step::from(Dial { to: vec!["101".to_owned()], ..Dial::default() });
        let flow =
            Callflow { name: "x".to_owned(), start: "x".to_owned(), steps: [("x".to_owned(), dial)].into() };
        let place = Place::first(Arc::new(flow), "Europe/London").unwrap();
        for (at, shown) in [
            ("2026-03-29T00:59:00Z", "2026-03-29T00:59:00"),
            ("2026-03-29T01:00:00Z", "2026-03-29T02:00:00"),
            ("2026-10-25T00:59:00Z", "2026-10-25T01:59:00"),
            ("2026-10-25T01:00:00Z", "2026-10-25T01:00:00"),
            ("2026-10-25T09:00:00Z", "2026-10-25T09:00:00"),
        ] {
            let ms = at.parse::<Timestamp>().unwrap().as_millisecond();
            let now = Now { steady_ms: 0, cluster: ClusterTime(ms.try_into().unwrap()), stalled_ms: 0 };
            assert_eq!(place.clock(now), shown.parse().unwrap(), "{at}");
        }
    }
}
