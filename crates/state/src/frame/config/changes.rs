//! Applies configuration changes. The changes of one command are atomic, and only effective changes are reported.

use tandem_callflow::reason;

use super::history::Watched;
use super::holdings::{follow_change, follow_resource, release_holdings};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::{CHANGES_MAX, excerpt, invalid};
use crate::command::{Origin, Principal};
use crate::config::legacy;
use crate::config::*;
use crate::event::EventKind;
use crate::ids::*;
use crate::logins::collisions::Claims;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::push::Push;
use crate::registrations::revocation::Registrant;
use crate::registrations::{BindingKey, BindingRow, Registrations, UnbindReason};
use crate::tables::{Effect, ResourceChange, State};

/// An effective change: the tenant to notify, the verb for the audit log, and the resource's name. `None` for a no-op.
type Change = Option<(TenantId, &'static str, String)>;

/// The owner whose event subscribers are notified of a change. A tenant is not notified of changes to tokens.
fn notified(kind: Kind, owner: TenantId) -> TenantId {
    if kind.info().provider_owned { TenantId::PROVIDER } else { owner }
}

/// Whether a node makes the change for a phone. It is then not audited, and no change of its tenant.
fn is_runtime_data(common: &Common, step: &ApplyStep<'_>, change: &ConfigChange) -> bool {
    let kind = match change {
        ConfigChange::Put { resource, .. } => resource.erased().kind(),
        ConfigChange::Remove { kind, .. } => *kind,
    };
    kind == Kind::Subscription
        && matches!(step.principal, Principal::Node(_))
        && !crate::registrations::legacy::treats_subscriptions_as_config(common)
}

/// Whether a node stores what a call has left, what a calendar says, or what is on its way to a phone or a mail server.
/// No user has ordered that, so it is not audited. Programs still learn of it by `tenant.changed`.
fn is_result_of_traffic(common: &Common, step: &ApplyStep<'_>, change: &ConfigChange) -> bool {
    let is_result = match change {
        ConfigChange::Put { resource: AnyResource::Object(file), .. } => !file.text.is_empty(),
        ConfigChange::Put { tenant, resource: AnyResource::Extension(new) } => {
            let old = common.tenant_by_name(tenant).and_then(|(id, _)| common.extension(id, &new.number));
            old.is_some_and(|old| old.differs_only_by_calendar(new))
        }
        ConfigChange::Put { resource, .. } => {
            matches!(
                resource.erased().kind(),
                Kind::Recording | Kind::VoicemailMessage | Kind::Mail | Kind::InstantMessage
            )
        }
        ConfigChange::Remove { kind, .. } => matches!(kind, Kind::Mail | Kind::InstantMessage),
    };
    is_result && matches!(step.principal, Principal::Node(_)) && !legacy::audits_traffic(common)
}

/// How many referring resources a refused removal names.
const REFERRERS_SHOWN: usize = 5;
/// An unknown extension of this length in a ring group is probably a PSTN number in national form.
const PSTN_DIGITS_MIN: usize = 7;

impl State {
    pub(crate) fn configure(&mut self, step: &mut ApplyStep<'_>, changes: &[ConfigChange]) -> Outcome {
        if changes.len() > CHANGES_MAX {
            return Err(invalid(
                "changes",
                reason!(BadList as at_most(most = CHANGES_MAX), "are more than {CHANGES_MAX}"),
            ));
        }
        let before = self.clone();
        let outcome = self.change_all(step, changes.iter());
        if let Err(refusal) = &outcome {
            *self = before;
            step.effects.retain(|effect| crate::shares::is_event_of(&self.common, refusal, effect));
        } else {
            self.trash.keep_deleted(&before, &self.common, Some(step.principal), changes);
        }
        outcome
    }

    /// Dry run of [`Command::Configure`](crate::Command::Configure), without its limit on the number of changes.
    pub fn check_changes<'a>(&self, changes: impl Iterator<Item = &'a ConfigChange>) -> Result<(), Refusal> {
        let (mut draft, mut claims) = (self.clone(), Claims::default());
        for change in changes {
            draft_change(&mut draft, change)?;
            claims.note(change);
        }
        claims.check(&draft.common)
    }

    pub(crate) fn change_all<'a>(
        &mut self,
        step: &mut ApplyStep<'_>,
        changes: impl Iterator<Item = &'a ConfigChange>,
    ) -> Outcome {
        let (mut names, mut touched, mut has_resale_prices) = (Vec::new(), Vec::new(), false);
        let (mut billed, mut claims) = (std::collections::BTreeSet::new(), Claims::default());
        let mut has_shared_terms = false;
        for change in changes {
            let (before, is_audited) =
                (self.before_change(change), !is_result_of_traffic(&self.common, step, change));
            let watched = Watched::of(&self.common, change);
            let Some((tenant, verb, name)) = change_one(self, step, change)? else { continue };
            follow_change(self, step, tenant, before, &mut billed);
            has_resale_prices |=
                matches!(change, ConfigChange::Put { resource: AnyResource::ResalePrice(_), .. });
            has_shared_terms |= matches!(
                change,
                ConfigChange::Put { resource: AnyResource::Plan(_) | AnyResource::TaxRule(_), .. }
                    | ConfigChange::Remove { kind: Kind::TaxRule, .. }
            );
            if !is_runtime_data(&self.common, step, change) {
                if is_audited {
                    step.effects.extend(watched.and_then(|one| one.finish(&self.common, step.principal)));
                    step.effects.push(Publication::Audit(format!("{verb} {name}")));
                }
                touched.push(tenant);
            }
            names.push(name);
            claims.note(change);
        }
        claims.check(&self.common)?;
        if has_resale_prices {
            touched.iter().for_each(|tenant| self.billing.reprice_new_plans(&self.common, *tenant, step.now));
        }
        billed.into_iter().for_each(|tenant| self.billing.sync_meters(&self.common, &self.commerce, tenant));
        if has_shared_terms {
            self.billing.follow_shared_terms(&self.common);
        }
        let mut notified = std::collections::BTreeSet::new();
        for id in touched {
            self.distribute_calls(step, id);
            crate::queues::presence::follow_settings(self, id);
            if let Some(tenant) = self.tenant(id)
                && notified.insert(id)
            {
                step.event(Some(id), EventKind::TenantChanged(tenant.name.clone()));
            }
        }
        Ok(Reply::Configured(names))
    }
}

