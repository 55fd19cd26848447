//! Console credentials: users change their own password, language and two-factor authentication (TOTP), and
//! administrators reset a lost second factor.

use std::time::Instant;

use axum::Json;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{SmallJson, WriteRequest};
use tandem_api_core::config_edge::HostEnv;
use tandem_api_core::console_session::{ConsoleSession, NO_STORE, check_backoff};
use tandem_api_core::login::{self, ThrottleKey};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::recovery_codes::RecoveryCodes;
use tandem_api_core::resources::edit;
use tandem_api_core::response::NoContent;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::{RecoveryCodesView, SecondFactorView};
use tandem_state::TenantId;
use tandem_state::config::{PlainPassword, Resource, Secret, User};
use tandem_state::tenants::legacy;
use utoipa::ToSchema;

use super::session::spend_code;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(password), Access::Console, BodyLimit::SMALL, ListKind::No);
    table.route(handler!(generate_totp), Access::Console, BodyLimit::None, ListKind::No);
    table.route(handler!(set_totp), Access::Console, BodyLimit::SMALL, ListKind::No);
    table.route(handler!(renew_codes), Access::Console, BodyLimit::SMALL, ListKind::No);
    table.route(handler!(language), Access::Console, BodyLimit::SMALL, ListKind::No);
    table.route(handler!(reset_totp), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(reset_provider_totp), Access::OPERATOR, BodyLimit::None, ListKind::No);
}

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
    session: ConsoleSession,
    SmallJson(body): SmallJson<PasswordBody>,
) -> Result<StatusCode, Problem> {
    let user = session.user()?;
    let throttle_keys = [ThrottleKey::TrustedBrowser(user.email.clone())];
    check_backoff(&api, &throttle_keys)?;
    if !user.password_hash.is_none() && !login::verify_password(Some(user), body.present, None).await? {
        api.login_throttle.record_failure(&throttle_keys, Instant::now());
        return Err(Problem::invalid("present", "the current password is wrong"));
    }
    let mut now = User { password: PlainPassword(Some(body.password)), ..user.clone() };
    let completed = now.complete(Some(user), "", &HostEnv);
    completed?;
    session.update_user(&api, now).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Generate a TOTP secret
///
/// Starts the setup of two-factor authentication. The secret takes effect only after you confirm it with a code in `PUT
/// /v1/session/second-factor`.
#[utoipa::path(post, path = "/v1/session/second-factor", tag = "session",
    responses((status = 200, body = SecondFactorView)))]
pub(crate) async fn generate_totp(session: ConsoleSession) -> Result<impl IntoResponse, Problem> {
    let (secret, uri) = login::generate_totp(&session.user()?.email).ok_or_else(Problem::internal)?;
    Ok(([NO_STORE], Json(SecondFactorView { secret, uri })))
}

/// A request to enable, replace or disable two-factor authentication.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = FactorBody)]
pub(crate) struct TotpBody {
    /// TOTP secret. The secret from `POST /v1/session/second-factor`. Omit it to disable two-factor authentication.
    /// Example: `"GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"`.
    secret: Option<String>,
    /// New code. A current code for the new secret. Example: `"287082"`.
    #[serde(default)]
    code: String,
    /// Current code. A code for the existing second factor, or a recovery code. Required if the user has one.
    /// Example: `"081804"`.
    #[serde(default)]
    present: String,
    /// Password. The user's password. Required if the user has one. Example: `"a-long-one-please"`.
    #[serde(default)]
    password: String,
    /// Recovery codes. Asks for recovery codes with the new secret.
    #[serde(default)]
    recovery_codes: bool,
}

const WRONG_CODE: &str = "the authentication code is wrong or was already used";

/// Set your second factor
///
/// Enables, replaces or disables two-factor authentication (TOTP) for the logged-in user. The user's earlier recovery
/// codes stop working. The response has new ones if you ask for them, unless the cluster is still being upgraded.
/// A repetition in the same session with the same `Idempotency-Key` gets the same codes.
#[utoipa::path(put, path = "/v1/session/second-factor", tag = "session", request_body = TotpBody,
    responses((status = 204, description = "The change applies from the next login"),
        (status = 200, body = RecoveryCodesView)))]
