//! Console login and logout. A password or a one-time link opens a session, whose token the console and its browser
//! phone can use at any node.

use std::net::IpAddr;
use std::time::Instant;

use axum::http::{HeaderMap, StatusCode};
use axum::response::{AppendHeaders, IntoResponse, Response};
use axum::{Extension, Json};
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::SmallJson;
use tandem_api_core::connections::ConnectionSlot;
use tandem_api_core::console_session::{
    BROWSER_COOKIE, ConsoleSession, NO_STORE, SESSION_COOKIE, SESSION_TTL_S, check_backoff, cookie,
    create_session, session_view, set_cookie,
};
use tandem_api_core::login::{self, ThrottleKey};
use tandem_api_core::problem::Problem;
use tandem_api_core::recovery_codes;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::server::OverTls;
use tandem_api_core::token::{self, LoginMethod, owner_name};
use tandem_api_core::views::SessionView;
use tandem_state::config::{ConfigChange, Kind, Resource, Token, User};
use tandem_state::{Command, State, TenantId};
use utoipa::ToSchema;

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