impl Common {
    /// Resolves a tenant's name to its ID. An empty name is the provider.
    pub(super) fn owner(&self, tenant: &str) -> Result<TenantId, Refusal> {
        let known =
            if tenant.is_empty() { Some(&TenantId::PROVIDER) } else { self.index.by_name.get(tenant) };
        known.copied().ok_or_else(|| Refusal::NoTenant(excerpt(tenant)))
    }

    fn remove_all_of(&mut self, tenant: TenantId) {
        for &kind in Kind::ALL {
            let all: Vec<_> = self.config.owned_by(kind, tenant).cloned().collect();
            all.iter().for_each(|one| drop(self.remove_row(kind, tenant, one.key())));
        }
    }

    /// A tenant that returns from the trash has its ID before its settings.
    fn is_being_restored(&self, tenant: &str) -> bool {
        self.index.by_name.get(tenant).is_some_and(|id| self.tenant(*id).is_none())
    }
}

/// Makes one change to a copy of the state, outside the Raft log.
pub(crate) fn draft_change(state: &mut State, change: &ConfigChange) -> Result<(), Refusal> {
    let origin = Origin { node: NodeId(0), incarnation: Incarnation(0), seq: 0, low_water: 0 };
    let (principal, position, now) = (&Principal::Node(origin.node), state.position, state.time);
    let mut step = ApplyStep { origin: &origin, principal, position, now, effects: Vec::new() };
    change_one(state, &mut step, change).map(drop)
}

fn change_one(state: &mut State, step: &mut ApplyStep<'_>, change: &ConfigChange) -> Result<Change, Refusal> {
    if crate::commerce::recipients::withholds(state, step, change)
        || crate::outbox::legacy::finishes_mail(state, change)
    {
        return Ok(None);
    }
    match change {
        ConfigChange::Put { tenant, resource } => {
            if let AnyResource::Trunk(trunk) = resource {
                state.trunks.reset_trunk_health(&state.common, step, trunk);
            }
            let submitted = resource.erased();
            let owner = if submitted.kind() == Kind::Tenant { submitted.key() } else { tenant };
            let completed =
                submitted.with_stored_defaults(state).filter(|_| !state.common.is_being_restored(owner));
            put_one(state, step, tenant, completed.as_deref().unwrap_or(submitted))
        }
        ConfigChange::Remove { tenant, kind, key } => remove_one(state, step, tenant, *kind, key),
    }
}

