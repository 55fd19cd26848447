//! The questions that every subject of the state has to answer.

use super::{State, Tables};
use crate::config::{Common, Kind};
use crate::ids::TenantId;
use crate::privacy::Person;

/// A part of the state with private tables. No method has a default, so the compiler puts each question to a new
/// subject. Each table declares the owner of its rows, in [`super::subject_tables`].
pub(crate) trait Subject: Tables {
    /// Updates the rows that depend on a resource. `common` has the change already.
    ///
    /// Of a removed tenant's resources, only the tenant itself is reported. Its stored rows are removed afterwards, so a
    /// subject deals only with its derived tables here, and with other owners' rows.
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>);

    /// The reason why the subject's rows keep a resource from being removed now. It is part of a refusal, so changing
    /// it takes a new state machine version.
    fn removal_blocker(&self, state: &State, owner: TenantId, kind: Kind, key: &str) -> Option<String>;

    /// Removes the rows that name a person, for an erasure.
    fn erase(&mut self, common: &Common, person: &Person);

    /// Moves running durations and deadlines with a step of cluster time. `common.time` is the time after the step.
    /// Records of the past and dates of the calendar stay. Derived tables are rebuilt afterwards.
    fn shift_times(&mut self, common: &Common, by_ms: i64);
}

/// A change to one resource.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ResourceChange<'a> {
    /// A tenant owns itself.
    pub(crate) owner: TenantId,
    pub(crate) kind: Kind,
    pub(crate) key: &'a str,
    pub(crate) effect: Effect,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Effect {
    Created,
    Changed,
    Removed,
}

impl ResourceChange<'_> {
    pub(crate) fn removes(&self, kind: Kind) -> bool {
        self.kind == kind && self.effect == Effect::Removed
    }
}
