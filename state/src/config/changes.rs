//! Applies configuration changes. The changes of one command are atomic, and only effective changes are reported.

use crate::apply::{Effect, Step};
use crate::bounds::{CHANGES_MAX, invalid, shown};
use crate::command::{Origin, Principal};
use crate::config::*;
use crate::event::EventKind;
use crate::ids::*;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::registrations::{BindingKey, BindingRow, UnbindReason};
use crate::tables::State;

/// An effective change: the tenant to notify, the verb for the audit log, and the resource's name. `None` for a no-op.
type Change = Option<(TenantId, &'static str, String)>;

/// The owner whose event subscribers are notified of a change. A tenant is not notified of changes to tokens.
fn told<T: Resource>(owner: TenantId) -> TenantId {
    if T::IS_OF_PROVIDER { TenantId::PROVIDER } else { owner }
}

/// How many referring resources a refused removal names.
const REFERRING_SHOWN: usize = 5;
/// The state machine version from which the refusal of a dangling reference names the referring resource. Outcomes are
/// replicated state, so their text must be the same on all nodes.
const NAMED_SINCE: u16 = 2;

macro_rules! by_kind {
    ($($number:tt $list:ident $type:ident,)*) => {
        impl State {
            fn put_any(
                &mut self,
                step: &mut Step<'_>,
                tenant: &str,
                asked: &AnyResource,
            ) -> Result<Change, Refusal> {
                match asked {
                    $(AnyResource::$type(asked) => self.put_one(step, tenant, asked),)*
                }
            }

            fn remove_any(
                &mut self,
                step: &mut Step<'_>,
                tenant: &str,
                kind: Kind,
                key: &str,
            ) -> Result<Change, Refusal> {
                match kind {
                    $(Kind::$type => self.remove_one::<$type>(step, tenant, key),)*
                }
            }

            fn remove_all_of(&mut self, tenant: TenantId) {
                $(
                    let keys: Vec<String> =
                        self.all_of::<$type>(tenant).map(|one| one.key().to_owned()).collect();
                    keys.iter().for_each(|key| drop(self.take_resource::<$type>(tenant, key)));
                )*
            }
        }
    };
}

crate::for_each_resource!(by_kind);

impl State {
    pub(crate) fn configure(&mut self, step: &mut Step<'_>, changes: &[ConfigChange]) -> Outcome {
        if changes.len() > CHANGES_MAX {
            return Err(invalid("changes", format!("are more than {CHANGES_MAX}")));
        }
        let before = self.clone();
        let outcome = self.change_all(step, changes.iter());
        if outcome.is_err() {
            *self = before;
            step.effects.clear();
        }
        outcome
    }

    /// Dry run of [`Command::Configure`](crate::Command::Configure), without its limit on the number of changes.
    pub fn check_changes<'a>(&self, changes: impl Iterator<Item = &'a ConfigChange>) -> Result<(), Refusal> {
        let origin = Origin { node: NodeId(0), incarnation: Incarnation(0), seq: 0, low_water: 0 };
        let (principal, position, now) = (&Principal::Node(origin.node), self.position, self.time);
        let mut step = Step { origin: &origin, principal, position, now, effects: Vec::new() };
        self.clone().change_all(&mut step, changes).map(drop)
    }

    fn change_all<'a>(
        &mut self,
        step: &mut Step<'_>,
        changes: impl Iterator<Item = &'a ConfigChange>,
    ) -> Outcome {
        let (mut names, mut touched) = (Vec::new(), Vec::new());
        for change in changes {
            let Some((tenant, verb, name)) = self.change_one(step, change)? else { continue };
            step.effects.push(Effect::Audit(format!("{verb} {name}")));
            names.push(name);
            touched.push(tenant);
        }
        let mut told = std::collections::BTreeSet::new();
        for id in touched {
            self.serve_queues(step, id);
            if let Some(tenant) = self.tenant(id)
                && told.insert(id)
            {
                step.event(Some(id), EventKind::TenantChanged(tenant.name.clone()));
            }
        }
        Ok(Reply::Configured(names))
    }

    fn change_one(&mut self, step: &mut Step<'_>, change: &ConfigChange) -> Result<Change, Refusal> {
        match change {
            ConfigChange::Put { tenant, resource } => self.put_any(step, tenant, resource),
            ConfigChange::Remove { tenant, kind, key } => self.remove_any(step, tenant, *kind, key),
        }
    }

    /// Resolves a tenant's name to its ID. An empty name is the provider.
    fn owner(&self, tenant: &str) -> Result<TenantId, Refusal> {
        let known =
            if tenant.is_empty() { Some(&TenantId::PROVIDER) } else { self.tenants.by_name.get(tenant) };
        known.copied().ok_or_else(|| Refusal::NoTenant(shown(tenant)))
    }

    fn new_tenant(&mut self) -> Result<TenantId, Refusal> {
        let next = self.tenants.last_id.0.checked_add(1).ok_or_else(|| invalid("tenants", "ids ran out"))?;
        self.tenants.last_id = TenantId(next);
        Ok(self.tenants.last_id)
    }

    fn put_one<T: Listed>(
        &mut self,
        step: &mut Step<'_>,
        tenant: &str,
        asked: &T,
    ) -> Result<Change, Refusal> {
        let name = named::<T>(tenant, asked.key());
        asked.check().map_err(|Unfit { field, why }| invalid(format!("{name} {field}"), why))?;
        let known = self.owner(if T::IS_TENANT { asked.key() } else { tenant });
        if let Some(claim) = asked.claim()
            && let Some((owner, key)) = self.index.claims.get(&(T::KIND, claim.to_owned()))
            && (known.as_ref() != Ok(owner) || key != asked.key())
        {
            return Err(Refusal::Taken {
                what: format!("{} {claim}", T::CLAIM),
                owner: self.name_of(*owner),
            });
        }
        let id = if T::IS_TENANT && known.is_err() { self.new_tenant()? } else { known? };
        if id == TenantId::PROVIDER && !T::IS_OF_PROVIDER {
            return Err(Refusal::NoTenant(String::new()));
        }
        let fits = asked.check_owner(id == TenantId::PROVIDER);
        fits.map_err(|Unfit { field, why }| invalid(format!("{name} {field}"), why))?;
        if let Some(Reference { kind, key }) = asked.refers_to().into_iter().find(|to| !self.has(id, to)) {
            let is_own = kind.owner(id) == id && !tenant.is_empty();
            let of = if is_own { format!("{tenant}/") } else { String::new() };
            let missing = format!("{} {of}{}", kind.noun(), shown(&key));
            let by = if self.apply_version < NAMED_SINCE {
                String::new()
            } else {
                format!(", which {name} names")
            };
            return Err(Refusal::NoSuch(missing + &by));
        }
        if let Some(Reference { kind, key }) = asked.excludes().filter(|other| self.has(id, other)) {
            return Err(Refusal::Exists(format!("{} {tenant}/{}", kind.noun(), shown(&key))));
        }
        asked.goes_with(self, id).map_err(|Unfit { field, why }| invalid(format!("{name} {field}"), why))?;
        let former = self.find::<T>(id, asked.key());
        let kept = former.map(|former| {
            let mut kept = asked.clone();
            kept.keeps(former);
            kept
        });
        let asked = kept.as_ref().unwrap_or(asked);
        match former {
            Some(former) if former == asked => return Ok(None),
            Some(_) if T::IS_FINAL => return Err(Refusal::Exists(name)),
            None if asked.is_remark() => return Err(Refusal::NoSuch(name)),
            None if T::rows(&self.config).len() >= T::MAX => {
                let limit = u32::try_from(T::MAX).unwrap_or(u32::MAX);
                return Err(Refusal::LimitReached { name: format!("{}s", T::NOUN), limit });
            }
            Some(_) | None => {}
        }
        let former = self.put_resource(id, asked.clone());
        if T::IS_TENANT {
            self.open_account(step, id);
            self.subscribe(step, id);
        }
        if T::KIND == Kind::CdrFeed {
            self.follow_feeds();
        }
        if former.as_ref().is_some_and(|former| former.ends_registrations(Some(asked))) {
            self.drop_bindings(step, id, (!T::IS_TENANT).then_some(asked.key()));
        }
        if former.is_some_and(|former| former.ends_sessions(asked)) {
            let own = Reference { kind: T::KIND, key: asked.key().to_owned() };
            self.remove_along(step, id, tenant, &own, |kind| kind == Kind::Token)?;
        }
        Ok(Some((told::<T>(id), "put", name)))
    }

    fn remove_one<T: Listed>(
        &mut self,
        step: &mut Step<'_>,
        tenant: &str,
        key: &str,
    ) -> Result<Change, Refusal> {
        if T::IS_TENANT {
            return self.remove_tenant(step, key);
        }
        let (id, name) = (self.owner(tenant)?, named::<T>(tenant, key));
        if self.find::<T>(id, key).is_none() {
            return Err(Refusal::NoSuch(name));
        }
        let own = Reference { kind: T::KIND, key: key.to_owned() };
        let by = self.referring_to(id, &own).filter(|by| !by.kind.goes_along()).take(REFERRING_SHOWN);
        let by: Vec<String> = by.map(|by| format!("{} {}", by.kind.noun(), by.key)).collect();
        if !by.is_empty() {
            return Err(invalid(name, format!("is referred to by {}", by.join(", "))));
        }
        self.remove_along(step, id, tenant, &own, |_| true)?;
        if self.take_resource::<T>(id, key).is_some_and(|former| former.ends_registrations(None)) {
            self.drop_bindings(step, id, Some(key));
        }
        match T::KIND {
            Kind::CdrFeed => self.follow_feeds(),
            Kind::Trunk => self.forget_carrier(key),
            Kind::Extension => drop(self.queues.agents.remove(&(id, key.to_owned()))),
            _ => {}
        }
        Ok(Some((told::<T>(id), "remove", name)))
    }

    /// Removes the resources that refer to `of` and whose kind passes the filter.
    fn remove_along(
        &mut self,
        step: &mut Step<'_>,
        id: TenantId,
        tenant: &str,
        of: &Reference,
        goes: impl Fn(Kind) -> bool,
    ) -> Result<(), Refusal> {
        let along: Vec<Reference> = self.referring_to(id, of).filter(|by| goes(by.kind)).cloned().collect();
        along
            .into_iter()
            .try_for_each(|Reference { kind, key }| self.remove_any(step, tenant, kind, &key).map(drop))
    }

    /// Removes a tenant with all its resources.
    fn remove_tenant(&mut self, step: &mut Step<'_>, name: &str) -> Result<Change, Refusal> {
        let id = self.tenants.by_name.get(name).copied().ok_or_else(|| Refusal::NoTenant(shown(name)))?;
        if self.tenants.usage.get(&id).is_some_and(|usage| usage.calls > 0) {
            return Err(Refusal::Busy(format!("tenant {name}")));
        }
        if let Some(why) = self.unsettled(id) {
            return Err(invalid(format!("tenant {name}"), why));
        }
        if let Some((_, sold)) = self.sold_by(name).next() {
            return Err(invalid(format!("tenant {name}"), format!("is the reseller of {}", sold.name)));
        }
        let is_his = |user: &&User| user.tenant.as_deref() == Some(name);
        if let Some(user) = self.all_of::<User>(TenantId::PROVIDER).find(is_his) {
            return Err(invalid(format!("tenant {name}"), format!("is that of reseller {}", user.email)));
        }
        self.drop_bindings(step, id, None);
        self.remove_all_of(id);
        self.queues.agents = self
            .queues
            .agents
            .iter()
            .filter(|((of, _), _)| *of != id)
            .map(|(row, one)| (row.clone(), one.clone()))
            .collect();
        step.event(Some(id), EventKind::TenantRemoved(name.to_owned()));
        Ok(Some((id, "remove", format!("tenant {name}"))))
    }

    fn name_of(&self, owner: TenantId) -> String {
        self.tenant(owner)
            .map_or_else(|| "the provider".to_owned(), |tenant| format!("tenant {}", tenant.name))
    }

    /// Removes the registrations of a tenant, or of one of its extensions.
    fn drop_bindings(&mut self, step: &mut Step<'_>, tenant: TenantId, number: Option<&str>) {
        let first = (tenant, number.unwrap_or_default().to_owned(), BindingKey::Instance(String::new(), 0));
        let here = |row: &BindingRow| row.0 == tenant && number.is_none_or(|number| row.1 == number);
        let rows: Vec<BindingRow> =
            self.registrations.bindings.range(first..).map(|(row, _)| row.clone()).take_while(here).collect();
        for row in rows {
            self.drop_binding(step, &row, UnbindReason::Removed);
        }
    }
}

#[cfg(test)]
mod tests;
