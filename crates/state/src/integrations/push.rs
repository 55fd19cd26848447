//! Push notifications (RFC 8599): the provider's push services, and the push bindings of phones that may sleep.
//!
//! A push binding has the same key as the phone's ordinary binding, and stays when that one ends with its connection,
//! its expiry or its node.

mod legacy;
mod service;

use tandem_encoding::Record;

use crate::IntegrationAction;
use crate::apply::ApplyStep;
use crate::bounds::{URI_MAX, USER_AGENT_MAX, check_len, check_non_blank_len, excerpt, truncate};
use crate::command::Command;
use crate::config::{Common, Kind, User};
use crate::ids::{ClusterTime, Revision, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::privacy::Person;
use crate::registrations::bind::check_binding;
use crate::registrations::revocation::check_credentials;
use crate::registrations::{Binding, BindingKey, BindingRow, NewBinding, Registrations, UnbindReason};
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use service::{PushKeys, PushKind, PushService};

subject_tables! {
    /// The replicated tables of push notifications.
    pub struct Push {
        stored {
            /// The phones that a push notification can wake, by the keys of their bindings.
            46 bindings: OrdMap<BindingRow, PushBinding> =>
                Owner::Key(|tenant| (tenant, String::new(), BindingKey::FIRST)),
                Bound::Follows(Share::Extensions),
                Travel::Stays("phones register again");
        }
    }
}

impl Subject for Push {
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>) {
        self.follow_push_service(common, change.kind, change.key);
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, _: i64) {}
}

/// A push binding lasts this long after its last committed REGISTER, because a sleeping phone cannot refresh it.
pub const PUSH_BINDING_MS: u64 = 30 * 24 * 3_600_000;
/// A further push binding of an extension replaces the one that registered least recently.
pub const PUSH_BINDINGS_PER_EXTENSION_MAX: usize = 10;
/// The longest `pn-prid`, in bytes.
pub const PUSH_TOKEN_MAX: usize = 1_536;

/// The address of one phone at a push service.
#[derive(Clone, PartialEq, Eq, Record)]
pub struct PushAddress {
    /// The name of the [`PushService`].
    #[n(1)]
    pub service: String,
    /// The device token, or the URL of a Web Push subscription.
    #[n(2)]
    pub token: String,
    /// Web Push: the subscription's `p256dh` and `auth` in base64url, joined by a dot. Empty if the phone gave none.
    #[n(3)]
    pub keys: String,
}

/// The token stays out of logs.
impl std::fmt::Debug for PushAddress {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PushAddress").field("service", &self.service).finish_non_exhaustive()
    }
}

/// A phone that a push notification can wake.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PushBinding {
    /// The phone's last committed REGISTER, with the expiry of the push binding. Its flow may be gone.
    #[n(1)]
    pub last: Binding,
    #[n(2)]
    pub address: PushAddress,
}

