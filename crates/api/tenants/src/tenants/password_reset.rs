//! Forgotten passwords: a user asks for a link by e-mail, and sets a new password with it. Neither needs a login.

use std::time::Instant;

use axum::Extension;
use axum::http::StatusCode;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::SmallJson;
use tandem_api_core::config_edge::HostEnv;
use tandem_api_core::connections::ConnectionSlot;
use tandem_api_core::login::ThrottleKey;
use tandem_api_core::password_link::{self, PasswordLink, Purpose, has_mail_relay};
use tandem_api_core::problem::Problem;
use tandem_api_core::resources::if_all_unchanged;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::token::{self, owner_name};
use tandem_state::bounds::NAME_MAX;
use tandem_state::config::{ConfigChange, Kind, PlainPassword, Resource, Token, User};
use tandem_state::{Command, Principal, Refusal, State, TenantId};
use utoipa::ToSchema;

/// Maximum number of a user's unexpired reset links. It limits the e-mails per hour across all nodes.
const LINKS_MAX: usize = 3;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(request), Access::Public, BodyLimit::SMALL, ListKind::No);
    table.route(handler!(confirm), Access::Public, BodyLimit::SMALL, ListKind::No);
}

/// A request for a password reset link.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PasswordResetBody {
    /// E-mail address. The user's login name. Example: `"ann@example.com"`.
    email: String,
}

/// Request a password reset
///
/// Sends the user a link that works once, within an hour. The response is the same for every address, and does not wait
/// for the e-mail. A user gets at most three links per hour, and further requests are ignored.
#[utoipa::path(post, path = "/v1/session/password-reset", tag = "session", security(()),
    request_body = PasswordResetBody,
    responses((status = 202, description = "If the address belongs to a user, the link is being sent")))]
pub(crate) async fn request(
    api: Shared,
    Extension(connection): Extension<ConnectionSlot>,
    SmallJson(body): SmallJson<PasswordResetBody>,
) -> StatusCode {
    let (email, from) = (User::normalize_key(body.email.trim()), connection.source());
    let keys = [ThrottleKey::NetworkAndAccount(from, email.clone()), ThrottleKey::Network(from)];
    if email.len() <= NAME_MAX && api.link_limits.throttle.admit(&keys, Instant::now()) {
        // Even the lookup runs in the background, so that the response time does not reveal which users exist.
        tokio::spawn(async move {
            if let Err(problem) = send_link(&api, &email).await {
                tracing::warn!(why = problem.detail, "a password reset failed");
            }
        });
    }
    StatusCode::ACCEPTED
}

async fn send_link(api: &Api, email: &str) -> Result<(), Problem> {
    let busy = |_| Problem::unavailable("too many password resets are in progress");
    let _pending = api.link_limits.pending_resets.try_acquire().map_err(busy)?;
    // Another node may just have created the user, or a link.
    let view = api.consistent_view().await?;
    let Some((owner, user)) = find_user(&view, email) else { return Ok(()) };
    if !has_mail_relay(&view) {
        return Err(Problem::unavailable("no mail relay is configured: add one under `mail_relays`"));
    }
    let link = PasswordLink::reset(api, &view, (owner, user))?;
    if store(api, owner, &link).await? && link.send(api).await.is_err() {
        // A link that nobody has received must not count against the user's limit.
        commit_as_node(api, vec![ConfigChange::remove::<Token>(owner_name(&view, owner), link.token.id)])
            .await?;
    }
    Ok(())
}

fn find_user<'a>(view: &'a State, email: &str) -> Option<(TenantId, &'a User)> {
    let (owner, key) = view.index().claims.get(&(Kind::User, email.to_owned()))?;
    Some((*owner, view.find(*owner, key)?))
}

/// Commits the link. Returns `false` if the user already has [`LINKS_MAX`] of them.
async fn store(api: &Api, owner: TenantId, link: &PasswordLink) -> Result<bool, Problem> {
    let _counting = api.link_limits.counting.lock().await;
    let view = api.cluster.view();
    if Purpose::Reset.links_of(&view, owner, &link.token.user).len() >= LINKS_MAX {
        return Ok(false);
    }
    token::purge(api, owner).await;
    commit_as_node(api, vec![link.put(&view, owner)]).await.map(|()| true)
}

/// The audit log names the node, because the requester is unknown.
async fn commit_as_node(api: &Api, changes: Vec<ConfigChange>) -> Result<(), Problem> {
    let node = Principal::Node(api.cluster.node_id());
    api.cluster.propose(node, None, Command::Configure { changes }).await?.outcome?;
    Ok(())
}

/// A new password, with the token that allows it.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewPasswordBody {
    /// Link token. The part of an invitation or reset link after `#reset=`. The example is shortened.
    /// Example: `"tandem_5f0c1d2e3a4b"`.
    token: String,
    /// New password. At least 10 characters. Common passwords are refused. Example: `"another-long-one"`.
    password: String,
}

/// Set a password with a link
///
/// Sets the password, confirms the address, and ends all of the user's sessions, tokens and links. The user then logs
/// in, with the second factor if there is one.
/// An expired or used link gets 401. A refused password does not use up the link.
/// The header `X-Tandem-User` has the user's e-mail address, percent-encoded.
#[utoipa::path(post, path = "/v1/session/password-reset/confirm", tag = "session", security(()),
    request_body = NewPasswordBody, responses((status = 204, description = "The password is set; log in")))]
pub(crate) async fn confirm(
    api: Shared,
    SmallJson(body): SmallJson<NewPasswordBody>,
) -> Result<(StatusCode, [(&'static str, String); 1]), Problem> {
    let view = api.consistent_view().await?;
    let (owner, link) = password_link::find(&view, &body.token).ok_or_else(link_used)?;
    let user = view.find::<User>(owner, &link.user).ok_or_else(link_used)?;
    // A tenant also gets the link of an invitation, unless the user is unconfirmed.
    let provisional = user.provisional && !Purpose::Reset.is_of(link);
    let displaced =
        view.provisional_login(&user.email).filter(|_| user.unconfirmed).map(|(_, change)| change);
    let password = PlainPassword(Some(body.password));
    let mut user = User { password, unconfirmed: false, provisional, ..user.clone() };
    // Without the former version the hash gets a new salt, so the sessions end even if the password is the same.
    user.complete(None, "", &HostEnv)?;
    let (name, principal) = (owner_name(&view, owner), Principal::Token(user.email.clone()));
    let login = [("x-tandem-user", percent_encoded(&user.email))];
    let own = [ConfigChange::remove::<Token>(name, &link.id), ConfigChange::put(name, user)];
    let command = if_all_unchanged(&view, displaced.into_iter().chain(own).collect());
    match api.cluster.propose(principal, None, command).await?.outcome {
        Ok(_) => Ok((StatusCode::NO_CONTENT, login)),
        // A concurrent request has used the link first.
        Err(Refusal::NoSuch(_)) => Err(link_used()),
        Err(Refusal::ResourceChanged) if password_link::find(&api.cluster.view(), &body.token).is_none() => {
            Err(link_used())
        }
        // Only the address's owner has the link of an unconfirmed user, and may therefore learn this.
        Err(Refusal::Taken { .. }) => Err(Problem::conflict(
            "your e-mail address is already the login of another account; ask for an invitation to another address",
        )),
        Err(refusal) => Err(refusal.into()),
    }
}

fn percent_encoded(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'@').remove(b'.').remove(b'-').remove(b'_');
    utf8_percent_encode(text, ESCAPED).to_string()
}

fn link_used() -> Problem {
    Problem::unauthorized("the link has expired or was already used; ask for a new one")
}
