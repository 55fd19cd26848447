//! Where a call is in a callflow: a tenant's, or one of those that the switch has itself.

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

/// Where a call is in a callflow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Place {
    pub(in crate::call) flow: Arc<Callflow>,
    pub(in crate::call) progress: Progress,
    /// The tenant's, by its IANA name.
    zone: String,
    /// Recordings that were finished on the way here.
    pub(in crate::call) recorded: u32,
    /// See [`state::Program::payer`].
    pub(in crate::call) payer: Option<Party>,
}

/// No tenant's flow can have this name. Its step is called by the number that it rings.
const PUT_THROUGH: &str = "(put through)";
/// Nor this. Its steps are called by where the caller waits, and by who parked him.
const PARKED: &str = "(parked)";
/// Nor this. Its steps are called by the PBX and the number that takes its calls while it is down, the one that rings first.
const PBX: &str = "(pbx)";
/// Nor this. Its step is called by the queue.
const QUEUE: &str = "(queue)";
/// Nor this. Its step is called by the room.
const ROOM: &str = "(room)";
/// Nor this. Its step is called by the extension whom somebody supervises.
const SUPERVISE: &str = "(supervise)";
/// Nor this. Its steps are called by which calls they are for, and by the extension.
const DIVERTED: &str = "(forwarded)";
/// Nor this; its step has the same.
const SET: &str = "(set)";
/// Nor this. Its steps are called by the queue, and what is wanted of its agents; `accept` stands before the first.
const CALLED_BACK: &str = "(called back)";
/// Nor this. Its step is called by the number that it rings; `pin` stands before the one that asks for that.
const GUARDED: &str = "(guarded)";
/// Nor this. Its step is called by the document.
const FAX: &str = "(fax)";
/// Nor this. Its steps are counted.
const WAKE_UP: &str = "(wake-up)";
/// Nor this; its step has the same.
const MAILBOX: &str = "(mailbox)";

/// So long the switch rings somebody itself.
const CALLED: Span = Span::seconds(30);
/// Who is woken hears it so often.
const SAID: u32 = 3;

impl Place {
    /// At the start of a tenant's, with the tenant's time zone.
    pub fn first(flow: Arc<Callflow>, zone: &str) -> Option<Place> {
        let progress = Progress::at(&flow.steps, &flow.start, None)?;
        Some(Place { flow, progress, zone: zone.to_owned(), recorded: 0, payer: None })
    }

    /// A flow that only rings this number: somebody is put through to it.
    pub(crate) fn put_through(number: &str) -> Option<Place> {
        Place::own(PUT_THROUGH, number, Dial { to: vec![number.to_owned()], ..Dial::default() }.into())
    }

    /// A flow that sends a document to a fax.
    pub(crate) fn fax(document: &str) -> Option<Place> {
        Place::own(FAX, document, Fax { sends: document.to_owned(), ..Fax::default() }.into())
    }

    /// A flow that rings this number for who knows the PIN.
    pub(crate) fn guarded(whose: &str, pin: &str, number: &str) -> Option<Place> {
        let rings = Dial { to: vec![number.to_owned()], ..Dial::default() };
        Place::behind(GUARDED, (whose, pin), number, rings.into())
    }

    /// A flow in which somebody sits down at a phone that is another one's, by his own PIN, or leaves it. `None`: he has none.
    pub(crate) fn sit(state: &State, tenant: TenantId, as_whom: &str) -> Option<Place> {
        let sits = Setting::Sit(as_whom.to_owned());
        if as_whom.is_empty() {
            return Place::set(sits);
        }
        let pin = state.extension(tenant, as_whom).map(|own| own.pin()).filter(|pin| !pin.is_empty())?;
        Place::behind(SET, (as_whom, pin), SET, sits.into())
    }

    /// A step that only they come to who type this.
    fn behind(name: &str, (whose, pin): (&str, &str), id: &str, step: Step) -> Option<Place> {
        let asked = format!("{ASKS_PIN}{whose}/{id}");
        let mut menu = Step::from(Menu { prompt: "enter-pin".to_owned().into(), ..Menu::default() });
        menu.then = [(pin.to_owned(), id.to_owned())].into();
        let steps = [(asked.clone(), menu), (id.to_owned(), step)].into();
        Place::first(Arc::new(Callflow { name: name.to_owned(), start: asked, steps }), "UTC")
    }

    /// Where the log has a caller who is to type a PIN.
    pub(crate) fn at_pin(state: &State, tenant: TenantId, program: &state::Program) -> Option<Place> {
        let own = state.extension(tenant, program.asks_pin_of()?).filter(|own| !own.pin().is_empty())?;
        let place = match program.flow.as_str() {
            GUARDED => Place::guarded(&own.number, own.pin(), program.path.last()?.id.rsplit('/').next()?),
            _ => Place::sit(state, tenant, &own.number),
        };
        place.map(|place| place.at_step_of(program))
    }

    /// It rings for who knows a PIN.
    pub(in crate::call) fn is_guarded(&self) -> bool {
        self.flow.name == GUARDED
    }

    /// A flow in which the switch itself calls somebody, to keep this appointment.
    pub(crate) fn appointment(id: &str, number: &str) -> Option<Place> {
        let dial = Dial { to: vec![number.to_owned()], ring: Some(CALLED), ..Dial::default() };
        Place::own(APPOINTMENT, id, dial.into())
    }

