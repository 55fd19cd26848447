//! The parties that a call's events name. They are filled in after the command, so they match the active call's view.

use super::{Call, Cdr, Party};
use crate::apply::{ApplyStep, Publication};
use crate::calls::{Calls, legacy};
use crate::config::Common;
use crate::event::{CallInfo, ConnectedParties, EventKind};
use crate::ids::{CallId, InteractionId};
use crate::names;

/// The differences between the parties of a call's events and those of its record. An ordinary call has none.
pub(crate) struct EventParties {
    call: CallId,
    /// The first party and the destination of a call that the API originated.
    originated: Option<(Party, Party)>,
    connected: Option<Box<ConnectedParties>>,
}

impl EventParties {
    fn write_to(&self, info: &mut CallInfo) {
        if let Some((from, to)) = &self.originated {
            info.from.clone_from(from);
            info.to.clone_from(to);
        }
        info.connected.clone_from(&self.connected);
    }
}

impl ApplyStep<'_> {
    /// Names the parties in the events of a call that this command has ended.
    pub(crate) fn name_last_parties(&mut self, parties: Option<EventParties>) {
        let Some(parties) = parties else { return };
        for effect in &mut self.effects {
            if let Publication::Event(_, kind) = effect
                && let Some(info) = kind.call_mut().filter(|info| info.id == parties.call)
            {
                parties.write_to(info);
            }
        }
    }
}

impl Calls {
    /// Names the parties in an event of an active call.
    pub(crate) fn name_parties(&self, common: &Common, kind: &mut EventKind) {
        if let Some(info) = kind.call_mut()
            && let Some(parties) = self.event_parties(common, info.id)
        {
            parties.write_to(info);
        }
    }

    /// `None` if the call is not active, or if its record already has the right parties.
    pub(crate) fn event_parties(&self, common: &Common, id: CallId) -> Option<EventParties> {
        if legacy::predates_event_parties(common) {
            return None;
        }
        let call = self.active.get(&id)?;
        let is_reversed = is_originated_by_api(common, call) || is_scheduled_by_first_party(common, call);
        let originated = is_reversed.then(|| (call.to.clone(), destination_of(common, call)));
        let first = originated.as_ref().map_or((&call.from, &call.to), |(from, to)| (from, to));
        let (from, to) = if call.bridge.is_empty() { first } else { self.present_parties(call) };
        // The first party of an originated call is alone until its destination is dialled.
        let to = if originated.is_some() && from.number == to.number { first.1 } else { to };
        let connected =
            ((from, to) != first).then(|| Box::new(ConnectedParties { from: from.clone(), to: to.clone() }));
        (originated.is_some() || connected.is_some()).then_some(EventParties {
            call: id,
            originated,
            connected,
        })
    }
}

impl Common {
    /// Gives the CDR of a call that the API originated the name of the paying extension, and that of another scheduled
    /// call the display name of its destination.
    pub(crate) fn name_originator(&self, call: &Call, cdr: &mut Cdr) {
        if is_originated_by_api(self, call) && cdr.from == call.from {
            cdr.from.name = extension_name(self, call, &call.from.number);
        } else if let Some(name) = destination_name(self, call).filter(|_| cdr.from == call.from) {
            name.clone_into(&mut cdr.from.name);
        }
    }
}

/// The API names its scheduled calls `call-` and an interaction ID. That resource may be deleted during the call.
fn is_originated_by_api(common: &Common, call: &Call) -> bool {
    let is_interaction = |id: &str| id.parse::<InteractionId>().is_ok();
    !legacy::predates_event_parties(common)
        && call.scheduled_call.strip_prefix("call-").is_some_and(is_interaction)
}

/// Whether this is a scheduled call whose record names the first party as both caller and callee.
fn is_scheduled_by_first_party(common: &Common, call: &Call) -> bool {
    let is_scheduled = !legacy::repeats_first_party(common) && !call.scheduled_call.is_empty();
    is_scheduled && !call.is_callback() && call.from.number == call.to.number
}

/// An originated call has its destination as the caller ID name, for the first party's phone to display.
fn destination_of(common: &Common, call: &Call) -> Party {
    // A wake-up call and a fax have a title in place of a number.
    if !is_originated_by_api(common, call) && call.from.name.starts_with(char::is_uppercase) {
        return Party { number: String::new(), name: call.from.name.clone() };
    }
    let name = destination_name(common, call).map(str::to_owned);
    let name = name.unwrap_or_else(|| extension_name(common, call, &call.from.name));
    Party { number: call.from.name.clone(), name }
}

/// The display name of the queue, ring group, conference or call flow to which a scheduled call leads.
fn destination_name<'a>(common: &'a Common, call: &Call) -> Option<&'a str> {
    let is_named = !call.scheduled_call.is_empty() && !crate::tenants::legacy::predates_display_names(common);
    is_named.then(|| names::of_target(common, call.tenant, &call.from.name)).flatten()
}