/// A command about a push binding.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum PushAction {
    /// Adds or renews a push binding. The `Bind` of the same REGISTER follows.
    #[n(1)]
    Register(#[n(1)] Box<NewBinding>, #[n(2)] PushAddress),
    /// Removes the push binding with this key, after the phone has unregistered or has switched notifications off.
    #[n(2)]
    Unregister(#[n(1)] TenantId, #[n(2)] String, #[n(3)] BindingKey),
    /// Removes an extension's push bindings with an address that the push service no longer knows.
    #[n(3)]
    Forget(#[n(1)] TenantId, #[n(2)] String, #[n(3)] PushAddress),
}

impl From<PushAction> for Command {
    fn from(action: PushAction) -> Command {
        IntegrationAction::Push(Box::new(action)).into()
    }
}

impl PushBinding {
    fn is_replaced_by(&self, spec: &NewBinding, address: &PushAddress) -> bool {
        self.address == *address && !self.last.spec.key.is_same_phone(&spec.key)
    }

    fn row(&self) -> BindingRow {
        let spec = &self.last.spec;
        (spec.tenant, spec.number.clone(), spec.key.clone())
    }
}

impl Push {
    /// An extension's push bindings that have not expired, in key order.
    pub fn push_bindings_of<'a>(
        &'a self,
        common: &'a Common,
        tenant: TenantId,
        number: &str,
    ) -> impl Iterator<Item = &'a PushBinding> {
        self.stored_push_bindings(tenant, Some(number)).filter(|one| one.last.spec.expires > common.time)
    }

    /// Since when calls can reach an extension: by a binding, a push binding or Teams. `None` if they cannot.
    pub fn reachable_since(
        &self,
        common: &Common,
        registrations: &Registrations,
        tenant: TenantId,
        number: &str,
    ) -> Option<ClusterTime> {
        let asleep = self.push_bindings_of(common, tenant, number).map(|one| &one.last);
        let since =
            registrations.bindings_of(tenant, number).chain(asleep).map(|binding| binding.since).min();
        let is_teams_user = || {
            common.extension(tenant, number).is_some_and(|one| !one.teams_number.is_empty())
                && common.teams_trunks(tenant).next().is_some()
        };
        since.or_else(|| is_teams_user().then(ClusterTime::default))
    }

    /// Checks the tenant's `limits.registrations` for a phone that has no binding. From version 5, a sleeping phone
    /// keeps its place.
    pub(crate) fn check_registration_limit(
        &self,
        common: &Common,
        registrations: &Registrations,
        step: &mut ApplyStep<'_>,
        spec: &NewBinding,
    ) -> Result<(), Refusal> {
        let Some(limit) = common.tenant(spec.tenant).and_then(|tenant| tenant.limits.registrations) else {
            return Ok(());
        };
        let mut used = registrations.count_of(spec.tenant) as usize;
        if !legacy::exempts_sleeping_phones(common) {
            if self
                .push_bindings_of(common, spec.tenant, &spec.number)
                .any(|one| one.last.spec.key == spec.key)
            {
                return Ok(());
            }
            let is_asleep = |one: &&PushBinding| {
                one.last.spec.expires > common.time && !registrations.bindings().contains_key(&one.row())
            };
            used += self.stored_push_bindings(spec.tenant, None).filter(is_asleep).count();
        }
        if used >= limit as usize { Err(step.limit_hit(spec.tenant, "registrations", limit)) } else { Ok(()) }
    }

    fn stored_push_bindings(
        &self,
        tenant: TenantId,
        number: Option<&str>,
    ) -> impl Iterator<Item = &PushBinding> {
        let first = (tenant, number.unwrap_or_default().to_owned(), BindingKey::FIRST);
        let rows = self.bindings.range(first..);
        let rows =
            rows.take_while(move |(row, _)| row.0 == tenant && number.is_none_or(|number| row.1 == number));
        rows.map(|(_, one)| one)
    }

    pub(crate) fn push_action(
        &mut self,
        common: &Common,
        registrations: &mut Registrations,
        step: &mut ApplyStep<'_>,
        action: &PushAction,
    ) -> Outcome {
        match action {
            PushAction::Register(spec, address) => {
                self.register_for_push(common, registrations, step, spec, address)?
            }
            PushAction::Unregister(tenant, number, key) => {
                self.remove_push_bindings(*tenant, Some(number), |one| one.last.spec.key == *key);
            }
            PushAction::Forget(tenant, number, address) => {
                self.remove_push_bindings(*tenant, Some(number), |one| one.address == *address);
            }
        }
        Ok(Reply::Done)
    }

    fn register_for_push(
        &mut self,
        common: &Common,
        registrations: &mut Registrations,
        step: &mut ApplyStep<'_>,
        spec: &NewBinding,
        address: &PushAddress,
    ) -> Result<(), Refusal> {
        check_push_binding(common, spec, address)?;
        let row = (spec.tenant, spec.number.clone(), spec.key.clone());
        let has_place = registrations.bindings().contains_key(&row)
            || self
                .push_bindings_of(common, spec.tenant, &spec.number)
                .any(|one| one.is_replaced_by(spec, address));
        if !legacy::exempts_sleeping_phones(common) && !has_place {
            self.check_registration_limit(common, registrations, step, spec)?;
        }
        self.drop_former_contacts(registrations, step, spec, address);
        let since = self.bindings.remove(&row).map_or(step.now, |former| former.last.since);
        self.make_room_for_push_binding(spec);
        let user_agent = truncate(&spec.user_agent, USER_AGENT_MAX).to_owned();
        let spec = NewBinding { user_agent, expires: step.now.plus_ms(PUSH_BINDING_MS), ..spec.clone() };
        let last = Binding { spec, revision: Revision(step.position), since };
        self.bindings.insert(row, PushBinding { last, address: address.clone() });
        Ok(())
    }

    /// A phone without an instance ID wakes up with a new Contact. Its token shows that the earlier one is obsolete.
    fn drop_former_contacts(
        &mut self,
        registrations: &mut Registrations,
        step: &mut ApplyStep<'_>,
        spec: &NewBinding,
        address: &PushAddress,
    ) {
        let is_former = |one: &PushBinding| one.is_replaced_by(spec, address);
        for row in self.remove_push_bindings(spec.tenant, Some(&spec.number), is_former) {
            registrations.drop_binding(step, &row, UnbindReason::Unregistered);
        }
    }

    fn make_room_for_push_binding(&mut self, spec: &NewBinding) {
        let own = || self.stored_push_bindings(spec.tenant, Some(&spec.number));
        let oldest = own().min_by_key(|one| one.last.revision).map(PushBinding::row);
        if let Some(row) = oldest.filter(|_| own().count() >= PUSH_BINDINGS_PER_EXTENSION_MAX) {
            self.bindings.remove(&row);
        }
    }

    /// Takes a tenant's push bindings with valid credentials from an earlier state.
    pub(crate) fn copy_push_bindings(
        &mut self,
        from: &Push,
        tenant: TenantId,
        is_valid: impl Fn(&NewBinding) -> bool,
    ) {
        let valid = from.stored_push_bindings(tenant, None).filter(|one| is_valid(&one.last.spec));
        self.bindings.extend(valid.map(|one| (one.row(), one.clone())));
    }

    /// Removes the matching push bindings of a tenant, or of one of its extensions, and returns their rows.
    pub(crate) fn remove_push_bindings(
        &mut self,
        tenant: TenantId,
        number: Option<&str>,
        matches: impl Fn(&PushBinding) -> bool,
    ) -> Vec<BindingRow> {
        let found = self.stored_push_bindings(tenant, number).filter(|one| matches(one));
        let rows: Vec<BindingRow> = found.map(PushBinding::row).collect();
        rows.iter().for_each(|row| drop(self.bindings.remove(row)));
        rows
    }

    /// Removes the Web Push bindings of a user's extension before the user's sessions end, so that the user's browsers
    /// learn of no more callers. Another user's browser gets its push binding back with its next REGISTER.
    pub(crate) fn forget_browsers(&mut self, common: &Common, owner: TenantId, kind: Kind, key: &str) {
        let Some(user) = common.find::<User>(owner, key).filter(|_| kind == Kind::User) else { return };
        let home = user.tenant.as_deref().and_then(|name| common.tenant_by_name(name));
        let tenant = home.map_or(owner, |(id, _)| id);
        let Some(number) = user.extension.clone() else { return };
        let web =
            common.all_of::<PushService>(TenantId::PROVIDER).filter(|one| one.kind == PushKind::Webpush);
        let names: Vec<String> = web.map(|service| service.name.clone()).collect();
        self.remove_push_bindings(tenant, Some(&number), |one| names.contains(&one.address.service));
    }

    /// Removes the push bindings of a push service that was removed.
    pub(crate) fn follow_push_service(&mut self, common: &Common, kind: Kind, name: &str) {
        if kind != Kind::PushService || common.find::<PushService>(TenantId::PROVIDER, name).is_some() {
            return;
        }
        let found = self.bindings.values().filter(|one| one.address.service == name);
        let rows: Vec<BindingRow> = found.map(PushBinding::row).collect();
        rows.iter().for_each(|row| drop(self.bindings.remove(row)));
    }
}

fn check_push_binding(common: &Common, spec: &NewBinding, address: &PushAddress) -> Result<(), Refusal> {
    check_binding(spec)?;
    check_non_blank_len("push.token", &address.token, PUSH_TOKEN_MAX)?;
    check_len("push.keys", &address.keys, URI_MAX)?;
    common.check_extension_exists(spec.tenant, &spec.number)?;
    check_credentials(common, spec)?;
    let service = common.find::<PushService>(TenantId::PROVIDER, &address.service);
    service.map(drop).ok_or_else(|| Refusal::NoSuch(format!("push service {}", excerpt(&address.service))))
}

#[cfg(test)]
mod tests;
