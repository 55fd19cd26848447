//! Night modes on phones: the feature code that toggles one, and the BLF keys on that code.

use std::collections::BTreeSet;

use imbl::ordmap::DiffItem;
use tandem_state::config::{NightMode, Resource};
use tandem_state::{Command, State, TenantId};

use crate::context::NodeContext;

/// The new state, and the command that stores it. `None` if the extension may not switch the night mode.
pub(super) fn toggle(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    by: &str,
    name: &str,
) -> Option<(bool, Command)> {
    let (state, now) = (ctx.view, ctx.now.cluster);
    let mode = state.find::<NightMode>(tenant, name).filter(|mode| mode.concerns_extension(by))?;
    let (is_active, end) = (!mode.is_active(now), mode.automatic_end(&state.tenant(tenant)?.timezone, now));
    Some((is_active, mode.switched(is_active, end).into_command(state, tenant)))
}

pub(super) fn is_lit(state: &State, tenant: TenantId, name: &str) -> bool {
    state.find::<NightMode>(tenant, name).is_some_and(|mode| mode.is_active(state.time))
}

/// The subscriptions to the former and the present code of each night mode that has changed.
pub(crate) fn changed_subscriptions(before: &State, now: &State) -> Vec<(TenantId, String)> {
    let changed = before.config().night_modes.diff(&now.config().night_modes).flat_map(|item| match item {
        DiffItem::Add(row, mode) | DiffItem::Remove(row, mode) => vec![(row.0, &mode.code)],
        DiffItem::Update { old: (row, old), new: (_, new) } => vec![(row.0, &old.code), (row.0, &new.code)],
    });
    let codes: BTreeSet<(TenantId, &String)> = changed.filter(|(_, code)| !code.is_empty()).collect();
    let subscriptions = codes.into_iter().flat_map(|(tenant, code)| {
        let rows =
            now.config().watches.range((tenant, String::new())..).take_while(move |(row, _)| row.0 == tenant);
        rows.filter(move |(_, subscription)| subscription.code() == *code).map(|(row, _)| row.clone())
    });
    subscriptions.collect()
}

#[cfg(test)]
mod tests {
    use tandem_state::config::{ConfigChange, Subscription};

    use super::*;
    use crate::features::settings::blf_state;
    use crate::fixture;
    use tandem_state::config::SubscriptionFields;

    const ACME: TenantId = TenantId(1);

    fn with_night_mode() -> State {
        let mut state = fixture::state();
        state.common.apply_version = 5;
        let (name, code, auto_off) = ("main".into(), "*281".into(), "07:00".into());
        let mode = NightMode { name, code, auto_off, extensions: vec!["101".into()], ..NightMode::default() };
        let key = |id: &str, code: &str| {
            Subscription::from(SubscriptionFields {
                id: id.into(),
                by: "102".into(),
                of: "102".into(),
                code: code.into(),
                until: tandem_state::ClusterTime(3_600_000),
                ..Default::default()
            })
        };
        let mut changes = vec![ConfigChange::put("acme", mode)];
        changes.extend([key("night", "*281"), key("dnd", "*41")].map(|key| ConfigChange::put("acme", key)));
        fixture::apply(&mut state, 1_000, Command::Configure { changes });
        state
    }

    #[test]
    fn an_allowed_extension_toggles_it_and_every_key_follows() {
        let (mut state, node) = (with_night_mode(), fixture::Node::default());
        assert!(toggle(&node.context(&state, 1_000), ACME, "102", "main").is_none());
        for expected in [true, false] {
            let before = state.clone();
            let (is_active, command) = toggle(&node.context(&state, 1_000), ACME, "101", "main").unwrap();
            fixture::apply(&mut state, 1_000, command);
            assert_eq!((is_active, blf_state(&state, ACME, "102", "*281")), (expected, Some(expected)));
            assert_eq!(state.find::<NightMode>(ACME, "main").unwrap().until.is_some(), expected);
            assert_eq!(changed_subscriptions(&before, &state), [(ACME, "night".to_owned())]);
        }
    }
}
