//! The last caller for whom each extension has rung, for returning that call.

use super::{Call, Calls, LegDirection, LegRecord, legacy};
use crate::config::{Common, is_number};
use crate::ids::TenantId;
use crate::numbers::dialled::e164;
use crate::privacy::Person;

/// The number that the phone was shown in `From`. So a withheld number is unknown here too.
pub(super) fn shown_number(leg: &LegRecord) -> Option<&str> {
    let (number, _) = leg.dialog.local.rsplit_once("<sip:")?.1.split_once('@')?;
    Some(number).filter(|number| is_number(number))
}

impl Calls {
    /// An extension or an E.164 number. `None` also if the last caller withheld the number.
    pub fn last_caller(&self, tenant: TenantId, extension: &str) -> Option<&str> {
        self.last_callers.get(&(tenant, extension.to_owned())).map(String::as_str)
    }

    /// Notes the caller, if the leg is new and rings an extension. A call that Tandem originates has no caller.
    pub(super) fn note_caller(&mut self, common: &Common, call: &Call, leg: &LegRecord) {
        let is_extension = |number: &str| common.extension(call.tenant, number).is_some();
        let rings =
            leg.direction == LegDirection::Out && leg.trunk.is_empty() && call.scheduled_call.is_empty();
        if legacy::predates_last_callers(common)
            || !rings
            || self.legs.contains_key(&leg.id)
            || !is_extension(&leg.party.number)
        {
            return;
        }
        // Any other digits could be a code or an emergency number when they are dialled.
        let public = |number: &str| e164(common.tenant(call.tenant)?.dial_rules.as_ref(), number);
        let dialable =
            |number: &str| if is_extension(number) { Some(number.to_owned()) } else { public(number) };
        let (row, caller) = ((call.tenant, leg.party.number.clone()), shown_number(leg).and_then(dialable));
        if !self.has_other_leg(common, (call.tenant, &leg.party.number), &[call.id]) {
            self.note_party(common, row.clone(), caller.clone());
        }
        match caller {
            _ if self.last_callers.get(&row) == caller.as_ref() => {}
            Some(caller) => drop(self.last_callers.insert(row, caller)),
            None => drop(self.last_callers.remove(&row)),
        }
    }

    pub(super) fn erase_last_callers(&mut self, person: &Person) {
        for table in [&mut self.last_callers, &mut self.last_parties] {
            let rows = table.range((person.tenant, String::new())..);
            let own = rows.take_while(|((tenant, _), _)| *tenant == person.tenant);
            let named =
                own.filter(|((_, extension), caller)| person.is_in(extension) || person.is_in(caller));
            for row in named.map(|(row, _)| row.clone()).collect::<Vec<_>>() {
                table.remove(&row);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::CallChange;
    use crate::calls::links::tests::commit;
    use crate::fixture::{create_call_with, leg, party, started};
    use crate::tables::State;

    fn ring(state: &mut State, id: u64, from: &str) -> Option<String> {
        let mut rings = leg(u128::from(id) + 1_000, id.into());
        (rings.direction, rings.party) = (LegDirection::Out, party("102"));
        rings.dialog.local = format!("\"<sip:1@x>\" <sip:{from}@acme.example>;tag=1");
        commit(state, create_call_with(id, CallChange { legs: vec![rings], ..CallChange::default() }));
        state.calls.last_caller(TenantId(1), "102").map(str::to_owned)
    }

    #[test]
    fn the_last_caller_is_the_one_that_the_phone_has_shown() {
        let mut state = started().at_version(5);
        assert_eq!(ring(&mut state, 11, "101").as_deref(), Some("101"));
        assert_eq!(ring(&mut state, 12, "anonymous"), None);
        assert_eq!(ring(&mut state, 13, "999"), None);
        assert_eq!(ring(&mut state, 14, "+442079460999").as_deref(), Some("+442079460999"));
        let loaded =
            State::decode_snapshot(&state.encode_snapshot(), tandem_encoding::ApplyVersion(5)).unwrap();
        assert_eq!(loaded.calls.last_caller(TenantId(1), "102"), Some("+442079460999"));
        let person = state.person(TenantId(1), "+442079460999").unwrap();
        state.calls.erase_last_callers(&person);
        assert!(state.calls.last_callers.is_empty());
        assert_eq!(ring(&mut started().at_version(4), 11, "101"), None);
    }
}
