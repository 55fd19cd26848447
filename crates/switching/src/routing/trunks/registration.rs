//! Trunk registration: Tandem sends REGISTER to a carrier that requires it (RFC 3261 section 10). One node does so at a
//! time.

mod deference;
mod doubt;

use std::net::SocketAddr;

use tandem_sip::digest::{Algorithm, ClientCredentials, ServerChallenge, ha1_md5, ha1_sha256};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::register::{RegisterRequest, granted_s, own_and_other_s};
use tandem_sip::uri::escape_user;
use tandem_state::Flow;
use tandem_state::config::{Login, Trunk};

use self::deference::Deference;
pub use self::deference::contested_interval_ms;
use self::doubt::Doubt;
use super::{domain, flow, hops, source, transport_parameter};
use crate::context::NodeContext;
use crate::endpoint::dialog::DialogId;
use crate::endpoint::transport::to_sip;
use crate::routing;

/// The expiry to ask for at first. If the registering node fails, another node takes over before it ends.
const EXPIRES_S: u32 = 300;
/// The time to wait for a response before trying the next address or reporting the failure.
const RESPONSE_TIMEOUT_MS: u64 = 5_000;
/// The delay after the first failure. It doubles with each further one.
const RETRY_MS: u64 = 20_000;
/// The longest delay while the carrier is down. Inbound calls should return soon after the carrier does.
const OUTAGE_RETRY_MAX_MS: u64 = 120_000;
/// The longest delay after a rejection, and the longest `Retry-After` that is obeyed. Carriers lock accounts that keep
/// sending wrong credentials.
const REJECTED_RETRY_MAX_MS: u64 = 1_800_000;
/// The shortest time between two refreshes, whatever the registrar grants.
const REFRESH_MIN_MS: u64 = 1_000;
/// The status that stands for no response.
pub const NO_RESPONSE: u16 = 408;

/// The result of the last attempt to register.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RegistrationStatus {
    /// No attempt has ended yet.
    Pending,
    Registered,
    /// The carrier's SIP status, or [`NO_RESPONSE`].
    Failed(u16),
}

/// The client state of a registration at one carrier.
#[derive(Debug, Clone)]
pub struct TrunkRegistration {
    /// Identifies the responses.
    pub dialog: DialogId,
    /// The configuration is kept, because the binding must be removed after the trunk is changed or deleted.
    trunk: Trunk,
    status: RegistrationStatus,
    phase: Phase,
    cseq: u32,
    expires_s: u32,
    /// The challenges to answer in the current attempt: at most one of a proxy and one of the registrar.
    challenges: Vec<Challenge>,
    /// The challenges of the current attempt: whether each came from a proxy, and whether it reported a stale nonce.
    answered: Vec<(bool, bool)>,
    /// Consecutive failed attempts.
    failures: u32,
    /// Addresses that have not responded or have returned 5xx, most recent last. Other addresses are tried first.
    failed_addresses: Vec<SocketAddr>,
    /// The flow and Contact of the last request. The registration stays at that address while it responds.
    last: Option<(Flow, String)>,
    is_ending: bool,
    /// Set in survival mode.
    deference: Option<Deference>,
    doubt: Doubt,
}

#[derive(Debug, Clone)]
struct Challenge {
    value: String,
    is_from_proxy: bool,
    /// The requests that have answered it.
    nonce_count: u32,
}

impl Challenge {
    /// The credentials for the next request, and whether they are for a proxy.
    fn answer(&mut self, auth: &Login, uri: &str, cnonce: &str) -> Option<(String, bool)> {
        self.nonce_count += 1;
        let challenge = ServerChallenge::parse(&self.value).ok()?;
        let ha1 = match challenge.algorithm {
            Algorithm::Md5 => ha1_md5,
            Algorithm::Sha256 => ha1_sha256,
        };
        let ha1 = ha1(&auth.username, challenge.realm, &auth.password.0);
        let client = ClientCredentials { username: &auth.username, ha1: &ha1, cnonce, nc: self.nonce_count };
        Some((challenge.authorization(client, Method::Register.as_str(), uri), self.is_from_proxy))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Due { at_ms: u64 },
    Sent { until_ms: u64 },
    Over,
}

impl TrunkRegistration {
    pub fn begin(ctx: &NodeContext<'_>, trunk: &Trunk) -> TrunkRegistration {
        TrunkRegistration {
            dialog: DialogId::from(ctx.generate_leg_id()),
            trunk: trunk.clone(),
            status: RegistrationStatus::Pending,
            phase: Phase::Due { at_ms: 0 },
            cseq: 0,
            expires_s: EXPIRES_S,
            challenges: Vec::new(),
            answered: Vec::new(),
            failures: 0,
            failed_addresses: Vec::new(),
            last: None,
            is_ending: false,
            deference: ctx.view.lone().map(|_| Deference::default()),
            doubt: Doubt::default(),
        }
    }

