//! Console login and logout. A password or a one-time link opens a session, whose token the console and its browser
//! phone can use at any node.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, StatusCode, header};
use axum::response::{AppendHeaders, IntoResponse, Response};
use axum::{Extension, Json};
use serde::Deserialize;
use tandem_integrations::turn::TurnUser;
use tandem_state::config::{ConfigChange, Digests, Kind, Resource, ResourceEnv, Token, User};
use tandem_state::{Command, Principal, State, TenantId};
use utoipa::ToSchema;

use crate::api::Api;
use crate::change::SmallJson;
use crate::config_edge::HostEnv;
use crate::connections::ConnectionSlot;
use crate::login::{self, ThrottleKey};
use crate::problem::Problem;
use crate::recovery_codes;
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::routes::Shared;
use crate::routes::resources::if_unchanged;
use crate::server::OverTls;
use crate::session::{TokenIdentity, bearer};
use crate::time::rfc3339;
use crate::token::LoginMethod;
use crate::token::{self, owner_name};
use crate::views::phones::ice_server::IceServerView;
use crate::views::{PhoneView, SessionView};

const SESSION_TTL_S: u32 = 12 * 3_600;
/// How long a browser stays trusted after its last login.
const TRUSTED_BROWSER_TTL_S: u32 = 180 * 86_400;
/// Maximum number of sessions per user. A further login ends the oldest.
const SESSIONS_MAX: usize = 20;
const SESSION_COOKIE: &str = "tandem_session";
const BROWSER_COOKIE: &str = "tandem_browser";

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(log_in), Access::Public, BodyLimit::SMALL, ListKind::No);
    table.route(handler!(show), Access::Console, BodyLimit::None, ListKind::No);
    table.route(handler!(log_out), Access::Console, BodyLimit::None, ListKind::No);
}

/// Login credentials: either the token of a login link, or an e-mail address and a password.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct LoginBody {
    /// Link token. The token from a one-time login link. Omit all other fields with it. The example is shortened.
    /// Example: `"tandem_5f0c1d2e3a4b"`.
    token: Option<String>,
    /// E-mail address. The user's login name. Example: `"ann@example.com"`.
    email: Option<String>,
    /// Password. The user's console password. Example: `"a-long-one-please"`.
    password: Option<String>,
    /// Authentication code. The current TOTP code, or an unused recovery code. Required if the user has two-factor
    /// authentication. Example: `"287082"`.
    code: Option<String>,
}

/// A console session, authenticated by its cookie or bearer token.
pub(crate) struct ConsoleSession {
    secret: String,
    owner: TenantId,
    token: Token,
    pub(crate) view: Arc<State>,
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
    fn principal(&self) -> Principal {
        let email = Some(&self.token.user).filter(|email| !email.is_empty());
        Principal::Token(email.unwrap_or(&self.token.id).clone())
    }

    /// The session's user. Fails for a session that an extension's login link opened.
    pub(crate) fn user(&self) -> Result<&User, Problem> {
        let user = self.view.find::<User>(self.owner, &self.token.user);
        user.ok_or_else(|| {
            Problem::conflict(
                "this session was opened by an extension's login link, so it has no user account",
            )
        })
    }

    /// The same session in the cluster's current state.
    pub(crate) async fn refreshed(self, api: &Api) -> Result<ConsoleSession, Problem> {
        Ok(ConsoleSession { view: api.consistent_view().await?, ..self })
    }

    /// A secret that a request and its repetitions have in common. `given` has the credentials in its body. A request
    /// without an `Idempotency-Key` has no repetitions.
    pub(crate) fn seed_of(&self, headers: &HeaderMap, given: &[&str]) -> Result<String, Problem> {
        let key = match headers.get("idempotency-key") {
            Some(key) => token::hex(key.as_bytes()),
            None => token::generate(String::new(), self.view.time).map_err(|_| Problem::internal())?.0,
        };
        let given: Vec<String> = given.iter().map(|text| token::hex(text.as_bytes())).collect();
        Ok(format!("{} {key} {}", self.secret, given.join(" ")))
    }

