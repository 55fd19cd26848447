//! A stolen console session must not be able to obtain access that outlives it. Changes that grant such access need the
//! user's password. API tokens are not affected.

use std::time::Instant;

use axum::http::{HeaderMap, HeaderName};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use tandem_state::config::{AnyResource, ConfigChange, PlainPassword, Token, User, UserRole};
use tandem_state::{State, TenantId};

use super::owner_of;
use crate::api::Api;
use crate::console_session::check_backoff;
use crate::login::{self, ThrottleKey};
use crate::problem::{ErrorCode, Problem};
use crate::session::{Session, TokenIdentity};
use crate::token::LoginMethod;

/// The header with the user's password, in base 64 because a header is ASCII.
pub(crate) const PASSWORD: HeaderName = HeaderName::from_static("x-tandem-password");
/// For this long, the login itself counts: one with the password, or any of a user who cannot use a password.
const RECENT_LOGIN_MS: u64 = 10 * 60_000;

/// The password in a request's headers. One that cannot be decoded counts as wrong.
pub(crate) fn password_in(headers: &HeaderMap) -> PlainPassword {
    let bytes = headers.get(PASSWORD).map(|value| STANDARD.decode(value.as_bytes()).unwrap_or_default());
    PlainPassword(bytes.map(|bytes| String::from_utf8(bytes).unwrap_or_default()))
}

/// Fails with 403 if a console session grants access without having authenticated again.
pub(super) async fn check(api: &Api, session: &Session, changes: &[ConfigChange]) -> Result<(), Problem> {
    let view = &*session.view;
    let token = view.token_by_hash(&session.token_hash);
    if token.is_some_and(|(_, token)| !token.is_session())
        || !changes.iter().any(|one| grants_access(session, one))
    {
        return Ok(());
    }
    let (owner, token) =
        token.ok_or_else(|| Problem::unauthorized("the token is unknown, expired or revoked"))?;
    let has_password = |user: &&User| {
        !user.password_hash.is_none() && view.required_identity_provider(owner, &user.email).is_none()
    };
    let is_recent = view.time.since_ms(token.created) < RECENT_LOGIN_MS;
    let has_just_given_it = is_recent && LoginMethod::of(token) == LoginMethod::Password;
    match view.find::<User>(owner, &token.user).filter(has_password) {
        Some(_) if has_just_given_it && session.password.0.is_none() => Ok(()),
        Some(user) => verify(api, user, session.password.0.clone()).await,
        None if is_recent => Ok(()),
        None => Err(Problem::new(
            ErrorCode::RecentLoginRequired,
            "this change grants access, so it needs a login within the last 10 minutes; log in again",
        )),
    }
}

async fn verify(api: &Api, user: &User, password: Option<String>) -> Result<(), Problem> {
    let refusal = |detail: &str| Problem {
        field: Some("X-Tandem-Password".to_owned()),
        ..Problem::new(ErrorCode::PasswordRequired, detail)
    };
    let password = password.ok_or_else(|| refusal("this change grants access, so it needs your password"))?;
    let throttle_keys = [ThrottleKey::TrustedBrowser(user.email.clone())];
    check_backoff(api, &throttle_keys)?;
    // Count the attempt in advance, so that concurrent attempts cannot bypass the limit.
    api.login_throttle.record_failure(&throttle_keys, Instant::now());
    if !login::verify_password(Some(user), password, None).await? {
        return Err(refusal("the password is wrong"));
    }
    api.login_throttle.record_success(&throttle_keys);
    Ok(())
}

fn grants_access(session: &Session, change: &ConfigChange) -> bool {
    let ConfigChange::Put { resource, .. } = change else { return false };
    let (view, owner) = (&*session.view, owner_of(session, change));
    match resource {
        AnyResource::Token(token) => owner.is_none_or(|owner| is_api_token_or_admin_link(view, owner, token)),
        AnyResource::User(user) => {
            let former = owner.and_then(|owner| view.find::<User>(owner, &user.email));
            (user.role >= UserRole::TenantAdmin || user.role.is_limited_staff())
                && !former.is_some_and(|former| has_same_access(former, user))
        }
        // It can log in as any of its owner's users.
        AnyResource::IdentityProvider(_) => true,
        _ => false,
    }
}

fn is_api_token_or_admin_link(view: &State, owner: TenantId, token: &Token) -> bool {
    !token.is_for_phones()
        && (!token.once || TokenIdentity::of(view, owner, token).role >= UserRole::TenantAdmin)
}

fn has_same_access(former: &User, now: &User) -> bool {
    (former.role, &former.tenant, &former.password_hash, &former.totp)
        == (now.role, &now.tenant, &now.password_hash, &now.totp)
}
