//! Compares an apply file with the current configuration, and plans the changes for `Configure`, each with a line for
//! the operator.
//!
//! Resources that the file omits stay. With pruning, each list in the file is complete, and a list that the file omits
//! is still left untouched.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use tandem_callflow::{Reason, reason};

use super::apply_file::*;
use super::packed::PackedChange;
use super::submitted::SubmittedFields;
use super::*;
use crate::bounds::MARKUPS_MAX;
use crate::calls::Call;
use crate::ids::TenantId;
use crate::tables::State;

/// The changes that applying a file would make.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfigDiff<C = ConfigChange> {
    /// In an order that `apply` accepts.
    pub changes: Vec<C>,
    /// One line for each change, removals first: `- number acme/+44`, `+ tenant acme`, `~ extension acme/101 name`.
    pub lines: Vec<String>,
    /// Resources that would be removed while they have active calls, such as `extension acme/101`.
    pub busy: Vec<String>,
}

impl Default for ConfigDiff {
    fn default() -> ConfigDiff {
        ConfigDiff { changes: Vec::new(), lines: Vec::new(), busy: Vec::new() }
    }
}

/// Why a file cannot be applied. [`State::check_changes`] validates the values further.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{what}: {why}")]
pub struct PlanError {
    /// The path in the file, such as `tenants.acme.extensions.101`.
    pub what: String,
    /// The problem, such as `is listed twice`.
    pub why: Reason,
}

/// Compares a file with the state. With `prune`, removes the resources that a list in the file omits.
pub fn plan(
    wanted: &ApplyFile,
    state: &State,
    prune: bool,
    edge: &dyn ResourceEnv,
) -> Result<ConfigDiff, PlanError> {
    let ConfigDiff { changes, lines, busy } = plan_packed(wanted, state, prune, edge)?;
    Ok(ConfigDiff { changes: changes.iter().filter_map(PackedChange::unpack).collect(), lines, busy })
}

/// Like [`plan`], for a file of any size. Each of the changes can be unpacked.
pub fn plan_packed(
    wanted: &ApplyFile,
    state: &State,
    prune: bool,
    edge: &dyn ResourceEnv,
) -> Result<ConfigDiff<PackedChange>, PlanError> {
    let mut draft = Planner { state, prune, edge, steps: BTreeMap::new(), busy: Vec::new() };
    draft.provider_resources(wanted)?;
    let Some(tenants) = &wanted.tenants else { return Ok(draft.into_plan()) };
    let names = unique_names("tenants", tenants.iter().map(|tenant| tenant.own.key()))?;
    tenants.iter().try_for_each(|tenant| draft.tenant(tenant))?;
    draft.prune_tenants(&names);
    Ok(draft.into_plan())
}

/// The order in which changes must be applied. A DID or domain is freed before it is claimed again. A referenced
/// resource is created before the resources that refer to it, and removed after them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Free(Reverse<Kind>),
    PutForTenants(Kind),
    Put(Kind),
    Remove(Reverse<Kind>),
    RemoveForTenants(Reverse<Kind>),
}

struct Planner<'a> {
    state: &'a State,
    prune: bool,
    edge: &'a dyn ResourceEnv,
    /// Each change with its line of output.
    steps: BTreeMap<Stage, Vec<(PackedChange, String)>>,
    busy: Vec<String>,
}

macro_rules! each {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        impl Planner<'_> {
            fn tenant_resources(&mut self, of: &PlanOwner<'_>, tenant: &TenantSpec) -> Result<(), PlanError> {
                $(
                    if let Some(wanted) = &tenant.$list {
                        self.list(of, Kind::$type, stringify!($list), &mut wanted.iter().map(|one| &**one))?;
                    }
                )*
                Ok(())
            }

            /// Summarises the resources that are removed with a tenant: ` (2 extensions, 1 number)`.
            fn contents(&self, id: TenantId) -> String {
                summary(&[
                    $((self.state.config.owned_by(Kind::$type, id).count(), $type::NOUN, stringify!($list)),)*
                    (self.state.own_trunks(&self.state.tenant_name(id)).count(), "trunk", "trunks"),
                    (self.state.all_of::<Object>(id).count(), "uploaded file", "uploaded files"),
                    (crate::shares::Share::Voicemail.used_by(self.state, id), MESSAGE, MESSAGES),
                    (crate::shares::Share::Recordings.used_by(self.state, id), "recording", "recordings"),
                ])
            }
        }
    };
}