    pub fn trunk_name(&self) -> &str {
        &self.trunk.name
    }

    pub fn status(&self) -> RegistrationStatus {
        self.status
    }

    pub fn is_over(&self) -> bool {
        self.phase == Phase::Over
    }

    /// The flow over which the carrier delivers calls, while the trunk is registered.
    pub fn flow(&self) -> Option<&Flow> {
        self.last.as_ref().filter(|_| self.status == RegistrationStatus::Registered).map(|(flow, _)| flow)
    }

    /// The same, unless a request is under way, which may have left from another socket.
    pub fn confirmed_flow(&self) -> Option<&Flow> {
        self.flow().filter(|_| matches!(self.phase, Phase::Due { at_ms } if at_ms > 0))
    }

    /// Adopts a trunk's current configuration. Returns false if that is another account or carrier, which needs a
    /// registration of its own. Any change ends a back-off, so that an operator sees the effect at once.
    pub fn update(&mut self, trunk: &Trunk) -> bool {
        let binding = |trunk: &Trunk| {
            let username = trunk.auth.as_ref().map(|auth| auth.username.clone());
            (username, trunk.proxy.clone(), trunk.backup_proxies.clone(), trunk.domain.clone())
        };
        if *trunk == self.trunk {
            return true;
        }
        if binding(trunk) != binding(&self.trunk) {
            return false;
        }
        if trunk.auth != self.trunk.auth
            || trunk.source() != self.trunk.source()
            || self.status != RegistrationStatus::Registered
        {
            self.failures = 0;
            self.refresh();
        }
        self.trunk = trunk.clone();
        true
    }

    /// Makes the next request due at once.
    pub fn refresh(&mut self) {
        self.phase = Phase::Due { at_ms: 0 };
        self.forget_challenges();
    }

    /// Refreshes a registration that has succeeded, unless a request is under way.
    pub fn reassert(&mut self) {
        if self.status == RegistrationStatus::Registered
            && matches!(self.phase, Phase::Due { at_ms } if at_ms > 0)
        {
            self.refresh();
        }
    }

    fn is_asking(&self) -> bool {
        !self.is_ending && self.deference.as_ref().is_some_and(Deference::is_asking)
    }

    /// Ends a query. A carrier need not support it, so a failure is none of the registration.
    fn on_answer(&mut self, ctx: &NodeContext<'_>, accepted: Option<&Message>) {
        self.forget_challenges();
        let left_s = accepted
            .zip(self.last.as_ref())
            .map(|(response, (_, contact))| own_and_other_s(response, contact));
        if let Some(deference) = &mut self.deference {
            self.phase = Phase::Due { at_ms: deference.on_answer(ctx.now.steady_ms, left_s) };
        }
    }

    /// Whether another node goes on with this very binding, which therefore must not be removed.
    pub fn is_continued_elsewhere(&mut self, ctx: &NodeContext<'_>, trunk: &Trunk) -> bool {
        self.update(trunk)
            && self.last.as_ref().is_some_and(|(flow, _)| source::is_shared(ctx.view, trunk, flow))
    }

    /// Asks the registrar again as soon as pings or calls fail there, and when a carrier that was down responds.
    fn follow_reachability(&mut self, ctx: &NodeContext<'_>) {
        let is_waiting = matches!(self.phase, Phase::Due { at_ms } if at_ms > 0) && !self.is_ending;
        let Some((flow, _)) = self.last.as_ref().filter(|_| is_waiting && self.deference.is_none()) else {
            return;
        };
        let is_due = match self.status {
            RegistrationStatus::Registered => self.doubt.is_raised(ctx, &self.trunk, flow.remote),
            RegistrationStatus::Failed(NO_RESPONSE) => {
                self.doubt.has_recovered(ctx, &mut self.failed_addresses)
            }
            RegistrationStatus::Failed(_) | RegistrationStatus::Pending => false,
        };
        if is_due {
            self.refresh();
        }
    }

    /// Removes the binding at the carrier, if there may be one.
    pub fn end(&mut self) {
        let may_be_bound = self.flow().is_some() || matches!(self.phase, Phase::Sent { .. });
        self.is_ending = true;
        self.refresh();
        if !may_be_bound {
            self.phase = Phase::Over;
        }
    }

