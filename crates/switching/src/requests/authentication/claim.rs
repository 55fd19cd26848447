//! The claimed sender of a request, before authentication.

use std::borrow::Cow;
use std::net::IpAddr;

use tandem_sip::digest::{Algorithm, Credentials, NonceKey};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::uri::Uri;
use tandem_state::config::{Device, Digests, Extension};
use tandem_state::logins::{NameKind, Scope};
use tandem_state::{Flow, NewBinding, State, TenantId, Transport};

use super::accounts::{Account, Offer, Password, user_of};
use super::address_of_record;

/// How many tenants of a shared host are asked whether a number is an emergency number.
const SHARING_MAX: usize = 32;

/// The digests against which credentials are verified. A device has two while its password changes.
pub(super) type Secrets<'a> = [Option<&'a Digests>; 2];

/// The credentials are parsed and looked up once, for all the checks that admit or challenge the request.
pub struct Claim<'a> {
    pub(super) request: &'a Message,
    credentials: Option<Credentials<'a>>,
    scope: Option<Scope>,
    /// The user name in the credentials, or else the user part of the address of record.
    name: Option<Cow<'a, str>>,
    /// The account that the name stands for.
    named: Option<Account<'a>>,
    /// Whether an extension's number stands for its own password, and not for a login.
    prefers_own: bool,
    /// The valid digests, if the credentials have a user name of `named`.
    secrets: Option<Secrets<'a>>,
}