    /// Renews the browser phone's digests after a change of the tenant's domain. That needs the session's secret, which
    /// only its own requests have. If it fails, the next request tries again.
    async fn renew_phone(&self, api: &Api) {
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
    pub(crate) async fn update_user(&self, api: &Api, user: User) -> Result<(), Problem> {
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

fn cookie<'a>(headers: &'a HeaderMap, wanted: &str) -> Option<&'a str> {
    let cookies = headers.get_all(header::COOKIE).iter().filter_map(|value| value.to_str().ok());
    let mut pairs = cookies.flat_map(|value| value.split(';')).filter_map(|pair| pair.trim().split_once('='));
    pairs.find(|(name, _)| *name == wanted).map(|(_, value)| value)
}

/// Builds a cookie that scripts cannot read and other sites cannot send. Over HTTPS, it is also `Secure`.
fn set_cookie(
    name: &str,
    value: &str,
    max_age_s: u32,
    tls: Option<Extension<OverTls>>,
) -> (HeaderName, String) {
    let secure = if tls.is_some() { "; Secure" } else { "" };
    let value = format!("{name}={value}; Path=/; HttpOnly; SameSite=Strict; Max-Age={max_age_s}{secure}");
    (header::SET_COOKIE, value)
}

pub(crate) const NO_STORE: (HeaderName, &str) = (header::CACHE_CONTROL, "no-store");

/// Log in
///
/// Opens a session for twelve hours, and sets the session cookie. A login link works only once. Repeated failures get
/// 429 with `Retry-After`. Logging in requires a quorum.
#[utoipa::path(post, path = "/v1/session", tag = "session", security(()), request_body = LoginBody,
    responses((status = 201, body = SessionView)))]
pub(crate) async fn log_in(
    api: Shared,
    Extension(connection): Extension<ConnectionSlot>,
    tls: Option<Extension<OverTls>>,
    headers: HeaderMap,
    SmallJson(body): SmallJson<LoginBody>,
) -> Result<Response, Problem> {
    if !api.cluster.has_quorum() {
        return Err(Problem::unavailable(
            "cannot log in while the cluster has no quorum; existing sessions and API tokens still work",
        ));
    }
    // The user may just have been created at another node. Every login waits for this, so that the response time does
    // not reveal which accounts exist.
    let view = api.consistent_view().await?;
    match body {
        LoginBody { token: Some(token), email: None, password: None, code: None } => {
            let link = token::find(&view, &token).filter(|(_, token)| token.once && token.device.is_empty());
            let (owner, link) = link.ok_or_else(link_used)?;
            let removal = ConfigChange::remove::<Token>(owner_name(&view, owner), link.id.clone());
            // A concurrent request may consume the link first.
            open_session(&api, &view, owner, link, LoginMethod::Other, Some(removal), tls).await.map_err(
                |problem| match problem.status {
                    404 => link_used(),
                    _ => problem,
                },
            )
        }
        LoginBody { token: None, email: Some(email), password: Some(password), code } => {
            let email = User::normalize_key(&email);
            let is_trusted = cookie(&headers, BROWSER_COOKIE)
                .is_some_and(|value| login::is_trusted_cookie(&api.cluster, &email, value));
            let (throttle_keys, from) = match is_trusted {
                true => (vec![ThrottleKey::TrustedBrowser(email.clone())], None),
                false => {
                    (ThrottleKey::for_unknown_browser(connection.source(), &email), Some(connection.source()))
                }
            };
            let (owner, user, spent) =
                authenticate(&api, &view, (&throttle_keys, from), &email, (password, code)).await?;
            let extension = user.extension.clone().unwrap_or_default();
            let like = Token { user: email, extension, ..Token::default() };
            let used = spent.map(|user| ConfigChange::put(owner_name(&view, owner), user));
            open_session(&api, &view, owner, &like, LoginMethod::Password, used, tls).await
        }
        _ => Err(Problem::invalid("token", "send either a login link's token alone, or email and password")),
    }
}

fn link_used() -> Problem {
    Problem::unauthorized("the login link has expired or was already used; ask for a new one")
}

/// Fails with 429 during the back-off after failed logins.
pub(crate) fn check_backoff(api: &Api, throttle_keys: &[ThrottleKey]) -> Result<(), Problem> {
    let wait = api.login_throttle.backoff(throttle_keys, Instant::now());
    if wait > Duration::ZERO { Err(login::backoff_problem(wait)) } else { Ok(()) }
}

