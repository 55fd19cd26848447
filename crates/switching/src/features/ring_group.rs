//! Ring groups: the next turn of a call, and the feature code that logs a member out or in.

use tandem_callflow::{Event, TurnRequest};
use tandem_state::config::{Number, NumberTarget};
use tandem_state::ring_groups::{RingGroupAction, groups_of};
use tandem_state::{Command, State, TenantId};

use super::{Commit, Response};
use crate::call::Input;

/// Answers with the turn. The call does not wait until a rotation is committed.
pub(super) fn next_turn(view: &State, tenant: TenantId, request: &TurnRequest) -> Response {
    let turn = view.ring_groups.next_turn(view, tenant, request);
    let commit = RingGroupAction::after_turn(view, tenant, &request.group, &turn).map(|action| Commit {
        command: Command::RingGroup(tenant, action),
        on_success: None,
        on_failure: None,
    });
    Response { input: Some(Input::FlowEvent(Event::RingTurn(Box::new(turn)))), commit }
}

/// The member's group with this internal number. Without a number, all of the member's groups.
fn selected(view: &State, tenant: TenantId, member: &str, number: &str) -> Vec<String> {
    let routed = view.find::<Number>(tenant, number).map(|own| &own.to);
    let is_meant = |name: &String| {
        number.is_empty() || matches!(routed, Some(NumberTarget::RingGroup(own)) if own == name)
    };
    groups_of(view, tenant, member).into_iter().map(|group| group.name.clone()).filter(is_meant).collect()
}

/// Whether the member has such groups, and is logged out of all of them.
pub(super) fn is_logged_out(view: &State, tenant: TenantId, member: &str, number: &str) -> bool {
    let groups = selected(view, tenant, member, number);
    !groups.is_empty() && !groups.iter().any(|group| view.ring_groups.is_logged_in(tenant, group, member))
}

/// The confirming prompt and the command. `None` if the extension is no member.
pub(super) fn toggle_login(
    view: &State,
    tenant: TenantId,
    member: &str,
    number: &str,
) -> Option<(&'static str, Command)> {
    let groups = Some(selected(view, tenant, member, number)).filter(|groups| !groups.is_empty())?;
    let is_logged_in = is_logged_out(view, tenant, member, number);
    let action = RingGroupAction::SetLogin { groups, member: member.to_owned(), is_logged_in };
    Some((if is_logged_in { "switched-on" } else { "switched-off" }, Command::RingGroup(tenant, action)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use tandem_state::config::{ConfigChange, RingGroup};

    use super::*;
    use crate::fixture;

    #[test]
    fn the_code_toggles_one_group_or_all() {
        let (mut state, acme) = (fixture::state().at_version(5), TenantId(1));
        let group = |name: &str| {
            let group = json!({"name": name, "members": [{"to": "101"}]});
            ConfigChange::put("acme", serde_json::from_value::<RingGroup>(group).unwrap())
        };
        let number =
            Number { number: "640".into(), to: NumberTarget::RingGroup("a".into()), ..Number::default() };
        let changes = vec![group("a"), group("b"), ConfigChange::put("acme", number)];
        fixture::apply(&mut state, 1_000, Command::Configure { changes });
        assert!(
            toggle_login(&state, acme, "102", "").is_none()
                && toggle_login(&state, acme, "101", "9").is_none()
        );
        let mut dial = |number: &str| {
            let (_, command) = toggle_login(&state, acme, "101", number).unwrap();
            fixture::apply(&mut state, 1_000, command);
            ["a", "b"].map(|group| state.ring_groups.is_logged_in(acme, group, "101"))
        };
        assert_eq!([dial("640"), dial(""), dial("")], [[false, true], [false, false], [true, true]]);
    }
}