impl<'a> Claim<'a> {
    /// Finds the scope by the host in the address of record, the Request-URI, or (for phones configured with an IP
    /// address) the realm of the credentials.
    pub fn of(state: &'a State, request: &'a Message) -> Claim<'a> {
        let credentials = all_credentials(request).next();
        let record = Uri::parse(address_of_record(request)).ok();
        let at = |host: &'a str| Some((Scope::of(state, host)?, host));
        let found = (record.as_ref().and_then(|record| at(record.host)))
            .or_else(|| at(Uri::parse(request.request_uri()).ok()?.host))
            .or_else(|| at(credentials.as_ref()?.realm));
        let mut claim = Claim {
            request,
            credentials,
            scope: None,
            name: None,
            named: None,
            prefers_own: true,
            secrets: None,
        };
        let Some((scope, host)) = found else { return claim };
        let is_uniform = state.index().logins.is_uniform(&scope);
        // A phone that withholds its number still names its account in the Contact.
        let is_anonymous =
            |uri: &Uri<'_>| uri.user.is_some_and(|user| user.eq_ignore_ascii_case("anonymous"));
        let record = record.filter(|uri| is_uniform || !is_anonymous(uri)).or_else(|| contact(request));
        let user = record.and_then(|uri| user_of(state, &scope, &uri));
        if let Some(username) = claim.credentials.as_ref().map(|credentials| credentials.username) {
            (claim.named, claim.secrets) =
                lookup_username(state, &scope, username, (request, user.as_deref())).unzip();
            claim.name = Some(Cow::Borrowed(username));
        } else {
            claim.prefers_own = is_uniform || state.tenant_by_domain(host).is_some();
            claim.name = user;
        }
        if let (None, Some(name)) = (claim.named, &claim.name) {
            claim.named = Account::named(state, &scope, name, claim.prefers_own).next();
        }
        if let Some(offer) = claim.named.filter(|_| !is_uniform).and_then(|named| named.offer(state)) {
            claim.credentials = claim.credentials_for(&offer).or(claim.credentials.take());
        }
        Claim { scope: Some(scope), ..claim }
    }

    /// Uses the flow to tell which of an extension's passwords a phone without credentials has.
    pub(crate) fn sent_over(mut self, state: &'a State, flow: &Flow) -> Claim<'a> {
        let Some(scope) = self.scope.as_ref().filter(|scope| !state.index().logins.is_uniform(scope)) else {
            return self;
        };
        if self.credentials.is_some() {
            return self;
        }
        let is_browser = matches!(flow.transport, Transport::Ws | Transport::Wss) && self.prefers_own;
        if let (Scope::Tenant(tenant), true) = (scope, is_browser) {
            let named = self.named.unwrap_or(Account::generated(*tenant));
            self.named = Some(Account { password: Password::Generated, ..named });
        }
        let Some(sent) = contact(self.request) else { return self };
        let is_phone = |spec: &NewBinding| {
            spec.flow.remote.ip() == flow.remote.ip()
                && Uri::parse(&spec.contact)
                    .is_ok_and(|own| (own.user, own.host, own.port) == (sent.user, sent.host, sent.port))
        };
        // A PBX has the caller's number in From.
        let names = [self.name.clone(), user_of(state, scope, &sent)];
        let registered = names.iter().flatten().find_map(|name| {
            Account::named(state, scope, name, true).find_map(|account| account.with_phone(state, is_phone))
        });
        let neighbour =
            || Account::at_site(state, scope, self.name.as_deref()?, self.prefers_own, flow.remote.ip());
        let found = registered.or_else(neighbour);
        self.named = found.or(self.named);
        self
    }

    /// The tenant and extension number. All logins of an extension share them, and so its limit on failed logins. An
    /// unknown user at a shared host counts as the provider's.
    pub(crate) fn account(&self) -> Option<(TenantId, &str)> {
        let tenant = match (self.named, self.scope.as_ref()?) {
            (Some(named), _) => named.tenant,
            (None, Scope::Tenant(tenant)) => *tenant,
            (None, Scope::Shared(_)) => TenantId::PROVIDER,
        };
        let number = self.named.and_then(|named| named.extension).map(|extension| extension.number.as_str());
        Some((tenant, number.or(self.name.as_deref())?))
    }

    /// For credentials that no tenant of a shared host has here: a tenant that has moved to another cluster, and may
    /// have added the login there. One that has the user name or the address of record comes first.
    pub(crate) fn moved_candidate(&self, state: &State) -> Option<TenantId> {
        let (scope, given) = self.scope.as_ref().zip(self.credentials.as_ref())?;
        let Scope::Shared(host) = scope else { return None };
        if self.secrets.is_some() {
            return None;
        }
        let record = Uri::parse(address_of_record(self.request)).ok();
        let addressed = record.and_then(|uri| user_of(state, scope, &uri));
        let names = [Some(given.username), addressed.as_deref()].into_iter().flatten();
        let holders = names.flat_map(|name| Account::named(state, scope, name, true)).map(|one| one.tenant);
        let departed = state.moves.departures().keys();
        let sharing = departed
            .flat_map(|name| state.tenant_by_name(name).into_iter().chain(state.resold_by(name)))
            .filter(|(_, config)| config.shared_hosts().contains(host))
            .map(|(tenant, _)| tenant);
        holders.chain(sharing).find(|tenant| state.has_moved(*tenant))
    }

    /// Whether the credentials, or else the address of record, name an extension that exists.
    pub(crate) fn names_extension(&self) -> bool {
        self.named.is_some_and(|named| named.extension.is_some())
    }

    /// Whether a tenant that the request may belong to passes the test. At a shared host, only the credentials tell.
    pub(crate) fn any_tenant(&self, state: &State, test: impl Fn(TenantId) -> bool) -> bool {
        let is_sharing = || match (&self.scope, &self.credentials) {
            (Some(Scope::Shared(host)), None) => {
                state.index().logins.tenants_at(host).take(SHARING_MAX).any(|(tenant, _)| test(tenant))
            }
            _ => false,
        };
        self.account().is_some_and(|(tenant, _)| test(tenant)) || is_sharing()
    }

    /// The realm and algorithms of a challenge. An unknown name gets those of a real one, always the same, so that a
    /// challenge does not show whether a name exists.
    pub(crate) fn offer<'s>(&'s self, state: &'s State, key: &NonceKey) -> Option<Offer<'s>> {
        let (scope, index) = (self.scope.as_ref()?, &state.index().logins);
        let decoy = || {
            let name = self.name.as_deref().unwrap_or_default();
            let text = match scope {
                _ if index.is_uniform(scope) => return None,
                Scope::Tenant(tenant) => format!("{tenant} {name}"),
                Scope::Shared(host) => format!("{host} {name}"),
            };
            Account::of(state, index.sample(state, scope, key.keyed_hash(&text))?, self.prefers_own)
        };
        let named: Option<Account<'s>> = self.named;
        match (named.or_else(decoy), scope) {
            (Some(account), _) => account.offer(state),
            (None, Scope::Tenant(tenant)) => Account::generated(*tenant).offer(state),
            (None, Scope::Shared(host)) => Some(Offer::of_realm(host)),
        }
    }

    /// Whether the challenge depends on the user name, so that a phone may have answered one for another name.
    pub(super) fn has_several_offers(&self, state: &State) -> bool {
        self.scope.as_ref().is_some_and(|scope| !state.index().logins.is_uniform(scope))
    }

    pub(crate) fn credentials(&self) -> Option<&Credentials<'a>> {
        self.credentials.as_ref()
    }

    /// The credentials that answer the offer. After a second challenge, a phone sends those of both realms.
    pub(super) fn credentials_for(&self, offer: &Offer<'_>) -> Option<Credentials<'a>> {
        let first = self.credentials.as_ref()?;
        if offer.fits(first) {
            return Some(first.clone());
        }
        all_credentials(self.request).find(|other| other.username == first.username && offer.fits(other))
    }

    /// The tenant, the extension and the valid digests, if the credentials have a known user name.
    pub(super) fn known(&self) -> Option<(TenantId, &'a Extension, Secrets<'a>)> {
        let named = self.named?;
        Some((named.tenant, named.extension?, self.secrets?))
    }

    /// Whether the credentials use SHA-256.
    pub(crate) fn uses_sha256(&self) -> bool {
        self.credentials.as_ref().is_some_and(|credentials| credentials.algorithm != Algorithm::Md5)
    }

    /// Whether the phone that sent the request from this host registered with SHA-256, at any node.
    pub(crate) fn is_registered_with_sha256(&self, state: &State, from: IpAddr) -> bool {
        let Some((tenant, number)) = self.account() else { return false };
        let user_agent = self.request.header(Header::UserAgent).unwrap_or_default();
        let is_same_phone = |binding: &NewBinding| {
            binding.phone_address().unwrap_or(binding.flow.remote).ip() == from
                && user_agent.starts_with(&binding.user_agent)
        };
        state
            .registrations
            .bindings_of(tenant, number)
            .any(|binding| binding.spec.uses_sha256 && is_same_phone(&binding.spec))
    }
}

