//! Tells users about references: all those that block a removal, and those that a change leaves without a target.
//!
//! `apply` uses none of this, so these texts are not replicated and may change.

use std::borrow::Borrow;
use std::collections::BTreeSet;

use tandem_callflow::{Message, Reason, message, reason};

use super::changes::draft_change;
use super::mentions::{self, Expected, Mention, Target};
use crate::bounds::excerpt;
use crate::config::*;
use crate::emergency::setup;
use crate::ids::TenantId;
use crate::logins::collisions::{Claims, joined};
use crate::outcome::Refusal;
use crate::tables::State;
use crate::tenants::feature_codes;
use crate::tenants::phone_transport::PhoneTransport;

/// How the stored refusals begin that name only some of the references to a resource.
const INCOMPLETE: [&str; 3] = ["is referred to by ", "is the reseller of ", "is that of reseller "];

/// Reports on the references in a state.
#[derive(Debug, Clone, Copy)]
pub struct ReferenceReport<'a> {
    pub state: &'a State,
    /// Whether the reader may learn of the provider's users.
    pub is_for_operator: bool,
}

impl<'a> ReferenceReport<'a> {
    /// The state that the changes would produce. A refused removal names every reference to the resource, and
    /// a refused claim every value that is taken.
    pub fn preview(self, changes: impl Iterator<Item = impl Borrow<ConfigChange>>) -> Result<State, Refusal> {
        let (mut draft, mut affected) = (self.state.clone(), BTreeSet::<String>::new());
        let (mut claims, mut taken) = (Claims::default(), Vec::new());
        for change in changes {
            let change: &ConfigChange = change.borrow();
            affected.extend(setup::affected_tenant(change).map(str::to_owned));
            claims.note(change);
            match draft_change(&mut draft, change) {
                Ok(()) => {}
                Err(refusal @ Refusal::Taken { .. }) => {
                    taken.push(refusal);
                    put_without_domain(&mut draft, change);
                }
                // This may only follow from a change that was left out.
                Err(_) if !taken.is_empty() => {}
                Err(refusal) => {
                    let report = ReferenceReport { state: &draft, is_for_operator: self.is_for_operator };
                    return Err(report.completed(change, refusal));
                }
            }
        }
        if let Some(refusal) = joined(taken.into_iter().chain(claims.collisions(&draft.common))) {
            return Err(refusal);
        }
        affected.iter().try_for_each(|tenant| setup::check_references(self.state, &draft, tenant))?;
        Ok(draft)
    }

    /// The warnings about the changes that turned `before` into this state.
    pub fn warnings(
        self,
        before: &State,
        changes: impl Iterator<Item = impl Borrow<ConfigChange>>,
    ) -> Vec<Message> {
        let (mut warnings, mut renumbered, mut numbered) = (Vec::new(), BTreeSet::new(), BTreeSet::new());
        for change in changes {
            let change: &ConfigChange = change.borrow();
            match change {
                ConfigChange::Put { resource: AnyResource::Tenant(tenant), .. } => {
                    renumbered.insert(tenant.name.clone());
                    let unserved = PhoneTransport::warning(tenant.phone_transport, self.state);
                    warnings
                        .extend(unserved.map(|one| {
                            one.between(&format!("tenant {} phone_transport: ", tenant.name), "")
                        }));
                }
                ConfigChange::Put { tenant, resource } => {
                    warnings.extend(self.of_put(before, tenant, resource));
                    if matches!(resource, AnyResource::Extension(_) | AnyResource::Number(_)) {
                        numbered.insert(tenant.clone());
                    }
                }
                ConfigChange::Remove { tenant, kind, key } => {
                    let removed = Reference { kind: *kind, key: key.clone() };
                    warnings.extend(cancelled_calls((before, self.state), tenant, &removed));
                    if matches!(
                        kind,
                        Kind::Extension
                            | Kind::SharedMailbox
                            | Kind::Number
                            | Kind::Callflow
                            | Kind::RingGroup
                            | Kind::Rota
                            | Kind::Queue
                            | Kind::Conference
                    ) {
                        renumbered.insert(tenant.clone());
                    }
                }
            }
        }
        for (tenant, _) in numbered.union(&renumbered).filter_map(|name| self.state.tenant_by_name(name)) {
            let known = feature_codes::warnings(before, tenant);
            warnings.extend(
                feature_codes::warnings(self.state, tenant).into_iter().filter(|one| !known.contains(one)),
            );
            let known = setup::clashes(before, tenant);
            warnings
                .extend(setup::clashes(self.state, tenant).into_iter().filter(|one| !known.contains(one)));
        }
        warnings.extend(renumbered.iter().flat_map(|tenant| self.of_new_numbering(before, tenant)));
        warnings.sort_by(|one, other| one.text.cmp(&other.text));
        warnings.dedup();
        warnings
    }