    /// The request that is due, if any.
    pub fn poll(&mut self, ctx: &NodeContext<'_>, product: &str) -> Option<(Message, Flow)> {
        let now_ms = ctx.now.steady_ms;
        if matches!(self.phase, Phase::Sent { until_ms } if now_ms >= until_ms) {
            self.fail(ctx, NO_RESPONSE, None);
        }
        self.follow_reachability(ctx);
        if !matches!(self.phase, Phase::Due { at_ms } if now_ms >= at_ms) {
            return None;
        }
        // A name that is not resolved yet is tried again at the next poll.
        let request = self.request(ctx, product);
        match request {
            Some(_) => self.phase = Phase::Sent { until_ms: now_ms + RESPONSE_TIMEOUT_MS },
            None if self.is_ending => self.phase = Phase::Over,
            None => {}
        }
        request
    }

    fn request(&mut self, ctx: &NodeContext<'_>, product: &str) -> Option<(Message, Flow)> {
        let (domain, flow) = self.choose_address(ctx)?;
        let auth = self.trunk.auth.clone()?;
        let (sent_by, user) = (routing::sent_by(ctx.view, &flow), escape_user(&auth.username));
        let registrar = format!("sip:{domain}");
        let contact = format!("sip:{user}@{sent_by}{}", transport_parameter(flow.transport));
        self.cseq += 1;
        let credentials = self.credentials(&auth, &registrar);
        let (transport, branch) = (to_sip(flow.transport).name(), self.dialog.branch(self.cseq, ""));
        let request = RegisterRequest {
            registrar: &registrar,
            address_of_record: &format!("sip:{user}@{domain}"),
            contact: Some(contact.as_str()).filter(|_| !self.is_asking()),
            via: &format!("SIP/2.0/{transport} {sent_by};branch={branch};rport"),
            call_id: &self.dialog.to_string(),
            cseq: self.cseq,
            expires_s: if self.is_ending { 0 } else { self.expires_s },
            user_agent: product,
            credentials: &credentials,
        };
        let message = request.build()?;
        self.last = Some((flow.clone(), contact));
        Some((message, flow))
    }

    /// The SIP domain and the flow for the next request.
    fn choose_address(&mut self, ctx: &NodeContext<'_>) -> Option<(String, Flow)> {
        let last = self.last.as_ref().map(|(flow, _)| flow);
        let mut addresses = hops(ctx, &self.trunk);
        // The name of a deleted trunk is no longer resolved.
        if let Some((last, proxy)) = last.filter(|_| addresses.is_empty()).zip(self.trunk.proxies().next()) {
            addresses.push((proxy, super::Hop { transport: last.transport, address: last.remote }));
        }
        let failed = |address| self.failed_addresses.iter().position(|one| *one == address);
        addresses.sort_by_key(|(_, hop)| {
            let is_other = last.is_none_or(|last| last.remote != hop.address);
            (failed(hop.address).filter(|_| !self.is_ending), is_other, ctx.local.is_avoided(hop.address))
        });
        self.failed_addresses.retain(|failed| addresses.iter().any(|(_, hop)| hop.address == *failed));
        let shared = |hop| {
            let flow =
                source::flow_to(ctx.view, &self.trunk, hop).filter(|_| ctx.local.may_reach_carriers(false));
            flow.filter(|flow| source::is_shared(ctx.view, &self.trunk, flow))
        };
        addresses.iter().find_map(|(proxy, hop)| {
            Some((domain(&self.trunk, proxy), shared(*hop).or_else(|| flow(ctx, *hop, proxy.host))?))
        })
    }

    /// Answers the challenges of the current attempt (section 22.3).
    fn credentials(&mut self, auth: &Login, uri: &str) -> Vec<(String, bool)> {
        let cnonce = format!("{:08x}", self.cseq);
        self.challenges.iter_mut().filter_map(|challenge| challenge.answer(auth, uri, &cnonce)).collect()
    }

    /// A nonce serves one attempt; the next attempt is challenged again.
    fn forget_challenges(&mut self) {
        self.challenges.clear();
        self.answered.clear();
    }

    /// Handles a response. One to an earlier request is ignored.
    pub fn on_response(&mut self, ctx: &NodeContext<'_>, response: &Message) {
        let Some(status) = response.status().filter(|status| *status >= 200) else { return };
        if response.cseq().number != self.cseq || self.is_over() {
            return;
        }
        match status {
            401 | 407 if self.accept_challenge(response, status == 407) => {
                self.phase = Phase::Due { at_ms: 0 }
            }
            401 | 407 if !self.is_ending && has_only_unsupported_challenges(response) => {
                self.fail(ctx, tandem_state::trunks::UNSUPPORTED_CHALLENGE, None)
            }
            423 if self.accept_min_expires(response) => self.refresh(),
            _ if self.is_ending && matches!(self.phase, Phase::Due { .. }) => {}
            200..=299 if self.is_asking() => self.on_answer(ctx, Some(response)),
            200..=299 if !self.is_ending => self.on_registered(ctx, response),
            _ => self.fail(ctx, status, retry_after_ms(response)),
        }
    }

