//! Finds the account that a host and a user name stand for, and what a challenge for it offers.

use std::borrow::Cow;
use std::net::IpAddr;

use tandem_sip::digest::{Algorithm, Credentials};
use tandem_sip::uri::Uri;
use tandem_state::config::{DigestRestriction, Extension, SipLogin};
use tandem_state::logins::{Name, NameKind, Scope};
use tandem_state::{NewBinding, State, TenantId};

/// How many of the tenants that have one extension number at a shared host a request is compared with.
const HOLDERS_MAX: usize = 64;
/// How many of those tenants, and how many extensions of each, are searched for a phone at a request's address.
const SITE_TENANTS_MAX: usize = 8;
const SITE_EXTENSIONS_MAX: usize = 64;

/// The password with which a phone authenticates.
#[derive(Debug, Clone, Copy)]
pub(super) enum Password<'a> {
    /// The extension's own.
    Own,
    Login(&'a SipLogin),
    /// That of a device or a browser session, which has both digests for the tenant's domain.
    Generated,
}

/// An extension, and the password that a request is expected to have.
#[derive(Debug, Clone, Copy)]
pub(super) struct Account<'a> {
    pub(super) tenant: TenantId,
    /// `None` for a device, whose line is not known yet.
    pub(super) extension: Option<&'a Extension>,
    pub(super) password: Password<'a>,
}

impl<'a> Account<'a> {
    pub(super) fn generated(tenant: TenantId) -> Account<'a> {
        Account { tenant, extension: None, password: Password::Generated }
    }

    /// An extension's number stands for its first login, unless it has a password of its own and `prefers_own` is set.
    pub(super) fn of(state: &'a State, name: &Name, prefers_own: bool) -> Option<Account<'a>> {
        if name.kind == NameKind::Device {
            return Some(Account::generated(name.tenant));
        }
        let extension = state.extension(name.tenant, &name.holder)?;
        let first = extension.logins().first().filter(|_| !(prefers_own && name.kind == NameKind::Number));
        let password = extension.login(&name.text).or(first).map_or(Password::Own, Password::Login);
        Some(Account { tenant: name.tenant, extension: Some(extension), password })
    }

    /// The accounts that a user name can stand for, the most likely one first.
    pub(super) fn named(
        state: &'a State,
        scope: &Scope,
        text: &str,
        prefers_own: bool,
    ) -> impl Iterator<Item = Account<'a>> + use<'a> {
        let unlisted = match scope {
            Scope::Tenant(tenant) => state.extension(*tenant, text).map(|one| Account {
                tenant: *tenant,
                extension: Some(one),
                password: Password::Own,
            }),
            Scope::Shared(_) => None,
        };
        let listed = state.index().logins.holders(scope, text).take(HOLDERS_MAX);
        listed.filter_map(move |name| Account::of(state, name, prefers_own)).chain(unlisted)
    }

    /// If a user name stands for accounts of several tenants, the one whose tenant has another phone at this address.
    pub(super) fn at_site(
        state: &'a State,
        scope: &Scope,
        text: &str,
        prefers_own: bool,
        address: IpAddr,
    ) -> Option<Account<'a>> {
        if !matches!(scope, Scope::Shared(_)) {
            return None;
        }
        let rivals: Vec<Account<'a>> =
            Account::named(state, scope, text, prefers_own).take(SITE_TENANTS_MAX).collect();
        if rivals.len() < 2 {
            return None;
        }
        rivals.into_iter().find(|one| {
            state.all_of::<Extension>(one.tenant).take(SITE_EXTENSIONS_MAX).any(|extension| {
                let mut bindings = state.registrations.bindings_of(one.tenant, &extension.number);
                bindings.any(|binding| binding.spec.flow.remote.ip() == address)
            })
        })
    }

    /// The account with the password that one of its registered phones has used.
    pub(super) fn with_phone(
        self,
        state: &State,
        is_phone: impl Fn(&NewBinding) -> bool,
    ) -> Option<Account<'a>> {
        let extension = self.extension?;
        let mut bindings = state.registrations.bindings_of(self.tenant, &extension.number);
        let spec = &bindings.find(|binding| is_phone(&binding.spec))?.spec;
        let other = if spec.device.is_empty() && spec.session.is_empty() {
            Password::Own
        } else {
            Password::Generated
        };
        Some(Account { password: extension.login(&spec.login).map_or(other, Password::Login), ..self })
    }

    pub(super) fn offer(self, state: &'a State) -> Option<Offer<'a>> {
        let domain = state.tenant(self.tenant)?.domain.as_str();
        let (realm, digests) = match self.password {
            Password::Login(login) => (login.realm.as_str(), Some(&login.secret)),
            Password::Own => {
                (domain, self.extension.map(|own| &own.secret).filter(|secret| !secret.is_none()))
            }
            Password::Generated => (domain, None),
        };
        Some(Offer {
            realm,
            has_md5: digests.is_none_or(|digests| !digests.md5.is_empty()),
            has_sha256: digests.is_none_or(|digests| !digests.sha256.is_empty()),
            prefers_md5: self.extension.is_some_and(|own| own.auth == Some(DigestRestriction::Md5)),
        })
    }
}

