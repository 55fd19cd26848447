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
use tandem_state::config::{ConfigChange, Digests, Edge, Kind, Resource, Token, User};
use tandem_state::{Command, Principal, State, TenantId};
use utoipa::ToSchema;

use super::Shared;
use crate::api::Api;
use crate::change::Plain;
use crate::config_edge::Here;
use crate::connections::Guest;
use crate::login::{self, Party};
use crate::problem::Problem;
use crate::rights;
use crate::server::OverTls;
use crate::session::{Who, bearer};
use crate::time::rfc3339;
use crate::token;
use crate::views::{PhoneView, SessionView};

const LASTS_S: u32 = 12 * 3_600;
/// How long a browser stays trusted after its last login.
const KNOWN_S: u32 = 180 * 86_400;
/// Maximum number of expired sessions that each login deletes.
const FORGOTTEN_MAX: usize = 100;
/// Maximum number of sessions per user. A further login ends the oldest.
const SESSIONS_MAX: usize = 20;
const SESSION: &str = "tandem_session";
const BROWSER: &str = "tandem_browser";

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
    /// Authentication code. The current TOTP code. Required if the user has two-factor authentication.
    /// Example: `"287082"`.
    code: Option<String>,
}

/// A console session, authenticated by its cookie or bearer token.
pub(crate) struct LoggedIn {
    secret: String,
    owner: TenantId,
    token: Token,
    pub(super) view: Arc<State>,
}

impl FromRequestParts<Api> for LoggedIn {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let secret = match parts.headers.contains_key(header::AUTHORIZATION) {
            true => bearer(parts)?.to_owned(),
            false => cookie(&parts.headers, SESSION).ok_or_else(over)?.to_owned(),
        };
        let mut view = api.cluster.view();
        if token::find(&view, &secret).is_none() {
            view = api.second_look().await?;
        }
        let (owner, token) = token::find(&view, &secret).ok_or_else(over)?;
        if token.once || token.until.is_none() {
            return Err(over());
        }
        let token = token.clone();
        Ok(LoggedIn { secret, owner, token, view })
    }
}

impl LoggedIn {
    fn principal(&self) -> Principal {
        let email = Some(&self.token.user).filter(|email| !email.is_empty());
        Principal::Token(email.unwrap_or(&self.token.id).clone())
    }

    /// The session's user. Fails for a session that an extension's login link opened.
    pub(super) fn user(&self) -> Result<&User, Problem> {
        let user = self.view.find::<User>(self.owner, &self.token.user);
        user.ok_or_else(|| {
            Problem::conflict(
                "this session was opened by an extension's login link, so it has no user account",
            )
        })
    }

    pub(super) async fn change(&self, api: &Api, user: User) -> Result<(), Problem> {
        let changes = vec![ConfigChange::put(name_of(&self.view, self.owner), user)];
        api.cluster.propose(self.principal(), None, Command::Configure { changes }).await?.outcome?;
        Ok(())
    }
}

fn over() -> Problem {
    Problem::unauthorized("not logged in, or the session has expired")
}

fn name_of(view: &State, owner: TenantId) -> &str {
    view.tenant(owner).map_or("", |tenant| &tenant.name)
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
    lasts_s: u32,
    tls: Option<Extension<OverTls>>,
) -> (HeaderName, String) {
    let secure = if tls.is_some() { "; Secure" } else { "" };
    let value = format!("{name}={value}; Path=/; HttpOnly; SameSite=Strict; Max-Age={lasts_s}{secure}");
    (header::SET_COOKIE, value)
}

pub(super) const UNSTORED: (HeaderName, &str) = (header::CACHE_CONTROL, "no-store");

/// Log in
///
/// Opens a session for twelve hours, and sets the session cookie. A login link works only once. Repeated failures get
/// 429 with `Retry-After`. Logging in requires a quorum.
#[utoipa::path(post, path = "/v1/session", tag = "session", security(()), request_body = LoginBody,
    responses((status = 201, body = SessionView)))]
