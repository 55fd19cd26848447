//! Console credentials: users change their own password and two-factor authentication (TOTP), and administrators reset
//! a lost second factor.

use std::time::Instant;

use axum::Json;
use axum::http::StatusCode;
use axum::response::IntoResponse;
use serde::Deserialize;
use tandem_state::config::{Clear, ConfigChange, Resource, Secret, User};
use tandem_state::{Command, TenantId};
use utoipa::ToSchema;

use super::Shared;
use super::session::{LoggedIn, UNSTORED, may_try, step_of};
use crate::api::Api;
use crate::change::{Order, Plain, carry_out};
use crate::config_edge::Here;
use crate::login::{self, Party};
use crate::problem::Problem;
use crate::query::Path;
use crate::response::Gone;
use crate::views::SecondFactorView;

/// A password change.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PasswordBody {
    /// Current password. Omit it if the user has no password yet. Example: `"a-long-one-please"`.
    #[serde(default)]
    present: String,
    /// New password. At least 10 characters. Common passwords are refused. Example: `"another-long-one"`.
    password: String,
}

/// Change your password
///
/// Ends all of the user's sessions, including this one.
#[utoipa::path(put, path = "/v1/session/password", tag = "session", request_body = PasswordBody,
    responses((status = 204, description = "The password is changed; log in again")))]
pub(crate) async fn password(
    api: Shared,
    session: LoggedIn,
    Plain(body): Plain<PasswordBody>,
) -> Result<StatusCode, Problem> {
    let user = session.user()?;
    let party = [Party::Friend(user.email.clone())];
    may_try(&api, &party)?;
    if !user.password_hash.is_none() && !login::knows_password(Some(user), body.present, None).await? {
        api.guesses.failed(&party, Instant::now());
        return Err(Problem::invalid("present", "the current password is wrong"));
    }
    let mut now = User { password: Clear(Some(body.password)), ..user.clone() };
    let completed = now.complete(Some(user), "", &Here);
    completed?;
    session.change(&api, now).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Generate a TOTP secret
///
/// Starts the setup of two-factor authentication. The secret takes effect only after you confirm it with a code in `PUT
/// /v1/session/second-factor`.
#[utoipa::path(post, path = "/v1/session/second-factor", tag = "session",
    responses((status = 200, body = SecondFactorView)))]
pub(crate) async fn draw_factor(session: LoggedIn) -> Result<impl IntoResponse, Problem> {
    let (secret, uri) = login::second_factor(&session.user()?.email).ok_or_else(Problem::internal)?;
    Ok(([UNSTORED], Json(SecondFactorView { secret, uri })))
}

/// A request to enable, replace or disable two-factor authentication.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct FactorBody {
    /// TOTP secret. The secret from `POST /v1/session/second-factor`. Omit it to disable two-factor authentication.
    /// Example: `"GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"`.
    secret: Option<String>,
    /// New code. A current code for the new secret. Example: `"287082"`.
    #[serde(default)]
    code: String,
    /// Current code. A code for the existing second factor. Required if the user has one. Example: `"081804"`.
    #[serde(default)]
    present: String,
    /// Password. The user's password. Required if the user has one. Example: `"a-long-one-please"`.
    #[serde(default)]
    password: String,
}

const NO_CODE: &str = "the authentication code is wrong or was already used";

/// Set your second factor
///
/// Enables, replaces or disables two-factor authentication (TOTP) for the logged-in user.
#[utoipa::path(put, path = "/v1/session/second-factor", tag = "session", request_body = FactorBody,
    responses((status = 204, description = "The change applies from the next login")))]
pub(crate) async fn set_factor(
    api: Shared,
    session: LoggedIn,
    Plain(body): Plain<FactorBody>,
) -> Result<StatusCode, Problem> {
    let (user, now_s) = (session.user()?, session.view.time.0 / 1_000);
    let party = [Party::Friend(user.email.clone())];
    may_try(&api, &party)?;
    let wrong = |field: &str, why: &str| {
        api.guesses.failed(&party, Instant::now());
        Problem::invalid(field, why)
    };
    if !user.password_hash.is_none() && !login::knows_password(Some(user), body.password, None).await? {
        return Err(wrong("password", "the password is wrong"));
    }
    if !user.totp.is_none() && step_of(user, &body.present, &session.view).is_none() {
        return Err(wrong("present", NO_CODE));
    }
    let secret = body.secret.unwrap_or_default();
    let step = login::step_of_code(&secret, &body.code, now_s, 0);
    if !secret.is_empty() && step.is_none() {
        return Err(wrong("code", NO_CODE));
    }
    let totp_used = step.unwrap_or_default();
    session.change(&api, User { totp: Secret(secret), totp_used, ..user.clone() }).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Reset a user's second factor
///
/// Removes a lost second factor. The password alone then works until the user enrols again. You cannot reset your own.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/users/{key}/second-factor", tag = "users",
    params(("tenant" = String, Path), ("key" = String, Path)),
    responses((status = 204, description = "The second factor is removed")))]
pub(crate) async fn lost_factor(
    api: Shared,
    Path((tenant, email)): Path<(String, String)>,
    order: Order,
) -> Result<Gone, Problem> {
    let (owner, _) = order.session.tenant(&tenant)?;
    take_factor(&api, order, (owner, &tenant), &email).await
}

/// Reset a provider user's second factor
///
/// Removes the lost second factor of an operator or reseller. The password alone then works until the user enrols
/// again. You cannot reset your own.
#[utoipa::path(delete, path = "/v1/users/{key}/second-factor", tag = "users", params(("key" = String, Path)),
    responses((status = 204, description = "The second factor is removed")))]
pub(crate) async fn lost_factor_of_provider(
    api: Shared,
    Path(email): Path<String>,
    order: Order,
) -> Result<Gone, Problem> {
    order.session.operator()?;
    take_factor(&api, order, (TenantId::PROVIDER, ""), &email).await
}

async fn take_factor(
    api: &Api,
    Order { session, key }: Order,
    (owner, name): (TenantId, &str),
    email: &str,
) -> Result<Gone, Problem> {
    session.is_not_his(email)?;
    let user = session.view.find::<User>(owner, &User::plain_key(email));
    let user = user.ok_or_else(|| Problem::not_found(format!("no user {email}")))?;
    let changes =
        vec![ConfigChange::put(name, User { totp: Secret::default(), totp_used: 0, ..user.clone() })];
    let done = carry_out(api, &session, key, Command::Configure { changes }).await?;
    Ok(Gone { position: done.position })
}