crate::for_each_tenant_resource!(each);

macro_rules! each_of_provider {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        impl Planner<'_> {
            fn provider_resources(&mut self, file: &ApplyFile) -> Result<(), PlanError> {
                let of = PlanOwner { id: Some(TenantId::PROVIDER), name: "", domain: "" };
                $(
                    if let Some(wanted) = &file.$list {
                        self.list(&of, Kind::$type, stringify!($list), &mut wanted.iter().map(|one| &**one))?;
                    }
                )*
                Ok(())
            }
        }
    };
}

crate::for_each_provider_resource!(each_of_provider);

/// The owner of the resources being planned: a tenant, or the provider, whose name is empty.
struct PlanOwner<'a> {
    /// `None` for a new tenant.
    id: Option<TenantId>,
    name: &'a str,
    domain: &'a str,
}

impl Planner<'_> {
    /// Puts each rate deck after the base of its markup, and removes it before that base.
    fn order_decks(&mut self) {
        let state = self.state;
        let link = |change: &PackedChange| {
            let deck = match change.unpack()? {
                ConfigChange::Put { resource, .. } => resource.erased().downcast::<RateDeck>()?.clone(),
                ConfigChange::Remove { key, .. } => state.find::<RateDeck>(TenantId::PROVIDER, &key)?.clone(),
            };
            Some((deck.name, deck.markup?.on))
        };
        let stages = [
            (Stage::PutForTenants(Kind::RateDeck), 1),
            (Stage::RemoveForTenants(Reverse(Kind::RateDeck)), -1),
        ];
        for (stage, sign) in stages {
            let Some(steps) = self.steps.get_mut(&stage) else { continue };
            let bases: BTreeMap<String, String> =
                steps.iter().filter_map(|(change, _)| link(change)).collect();
            steps.sort_by_cached_key(|(change, _)| {
                let chain = std::iter::successors(link(change).map(|(_, base)| base), |deck| {
                    bases.get(deck).cloned()
                });
                chain.take(MARKUPS_MAX).map(|_| sign).sum::<i32>()
            });
        }
    }

    fn into_plan(mut self) -> ConfigDiff<PackedChange> {
        self.order_decks();
        let (changes, mut lines): (_, Vec<String>) = self.steps.into_values().flatten().unzip();
        lines.sort_by_key(|line| !line.starts_with('-'));
        ConfigDiff { changes, lines, busy: self.busy }
    }

    fn tenant(&mut self, wanted: &TenantSpec) -> Result<(), PlanError> {
        let name = wanted.own.key();
        let known = self.state.tenant_by_name(&name);
        let of = PlanOwner { id: known.map(|(id, _)| id), name: &name, domain: "" };
        let tenant = self.put(&of, &wanted.own, || format!("tenants.{name}"))?;
        let tenant: &Tenant = tenant.typed();
        if let Some((id, former)) = known
            && former.domain != tenant.domain
        {
            let void = self.invalidated_passwords(id, wanted);
            let line = self.steps.get_mut(&Stage::Put(Kind::Tenant)).and_then(|steps| steps.last_mut());
            if let Some((_, line)) = line.filter(|_| void > 0) {
                line.push_str(&format!("; extensions that need a new password: {void}"));
            }
            for device in self.state.devices_for_domain(id, &tenant.domain, self.edge) {
                let line = format!(
                    "~ {} (new SIP password for the new domain)",
                    Kind::Device.display_name(&name, device.key())
                );
                let change = PackedChange::of(&ConfigChange::put(name.as_str(), device));
                self.steps.entry(Stage::Put(Kind::Device)).or_default().push((change, line));
            }
        }
        self.tenant_resources(&PlanOwner { domain: &tenant.domain, ..of }, wanted)
    }

    /// Counts the extensions that cannot register after a domain change: their digests are for the old realm, and the
    /// file gives no password.
    fn invalidated_passwords(&self, id: TenantId, wanted: &TenantSpec) -> usize {
        let given =
            wanted.extensions.iter().flatten().filter(|extension| extension.text("password").is_some());
        let given: BTreeSet<String> = given.map(|one| one.key()).collect();
        let with_password =
            self.state.all_of::<Extension>(id).filter(|extension| !extension.secret.is_none());
        with_password.filter(|extension| !given.contains(extension.key())).count()
    }

    fn prune_tenants(&mut self, kept: &BTreeSet<String>) {
        // Counting the contents of all other tenants would dominate the plan of one.
        if !self.prune {
            return;
        }
        let state = self.state;
        for ((id, name), tenant) in state.config.tenants.iter().filter(|((_, name), _)| !kept.contains(name))
        {
            let busy = state.calls.count_of(*id) > 0;
            self.remove((*id, name), tenant, busy, &self.contents(*id));
            if !tenant.is_ordered(state, *id) {
                state.own_trunks(name).for_each(|trunk| self.omit_removal_of(trunk));
            }
        }
    }

    /// A tenant's own trunk goes with its tenant, which is removed first.
    fn omit_removal_of(&mut self, trunk: &Trunk) {
        let line = format!("- {}", Kind::Trunk.display_name("", &trunk.name));
        self.steps.entry(Stage::Remove(Reverse(Kind::Trunk))).or_default().retain(|(_, one)| *one != line);
    }

    /// Plans one resource list of a tenant or of the provider.
    fn list(
        &mut self,
        of: &PlanOwner<'_>,
        kind: Kind,
        list: &str,
        wanted: &mut dyn Iterator<Item = &SubmittedFields>,
    ) -> Result<(), PlanError> {
        let wanted: Vec<&SubmittedFields> = wanted.collect();
        let path = if of.name.is_empty() { list.to_owned() } else { format!("tenants.{}.{list}", of.name) };
        let kept = unique_names(&path, wanted.iter().map(|one| one.key()))?;
        for one in wanted {
            self.put(of, one, || format!("{path}.{}", one.key()))?;
        }
        let (state, Some(id)) = (self.state, of.id.filter(|_| self.prune)) else { return Ok(()) };
        for one in state.config.owned_by(kind, id).filter(|one| !kept.contains(one.key())) {
            let busy = kind.info().has_calls && has_calls(state, id, one.key());
            let own = Reference { kind, key: one.key().to_owned() };
            let messages =
                state.referring_to(id, &own).filter(|by| by.kind == Kind::VoicemailMessage).count();
            let bundles = state
                .bundles
                .of_mailbox(id, one.key())
                .filter(|_| matches!(kind, Kind::Extension | Kind::SharedMailbox));
            let messages = messages
                + bundles.filter_map(|(_, one)| Some(one.contents.as_ref()?.count as usize)).sum::<usize>();
            self.remove((id, of.name), &**one, busy, &summary(&[(messages, MESSAGE, MESSAGES)]));
        }
        Ok(())
    }

    /// Plans to create or update a resource, unless it already matches. Returns the resource as it will be.
    fn put(
        &mut self,
        of: &PlanOwner<'_>,
        wanted: &SubmittedFields,
        path: impl Fn() -> String,
    ) -> Result<Box<DynResource>, PlanError> {
        let kind = wanted.kind();
        let former = of.id.and_then(|id| self.state.config().get(kind, id, &wanted.key()));
        let mut redacted = former.filter(|_| kind.info().completes_secrets).map(DynResource::boxed);
        redacted.iter_mut().for_each(|one| one.conceal_from(super::Audience::Export));
        let merged = wanted.merge_over(redacted.as_deref().or(former));
        let mut now =
            merged.map_err(|error| PlanError { what: path(), why: reason!(BadFormat, "{error}") })?;
        let completed = now.complete(former, of.domain, self.edge);
        completed.map_err(|ValidationError { field, why }| PlanError {
            what: format!("{}.{field}", path()),
            why,
        })?;
        former.into_iter().for_each(|former| now.keep_runtime_fields(former));
        let name = kind.display_name(of.name, now.key());
        let line = match former {
            None => format!("+ {name}"),
            Some(former) if *now != *former => format!("~ {name} {}", changed(former, &*now)),
            Some(_) => return Ok(now),
        };
        let mut proposed = now.boxed();
        proposed.omit_switched_state(&|field| former.is_none() || wanted.has(field));
        let change = PackedChange::of(&ConfigChange::put(of.name, proposed.to_any()));
        if change.unpack().is_none() {
            return Err(PlanError {
                what: path(),
                why: reason!(BadFormat, "has a value that cannot be stored"),
            });
        }
        let stage = if kind.info().serves_tenants { Stage::PutForTenants(kind) } else { Stage::Put(kind) };
        self.steps.entry(stage).or_default().push((change, line));
        Ok(now)
    }

    /// Plans to remove a resource that the file omits, unless a customer has ordered it.
    fn remove(&mut self, (id, tenant): (TenantId, &str), one: &DynResource, busy: bool, contents: &str) {
        if one.is_ordered(self.state, id) {
            return;
        }
        let kind = one.kind();
        let name = kind.display_name(tenant, one.key());
        let order = Reverse(kind);
        let stage = match one.claim() {
            Some(_) => Stage::Free(order),
            None if kind.info().serves_tenants => Stage::RemoveForTenants(order),
            None => Stage::Remove(order),
        };
        let change =
            PackedChange::of(&ConfigChange::Remove { tenant: tenant.into(), kind, key: one.key().into() });
        self.steps.entry(stage).or_default().push((change, format!("- {name}{contents}")));
        self.busy.extend(busy.then_some(name));
    }
}

