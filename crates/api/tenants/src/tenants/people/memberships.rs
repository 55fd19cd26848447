//! Adds new people to ring groups and queues. A column of departments can have the same header, so an unknown name
//! gets a note, and is no fault.

use std::collections::BTreeMap;

use tandem_api_core::views::tenants::people::{AddedPersonView, NewPerson};
use tandem_state::bounds::{DISPLAY_NAME_MAX, truncate};
use tandem_state::config::{ConfigChange, Queue, QueueAgent, RingGroup, RingGroupMember};
use tandem_state::names::fold;
use tandem_state::{State, TenantId, message};

/// The groups and queues that have gained a member, by name.
#[derive(Debug, Default)]
pub(super) struct Memberships {
    groups: BTreeMap<String, RingGroup>,
    queues: BTreeMap<String, Queue>,
}

impl Memberships {
    pub(super) fn add(
        &mut self,
        view: &State,
        tenant: TenantId,
        person: &NewPerson,
        added: &mut AddedPersonView,
    ) {
        let number = &added.extension.clone();
        let is_named =
            |names: [&str; 2], written: &str| !written.is_empty() && names.map(fold).contains(&fold(written));
        for written in &person.groups {
            let Some(stored) = view
                .all_of::<RingGroup>(tenant)
                .find(|one| is_named([&one.name, &one.display_name], written))
            else {
                added.note(message!(
                    not_joined(name = truncate(written, DISPLAY_NAME_MAX)),
                    "does not join {name}, which is no ring group"
                ));
                continue;
            };
            let group = self.groups.entry(stored.name.clone()).or_insert_with(|| stored.clone());
            if group.members.iter().all(|member| member.to != *number) {
                group.members.push(RingGroupMember { to: number.clone(), ..RingGroupMember::default() });
                added.note(message!(joins(name = written), "joins the ring group {written}"));
            }
        }
        for written in &person.queues {
            let Some(stored) =
                view.all_of::<Queue>(tenant).find(|one| is_named([&one.name, one.label()], written))
            else {
                added.note(message!(
                    not_joined(name = truncate(written, DISPLAY_NAME_MAX)),
                    "does not join {name}, which is no queue"
                ));
                continue;
            };
            let queue = self.queues.entry(stored.name.clone()).or_insert_with(|| stored.clone());
            if !queue.has_agent(number) {
                queue.agents.push(QueueAgent { extension: number.clone(), ..QueueAgent::default() });
                added.note(message!(joins(name = written), "joins the queue {written}"));
            }
        }
    }

    pub(super) fn changes(self, tenant: &str) -> impl Iterator<Item = ConfigChange> {
        let groups = self.groups.into_values().map(move |group| ConfigChange::put(tenant, group));
        groups.chain(self.queues.into_values().map(move |queue| ConfigChange::put(tenant, queue)))
    }
}