    /// A flow for somebody whom the switch has called because it is his turn in this queue. A voicemail that answers for him takes no place.
    pub(crate) fn called_back(queue: &str, skill: &str, level: u32) -> Option<Place> {
        let waits = format!("{queue}/{skill}/{level}");
        let asked = format!("accept/{waits}");
        let wait = Wait { queue: queue.to_owned(), skill: skill.to_owned(), level };
        let mut menu = Step::from(Menu { prompt: "call-back-accept".to_owned().into(), ..Menu::default() });
        menu.then = [("1".to_owned(), waits.clone())].into();
        let steps = [(asked.clone(), menu), (waits, wait.into())].into();
        Place::first(Arc::new(Callflow { name: CALLED_BACK.to_owned(), start: asked, steps }), "UTC")
    }

    /// A flow that says some times that it is time to get up.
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

    /// A flow in which callers hear their messages.
    pub(crate) fn mailbox() -> Option<Place> {
        Place::own(MAILBOX, MAILBOX, Mailbox {}.into())
    }

    /// A flow in which somebody changes how calls reach him.
    pub(crate) fn set(setting: Setting) -> Option<Place> {
        Place::own(SET, SET, setting.into())
    }

    /// What a call goes through to an extension that has it go elsewhere, and is busy now perhaps; `None`: it rings there, or nowhere.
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
        // Who declines is as good as busy.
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

    /// The extension that has this call go elsewhere.
    pub(crate) fn diverted_by(program: &state::Program) -> Option<&str> {
        let step = program.path.last().filter(|_| program.flow == DIVERTED)?;
        step.id.split_once('/').map(|(_, number)| number)
    }

    /// In the same flow where the log has the call; at its start, if it has lost that step since.
    pub(crate) fn at_step_of(self, program: &state::Program) -> Place {
        let step = program.path.last().and_then(|step| match &step.kind {
            StepKind::Named(stand) => Progress::at(&self.flow.steps, &step.id, Some(stand.clone())),
            StepKind::Dial { .. } => None,
        });
        Place { progress: step.unwrap_or(self.progress), recorded: program.recorded, ..self }
    }

    /// The same start, without the steps that the tenant's plans don't come with. `None`: the first step is one of these.
    pub(crate) fn within_plans(self, state: &State, tenant: TenantId) -> Option<Place> {
        Place::first(state.within_plans(tenant, self.flow), &self.zone)
    }

    /// The same place, on this bill.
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

    /// The callee has said where his calls go, so he pays for that.
    pub(crate) fn is_callees(&self) -> bool {
        [DIVERTED, PBX].contains(&self.flow.name.as_str())
    }

    /// A flow in which a caller waits in this queue.
    pub(crate) fn queue(name: &str) -> Option<Place> {
        Place::own(QUEUE, name, Wait::in_queue(name).into())
    }

    /// A flow in which a supervisor hears the call of this extension.
    pub(crate) fn supervise(of: &str) -> Option<Place> {
        Place::own(SUPERVISE, of, Supervise(of.to_owned()).into())
    }

    /// A flow in which a caller takes part in this room.
    pub(crate) fn room(name: &str) -> Option<Place> {
        Place::own(ROOM, name, Meet(name.to_owned()).into())
    }

    /// A flow in which a caller waits until somebody dials this place; now and then who parked him is rung.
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

    /// A flow that rings a PBX, and where nothing is heard of that, the number that it names; `None`: it names none.
    pub(crate) fn of_pbx(extension: &str, pbx: &Pbx) -> Option<Place> {
        let other = Some(pbx.when_down.as_str()).filter(|number| !number.is_empty())?;
        Place::instead(extension, other)
    }

    /// The PBX that it rings, and the number that takes its calls, if that is what it is for.
    pub(crate) fn pbx(&self) -> Option<(&str, &str)> {
        self.flow.start.split_once('/').filter(|_| self.flow.name == PBX)
    }

    fn instead(extension: &str, other: &str) -> Option<Place> {
        let (rings, down) = (format!("{extension}/{other}"), format!("{other}/{extension}"));
        let dial = |to: &str| Step::from(Dial { to: vec![to.to_owned()], ..Dial::default() });
        let (mut first, second) = (dial(extension), dial(other));
        // Who is busy or does not answer is there.
        first.then = [("unreachable".to_owned(), down.clone())].into();
        let steps = [(rings.clone(), first), (down, second)].into();
        Place::first(Arc::new(Callflow { name: PBX.to_owned(), start: rings, steps }), "UTC")
    }

    /// Whether the log has a call waiting at this place.
    pub(crate) fn is_parked_at(program: &state::Program, place: &str) -> bool {
        let is_there = |step: &state::Step| step.id.split('/').any(|part| part == place);
        program.flow == PARKED && program.path.last().is_some_and(is_there)
    }

    /// The switch's own have one step.
    fn own(name: &str, start: &str, step: Step) -> Option<Place> {
        let (name, steps) = (name.to_owned(), [(start.to_owned(), step)].into());
        Place::first(Arc::new(Callflow { name, start: start.to_owned(), steps }), "UTC")
    }

    /// Where the log has the call; at the start of a flow that has lost that step since.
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
            // What was changed is: he is told nothing more. Or the PIN that he was to type is gone.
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

    /// Somebody is put through: no tenant's flow says what comes next.
    pub(in crate::call) fn is_put_through(&self) -> bool {
        [PUT_THROUGH, APPOINTMENT, GUARDED].contains(&self.flow.name.as_str())
    }

    /// What a caller would go through who came in now and pressed nothing.
    pub(crate) fn rehearsed(
        &self,
        now: Now,
        unanswered: &dyn Fn(&[String]) -> Option<&'static str>,
    ) -> Vec<Happening> {
        let caller = Caller { at: self.clock(now), keys: "", unanswered, server: None };
        rehearse(self.progress.step(), &self.flow.steps, &caller)
    }

    /// What the clock shows where the tenant is.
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
