//! A console session: its cookies, its creation, and the extractor that authenticates it.

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::Extension;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, header};
use tandem_integrations::turn::TurnUser;
use tandem_state::config::{ConfigChange, Digests, ResourceEnv as _, Token, User};
use tandem_state::{Command, Principal, State, TenantId};

use crate::api::Api;
use crate::config_edge::HostEnv;
use crate::login::{self, ThrottleKey};
use crate::problem::Problem;
use crate::resources::if_unchanged;
use crate::route_table::RouteTable;
use crate::server::OverTls;
use crate::session::{TokenIdentity, bearer};
use crate::time::rfc3339;
use crate::token::{self, LoginMethod, owner_name};
use crate::views::phones::ice_server::IceServerView;
use crate::views::{PhoneView, SessionView};

pub const SESSION_TTL_S: u32 = 12 * 3_600;

/// How long a browser stays trusted after its last login.
const TRUSTED_BROWSER_TTL_S: u32 = 180 * 86_400;

/// Maximum number of sessions per user. A further login ends the oldest.
const SESSIONS_MAX: usize = 20;

pub const SESSION_COOKIE: &str = "tandem_session";

pub const BROWSER_COOKIE: &str = "tandem_browser";

/// A console session, authenticated by its cookie or bearer token.
pub struct ConsoleSession {
    pub secret: String,
    pub owner: TenantId,
    pub token: Token,
    pub view: Arc<State>,
}

impl FromRequestParts<Api> for ConsoleSession {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let secret = match parts.headers.contains_key(header::AUTHORIZATION) {
            true => bearer(parts)?.to_owned(),
            false => cookie(&parts.headers, SESSION_COOKIE).ok_or_else(expired)?.to_owned(),
        };
        let mut view = api.cluster.view();
        if token::find(&view, &secret).is_none() {
            view = api.consistent_view().await?;
        }
        let (owner, token) = token::find(&view, &secret).ok_or_else(expired)?;
        if !token.is_session() {
            return Err(expired());
        }
        let token = token.clone();
        Ok(ConsoleSession { secret, owner, token, view })
    }
}

impl ConsoleSession {
    pub fn principal(&self) -> Principal {
        let email = Some(&self.token.user).filter(|email| !email.is_empty());
        Principal::Token(email.unwrap_or(&self.token.id).clone())
    }

    /// The session's user. Fails for a session that an extension's login link opened.
    pub fn user(&self) -> Result<&User, Problem> {
        let user = self.view.find::<User>(self.owner, &self.token.user);
        user.ok_or_else(|| {
            Problem::conflict(
                "this session was opened by an extension's login link, so it has no user account",
            )
        })
    }

    /// The same session in the cluster's current state.
    pub async fn refreshed(self, api: &Api) -> Result<ConsoleSession, Problem> {
        Ok(ConsoleSession { view: api.consistent_view().await?, ..self })
    }

    /// A secret that a request and its repetitions have in common. `given` has the credentials in its body. A request
    /// without an `Idempotency-Key` has no repetitions.
    pub fn seed_of(&self, headers: &HeaderMap, given: &[&str]) -> Result<String, Problem> {
        let key = match headers.get("idempotency-key") {
            Some(key) => token::hex(key.as_bytes()),
            None => token::generate(String::new(), self.view.time).map_err(|_| Problem::internal())?.0,
        };
        let given: Vec<String> = given.iter().map(|text| token::hex(text.as_bytes())).collect();
        Ok(format!("{} {key} {}", self.secret, given.join(" ")))
    }