fn new_tenant(common: &mut Common) -> Result<TenantId, Refusal> {
    let next = common
        .last_tenant
        .0
        .checked_add(1)
        .ok_or_else(|| invalid("tenants", reason!(TooMany, "ids ran out")))?;
    common.last_tenant = TenantId(next);
    Ok(common.last_tenant)
}

fn put_one(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: &str,
    submitted: &DynResource,
) -> Result<Change, Refusal> {
    let kind = submitted.kind();
    let name = kind.display_name(tenant, submitted.key());
    submitted
        .check_at(state.apply_version)
        .map_err(|ValidationError { field, why }| invalid(format!("{name} {field}"), why))?;
    let known = state.owner(if kind == Kind::Tenant { submitted.key() } else { tenant });
    if let Some(claim) = submitted.claim()
        && let Some((owner, key)) = state.index.claims.get(&(kind, claim.to_owned()))
        && (known.as_ref() != Ok(owner) || key != submitted.key())
    {
        return Err(Refusal::Taken {
            what: format!("{} {claim}", kind.info().claim),
            owner: name_of(&state.common, *owner),
        });
    }
    let id = if kind == Kind::Tenant && known.is_err() { new_tenant(&mut state.common)? } else { known? };
    if id == TenantId::PROVIDER && !kind.info().provider_owned {
        return Err(Refusal::NoTenant(String::new()));
    }
    let fits = submitted.check_owner(id == TenantId::PROVIDER);
    fits.map_err(|ValidationError { field, why }| invalid(format!("{name} {field}"), why))?;
    if let Some(Reference { kind, key }) =
        submitted.refers_to().into_iter().find(|to| !state.resolves(id, submitted, to))
    {
        let is_own = kind.owner(id) == id && !tenant.is_empty();
        let of = if is_own { format!("{tenant}/") } else { String::new() };
        let is_mailbox = kind == Kind::Extension
            && matches!(submitted.kind(), Kind::RingGroup | Kind::Rota | Kind::Number | Kind::Queue)
            && !crate::messaging::legacy::predates_mailboxes(state)
            && submitted.takes_mailbox(&key);
        let noun = if is_mailbox { Kind::SharedMailbox.noun() } else { kind.noun() };
        let missing = format!("{noun} {of}{}", excerpt(&key));
        let is_pstn = matches!(submitted.kind(), Kind::RingGroup | Kind::Rota)
            && kind == Kind::Extension
            && !is_mailbox
            && key.len() >= PSTN_DIGITS_MIN;
        let hint = if is_pstn { "; write a PSTN number with '+' and its country code" } else { "" };
        let by = if legacy::omits_referrer(state) { String::new() } else { format!(", which {name} names") };
        return Err(Refusal::NoSuch(format!("{missing}{by}{hint}")));
    }
    let conflict = submitted.conflicts_with().filter(|other| state.has(id, other));
    if let Some(Reference { kind, key }) =
        conflict.or_else(|| state.mailbox_conflict(id, kind, submitted.key()))
    {
        return Err(Refusal::Exists(format!("{} {tenant}/{}", kind.noun(), excerpt(&key))));
    }
    submitted
        .check_against_state(state, id)
        .map_err(|ValidationError { field, why }| invalid(format!("{name} {field}"), why))?;
    let has_room = crate::commerce::ownership::admit(state, step, &name, submitted)?;
    let has_room = has_room || state.index().trunks.has_room_for(submitted);
    let has_share = crate::shares::admit(state, step, id, submitted)? || has_room;
    let former = state.config().get(kind, id, submitted.key());
    let kept = former.map(|former| {
        let mut kept = submitted.boxed();
        kept.keep_runtime_fields(former);
        kept
    });
    let submitted = kept.as_deref().unwrap_or(submitted);
    match former {
        Some(former) if former == submitted => return Ok(None),
        Some(_) if kind.info().is_immutable => return Err(Refusal::Exists(name)),
        None if submitted.is_update_only() => return Err(Refusal::NoSuch(name)),
        None if !has_share && state.config.table(kind).len() >= kind.info().max => {
            let limit = u32::try_from(kind.info().max).unwrap_or(u32::MAX);
            return Err(Refusal::LimitReached { name: format!("{}s", kind.noun()), limit });
        }
        Some(_) | None => {}
    }
    if former.is_some_and(|former| former.ends_sessions(submitted)) {
        state.push.forget_browsers(&state.common, id, kind, submitted.key());
    }
    if kind == Kind::Tenant {
        state.billing.start_books(&state.common, id);
    }
    let registrant = Registrant::of(&state.common, step, id, kind, submitted.key());
    let networks =
        crate::registrations::networks::FormerNetworks::of(&state.common, id, kind, submitted.key());
    let former = state.common.put_row(id, submitted.boxed().into());
    networks.unbind_excluded(state, step, (id, kind, submitted.key()));
    if let Some(registrant) = registrant {
        registrant.unbind_revoked(state, step);
    }
    if kind == Kind::Tenant {
        state.billing.open_account(&state.common, step, id);
        state.billing.follow_invoice_settings(&state.common, id);
        state.billing.follow_receivables(&state.common, step, id, None);
        state.billing.sync_plan_subscriptions(&state.common, &state.commerce, step, id);
    }
    let effect = if former.is_some() { Effect::Changed } else { Effect::Created };
    follow_resource(state, step, ResourceChange { owner: id, kind, key: submitted.key(), effect });
    if kind == Kind::VoicemailMessage && former.is_none() {
        state.announce_voicemail(step, id, submitted.key());
    }
    if former.as_ref().is_some_and(|former| former.ends_registrations(Some(submitted))) {
        drop_bindings(
            &mut state.push,
            &mut state.registrations,
            step,
            id,
            (kind != Kind::Tenant).then_some(submitted.key()),
        );
    }
    if former.is_some_and(|former| former.ends_sessions(submitted)) {
        let own = Reference { kind, key: submitted.key().to_owned() };
        remove_dependents(state, step, id, tenant, &own, |kind| kind == Kind::Token)?;
    }
    Ok(Some((notified(kind, id), "put", name)))
}

