//! The registrar (RFC 3261 section 10.3): turns an authenticated REGISTER into binding changes and a response.

pub mod nat_keepalive;
mod outbound;
pub(crate) mod push;
pub mod registration;
mod same_contact;
mod second_site;

use std::borrow::Borrow;
use std::fmt::Write;

use tandem_sip::digest::{Algorithm, Credentials};
use tandem_sip::header::Header;
use tandem_sip::message::{Contacts, Message};
use tandem_sip::name_addr::NameAddr;
use tandem_sip::uri::Uri;
use tandem_state::registrations::legacy;
use tandem_state::{
    Binding, BindingKey, ClusterTime, Command, Flow, NewBinding, NodeEpoch, Party, PhoneStatus, Revision,
    State, UnbindReason,
};

use crate::coarse_expiry;
use crate::endpoint::nat::request_flow;
use crate::machine::Now;
use crate::requests::authentication::{Claim, User, device_of, is_login_of, session_of};
pub use outbound::accepted_headers;
use registration::BindingId;
use same_contact::Sender;
use second_site::Registration;
pub(crate) use second_site::put_own_first;

/// Limits for registrations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RegistrarLimits {
    /// A shorter expiry gets 423 (RFC 3261 section 10.3 step 7).
    pub expires_min_s: u32,
    /// A longer expiry is reduced to this.
    pub expires_max_s: u32,
    /// Granted if the request names no expiry.
    pub expires_default_s: u32,
    /// Per address of record.
    pub contacts_max: usize,
}

impl Default for RegistrarLimits {
    fn default() -> Self {
        RegistrarLimits {
            expires_min_s: 30,
            expires_max_s: 3_600,
            expires_default_s: 3_600,
            contacts_max: 10,
        }
    }
}

/// Stands for credentials that were revoked after their authentication. No login has this name, so `Bind` fails.
const REVOKED: &str = " ";

/// The registrar's decision on a REGISTER.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Plan {
    /// Reject the request.
    Refused {
        status: u16,
        /// `Min-Expires`, with 423.
        min_expires_s: Option<u32>,
    },
    /// Respond with 420: the request requires an unsupported extension (RFC 3261 section 8.2.2.3).
    Unsupported {
        /// The value of the `Unsupported` header.
        tags: String,
    },
    /// Apply all changes in order, then respond with the current bindings.
    Changes(Vec<Change>),
}

/// A change to one binding.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    /// Extends only the exact expiry, without a Raft log entry.
    Refresh { id: BindingId, expires_s: u32 },
    /// Creates or updates the binding through the Raft log.
    Bind { id: BindingId, expires_s: u32, command: Box<Command> },
    /// Removes the binding through the Raft log.
    Unbind { id: BindingId, command: Box<Command> },
    /// Changes the binding's push binding through the Raft log.
    Push { id: BindingId, command: Box<Command> },
}

/// The origin of a REGISTER.
#[derive(Debug, Clone)]
pub struct Source<'a> {
    /// The authenticated user.
    pub user: &'a User,
    pub flow: &'a Flow,
    /// The lease epoch of the node that handles the request.
    pub node_epoch: NodeEpoch,
}

/// Decides what a REGISTER changes.
pub fn plan(
    state: &State,
    now: Now,
    limits: &RegistrarLimits,
    source: &Source<'_>,
    request: &Message,
) -> Plan {
    let login = Login::of(state, source.user, Claim::of(state, request).credentials());
    plan_with_login(state, now, limits, source, request, login)
}

/// [`plan`] for a caller that has parsed the credentials.
pub(crate) fn plan_with_login(
    state: &State,
    now: Now,
    limits: &RegistrarLimits,
    source: &Source<'_>,
    request: &Message,
    login: Login<'_>,
) -> Plan {
    let Ok(record) = Uri::parse(request.to().uri) else { return refused(403) };
    let is_number = record.number().as_deref() == Some(source.user.party.number.as_str());
    if !is_number && !is_login_of(state, source.user, &record) {
        return refused(403);
    }
    let bound: Vec<&Binding> =
        state.registrations.bindings_of(source.user.tenant, &source.user.party.number).collect();
    match request.contacts() {
        Contacts::Star => remove_all(state, &bound, source, request, login.name.filter(|_| !is_number)),
        Contacts::List(contacts) => changes(state, &bound, now, limits, (source, login), request, &contacts),
    }
}

