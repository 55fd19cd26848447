//! Ring groups and on-call rotas: who is logged out of a group, and whose turn is next.

pub(crate) mod group;
pub(crate) mod rota;
#[cfg(test)]
mod tests;
mod turns;

use std::collections::BTreeSet;

use tandem_callflow::{RingTurn, TurnRequest, reason};
use tandem_encoding::Record;

use crate::bounds::{excerpt, invalid};
use crate::calls::ROTA_TARGET;
use crate::config::{Common, Kind, Reference, RingGroup, RingStrategy, Rota};
use crate::ids::TenantId;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

subject_tables! {
    /// The runtime state of ring groups. It is no configuration, so an apply file leaves it alone.
    pub struct RingGroups {
        stored {
            /// The groups that a member is logged out of, by tenant and member.
            57 logouts: OrdMap<(TenantId, String), BTreeSet<String>> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Follows(Share::RingGroups),
                Travel::ArchiveAndTrash(Restore::Backup);
            /// The number of turns that a rotating group has passed, by tenant and name.
            58 rotations: OrdMap<(TenantId, String), u64> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Follows(Share::RingGroups),
                Travel::ArchiveAndTrash(Restore::Backup);
        }
    }
}

/// A change to a tenant's ring groups.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum RingGroupAction {
    /// Logs a member in to these groups, or out of them.
    #[n(1)]
    SetLogin {
        #[n(1)]
        groups: Vec<String>,
        #[n(2)]
        member: String,
        #[n(3)]
        is_logged_in: bool,
    },
    /// Advances a group's rotation. It never goes back, so the order of two such commands does not matter.
    #[n(2)]
    Rotate {
        #[n(1)]
        group: String,
        #[n(2)]
        to: u64,
    },
}

impl Subject for RingGroups {
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>) {
        if change.kind != Kind::RingGroup {
            return;
        }
        let (tenant, group) = (change.owner, common.find::<RingGroup>(change.owner, change.key));
        if group.is_none() {
            self.rotations.remove(&(tenant, change.key.to_owned()));
        }
        let rows = self.logouts.range((tenant, String::new())..).take_while(|((of, _), _)| *of == tenant);
        let former: Vec<String> = rows
            .filter(|(_, groups)| groups.contains(change.key))
            .map(|((_, member), _)| member.clone())
            .filter(|member| group.is_none_or(|group| !group.has_member(member)))
            .collect();
        for member in former {
            self.set_login(tenant, change.key, &member, true);
        }
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, _: i64) {}
}

impl RingGroups {
    pub fn is_logged_in(&self, tenant: TenantId, group: &str, member: &str) -> bool {
        self.logouts.get(&(tenant, member.to_owned())).is_none_or(|groups| !groups.contains(group))
    }

    /// The members that ring next for a call. A group that has been deleted has none.
    pub fn next_turn(&self, common: &Common, tenant: TenantId, request: &TurnRequest) -> RingTurn {
        let rota = request.group.strip_prefix(ROTA_TARGET).and_then(|name| common.find::<Rota>(tenant, name));
        if let Some(rota) = rota {
            return turns::next(&rota.group_now(common, tenant), request, 0, &|_| true);
        }
        let Some(group) = common.find::<RingGroup>(tenant, &request.group) else {
            return RingTurn::default();
        };
        let rotation = self.rotations.get(&(tenant, group.name.clone())).copied().unwrap_or_default();
        turns::next(group, request, rotation, &|member| self.is_logged_in(tenant, &group.name, member))
    }

    pub(crate) fn apply(&mut self, common: &Common, tenant: TenantId, action: &RingGroupAction) -> Outcome {
        let find = |name: &str| {
            let group = common.find::<RingGroup>(tenant, name);
            group.ok_or_else(|| Refusal::NoSuch(format!("ring group {}", excerpt(name))))
        };
        match action {
            RingGroupAction::SetLogin { groups, member, is_logged_in } => {
                for name in groups {
                    if !find(name)?.has_member(member) {
                        return Err(invalid(
                            "member",
                            reason!(UnknownReference as not_a_member, "is not a member of {name}"),
                        ));
                    }
                }
                groups.iter().for_each(|name| self.set_login(tenant, name, member, *is_logged_in));
            }
            RingGroupAction::Rotate { group, to } => {
                let rotation = self.rotations.entry((tenant, find(group)?.name.clone())).or_default();
                *rotation = (*rotation).max(*to);
            }
        }
        Ok(Reply::Done)
    }

    fn set_login(&mut self, tenant: TenantId, group: &str, member: &str, is_logged_in: bool) {
        let key = (tenant, member.to_owned());
        let mut groups = self.logouts.remove(&key).unwrap_or_default();
        groups.retain(|other| other != group);
        groups.extend((!is_logged_in).then(|| group.to_owned()));
        if !groups.is_empty() {
            self.logouts.insert(key, groups);
        }
    }
}

impl RingGroupAction {
    /// The action that lets the next call of a rotating group start after this turn.
    pub fn after_turn(
        common: &Common,
        tenant: TenantId,
        name: &str,
        turn: &RingTurn,
    ) -> Option<RingGroupAction> {
        let rotates = common.find::<RingGroup>(tenant, name)?.strategy == RingStrategy::Rotating;
        let to = turn.cursor.first.saturating_add(turn.cursor.passed);
        (rotates && !turn.to.is_empty()).then(|| RingGroupAction::Rotate { group: name.to_owned(), to })
    }
}

/// The groups of which this extension is a member.
pub fn groups_of<'a>(common: &'a Common, tenant: TenantId, extension: &str) -> Vec<&'a RingGroup> {
    let own = Reference { kind: Kind::Extension, key: extension.to_owned() };
    let names = common.referring_to(tenant, &own).filter(|by| by.kind == Kind::RingGroup);
    let groups = names.filter_map(|by| common.find::<RingGroup>(tenant, &by.key));
    groups.filter(|group| group.has_member(extension)).collect()
}