pub(crate) fn remove_one(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: &str,
    kind: Kind,
    key: &str,
) -> Result<Change, Refusal> {
    if kind == Kind::Tenant {
        return remove_tenant(state, step, key);
    }
    let (id, name) = (state.owner(tenant)?, kind.display_name(tenant, key));
    if state.config().get(kind, id, key).is_none() {
        return Err(Refusal::NoSuch(name));
    }
    if let Some(why) = state.subjects().find_map(|subject| subject.removal_blocker(state, id, kind, key)) {
        return Err(invalid(name, reason!(InUse, "{why}")));
    }
    let own = Reference { kind, key: key.to_owned() };
    let by = state.referring_to(id, &own).filter(|by| !by.kind.cascades()).take(REFERRERS_SHOWN);
    let by: Vec<_> = by.map(|by| (by.kind.noun(), &by.key)).collect();
    if !by.is_empty() {
        let names: Vec<String> = by.iter().map(|(noun, key)| format!("{noun} {key}")).collect();
        return Err(invalid(
            name,
            reason!(InUse as referred_to(by), "is referred to by {}", names.join(", ")),
        ));
    }
    remove_dependents(state, step, id, tenant, &own, |_| true)?;
    state.push.forget_browsers(&state.common, id, kind, key);
    let registrant = Registrant::of(&state.common, step, id, kind, key);
    if state.common.remove_row(kind, id, key).is_some_and(|former| former.ends_registrations(None)) {
        drop_bindings(&mut state.push, &mut state.registrations, step, id, Some(key));
    }
    if let Some(registrant) = registrant {
        registrant.unbind_revoked(state, step);
    }
    follow_resource(state, step, ResourceChange { owner: id, kind, key, effect: Effect::Removed });
    Ok(Some((notified(kind, id), "remove", name)))
}

/// Removes the resources that refer to `of` and whose kind passes the filter.
fn remove_dependents(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    id: TenantId,
    tenant: &str,
    of: &Reference,
    filter: impl Fn(Kind) -> bool,
) -> Result<(), Refusal> {
    let has_subscriptions = matches!(of.kind, Kind::Extension | Kind::SharedMailbox);
    let subscriptions = state.subscriptions_with(id, &of.key).filter(|_| has_subscriptions);
    let subscriptions =
        subscriptions.map(|one| Reference { kind: Kind::Subscription, key: one.id().to_owned() });
    let mut dependents: Vec<Reference> =
        state.referring_to(id, of).cloned().chain(subscriptions).filter(|by| filter(by.kind)).collect();
    dependents.sort();
    dependents
        .into_iter()
        .try_for_each(|Reference { kind, key }| remove_one(state, step, tenant, kind, &key).map(drop))
}

