//! The commands about certificates: those of nodes, of owners, and of the job that orders.

use std::sync::Arc;

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::takeover::{providers_names, remove_taken_names};
use super::{
    AcmeAccount, AcmeSettings, CertificateKey, Certificates, IssuedCertificate, ManagedCertificate,
    NODE_NAMES_MAX, eligible_names, is_certificate_name,
};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::{DAY_MS, URL_MAX, check_len, excerpt, invalid, truncate};
use crate::command::{Command, IntegrationAction};
use crate::ids::{ClusterTime, NodeId, TenantId};
use crate::nodes::Nodes;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::shares::{Share, TenantShares};
use crate::tables::State;

/// The wait after a first attempt. It quadruples with each further one, which makes five attempts in the first hour:
/// the most failed validations that Let's Encrypt allows.
const RETRY_MS: u64 = 30_000;
const RETRY_MAX_MS: u64 = 6 * 3_600_000;
const ERROR_BYTES_MAX: usize = 400;
const PEM_BYTES_MAX: usize = 32 * 1024;

/// A command about certificates.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum CertificateAction {
    /// Stores a node's `[acme]` section, or that it has none.
    #[n(1)]
    Announce(#[n(1)] NodeId, #[n(2)] Option<AcmeSettings>),
    /// Requests a certificate for a name.
    #[n(2)]
    Request(#[n(1)] TenantId, #[n(2)] String),
    /// Withdraws a request, and deletes the certificate.
    #[n(3)]
    Remove(#[n(1)] TenantId, #[n(2)] String),
    /// Asks for a new certificate now, and ends a back-off.
    #[n(4)]
    Renew(#[n(1)] TenantId, #[n(2)] String),
    /// Stores the account at this directory, in place of any other.
    #[n(5)]
    SetAccount(#[n(1)] String, #[n(2)] AcmeAccount),
    /// Precedes an order. It starts the back-off, so that a leader which fails during each order cannot flood the CA.
    #[n(6)]
    Begin(#[n(1)] TenantId, #[n(2)] String),
    /// Reports a failed attempt, with the error and the seconds that the CA has asked to wait.
    #[n(7)]
    Fail(#[n(1)] TenantId, #[n(2)] String, #[n(3)] String, #[n(4)] u32),
    #[n(8)]
    Store(#[n(1)] TenantId, #[n(2)] String, #[n(3)] IssuedCertificate),
}

impl From<CertificateAction> for Command {
    fn from(action: CertificateAction) -> Command {
        IntegrationAction::Certificate(Box::new(action)).into()
    }
}

pub(crate) fn apply(state: &mut State, step: &mut ApplyStep<'_>, action: &CertificateAction) -> Outcome {
    let now = step.now;
    match action {
        CertificateAction::Announce(node, settings) => {
            state.certificates.announce(&state.nodes, step, *node, settings.as_ref())?;
            remove_taken_names(state);
        }
        CertificateAction::Request(owner, name) => request(state, step, *owner, name)?,
        CertificateAction::Remove(owner, name) => remove(state, step, *owner, name)?,
        CertificateAction::Renew(owner, name) => renew(state, step, *owner, name)?,
        CertificateAction::SetAccount(directory, account) => {
            check_len("directory", directory, URL_MAX)?;
            check_len("url", &account.url, URL_MAX)?;
            state.certificates.accounts = crate::tables::OrdMap::unit(directory.clone(), account.clone());
        }
        CertificateAction::Begin(owner, name) => {
            let key = (*owner, name.clone());
            if !state.certificates.is_due(&state.common, &state.nodes, &key) {
                return Err(Refusal::Conflict(reason!(WrongState, "the name needs no order now")));
            }
            if let Some(order) = state.certificates.check_budget(&state.common, &key)? {
                state.certificates.count_order(order);
            }
            let row = row(state, *owner, name)?;
            row.back_off(now);
            row.is_ordering = true;
            // The request has been counted. Further attempts are due without it.
            if row.is_aged(now) {
                row.is_renewal_requested = false;
            }
        }
        CertificateAction::Fail(owner, name, error, wait_s) => {
            let is_due = state.certificates.is_due(&state.common, &state.nodes, &(*owner, name.clone()));
            let row = row(state, *owner, name)?;
            // A former leader's failure must not mark a name that the new one has certified.
            if is_due || row.is_ordering {
                row.fail(now, error, *wait_s);
            }
        }
        CertificateAction::Store(owner, name, issued) => {
            check_len("chain", &issued.chain, PEM_BYTES_MAX)?;
            check_len("key", &issued.key.0, PEM_BYTES_MAX)?;
            row(state, *owner, name)?.store(now, issued);
        }
    }
    Ok(Reply::Done)
}

/// The copy of a tenant that moves must stay as it is.
fn check_owner(state: &State, owner: TenantId) -> Result<(), Refusal> {
    match state.tenant(owner) {
        Some(tenant) => state.moves.refusal_for(tenant).map_or(Ok(()), Err),
        None if owner == TenantId::PROVIDER => Ok(()),
        None => Err(Refusal::NoTenant(state.tenant_name(owner))),
    }
}

fn row<'a>(state: &'a mut State, owner: TenantId, name: &str) -> Result<&'a mut ManagedCertificate, Refusal> {
    check_owner(state, owner)?;
    let found = state.certificates.by_name.get_mut(&(owner, name.to_owned()));
    found.ok_or_else(|| Refusal::NoSuch(format!("certificate {}", excerpt(name))))
}

fn check_enabled(state: &State) -> Result<(), Refusal> {
    match state.certificates.settings(&state.nodes) {
        Some(_) => Ok(()),
        None => Err(Refusal::Conflict(reason!(Unavailable, "no node is configured to order certificates"))),
    }
}

fn check_name(field: &str, name: &str) -> Result<(), Refusal> {
    if is_certificate_name(name) {
        return Ok(());
    }
    Err(invalid(field, reason!(BadHost, "is not a DNS name in lower case, without a wildcard")))
}

fn request(state: &mut State, step: &mut ApplyStep<'_>, owner: TenantId, name: &str) -> Result<(), Refusal> {
    check_owner(state, owner)?;
    check_name("name", name)?;
    let key = (owner, name.to_owned());
    if owner != TenantId::PROVIDER {
        check_tenants_name(state, &key)?;
    }
    if !state.certificates.by_name.contains_key(&key) {
        let (own, all) = (state.certificates.of_owner(owner).count(), state.certificates.by_name.len());
        let shares = TenantShares::of(&state.common, &state.commerce, owner);
        shares.check(Share::Certificates, own, all).map_err(|shortage| shortage.refuse(step))?;
    }
    check_enabled(state)?;
    let row = state.certificates.by_name.entry(key).or_default();
    if !std::mem::replace(&mut row.is_requested, true) {
        step.effects.push(Publication::Audit(format!("request certificate {name}")));
    }
    if owner == TenantId::PROVIDER {
        remove_taken_names(state);
    }
    Ok(())
}

fn check_tenants_name(state: &State, (owner, name): &CertificateKey) -> Result<(), Refusal> {
    if !eligible_names(&state.common, *owner).contains(name) {
        let why =
            reason!(NotAllowed, "is not the tenant's domain, an alias, or the host of its sign-up page");
        return Err(invalid("name", why));
    }
    if providers_names(state).contains(name) {
        return Err(Refusal::Conflict(reason!(InUse, "{name} is a name of the provider")));
    }
    let mut others =
        state.certificates.by_name.keys().filter(|(other, taken)| taken == name && other != owner);
    if others.any(|key| state.certificates.is_wanted(&state.nodes, key)) {
        return Err(Refusal::Conflict(reason!(
            Duplicate,
            "the cluster already has a certificate for {name}"
        )));
    }
    Ok(())
}

fn remove(state: &mut State, step: &mut ApplyStep<'_>, owner: TenantId, name: &str) -> Result<(), Refusal> {
    row(state, owner, name)?;
    if owner == TenantId::PROVIDER && !state.certificates.nodes_with(&state.nodes, name).is_empty() {
        return Err(Refusal::Conflict(reason!(InUse, "a node lists {name} in `acme.names`")));
    }
    state.certificates.by_name.remove(&(owner, name.to_owned()));
    step.effects.push(Publication::Audit(format!("remove certificate {name}")));
    Ok(())
}

fn renew(state: &mut State, step: &mut ApplyStep<'_>, owner: TenantId, name: &str) -> Result<(), Refusal> {
    row(state, owner, name)?;
    check_enabled(state)?;
    state.certificates.check_own_orders(state.time, owner)?;
    state.certificates.check_budget(&state.common, &(owner, name.to_owned()))?;
    let row = row(state, owner, name)?;
    (row.is_renewal_requested, row.retry_at) = (true, step.now);
    step.effects.push(Publication::Audit(format!("renew certificate {name}")));
    Ok(())
}

impl AcmeSettings {
    fn check(&self) -> Result<(), Refusal> {
        if self.names.len() > NODE_NAMES_MAX {
            return Err(invalid(
                "names",
                reason!(BadList as at_most(most = NODE_NAMES_MAX), "are more than {NODE_NAMES_MAX}"),
            ));
        }
        self.names.iter().try_for_each(|name| check_name("names", name))?;
        check_len("directory", &self.directory, URL_MAX)?;
        check_len("email", &self.email, URL_MAX)?;
        check_len("ca_file", &self.directory_ca, PEM_BYTES_MAX)?;
        check_len("rsa_key", self.rsa_key.as_ref().map_or("", |key| key.0.as_str()), PEM_BYTES_MAX)
    }
}

impl Certificates {
    fn announce(
        &mut self,
        nodes: &Nodes,
        step: &ApplyStep<'_>,
        node: NodeId,
        settings: Option<&AcmeSettings>,
    ) -> Result<(), Refusal> {
        settings.map_or(Ok(()), AcmeSettings::check)?;
        let former_directory = self.settings(nodes).map(|former| former.directory.clone());
        let members =
            self.announced.iter().filter(|(id, _)| **id != node && nodes.records().contains_key(*id));
        self.announced = members.map(|(id, row)| (*id, row.clone())).collect();
        if let Some(settings) = settings {
            self.announced.insert(node, (step.position, Arc::new(settings.clone())));
            for name in &settings.names {
                self.by_name.entry((TenantId::PROVIDER, name.clone())).or_default().retry_at = step.now;
            }
        }
        if self.settings(nodes).map(|current| &current.directory) != former_directory.as_ref() {
            let reset = |(key, row): (&CertificateKey, &ManagedCertificate)| {
                (key.clone(), ManagedCertificate { retry_at: step.now, attempts: 0, ..row.clone() })
            };
            self.by_name = self.by_name.iter().map(reset).collect();
        }
        // A valid certificate stays without a node, because the node that replaces it will announce the same name.
        let unused = self
            .of_owner(TenantId::PROVIDER)
            .filter(|(key, row)| row.valid(step.now).is_none() && !self.is_wanted(nodes, key));
        let unused: Vec<CertificateKey> = unused.map(|(key, _)| key.clone()).collect();
        unused.iter().for_each(|key| drop(self.by_name.remove(key)));
        Ok(())
    }
}

impl ManagedCertificate {
    fn back_off(&mut self, now: ClusterTime) {
        let wait_ms = RETRY_MS.saturating_mul(4_u64.saturating_pow(self.attempts)).min(RETRY_MAX_MS);
        (self.attempts, self.retry_at) = (self.attempts.saturating_add(1), now.plus_ms(wait_ms));
    }

    fn fail(&mut self, now: ClusterTime, error: &str, wait_s: u32) {
        if !std::mem::take(&mut self.is_ordering) {
            self.back_off(now);
        }
        self.retry_at = self.retry_at.max(now.plus_ms((u64::from(wait_s) * 1_000).min(7 * DAY_MS)));
        self.error = truncate(error, ERROR_BYTES_MAX).to_owned();
    }

    fn store(&mut self, now: ClusterTime, issued: &IssuedCertificate) {
        *self = ManagedCertificate {
            is_requested: self.is_requested,
            issued: Some(Arc::new(issued.clone())),
            // With a wrong clock, a new certificate can seem due at once.
            retry_at: now.plus_ms(issued.lifetime_ms() / 10),
            ..ManagedCertificate::default()
        };
    }
}