fn extension_name(common: &Common, call: &Call, number: &str) -> String {
    common.extension(call.tenant, number).map(|extension| extension.name.clone()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use crate::fixture::*;
    use crate::*;

    fn with_call(apply_version: u16) -> State {
        let mut state = started().at_version(apply_version);
        run(&mut state, propose(1, 90, create_call(1)));
        state
    }

    /// Bridges the caller 101 with these parties.
    fn answer(others: &[&str]) -> Command {
        let leg_of = |(number, id): (&&str, u128)| LegRecord { party: party(number), ..leg(id, 1) };
        let legs: Vec<LegRecord> = others.iter().zip(1..).map(leg_of).collect();
        let bridged = legs.iter().map(|leg| leg.id).chain([LegId(1001)]);
        let bridge = Some(bridged.map(|id| (id, BridgeRole::Talk)).collect());
        checkpoint(1, CallChange { legs, bridge, event: Some(CallEvent::Answered), ..CallChange::default() })
    }

    /// The parties of the first call event: `from`, `to`, and the connected ones if they differ.
    fn parties(mut applied: Applied) -> Vec<String> {
        let info = applied.events.iter_mut().find_map(|event| event.kind.call_mut()).unwrap();
        let connected = info.connected.iter().flat_map(|both| [&both.from, &both.to]);
        [&info.from, &info.to].into_iter().chain(connected).map(|party| party.number.clone()).collect()
    }

    #[test]
    fn events_name_the_target_of_a_transfer_until_the_call_ends() {
        let mut state = with_call(4);
        assert_eq!(parties(run(&mut state, propose(1, 91, answer(&["102"])))), ["101", "102"]);
        assert_eq!(parties(run(&mut state, propose(1, 92, answer(&["103"])))), ["101", "102", "101", "103"]);
        let ended = run(&mut state, propose(1, 93, end_call(1, CallChange::default())));
        assert_eq!(parties(ended), ["101", "102", "101", "103"]);
    }

    #[test]
    fn a_scheduled_call_names_its_first_party_once() {
        for (destination, expected) in [("102", "102"), ("Wake-up call", "")] {
            let mut state = with_call(5);
            let call = state.calls.active.get(&CallId(1)).cloned().unwrap();
            let (from, to) = (Party { number: "101".into(), name: destination.into() }, party("101"));
            state.put_call(Call { from, to, scheduled_call: "early".into(), ..call });
            assert_eq!(parties(run(&mut state, propose(1, 91, answer(&[]))))[..2], ["101", expected]);
        }
    }

    #[test]
    fn a_scheduled_call_shows_the_display_name_of_its_conference_and_keeps_the_slug() {
        let mut state = with_call(5);
        let room = serde_json::json!({"name": "board", "display_name": "Board room"});
        state.common.put_resource(TenantId(1), serde_json::from_value::<config::Conference>(room).unwrap());
        let call = state.calls.active.get(&CallId(1)).cloned().unwrap();
        let (from, to) = (Party { number: "101".into(), name: "board".into() }, party("101"));
        state.put_call(Call { from, to, scheduled_call: "weekly".into(), ..call });
        let mut ended = run(&mut state, propose(1, 92, end_call(1, CallChange::default())));
        assert_eq!(cdrs(&ended)[0].from.name, "Board room");
        let info = ended.events.iter_mut().find_map(|event| event.kind.call_mut()).unwrap();
        assert_eq!(info.to, Party { number: "board".into(), name: "Board room".into() });
    }

    #[test]
    fn version_3_stores_no_connected_parties() {
        assert_eq!(parties(run(&mut with_call(3), propose(1, 91, answer(&["103"])))), ["101", "102"]);
    }

    #[test]
    fn a_call_that_the_api_originated_goes_from_its_first_party_to_its_destination() {
        let mut state = with_call(4);
        let call = state.calls.active.get(&CallId(1)).cloned().unwrap();
        let (from, to) = (Party { number: "101".into(), name: "102".into() }, party("101"));
        state.put_call(Call { from, to, scheduled_call: format!("call-{}", call.interaction), ..call });
        let mut answered = run(&mut state, propose(1, 91, answer(&[])));
        let info = answered.events.iter_mut().find_map(|event| event.kind.call_mut()).unwrap();
        assert_eq!((&info.from, info.to.number.as_str()), (&party("101"), "102"));
        assert!(info.connected.as_ref().is_none_or(|both| both.to.number == "102"));
        let ended = run(&mut state, propose(1, 92, end_call(1, CallChange::default())));
        assert_eq!(cdrs(&ended)[0].from.name, extension("101").name);
        assert_eq!(parties(ended)[..2], ["101", "102"]);
    }
}