/// Removes a tenant with all its resources.
fn remove_tenant(state: &mut State, step: &mut ApplyStep<'_>, name: &str) -> Result<Change, Refusal> {
    let id = state.index.by_name.get(name).copied().ok_or_else(|| Refusal::NoTenant(excerpt(name)))?;
    if state.calls.count_of(id) > 0 {
        return Err(Refusal::Busy(format!("tenant {name}")));
    }
    if let Some(why) =
        state.subjects().find_map(|subject| subject.removal_blocker(state, id, Kind::Tenant, name))
    {
        // A blocker is only a stored text. Billing also has a code and a wording for users.
        let coded = state.billing.unsettled_reason(&state.common, &state.commerce, id);
        return Err(invalid(format!("tenant {name}"), coded.unwrap_or_else(|| reason!(InUse, "{why}"))));
    }
    if let Some((_, sold)) = state.resold_by(name).next() {
        return Err(invalid(format!("tenant {name}"), reason!(InUse, "is the reseller of {}", sold.name)));
    }
    let belongs_to_tenant = |user: &&User| user.tenant.as_deref() == Some(name);
    if let Some(user) = state.all_of::<User>(TenantId::PROVIDER).find(belongs_to_tenant) {
        return Err(invalid(format!("tenant {name}"), reason!(InUse, "is that of reseller {}", user.email)));
    }
    // The trunk has the tenant's name, so a later tenant of that name would get the organisation's calls.
    if let Some((trunk, _)) = state.teams_trunks(id).next() {
        return Err(invalid(
            format!("tenant {name}"),
            reason!(InUse, "is referred to by trunk {}", trunk.name),
        ));
    }
    // A later tenant of that name would reach the network.
    let names_tenant = |inner: &&InnerNetwork| inner.tenants().iter().any(|tenant| tenant == name);
    if let Some(inner) = state.all_of::<InnerNetwork>(TenantId::PROVIDER).find(names_tenant) {
        let why = reason!(InUse, "is referred to by inner network {}", inner.network);
        return Err(invalid(format!("tenant {name}"), why));
    }
    remove_tenant_rows(state, step, id, name);
    let trunks: Vec<String> = state.own_trunks(name).map(|trunk| trunk.name.clone()).collect();
    trunks.iter().try_for_each(|trunk| remove_one(state, step, "", Kind::Trunk, trunk).map(drop))?;
    Ok(Some((id, "remove", format!("tenant {name}"))))
}

pub(crate) fn remove_tenant_rows(state: &mut State, step: &mut ApplyStep<'_>, id: TenantId, name: &str) {
    drop_bindings(&mut state.push, &mut state.registrations, step, id, None);
    release_holdings(state, step, id);
    state.common.remove_all_of(id);
    follow_resource(
        state,
        step,
        ResourceChange { owner: id, kind: Kind::Tenant, key: name, effect: Effect::Removed },
    );
    step.event(Some(id), EventKind::TenantRemoved(name.to_owned()));
}

fn name_of(common: &Common, owner: TenantId) -> String {
    common.tenant(owner).map_or_else(|| "the provider".to_owned(), |tenant| format!("tenant {}", tenant.name))
}

/// Removes the registrations of a tenant, or of one of its extensions.
fn drop_bindings(
    push: &mut Push,
    registrations: &mut Registrations,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    number: Option<&str>,
) {
    push.remove_push_bindings(tenant, number, |_| true);
    let first = (tenant, number.unwrap_or_default().to_owned(), BindingKey::FIRST);
    let here = |row: &BindingRow| row.0 == tenant && number.is_none_or(|number| row.1 == number);
    let rows: Vec<BindingRow> =
        registrations.bindings().range(first..).map(|(row, _)| row.clone()).take_while(here).collect();
    for row in rows {
        registrations.drop_binding(step, &row, UnbindReason::Removed);
    }
}

#[cfg(test)]
mod tests;