const MESSAGE: &str = "voicemail message or fax";
const MESSAGES: &str = "voicemail messages and faxes";

/// Lists counts, each with its noun in the singular and the plural. Empty if all are zero.
fn summary(counts: &[(usize, &str, &str)]) -> String {
    let counted = |(count, one, many): &(usize, &str, &str)| match count {
        0 => None,
        1 => Some(format!("1 {one}")),
        _ => Some(format!("{count} {many}")),
    };
    let parts: Vec<String> = counts.iter().filter_map(counted).collect();
    if parts.is_empty() { String::new() } else { format!(" ({})", parts.join(", ")) }
}

/// Whether this extension or number has an active call, in either direction.
fn has_calls(state: &State, tenant: TenantId, number: &str) -> bool {
    let tried = |call: &Call| call.attempts.values().any(|attempt| attempt.to.number == number);
    let mut calls = state.calls.of_tenant(tenant);
    calls.any(|call| call.from.number == number || call.to.number == number || tried(call))
}

/// Lists the fields in which two versions of a resource differ.
fn changed(former: &DynResource, now: &DynResource) -> String {
    let [former, now] = [former, now].map(|one| one.to_json().unwrap_or_default());
    let fields =
        [&former, &now].into_iter().filter_map(serde_json::Value::as_object).flat_map(|one| one.keys());
    let fields: BTreeSet<&str> =
        fields.filter(|field| former.get(field) != now.get(field)).map(String::as_str).collect();
    // A field is replaced whole, which could drop a limit unnoticed, so name the keys that disappear.
    let describe = |field: &str| {
        let parts =
            former.get(field).and_then(serde_json::Value::as_object).into_iter().flat_map(|one| one.keys());
        let is_gone =
            |part: &&str| now.get(field).is_some_and(|now| now.is_object() && now.get(part).is_none());
        let gone: Vec<&str> = parts.map(String::as_str).filter(is_gone).collect();
        if gone.is_empty() { field.to_owned() } else { format!("{field} (removes {})", gone.join(", ")) }
    };
    fields.into_iter().map(describe).collect::<Vec<String>>().join(", ")
}

/// Collects the names, and fails on a duplicate.
fn unique_names(list: &str, names: impl Iterator<Item = String>) -> Result<BTreeSet<String>, PlanError> {
    let mut seen = BTreeSet::new();
    for name in names {
        if seen.contains(&name) {
            return Err(PlanError {
                what: format!("{list}.{name}"),
                why: reason!(Duplicate, "is listed twice"),
            });
        }
        seen.insert(name);
    }
    Ok(seen)
}

#[cfg(test)]
mod tests;