pub(crate) async fn open(
    api: Shared,
    Extension(guest): Extension<Guest>,
    tls: Option<Extension<OverTls>>,
    headers: HeaderMap,
    Plain(body): Plain<LoginBody>,
) -> Result<Response, Problem> {
    if !api.cluster.has_quorum() {
        return Err(Problem::unavailable(
            "cannot log in while the cluster has no quorum; existing sessions and API tokens still work",
        ));
    }
    // The user may just have been created at another node. Every login waits for this, so that the response time does
    // not reveal which accounts exist.
    let view = api.second_look().await?;
    match body {
        LoginBody { token: Some(token), email: None, password: None, code: None } => {
            let link = token::find(&view, &token).filter(|(_, token)| token.once && token.device.is_empty());
            let (owner, link) = link.ok_or_else(used_up)?;
            let gone = ConfigChange::remove::<Token>(name_of(&view, owner), link.id.clone());
            // A concurrent request may consume the link first.
            begin(&api, &view, owner, link, Some(gone), tls).await.map_err(|problem| match problem.status {
                404 => used_up(),
                _ => problem,
            })
        }
        LoginBody { token: None, email: Some(email), password: Some(password), code } => {
            let email = User::plain_key(&email);
            let is_known =
                cookie(&headers, BROWSER).is_some_and(|shown| login::is_friend(&api.cluster, &email, shown));
            let (parties, from) = match is_known {
                true => (vec![Party::Friend(email.clone())], None),
                false => (Party::unknown(guest.from(), &email), Some(guest.from())),
            };
            let (owner, user, step) = proved(&api, &view, (&parties, from), &email, (password, code)).await?;
            let extension = user.extension.clone().unwrap_or_default();
            let like = Token { user: email, extension, ..Token::default() };
            let used = step.map(|totp_used| {
                ConfigChange::put(name_of(&view, owner), User { totp_used, ..user.clone() })
            });
            begin(&api, &view, owner, &like, used, tls).await
        }
        _ => Err(Problem::invalid("token", "send either a login link's token alone, or email and password")),
    }
}

fn used_up() -> Problem {
    Problem::unauthorized("the login link has expired or was already used; ask for a new one")
}

/// Fails with 429 during the back-off after failed logins.
pub(super) fn may_try(api: &Api, parties: &[Party]) -> Result<(), Problem> {
    let wait = api.guesses.wait(parties, Instant::now());
    if wait > Duration::ZERO { Err(login::wait_for(wait)) } else { Ok(()) }
}

/// Verifies the password and the TOTP code. Returns the user's owner, the user, and the code's time step.
async fn proved<'a>(
    api: &Api,
    view: &'a State,
    (parties, from): (&[Party], Option<IpAddr>),
    email: &str,
    (password, code): (String, Option<String>),
) -> Result<(TenantId, &'a User, Option<u64>), Problem> {
    may_try(api, parties)?;
    // Count the attempt in advance, so that concurrent attempts cannot bypass the limit.
    api.guesses.failed(parties, Instant::now());
    let wrong = || Problem::unauthorized("wrong e-mail address, password or authentication code");
    let known = view.index.claims.get(&(Kind::User, email.to_owned()));
    let known = known.and_then(|(owner, key)| Some((*owner, view.find::<User>(*owner, key)?)));
    let is_right = login::knows_password(known.map(|(_, user)| user), password, from).await;
    // A request that was refused before the check is not a failed login.
    let is_right = is_right.inspect_err(|_| api.guesses.was_right(parties))?;
    let (owner, user) = known.filter(|_| is_right).ok_or_else(wrong)?;
    let step = match (user.totp.is_none(), code) {
        (true, _) => None,
        (false, None) => {
            api.guesses.was_right(parties);
            return Err(Problem::invalid("code", "a two-factor authentication code is required"));
        }
        (false, Some(code)) => Some(step_of(user, &code, view).ok_or_else(wrong)?),
    };
    api.guesses.was_right(parties);
    Ok((owner, user, step))
}

pub(super) fn step_of(user: &User, code: &str, view: &State) -> Option<u64> {
    login::step_of_code(&user.totp.0, code, view.time.0 / 1_000, user.totp_used)
}