    /// Renews the browser phone's digests after a change of the tenant's domain. That needs the session's secret, which
    /// only its own requests have. If it fails, the next request tries again.
    pub async fn renew_phone(&self, api: &Api) {
        let tenant =
            self.view.browser_phone_tenant(self.owner, &self.token).and_then(|id| self.view.tenant(id));
        let phone = tenant.map(|tenant| HostEnv.digests(&self.token.id, &tenant.domain, &self.secret));
        let Some(phone) = phone.filter(|phone| *phone != self.token.phone && api.cluster.has_quorum()) else {
            return;
        };
        let owner = owner_name(&self.view, self.owner);
        // A token is immutable, so it is replaced.
        let changes = vec![
            ConfigChange::remove::<Token>(owner, self.token.id.clone()),
            ConfigChange::put(owner, Token { phone, ..self.token.clone() }),
        ];
        let _ = api.cluster.propose(self.principal(), None, Command::Configure { changes }).await;
    }

    /// Fails with 409 if the user has changed since the request's credentials were checked.
    pub async fn update_user(&self, api: &Api, user: User) -> Result<(), Problem> {
        let owner = owner_name(&self.view, self.owner);
        let command =
            if_unchanged::<User>(&self.view, owner, &self.token.user, vec![ConfigChange::put(owner, user)]);
        api.cluster.propose(self.principal(), None, command).await?.outcome?;
        Ok(())
    }
}

fn expired() -> Problem {
    Problem::unauthorized("not logged in, or the session has expired")
}

pub fn cookie<'a>(headers: &'a HeaderMap, wanted: &str) -> Option<&'a str> {
    let cookies = headers.get_all(header::COOKIE).iter().filter_map(|value| value.to_str().ok());
    let mut pairs = cookies.flat_map(|value| value.split(';')).filter_map(|pair| pair.trim().split_once('='));
    pairs.find(|(name, _)| *name == wanted).map(|(_, value)| value)
}

/// Builds a cookie that scripts cannot read and other sites cannot send. Over HTTPS, it is also `Secure`.
pub fn set_cookie(
    name: &str,
    value: &str,
    max_age_s: u32,
    tls: Option<Extension<OverTls>>,
) -> (HeaderName, String) {
    let secure = if tls.is_some() { "; Secure" } else { "" };
    let value = format!("{name}={value}; Path=/; HttpOnly; SameSite=Strict; Max-Age={max_age_s}{secure}");
    (header::SET_COOKIE, value)
}

pub const NO_STORE: (HeaderName, &str) = (header::CACHE_CONTROL, "no-store");

/// Fails with 429 during the back-off after failed logins.
pub fn check_backoff(api: &Api, throttle_keys: &[ThrottleKey]) -> Result<(), Problem> {
    let wait = api.login_throttle.backoff(throttle_keys, Instant::now());
    if wait > Duration::ZERO { Err(login::backoff_problem(wait)) } else { Ok(()) }
}

/// Creates a session for the user or extension of `like`, and returns it with its cookies. The change `with` is
/// committed with it, and consumes the link or the TOTP code.
pub async fn create_session(
    api: &Api,
    view: &State,
    owner: TenantId,
    like: &Token,
    method: LoginMethod,
    with: Option<ConfigChange>,
    tls: Option<Extension<OverTls>>,
) -> Result<(Vec<(HeaderName, String)>, SessionView), Problem> {
    let id = method.session_id().map_err(|_| Problem::internal())?;
    let (secret, token) = token::generate(id, view.time).map_err(|_| Problem::internal())?;
    let token = Token {
        user: like.user.clone(),
        extension: like.extension.clone(),
        until: Some(view.time.plus_ms(u64::from(SESSION_TTL_S) * 1_000)),
        ..token
    };
    let phone = match view.browser_phone_tenant(owner, &token).and_then(|tenant| view.tenant(tenant)) {
        Some(tenant) => HostEnv.digests(&token.id, &tenant.domain, &secret),
        None => Digests::default(),
    };
    let token = Token { phone, ..token };
    let name = owner_name(view, owner);
    let is_own_session =
        |one: &&Token| one.is_unexpired(view.time) && one.is_session() && is_same_identity(one, like);
    let mut own_sessions: Vec<&Token> = view.all_of::<Token>(owner).filter(is_own_session).collect();
    own_sessions.sort_by_key(|one| std::cmp::Reverse(one.created));
    let removed = own_sessions.into_iter().skip(SESSIONS_MAX - 1);
    let removed = removed.map(|token| ConfigChange::remove::<Token>(name, token.id.clone()));
    let removed = token::purge_expired(view, owner).chain(removed);
    let puts_user = matches!(with, Some(ConfigChange::Put { .. }));
    let changes = removed.chain(with).chain([ConfigChange::put(name, token.clone())]).collect();
    let by = if like.user.is_empty() { &like.id } else { &like.user };
    let command = match puts_user {
        true => if_unchanged::<User>(view, name, &like.user, changes),
        false => Command::Configure { changes },
    };
    let committed = api.cluster.propose(Principal::Token(by.clone()), None, command).await?;
    committed.outcome?;
    let session = ConsoleSession { secret, owner, token, view: api.cluster.view() };
    let known = login::trusted_cookie(&api.cluster, &session.token.user);
    let known = (!session.token.user.is_empty())
        .then(|| set_cookie(BROWSER_COOKIE, &known, TRUSTED_BROWSER_TTL_S, tls));
    let cookies = [set_cookie(SESSION_COOKIE, &session.secret, SESSION_TTL_S, tls)].into_iter().chain(known);
    Ok((cookies.collect(), session_view(api, &session)?))
}