/// The facts about a REGISTER's credentials that a binding keeps.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Login<'a> {
    /// The MAC address of a provisioned device. Empty for other phones.
    device: &'a str,
    /// The ID of a browser's session. Empty for other phones.
    session: &'a str,
    /// The entry of the extension's `logins`. Empty for other phones, and `None` without credentials.
    name: Option<&'a str>,
    uses_sha256: bool,
}

impl<'a> Login<'a> {
    pub(crate) fn of(state: &'a State, user: &User, credentials: Option<&Credentials<'_>>) -> Login<'a> {
        if legacy::omits_login(state) {
            return Login::default();
        }
        let Some(credentials) = credentials else { return Login::default() };
        let device =
            device_of(state, user.tenant, credentials.username).map_or("", |device| device.mac.as_str());
        let session = session_of(state, user.tenant, credentials.username)
            .filter(|_| !legacy::predates_revocation(state))
            .map_or("", |session| session.id.as_str());
        let own = state.extension(user.tenant, &user.party.number);
        let name = match own.and_then(|own| own.login(credentials.username)) {
            Some(login) => login.username.as_str(),
            None if credentials.username == user.party.number
                || !device.is_empty()
                || !session.is_empty() =>
            {
                ""
            }
            None if !legacy::predates_revocation(state) => REVOKED,
            None => "",
        };
        Login { device, session, name: Some(name), uses_sha256: credentials.algorithm != Algorithm::Md5 }
    }
}

/// Whether a REGISTER would need a Raft log entry, assuming that its claimed identity is true. This can be checked
/// before authentication.
pub fn needs_commit(
    state: &State,
    now: Now,
    limits: &RegistrarLimits,
    flow: &Flow,
    node_epoch: NodeEpoch,
    request: &Message,
) -> bool {
    let Some(user) = claimed_user(state, request, flow) else { return false };
    let source = Source { user: &user, flow, node_epoch };
    match plan(state, now, limits, &source, request) {
        Plan::Changes(changes) => changes.iter().any(|change| !matches!(change, Change::Refresh { .. })),
        Plan::Refused { .. } | Plan::Unsupported { .. } => false,
    }
}

/// The user in the To header, unauthenticated.
fn claimed_user(state: &State, request: &Message, flow: &Flow) -> Option<User> {
    let claim = Claim::of(state, request).sent_over(state, flow);
    let (tenant, number) = claim.account()?;
    let party = Party { number: state.extension(tenant, number)?.number.clone(), name: String::new() };
    Some(User { tenant, domain: state.tenant(tenant)?.domain.clone(), party })
}

fn refused(status: u16) -> Plan {
    Plan::Refused { status, min_expires_s: None }
}

/// `Contact: *` must be the only contact, and needs `Expires: 0` (section 10.2.2). If the address of record is a
/// login, it removes only the bindings of the login `only`.
fn remove_all(
    state: &State,
    bound: &[&Binding],
    source: &Source<'_>,
    request: &Message,
    only: Option<&str>,
) -> Plan {
    if request.expires() != Some(0) || request.values(Header::Contact).count() != 1 {
        return refused(400);
    }
    if bound.iter().any(|binding| out_of_order(binding, request)) {
        return refused(500);
    }
    let is_meant = |spec: &NewBinding| only.is_none_or(|login| spec.login == login);
    let sleeping = state
        .push
        .push_bindings_of(&state.common, source.user.tenant, &source.user.party.number)
        .filter(|one| is_meant(&one.last.spec))
        .map(push::removal);
    let bound = bound.iter().filter(|binding| is_meant(&binding.spec));
    Plan::Changes(sleeping.chain(bound.map(|binding| unbind(binding, source))).collect())
}