pub(crate) async fn set_totp(
    api: Shared,
    session: ConsoleSession,
    headers: HeaderMap,
    SmallJson(body): SmallJson<TotpBody>,
) -> Result<Response, Problem> {
    let secret = body.secret.as_deref().unwrap_or_default();
    if !body.recovery_codes || secret.is_empty() || legacy::predates_recovery_codes(&session.view) {
        session.update_user(&api, with_new_factor(&api, &session, &body).await?).await?;
        return Ok(StatusCode::NO_CONTENT.into_response());
    }
    let seed = session.seed_of(&headers, &[secret, &body.code, &body.present, &body.password])?;
    let codes = RecoveryCodes::derive(&seed);
    if has_codes(&api, &session, &codes)? {
        return Ok(show(codes));
    }
    let user = with_new_factor(&api, &session, &body).await?;
    store_with_codes(&api, session, user, codes).await
}

/// Checks all credentials of a request. Returns the user with its second factor, and without recovery codes.
async fn with_new_factor(api: &Api, session: &ConsoleSession, body: &TotpBody) -> Result<User, Problem> {
    let user = authenticate_again(api, session, body.password.clone(), &body.present).await?;
    let secret = body.secret.clone().unwrap_or_default();
    let step = login::verify_totp(&secret, &body.code, session.view.time.0 / 1_000, 0);
    if !secret.is_empty() && step.is_none() {
        return Err(wrong(api, &user, "code", WRONG_CODE));
    }
    Ok(User { totp: Secret(secret), totp_used: step.unwrap_or_default(), recovery_codes: Vec::new(), ..user })
}

/// Counts a failed attempt, and refuses the field.
fn wrong(api: &Api, user: &User, field: &str, why: &str) -> Problem {
    api.login_throttle.record_failure(&[ThrottleKey::TrustedBrowser(user.email.clone())], Instant::now());
    Problem::invalid(field, why)
}

/// Checks the password and the second factor, as far as the user has them. Returns the user with the code spent.
async fn authenticate_again(
    api: &Api,
    session: &ConsoleSession,
    given: String,
    code: &str,
) -> Result<User, Problem> {
    let user = session.user()?;
    check_backoff(api, &[ThrottleKey::TrustedBrowser(user.email.clone())])?;
    if !user.password_hash.is_none() && !login::verify_password(Some(user), given, None).await? {
        return Err(wrong(api, user, "password", "the password is wrong"));
    }
    if user.totp.is_none() {
        return Ok(user.clone());
    }
    spend_code(user, code, &session.view).ok_or_else(|| wrong(api, user, "present", WRONG_CODE))
}

/// Whether an earlier copy of the request has stored these codes. The codes are derived from the request, because a
/// stored response would be missing if that copy's node had failed right after its commit.
fn has_codes(api: &Api, session: &ConsoleSession, codes: &RecoveryCodes) -> Result<bool, Problem> {
    let user = session.user()?;
    check_backoff(api, &[ThrottleKey::TrustedBrowser(user.email.clone())])?;
    Ok(user.recovery_codes == codes.hashes)
}

async fn store_with_codes(
    api: &Api,
    session: ConsoleSession,
    user: User,
    codes: RecoveryCodes,
) -> Result<Response, Problem> {
    let stored = session.update_user(api, User { recovery_codes: codes.hashes.clone(), ..user }).await;
    // Another node may have handled the same request at the same time.
    if stored.as_ref().is_err_and(|problem| problem.status == 409)
        && session.refreshed(api).await?.user()?.recovery_codes == codes.hashes
    {
        return Ok(show(codes));
    }
    stored.map(|()| show(codes))
}

fn show(RecoveryCodes { codes, .. }: RecoveryCodes) -> Response {
    ([NO_STORE], Json(RecoveryCodesView { codes })).into_response()
}