/// Opens a session for the user or extension of `like`. The change `with` is committed with it, and consumes the link
/// or the TOTP code.
async fn begin(
    api: &Api,
    view: &State,
    owner: TenantId,
    like: &Token,
    with: Option<ConfigChange>,
    tls: Option<Extension<OverTls>>,
) -> Result<Response, Problem> {
    let id = token::random_id().map_err(|_| Problem::internal())?;
    let (secret, token) = token::generate(id, view.time).map_err(|_| Problem::internal())?;
    let token = Token {
        user: like.user.clone(),
        extension: like.extension.clone(),
        until: Some(view.time.plus_ms(u64::from(LASTS_S) * 1_000)),
        ..token
    };
    let phone = match view.home_of(owner, &token).and_then(|tenant| view.tenant(tenant)) {
        Some(tenant) => Here.digests(&token.id, &tenant.domain, &secret),
        None => Digests::default(),
    };
    let token = Token { phone, ..token };
    let name = name_of(view, owner);
    let over = view.all_of::<Token>(owner).filter(|token| !token.is_good(view.time)).take(FORGOTTEN_MAX);
    let is_his =
        |one: &&Token| one.is_good(view.time) && one.until.is_some() && !one.once && speaks_like(one, like);
    let mut his: Vec<&Token> = view.all_of::<Token>(owner).filter(is_his).collect();
    his.sort_by_key(|one| std::cmp::Reverse(one.created));
    let gone = over.chain(his.into_iter().skip(SESSIONS_MAX - 1));
    let gone = gone.map(|token| ConfigChange::remove::<Token>(name, token.id.clone()));
    let changes = gone.chain(with).chain([ConfigChange::put(name, token.clone())]).collect();
    let by = if like.user.is_empty() { &like.id } else { &like.user };
    let committed =
        api.cluster.propose(Principal::Token(by.clone()), None, Command::Configure { changes }).await?;
    committed.outcome?;
    let session = LoggedIn { secret, owner, token, view: api.cluster.view() };
    let known = login::friend(&api.cluster, &session.token.user);
    let known = (!session.token.user.is_empty()).then(|| set_cookie(BROWSER, &known, KNOWN_S, tls));
    let cookies =
        AppendHeaders([set_cookie(SESSION, &session.secret, LASTS_S, tls)].into_iter().chain(known));
    Ok((StatusCode::CREATED, [UNSTORED], cookies, Json(shown(api, &session)?)).into_response())
}

fn speaks_like(one: &Token, other: &Token) -> bool {
    (&one.user, &one.extension) == (&other.user, &other.extension)
}

/// Get the current session
///
/// Returns the session of the cookie or bearer token. The console uses it to resume after a page reload.
#[utoipa::path(get, path = "/v1/session", tag = "session", responses((status = 200, body = SessionView)))]
pub(crate) async fn show(
    api: Shared,
    tls: Option<Extension<OverTls>>,
    session: LoggedIn,
) -> Result<impl IntoResponse, Problem> {
    // Set the cookie, because a console that comes from another node has only the token.
    let cookies = AppendHeaders([set_cookie(SESSION, &session.secret, LASTS_S, tls)]);
    Ok(([UNSTORED], cookies, Json(shown(&api, &session)?)))
}

/// Log out
///
/// Ends the session. The registrations of its browser phone remain until they expire.
#[utoipa::path(delete, path = "/v1/session", tag = "session", responses((status = 204, description = "Logged out")))]
pub(crate) async fn close(api: Shared, session: LoggedIn) -> Result<impl IntoResponse, Problem> {
    let changes =
        vec![ConfigChange::remove::<Token>(name_of(&session.view, session.owner), session.token.id.clone())];
    api.cluster.propose(session.principal(), None, Command::Configure { changes }).await?.outcome?;
    Ok((StatusCode::NO_CONTENT, AppendHeaders([set_cookie(SESSION, "", 0, None)])))
}

fn shown(api: &Api, session: &LoggedIn) -> Result<SessionView, Problem> {
    let LoggedIn { secret, owner, token, view } = session;
    let who = Who::of(view, *owner, token);
    let home = view.home_of(*owner, token);
    let extension =
        home.and_then(|tenant| Some((view.tenant(tenant)?, view.extension(tenant, &token.extension)?)));
    let here = api.cluster.node_id();
    let mut nodes: Vec<_> =
        view.nodes.records.values().filter(|node| node.role == tandem_state::Role::Full).collect();
    nodes.sort_by_key(|node| (node.id != here, node.id));
    Ok(SessionView {
        token: secret.clone(),
        expires_at: token.until.map(rfc3339).unwrap_or_default(),
        role: who.role,
        may: rights::of(who.role),
        email: Some(who.email).filter(|email| !email.is_empty()),
        tenant: home.and_then(|home| view.tenant(home)).map(|tenant| tenant.name.clone()),
        name: who.name,
        phone: extension.map(|(tenant, extension)| PhoneView {
            extension: extension.number.clone(),
            uri: format!("sip:{}@{}", extension.number, tenant.domain),
            username: token.id.clone(),
            password: secret.clone(),
        }),
        nodes: nodes.into_iter().map(|node| node.api_url.clone()).collect(),
    })
}