    /// A warning for each number in the tenant's resources that leads nowhere.
    pub fn dangling(self, tenant: TenantId) -> Vec<Message> {
        let all = self.mentions_in(tenant).into_iter();
        let nowhere = all.filter_map(|mention| self.warning(self.state, tenant, &mention));
        let state = self.state;
        let groups = state.all_of::<RingGroup>(tenant).flat_map(|group| group.warnings(state, tenant));
        let rotas = state.all_of::<Rota>(tenant).filter_map(|rota| rota.warning(state, tenant));
        let rooms = state.all_of::<Conference>(tenant).filter_map(|room| room.warning(state, tenant));
        nowhere
            .chain(groups)
            .chain(rotas)
            .chain(rooms)
            .chain(feature_codes::warnings(self.state, tenant))
            .collect()
    }

    fn of_put(self, before: &State, owner: &str, resource: &AnyResource) -> Vec<Message> {
        let name = match resource {
            AnyResource::User(user) => user.tenant.as_deref().unwrap_or(owner),
            _ => owner,
        };
        let Some((tenant, _)) = self.state.tenant_by_name(name) else { return Vec::new() };
        if let AnyResource::HolidayList(list) = resource {
            return Vec::from_iter(list.warning(self.state, tenant));
        }
        let own = match resource {
            AnyResource::RingGroup(group) => group.warnings(self.state, tenant),
            AnyResource::Rota(rota) => Vec::from_iter(rota.warning(self.state, tenant)),
            AnyResource::Conference(room) => Vec::from_iter(room.warning(self.state, tenant)),
            AnyResource::Device(device) => device.warnings(self.state),
            _ => Vec::new(),
        };
        let written = mentions::of_resource(resource).into_iter();
        written.filter_map(|mention| self.warning(before, tenant, &mention)).chain(own).collect()
    }

    /// The warnings about stored mentions, after the tenant has lost numbers or changed its dial rules.
    fn of_new_numbering(self, before: &State, name: &str) -> Vec<Message> {
        let Some((tenant, _)) = self.state.tenant_by_name(name) else { return Vec::new() };
        let all = self.mentions_in(tenant).into_iter();
        let had_target = all.filter(|mention| mention.target(before, tenant) != Target::Nowhere);
        had_target.filter_map(|mention| self.warning(before, tenant, &mention)).collect()
    }

    fn warning(self, before: &State, tenant: TenantId, mention: &Mention<'_>) -> Option<Message> {
        let number = excerpt(mention.number);
        let fault = match (mention.target(before, tenant), mention.target(self.state, tenant)) {
            (Target::Own(gone), Target::Other | Target::Nowhere) if !self.state.has(tenant, &gone) => {
                message!(
                    names_deleted(kind = gone.kind.noun(), name = gone.key),
                    "{kind} {name}, which this change deletes"
                )
            }
            (_, Target::Nowhere) if matches!(mention.expected, Expected::Named(_)) => {
                message!(unknown_number(number), "{number}, which does not exist")
            }
            (_, Target::Nowhere) if mention.expected == Expected::Extension => {
                message!(not_an_extension(number), "{number}, which is not an extension")
            }
            (_, Target::Nowhere) => {
                message!(
                    unknown_number(number),
                    "{number}, which is not an extension, a number of the tenant or a PSTN number"
                )
            }
            (_, Target::Own(_) | Target::Other) => return None,
        };
        let Mention { kind, key, field, .. } = mention;
        let owner = if *kind == Kind::User { String::new() } else { self.state.tenant_name(tenant) };
        Some(fault.with("setting", field).between(&format!("{field} names "), "").about(
            kind.noun(),
            &owner,
            key,
        ))
    }