/// The request's well-formed credentials, not yet verified.
pub(super) fn all_credentials(request: &Message) -> impl Iterator<Item = Credentials<'_>> {
    let both = request.headers(Header::Authorization).chain(request.headers(Header::ProxyAuthorization));
    both.filter_map(|value| Credentials::parse(value).ok())
}

fn contact(request: &Message) -> Option<Uri<'_>> {
    Uri::parse(request.contact()?.uri).ok()
}

/// The account and valid digests for a user name. It is a login, an extension number, a desk phone's MAC address, or
/// the name of a browser session.
fn lookup_username<'a>(
    state: &'a State,
    scope: &Scope,
    username: &str,
    (request, record_number): (&Message, Option<&str>),
) -> Option<(Account<'a>, Secrets<'a>)> {
    let listed =
        state.index().logins.holders(scope, username).next().filter(|name| name.kind != NameKind::Address);
    let tenant = match scope {
        Scope::Tenant(tenant) => *tenant,
        Scope::Shared(_) => listed?.tenant,
    };
    let of = |number: &str| state.extension(tenant, number);
    let found = |extension: &'a Extension, password: Password<'a>, secrets: Secrets<'a>| {
        Some((Account { tenant, extension: Some(extension), password }, secrets))
    };
    if let Some(name) = listed.filter(|name| name.kind == NameKind::Login) {
        let extension = of(&name.holder)?;
        let login = extension.login(username)?;
        return found(extension, Password::Login(login), [Some(&login.secret), None]);
    }
    if let Some(extension) = of(username) {
        // Without a password of its own, its number gets the challenge of its first login, and never authenticates.
        let first = extension.logins().first().filter(|_| extension.secret.is_none());
        return found(
            extension,
            first.map_or(Password::Own, Password::Login),
            [Some(&extension.secret), None],
        );
    }
    if let Some(device) = state.find::<Device>(tenant, username) {
        let mut digests = device.digests(state.time);
        let extension = of(line_of(device, request, record_number)?)?;
        return found(extension, Password::Generated, [digests.next(), digests.next()]);
    }
    let session = state.browser_session(tenant, username).filter(|token| token.is_unexpired(state.time))?;
    found(of(&session.extension)?, Password::Generated, [Some(&session.phone), None])
}

/// The extension for which a device sends a request. All its lines have one login, so the address of record selects
/// the line, or the Contact if the phone withholds its number. Any other request is the first line's.
fn line_of<'a>(device: &'a Device, request: &Message, record_number: Option<&str>) -> Option<&'a str> {
    let own = |number: &str| device.all_lines().find(|line| line.as_str() == number).map(String::as_str);
    let by_contact = || own(&contact(request)?.number()?);
    record_number.and_then(own).or_else(by_contact).or(device.extension.as_deref())
}