/// A request for new recovery codes.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RecoveryCodesBody {
    /// Current code. A TOTP code or a recovery code. Example: `"081804"`.
    present: String,
    /// Password. The user's password. Required if the user has one. Example: `"a-long-one-please"`.
    #[serde(default)]
    password: String,
}

/// Get new recovery codes
///
/// Replaces the recovery codes of the logged-in user, who must have two-factor authentication. A repetition in the
/// same session with the same `Idempotency-Key` gets the same codes.
#[utoipa::path(post, path = "/v1/session/recovery-codes", tag = "session", request_body = RecoveryCodesBody,
    responses((status = 200, body = RecoveryCodesView)))]
pub(crate) async fn renew_codes(
    api: Shared,
    session: ConsoleSession,
    headers: HeaderMap,
    SmallJson(body): SmallJson<RecoveryCodesBody>,
) -> Result<Response, Problem> {
    if session.user()?.totp.is_none() {
        return Err(Problem::conflict("recovery codes need two-factor authentication; set that up first"));
    }
    let codes = RecoveryCodes::derive(&session.seed_of(&headers, &[&body.present, &body.password])?);
    if has_codes(&api, &session, &codes)? {
        return Ok(show(codes));
    }
    let user = authenticate_again(&api, &session, body.password, &body.present).await?;
    store_with_codes(&api, session, user, codes).await
}

/// A user's choice of language.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LanguageBody {
    /// Language. An ISO 639-1 code. An empty string selects the tenant's language. Example: `"de"`.
    language: String,
}

/// Set your language
///
/// Sets the language of the logged-in user's e-mails.
#[utoipa::path(put, path = "/v1/session/language", tag = "session", request_body = LanguageBody,
    responses((status = 204, description = "The language is set")))]
pub(crate) async fn language(
    api: Shared,
    session: ConsoleSession,
    SmallJson(body): SmallJson<LanguageBody>,
) -> Result<StatusCode, Problem> {
    let user =
        User { language: Some(body.language).filter(|code| !code.is_empty()), ..session.user()?.clone() };
    user.check()?;
    session.update_user(&api, user).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Reset a user's second factor
///
/// Removes a lost second factor. The password alone then works until the user enrols again. You cannot reset your own.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/users/{key}/second-factor", tag = "users",
    params(("tenant" = String, Path), ("key" = String, Path)),
    responses((status = 204, description = "The second factor is removed")))]
pub(crate) async fn reset_totp(
    api: Shared,
    Path((tenant, email)): Path<(String, String)>,
    order: WriteRequest,
) -> Result<NoContent, Problem> {
    let (owner, _) = order.session.tenant(&tenant)?;
    remove_totp(&api, order, (owner, &tenant), &email).await
}

/// Reset a provider user's second factor
///
/// Removes the lost second factor of an operator or reseller. The password alone then works until the user enrols
/// again. You cannot reset your own.
#[utoipa::path(delete, path = "/v1/users/{key}/second-factor", tag = "users", params(("key" = String, Path)),
    responses((status = 204, description = "The second factor is removed")))]
pub(crate) async fn reset_provider_totp(
    api: Shared,
    Path(email): Path<String>,
    order: WriteRequest,
) -> Result<NoContent, Problem> {
    remove_totp(&api, order, (TenantId::PROVIDER, ""), &email).await
}

async fn remove_totp(
    api: &Api,
    WriteRequest { session, key }: WriteRequest,
    (owner, name): (TenantId, &str),
    email: &str,
) -> Result<NoContent, Problem> {
    session.require_other_user(email)?;
    let change = |session: &Session| -> Result<User, Problem> {
        let user = session.view.find::<User>(owner, &User::normalize_key(email));
        let user = user.ok_or_else(|| Problem::not_found(format!("no user {email}")))?;
        Ok(User { totp: Secret::default(), totp_used: 0, recovery_codes: Vec::new(), ..user.clone() })
    };
    let (position, _) = edit(api, session, key, name, change).await?.into_value();
    Ok(NoContent { position })
}