    fn mentions_in(self, tenant: TenantId) -> Vec<Mention<'a>> {
        let users = self.provider_users(tenant).into_iter().flat_map(mentions::of_user);
        mentions::of_tenant(self.state, tenant).chain(users).collect()
    }

    /// The provider's users that name this tenant.
    fn provider_users(self, tenant: TenantId) -> Vec<&'a User> {
        let name = self.state.tenant_name(tenant);
        let users = self.state.all_of::<User>(TenantId::PROVIDER);
        users.filter(|user| self.is_for_operator && user.tenant.as_ref() == Some(&name)).collect()
    }

    /// Replaces the list of references in a refused removal with the complete one.
    fn completed(self, change: &ConfigChange, refusal: Refusal) -> Refusal {
        let ConfigChange::Remove { tenant, kind, key } = change else { return refusal };
        let Ok(owner) = self.state.owner(if *kind == Kind::Tenant { key } else { tenant }) else {
            return refusal;
        };
        match refusal {
            Refusal::Invalid { field, why } if INCOMPLETE.iter().any(|start| why.starts_with(*start)) => {
                let why = match kind {
                    Kind::Tenant => self.references_to_tenant(owner, key),
                    _ => self.references_to(owner, &Reference { kind: *kind, key: key.clone() }),
                };
                Refusal::Invalid { field, why }
            }
            other => other,
        }
    }

    fn references_to_tenant(self, id: TenantId, name: &str) -> Reason {
        let resold =
            self.state.resold_by(name).map(|(_, tenant)| ("tenant", tenant.name.as_str(), "reseller"));
        let users = self.provider_users(id).into_iter().map(|user| ("user", user.email.as_str(), "tenant"));
        let (by, names): (Vec<_>, Vec<String>) = resold
            .chain(users)
            .map(|(noun, key, field)| ((noun, key), format!("{noun} {key} ({field})")))
            .unzip();
        reason!(InUse as referred_to(by), "is referred to by {}", names.join(", "))
    }

    fn references_to(self, owner: TenantId, resource: &Reference) -> Reason {
        let name = |by: &Reference| format!("{} {}", by.kind.noun(), by.key);
        let referrers = || self.state.referring_to(owner, resource);
        let blocking = || referrers().filter(|by| !by.kind.cascades());
        let mut others: Vec<String> =
            referrers().filter(|by| by.kind == Kind::ScheduledCall).map(name).collect();
        let own = Target::Own(resource.clone());
        let found = self.mentions_in(owner).into_iter().filter(|one| one.target(self.state, owner) == own);
        others.extend(found.map(|one| format!("{} {} ({})", one.kind.noun(), one.key, one.field)));
        let more = if others.is_empty() {
            String::new()
        } else {
            format!("; it is also named by {}", others.join(", "))
        };
        let by: Vec<_> = blocking().map(|by| (by.kind.noun(), &by.key)).collect();
        let names: Vec<String> = blocking().map(name).collect();
        reason!(InUse as referred_to(by), "is referred to by {}{more}", names.join(", "))
    }
}

/// Drafts a tenant whose domain is taken, so that the collisions of its resources show too.
fn put_without_domain(draft: &mut State, change: &ConfigChange) {
    if let ConfigChange::Put { resource: AnyResource::Tenant(tenant), .. } = change {
        let domain = format!("{}.invalid", tenant.name);
        let _ = draft_change(draft, &ConfigChange::tenant(Tenant { domain, ..tenant.clone() }));
    }
}

/// A warning for each scheduled call that is deleted with a resource.
fn cancelled_calls((before, after): (&State, &State), tenant: &str, removed: &Reference) -> Vec<Message> {
    let Some((id, _)) = before.tenant_by_name(tenant) else { return Vec::new() };
    let (noun, key) = (removed.kind.noun(), &removed.key);
    let calls =
        before.referring_to(id, removed).filter(|by| by.kind == Kind::ScheduledCall && !after.has(id, by));
    calls
        .map(|call| {
            message!(
                scheduled_call_deleted(name = key),
                "appointment {tenant}/{} is deleted with {noun} {name}",
                call.key
            )
        })
        .collect()
}

#[cfg(test)]
mod tests;