fn is_same_identity(one: &Token, other: &Token) -> bool {
    (&one.user, &one.extension) == (&other.user, &other.extension)
}

pub fn session_view(api: &Api, session: &ConsoleSession) -> Result<SessionView, Problem> {
    let ConsoleSession { secret, owner, token, view } = session;
    let identity = TokenIdentity::of(view, *owner, token);
    let home = view.browser_phone_tenant(*owner, token);
    let extension =
        home.and_then(|tenant| Some((view.tenant(tenant)?, view.extension(tenant, &token.extension)?)));
    let here = api.cluster.node_id();
    let mut nodes: Vec<_> =
        view.nodes.records().values().filter(|node| node.role == tandem_state::Role::Full).collect();
    nodes.sort_by_key(|node| (node.id != here, node.id));
    let is_frozen = identity.role != tandem_state::config::UserRole::Operator
        && view.commerce.customer(identity.owner).is_frozen();
    let user = view.find::<User>(*owner, &token.user);
    let with_totp = user.filter(|user| !user.totp.is_none());
    Ok(SessionView {
        tenant_display_name: home.and_then(|home| view.tenant(home)?.display_name.clone()),
        language: user.and_then(|user| user.language.clone()),
        second_factor: with_totp.is_some(),
        recovery_codes: with_totp.map_or(0, |user| user.recovery_codes.len()),
        token: secret.clone(),
        expires_at: token.until.map(rfc3339).unwrap_or_default(),
        brand: identity.brand(view).cloned(),
        role: identity.shown_role(),
        may: RouteTable::get().allowed_operations(&identity),
        frozen: if is_frozen { RouteTable::get().frozen_operations(&identity) } else { Vec::new() },
        email: Some(identity.email).filter(|email| !email.is_empty()),
        tenant: home.and_then(|home| view.tenant(home)).map(|tenant| tenant.name.clone()),
        name: identity.name,
        phone: extension.map(|(tenant, extension)| PhoneView {
            extension: extension.number.clone(),
            uri: format!("sip:{}@{}", extension.number, tenant.domain),
            username: token.id.clone(),
            password: secret.clone(),
            push_key: view
                .all_of::<tandem_state::config::PushService>(tandem_state::TenantId::PROVIDER)
                .map(|service| service.public_key.clone())
                .find(|key| !key.is_empty()),
            ice_servers: IceServerView::list(api.turn.as_deref(), TurnUser::Tenant(home.unwrap_or(*owner))),
        }),
        sip_proxies: nodes.iter().map(|node| crate::sip_servers::sip_address(node)).collect(),
        nodes: nodes.into_iter().map(|node| node.api_url.clone()).collect(),
    })
}