fn changes(
    state: &State,
    bound: &[&Binding],
    now: Now,
    limits: &RegistrarLimits,
    (source, login): (&Source<'_>, Login<'_>),
    request: &Message,
    contacts: &[NameAddr<'_>],
) -> Plan {
    if request.values(Header::Contact).count() != contacts.len() {
        return refused(400);
    }
    if let Some(refusal) = outbound::refusal(request, contacts) {
        return refusal;
    }
    let behind = crate::endpoint::sender::Sender::of(state, source.flow, request).behind;
    let behind = behind.filter(|_| !legacy::omits_proxies(state));
    let mut planned = Vec::with_capacity(contacts.len());
    // A duplicate contact is one binding; the first occurrence counts.
    let mut seen = Vec::new();
    for contact in contacts {
        let requested_s = contact.expires().or(request.expires()).unwrap_or(limits.expires_default_s);
        let Some(key) = key_of(request, contact).filter(|_| is_callable(contact.uri)) else {
            return refused(400);
        };
        if seen.contains(&key) {
            continue;
        }
        if contacts.len() > 1 {
            seen.push(key.clone());
        }
        let (call_id, is_removal) = (request.call_id(), requested_s == 0);
        let sender = Sender {
            contact: contact.uri,
            call_id,
            source: source.flow.remote.ip(),
            device: login.device,
            behind,
        };
        let key = sender.key(key, bound);
        let key = Registration { key, call_id, flow: source.flow, is_removal }.resolve(state, bound);
        let existing = bound.iter().find(|binding| binding.spec.key == key).copied();
        if existing.is_some_and(|binding| out_of_order(binding, request)) {
            return refused(500);
        }
        if is_removal {
            planned.extend(push::unregister(state, source.user, &key, contact.uri));
            planned.extend(existing.map(|binding| unbind(binding, source)));
            continue;
        }
        if requested_s < limits.expires_min_s {
            return Plan::Refused { status: 423, min_expires_s: Some(limits.expires_min_s) };
        }
        let granted = requested_s.min(limits.expires_max_s);
        let mut spec = new_binding(now, source, request, contact, key, granted, login);
        spec.behind = behind;
        if let (None, Some(existing)) = (login.name, existing) {
            spec.login.clone_from(&existing.spec.login);
        }
        push::remove_parameters(state, &mut spec);
        // The push binding comes first, so that a waiting call recognises the phone by the time that it is bound.
        match push::requested_address(state, contact.uri) {
            Ok(address) => planned.extend(push::update(state, now, &spec, address)),
            Err(status) => return refused(status),
        }
        planned.push(bind(existing, now, source, spec, granted));
    }
    if planned.iter().filter(|change| change.adds() > 0).count() > limits.contacts_max {
        return refused(403);
    }
    Plan::Changes(planned)
}

/// If the changes would exceed the contact limit: the bindings that may be evicted, and how many must go. A phone that
/// registers a new contact after a reboot must not be locked out by its stale bindings, and one that
/// registers from ever new ports must evict its own contacts, and not another phone.
pub(crate) fn eviction_candidates(
    state: &State,
    limits: &RegistrarLimits,
    user: &User,
    changes: &[Change],
) -> Option<(Vec<Binding>, usize)> {
    let bound: Vec<&Binding> = state.registrations.bindings_of(user.tenant, &user.party.number).collect();
    let added: isize = changes.iter().map(Change::adds).sum();
    let surplus = bound.len().saturating_add_signed(added).checked_sub(limits.contacts_max)?;
    let is_touched = |binding: &Binding| changes.iter().any(|change| change.id().key == binding.spec.key);
    let others = Vec::from_iter(bound.into_iter().filter(|binding| !is_touched(binding)).cloned());
    let own =
        Vec::from_iter(others.iter().filter(|old| changes.iter().any(|new| new.supersedes(old))).cloned());
    // One former contact proves no habit: it may be a second phone of the same model.
    let candidates = if own.len() > surplus { own } else { others };
    (added > 0 && surplus > 0).then_some((candidates, surplus))
}

/// Whether the state will refuse these changes because of the tenant's `limits.registrations`.
pub(crate) fn exceeds_tenants_limit(
    state: &State,
    limits: &RegistrarLimits,
    user: &User,
    changes: &[Change],
) -> bool {
    let limit = state.tenant(user.tenant).and_then(|tenant| tenant.limits.registrations);
    limit.is_some_and(|limit| state.registrations.count_of(user.tenant) >= limit)
        && changes.iter().map(Change::adds).sum::<isize>() > 0
        && eviction_candidates(state, limits, user, changes).is_none()
}

/// Evicts the surplus bindings: unreachable phones first, then those that expire first.
pub(crate) fn evict(
    (eviction_candidates, surplus): &(Vec<Binding>, usize),
    status: &[Option<PhoneStatus>],
    source: &Source<'_>,
) -> Vec<Change> {
    let status = status.iter().copied().chain(std::iter::repeat(None));
    let mut eviction_candidates: Vec<(&Binding, Option<PhoneStatus>)> =
        eviction_candidates.iter().zip(status).collect();
    eviction_candidates.sort_by_key(|(binding, status)| {
        let is_reachable = status.is_some_and(|status| !status.unreachable);
        (is_reachable, status.map_or(binding.spec.expires, |status| status.expires), binding.revision)
    });
    eviction_candidates.into_iter().take(*surplus).map(|(binding, _)| unbind(binding, source)).collect()
}

impl Change {
    fn id(&self) -> &BindingId {
        match self {
            Change::Refresh { id, .. }
            | Change::Bind { id, .. }
            | Change::Unbind { id, .. }
            | Change::Push { id, .. } => id,
        }
    }

    /// Whether this may be a new contact of the binding's phone.
    fn supersedes(&self, Binding { spec: old, .. }: &Binding) -> bool {
        let Change::Bind { command, .. } = self else { return false };
        let Command::Bind { binding: new, .. } = &**command else { return false };
        let host = |spec: &NewBinding| spec.phone_address().map(|address| address.ip());
        old.call_id == new.call_id || (host(old) == host(new) && old.user_agent == new.user_agent)
    }

    /// The change in the number of bindings.
    fn adds(&self) -> isize {
        match self {
            Change::Bind { command, .. } => match **command {
                Command::Bind { replaces: None, .. } => 1,
                _ => 0,
            },
            Change::Refresh { .. } | Change::Push { .. } => 0,
            Change::Unbind { .. } => -1,
        }
    }
}

/// CSeq must increase within one Call-ID (section 10.3 step 7).
fn out_of_order(binding: &Binding, request: &Message) -> bool {
    binding.spec.call_id == request.call_id() && request.cseq().number <= binding.spec.cseq
}

fn new_binding(
    now: Now,
    source: &Source<'_>,
    request: &Message,
    contact: &NameAddr<'_>,
    key: BindingKey,
    granted_s: u32,
    login: Login<'_>,
) -> NewBinding {
    let expires = coarse_expiry::after(now.cluster, granted_s, (&source.user.party.number, &key));
    NewBinding {
        tenant: source.user.tenant,
        number: source.user.party.number.clone(),
        key,
        contact: contact.uri.to_owned(),
        flow: request_flow(source.flow, request, contact.uri),
        path: request.values(Header::Path).map(str::to_owned).collect(),
        call_id: request.call_id().to_owned(),
        cseq: request.cseq().number,
        q_milli: contact.q_thousandths(),
        user_agent: truncated(request.header(Header::UserAgent).unwrap_or_default(), 128),
        expires,
        device: login.device.to_owned(),
        session: login.session.to_owned(),
        login: login.name.unwrap_or_default().to_owned(),
        uses_sha256: login.uses_sha256,
        granted_s,
        behind: None,
    }
}

fn bind(
    existing: Option<&Binding>,
    now: Now,
    source: &Source<'_>,
    spec: NewBinding,
    granted_s: u32,
) -> Change {
    let is_covered = |binding: &Binding| coarse_expiry::covers(binding.spec.expires, now.cluster, granted_s);
    if existing.is_some_and(|binding| is_plain_refresh(&binding.spec, &spec) && is_covered(binding)) {
        let id = BindingId { tenant: spec.tenant, number: spec.number, key: spec.key };
        return Change::Refresh { id, expires_s: granted_s };
    }
    let id = BindingId { tenant: spec.tenant, number: spec.number.clone(), key: spec.key.clone() };
    let replaces = existing.map(|binding| binding.revision);
    let command = Command::Bind { node_epoch: source.node_epoch, binding: spec, replaces };
    Change::Bind { id, expires_s: granted_s, command: Box::new(command) }
}

/// Whether a refresh changes nothing but CSeq and expiry. The replicated state keeps those of the last committed
/// REGISTER.
fn is_plain_refresh(old: &NewBinding, new: &NewBinding) -> bool {
    old.contact == new.contact
        && old.flow == new.flow
        && old.path == new.path
        && old.behind == new.behind
        && old.q_milli == new.q_milli
        && old.user_agent == new.user_agent
        && old.call_id == new.call_id
        && has_same_login(old, new)
        && (!new.uses_sha256 || old.uses_sha256)
        && (old.granted_s == 0 || new.granted_s <= old.granted_s)
}

/// A REGISTER without credentials has any login, because `needs_commit` also asks about those.
fn has_same_login(old: &NewBinding, new: &NewBinding) -> bool {
    (new.device.is_empty() || old.device == new.device)
        && (new.session.is_empty() || old.session == new.session)
        && old.login == new.login
}

fn unbind(binding: &Binding, source: &Source<'_>) -> Change {
    let spec = &binding.spec;
    let id = BindingId { tenant: spec.tenant, number: spec.number.clone(), key: spec.key.clone() };
    let command = Command::Unbind {
        node_epoch: source.node_epoch,
        tenant: spec.tenant,
        number: spec.number.clone(),
        key: spec.key.clone(),
        revision: binding.revision,
        reason: UnbindReason::Unregistered,
    };
    Change::Unbind { id, command: Box::new(command) }
}

/// Whether the URI can be the Request-URI of an INVITE.
fn is_callable(uri: &str) -> bool {
    !uri.is_empty() && uri.bytes().all(|byte| byte.is_ascii_graphic())
}

/// The binding key: instance and reg-id for an RFC 5626 flow, the instance alone for any other phone that sends one,
/// and otherwise the contact URI.
fn key_of(request: &Message, contact: &NameAddr<'_>) -> Option<BindingKey> {
    let uri = Uri::parse(contact.uri).ok()?;
    let flow = outbound::flow_of(request, contact);
    Some(match flow.or_else(|| Some((outbound::instance_of(contact)?, 0))) {
        Some((instance, reg_id)) => BindingKey::Instance(instance.to_owned(), reg_id),
        None => BindingKey::Contact(canonical(&uri)),
    })
}

/// The parts of a contact URI that identify it (section 19.1.4, without the parameters that phones vary).
fn canonical(uri: &Uri<'_>) -> String {
    let user = uri.user_text().unwrap_or_default();
    let mut text = String::with_capacity(64);
    text.extend(["sip:", &*user, "@"]);
    let host_start = text.len();
    text.push_str(uri.host);
    if let Some(port) = uri.port {
        // Writing to a string cannot fail.
        let _ = write!(text, ":{port}");
    }
    if let Some(transport) = uri.transport() {
        text.extend([";transport=", transport]);
    }
    if let Some(after_user) = text.get_mut(host_start..) {
        after_user.make_ascii_lowercase();
    }
    text
}

/// Truncates at a character boundary.
fn truncated(text: &str, bytes_max: usize) -> String {
    let mut end = text.len().min(bytes_max);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    text.get(..end).unwrap_or_default().to_owned()
}

/// The `Contact` values of the 200: every binding with its remaining lifetime.
pub fn contact_values<B: Borrow<Binding>>(bindings: &[(B, ClusterTime)], now: ClusterTime) -> Vec<String> {
    let all =
        || bindings.iter().map(|(binding, expires)| (<B as Borrow<Binding>>::borrow(binding), *expires));
    let is_outlived = |binding: &Binding, expires: ClusterTime| {
        all().any(|(other, until)| {
            (until, other.revision) > (expires, binding.revision) && second_site::are_twins(binding, other)
        })
    };
    all()
        .filter(|&(binding, expires)| !is_outlived(binding, expires))
        .map(|(binding, expires)| contact_value(binding, expires.since_ms(now).div_ceil(1_000)))
        .collect()
}

fn contact_value(binding: &Binding, left_s: u64) -> String {
    let instance = match &binding.spec.key {
        BindingKey::Instance(urn, 0 | second_site::REG_ID) => format!(";+sip.instance=\"<{urn}>\""),
        BindingKey::Instance(urn, reg_id) => format!(";+sip.instance=\"<{urn}>\";reg-id={reg_id}"),
        BindingKey::Contact(_) => String::new(),
    };
    format!("<{}>;expires={left_s}{instance}", binding.spec.contact)
}

/// The revision that a `Bind` was assigned, for the binding's actor.
pub fn bound_revision(reply: &tandem_state::Reply) -> Option<Revision> {
    match reply {
        tandem_state::Reply::Bound(revision) => Some(*revision),
        _ => None,
    }
}

#[cfg(test)]
mod tests;