    /// A challenge that repeats within one attempt means that the credentials are wrong.
    fn accept_challenge(&mut self, response: &Message, is_from_proxy: bool) -> bool {
        let header = if is_from_proxy { Header::ProxyAuthenticate } else { Header::WwwAuthenticate };
        let parsed = |value| Some((value, ServerChallenge::parse(value).ok()?.stale));
        let Some((value, is_stale)) = response.headers(header).find_map(parsed) else { return false };
        if self.answered.contains(&(is_from_proxy, is_stale)) {
            return false;
        }
        self.answered.push((is_from_proxy, is_stale));
        self.challenges.retain(|challenge| challenge.is_from_proxy != is_from_proxy);
        self.challenges.push(Challenge { value: value.to_owned(), is_from_proxy, nonce_count: 0 });
        true
    }

    /// Adopts a longer `Min-Expires`, for all later refreshes too (section 10.2.8).
    fn accept_min_expires(&mut self, response: &Message) -> bool {
        let least = response.header("Min-Expires").and_then(|value| value.trim().parse::<u32>().ok());
        let longer = least.filter(|least| *least > self.expires_s && !self.is_ending);
        self.expires_s = longer.unwrap_or(self.expires_s);
        longer.is_some()
    }

    fn on_registered(&mut self, ctx: &NodeContext<'_>, response: &Message) {
        let granted = self.last.as_ref().and_then(|(_, contact)| granted_s(response, contact));
        let half_ms = u64::from(granted.unwrap_or(self.expires_s).min(self.expires_s)) * 500;
        let remote = self.last.as_ref().map(|(flow, _)| flow.remote);
        self.failed_addresses.retain(|failed| Some(*failed) != remote);
        self.forget_challenges();
        (self.status, self.failures) = (RegistrationStatus::Registered, 0);
        let wait_ms = if half_ms == 0 { RETRY_MS } else { half_ms.max(REFRESH_MIN_MS) };
        let (now_ms, granted) = (ctx.now.steady_ms, granted.unwrap_or(self.expires_s));
        let asks_at_ms =
            self.deference.as_mut().map(|one| one.on_registered(now_ms, granted, now_ms + wait_ms));
        self.phase = Phase::Due { at_ms: asks_at_ms.unwrap_or(now_ms + wait_ms) };
    }

    /// Ends the attempt. After a timeout or 5xx, an address that has not failed yet is tried at once.
    fn fail(&mut self, ctx: &NodeContext<'_>, status: u16, retry_after_ms: Option<u64>) {
        if self.is_asking() {
            return self.on_answer(ctx, None);
        }
        self.forget_challenges();
        if self.is_ending {
            self.phase = Phase::Over;
            return;
        }
        let is_outage = status == NO_RESPONSE || (500..600).contains(&status);
        let remote = self.last.as_ref().map(|(flow, _)| flow.remote);
        self.failed_addresses.retain(|failed| Some(*failed) != remote);
        self.failed_addresses.extend(remote.filter(|_| is_outage));
        self.status = RegistrationStatus::Failed(status);
        let is_untried = |address| !self.failed_addresses.contains(&address);
        if is_outage && hops(ctx, &self.trunk).iter().any(|(_, hop)| is_untried(hop.address)) {
            return self.refresh();
        }
        let longest_ms = if is_outage { OUTAGE_RETRY_MAX_MS } else { REJECTED_RETRY_MAX_MS };
        let backoff_ms = (RETRY_MS << self.failures.min(10)).min(longest_ms);
        self.failures += 1;
        self.phase = Phase::Due { at_ms: ctx.now.steady_ms + retry_after_ms.unwrap_or(backoff_ms) };
    }
}

/// `Retry-After` may have a comment and parameters after its seconds (section 20.33).
fn retry_after_ms(response: &Message) -> Option<u64> {
    let value = response.header(Header::RetryAfter)?.trim();
    let seconds: u64 = value.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()?;
    Some(seconds.saturating_mul(1_000).clamp(REFRESH_MIN_MS, REJECTED_RETRY_MAX_MS))
}

fn has_only_unsupported_challenges(response: &Message) -> bool {
    let mut all = response
        .headers(Header::WwwAuthenticate)
        .chain(response.headers(Header::ProxyAuthenticate))
        .peekable();
    all.peek().is_some() && all.all(|value| ServerChallenge::parse(value).is_err())
}

#[cfg(test)]
mod tests;