/// The realm of a challenge, and the algorithms for which there is a digest.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Offer<'a> {
    pub(super) realm: &'a str,
    has_md5: bool,
    has_sha256: bool,
    /// The extension's `auth` is `md5`.
    prefers_md5: bool,
}

impl<'a> Offer<'a> {
    pub(super) fn of_realm(realm: &'a str) -> Offer<'a> {
        Offer { realm, has_md5: true, has_sha256: true, prefers_md5: false }
    }

    /// Whether the credentials can be verified.
    pub(super) fn fits(&self, credentials: &Credentials<'_>) -> bool {
        let has_digest = if credentials.algorithm == Algorithm::Md5 { self.has_md5 } else { self.has_sha256 };
        has_digest && credentials.realm.eq_ignore_ascii_case(self.realm)
    }

    /// The algorithms to offer, strongest first. `needs_md5` says that the phone fails on any other.
    pub(crate) fn algorithms(&self, needs_md5: bool) -> &'static [Algorithm] {
        match (self.has_md5, self.has_sha256 && !needs_md5 && !self.prefers_md5) {
            (true, true) => &[Algorithm::Sha256, Algorithm::Md5],
            (true, false) => &[Algorithm::Md5],
            (false, _) => &[Algorithm::Sha256],
        }
    }
}

/// The user part of an address of record. A login keeps the `-` and `.` that a telephone number loses.
pub(super) fn user_of<'a>(state: &State, scope: &Scope, uri: &Uri<'a>) -> Option<Cow<'a, str>> {
    let is_listed = |text: &Cow<'a, str>| state.index().logins.holders(scope, text).next().is_some();
    uri.user_text().filter(is_listed).or_else(|| uri.number())
}

/// The tenant and extension number of an address of record, without authentication. Several tenants can use one address
/// at a shared host, so there the extension must have a phone at `phone`.
pub(crate) fn addressed_extension(state: &State, uri: &Uri<'_>, phone: IpAddr) -> Option<(TenantId, String)> {
    let scope = Scope::of(state, uri.host)?;
    let user = user_of(state, &scope, uri)?;
    let mut accounts = Account::named(state, &scope, &user, true);
    let found = match scope {
        Scope::Tenant(tenant) => accounts.next().unwrap_or(Account::generated(tenant)),
        Scope::Shared(_) => {
            accounts.find_map(|one| one.with_phone(state, |spec| spec.flow.remote.ip() == phone))?
        }
    };
    Some((found.tenant, found.extension.map_or_else(|| user.into_owned(), |own| own.number.clone())))
}

/// Whether the URI's user is one of the extension's logins.
pub(crate) fn is_login_of(state: &State, user: &super::User, uri: &Uri<'_>) -> bool {
    let own = state.extension(user.tenant, &user.party.number);
    own.zip(uri.user_text()).is_some_and(|(own, text)| own.login(&text).is_some())
}