/// Verifies the password and the code. Returns the user's owner, the user, and the user with that code spent.
async fn authenticate<'a>(
    api: &Api,
    view: &'a State,
    (throttle_keys, from): (&[ThrottleKey], Option<IpAddr>),
    email: &str,
    (password, code): (String, Option<String>),
) -> Result<(TenantId, &'a User, Option<User>), Problem> {
    check_backoff(api, throttle_keys)?;
    // Count the attempt in advance, so that concurrent attempts cannot bypass the limit.
    api.login_throttle.record_failure(throttle_keys, Instant::now());
    let wrong = || Problem::unauthorized("wrong e-mail address, password or authentication code");
    let known = view.index().claims.get(&(Kind::User, email.to_owned()));
    let known = known.and_then(|(owner, key)| Some((*owner, view.find::<User>(*owner, key)?)));
    let is_valid = login::verify_password(known.map(|(_, user)| user), password, from).await;
    // A request that was refused before the check is not a failed login.
    let is_valid = is_valid.inspect_err(|_| api.login_throttle.record_success(throttle_keys))?;
    let (owner, user) = known.filter(|_| is_valid).ok_or_else(wrong)?;
    check_password_login(view, owner, email)
        .inspect_err(|_| api.login_throttle.record_success(throttle_keys))?;
    let spent = match (user.totp.is_none(), code) {
        (true, _) => None,
        (false, None) => {
            api.login_throttle.record_success(throttle_keys);
            return Err(Problem::invalid("code", "a two-factor authentication code is required"));
        }
        (false, Some(code)) => Some(spend_code(user, &code, view).ok_or_else(wrong)?),
    };
    api.login_throttle.record_success(throttle_keys);
    Ok((owner, user, spent))
}

/// Runs after the password check, so that the refusal does not reveal which accounts exist.
fn check_password_login(view: &State, owner: TenantId, email: &str) -> Result<(), Problem> {
    let Some(provider) = view.required_identity_provider(owner, email) else { return Ok(()) };
    let name = provider.shown_name();
    Err(Problem::forbidden(format!(
        "password login is turned off for your account; use single sign-on with {name}"
    )))
}

/// The user after a TOTP code or a recovery code was accepted. `None` if the code is wrong or was already used.
pub(crate) fn spend_code(user: &User, code: &str, view: &State) -> Option<User> {
    match login::verify_totp(&user.totp.0, code, view.time.0 / 1_000, user.totp_used) {
        Some(totp_used) => Some(User { totp_used, ..user.clone() }),
        None => recovery_codes::spend(user, code),
    }
}

/// Opens a session, and responds with it.
pub(crate) async fn open_session(
    api: &Api,
    view: &State,
    owner: TenantId,
    like: &Token,
    method: LoginMethod,
    with: Option<ConfigChange>,
    tls: Option<Extension<OverTls>>,
) -> Result<Response, Problem> {
    let (cookies, session) = create_session(api, view, owner, like, method, with, tls).await?;
    Ok((StatusCode::CREATED, [NO_STORE], AppendHeaders(cookies), Json(session)).into_response())
}

/// Creates a session for the user or extension of `like`, and returns it with its cookies. The change `with` is
/// committed with it, and consumes the link or the TOTP code.
pub(crate) async fn create_session(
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

/// Get the current session
///
/// Returns the session of the cookie or bearer token. The console uses it to resume after a page reload. An API token
/// is not a session, and gets 401.
#[utoipa::path(get, path = "/v1/session", tag = "session", responses((status = 200, body = SessionView)))]
pub(crate) async fn show(
    api: Shared,
    tls: Option<Extension<OverTls>>,
    session: ConsoleSession,
) -> Result<impl IntoResponse, Problem> {
    session.renew_phone(&api).await;
    // Set the cookie, because a console that comes from another node has only the token.
    let cookies = AppendHeaders([set_cookie(SESSION_COOKIE, &session.secret, SESSION_TTL_S, tls)]);
    Ok(([NO_STORE], cookies, Json(session_view(&api, &session)?)))
}

/// Log out
///
/// Ends the session, and the registrations of its browser phone.
#[utoipa::path(delete, path = "/v1/session", tag = "session", responses((status = 204, description = "Logged out")))]
pub(crate) async fn log_out(api: Shared, session: ConsoleSession) -> Result<impl IntoResponse, Problem> {
    let changes = vec![ConfigChange::remove::<Token>(
        owner_name(&session.view, session.owner),
        session.token.id.clone(),
    )];
    api.cluster.propose(session.principal(), None, Command::Configure { changes }).await?.outcome?;
    Ok((StatusCode::NO_CONTENT, AppendHeaders([set_cookie(SESSION_COOKIE, "", 0, None)])))
}

fn session_view(api: &Api, session: &ConsoleSession) -> Result<SessionView, Problem> {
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
        sip_proxies: nodes
            .iter()
            .map(|node| crate::routes::phones::provision::variables::sip_address(node))
            .collect(),
        nodes: nodes.into_iter().map(|node| node.api_url.clone()).collect(),
    })
}
