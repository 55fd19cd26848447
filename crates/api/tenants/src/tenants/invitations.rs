//! Invitations: an administrator sends a user a link with which to choose a password.

use std::time::Instant;

use serde::Serialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{WriteRequest, execute};
use tandem_api_core::guards::allowance;
use tandem_api_core::idempotency::Repeatable;
use tandem_api_core::login::ThrottleKey;
use tandem_api_core::password_link::{PasswordLink, Purpose, has_mail_relay, invitation_token};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::token::{self, owner_name};
use tandem_state::commerce::Allowance;
use tandem_state::config::{ConfigChange, Resource, Token, User};
use tandem_state::outbox::{Mailing, Task, TaskReport, TaskResult, legacy};
use tandem_state::{Command, Principal, TenantId};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(of_tenant), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(of_provider), Access::OPERATOR, BodyLimit::None, ListKind::No);
}

/// An invitation for a user. Its link appears only in this response and in the e-mail.
#[derive(Serialize, ToSchema)]
pub(crate) struct UserInvitationView {
    /// Link. The address at which the user chooses a password. It works once, within a week. Empty for an unconfirmed
    /// user, unless an operator asks. The example is shortened.
    /// Example: `"https://n1.example.com:8080/#reset=tandem_5f0c1d2e3a4b"`.
    link: String,
    /// Mailed. A mail relay has accepted the e-mail with the link.
    mailed: bool,
    /// Mail error. Why the e-mail was not sent. `null` if it was sent. Example: `"no mail relay is configured"`.
    mail_error: Option<String>,
    /// Retrying. The e-mail was not sent, and Tandem keeps trying while the link works.
    retrying: bool,
}

type Invited = Result<JsonResponse<UserInvitationView>, Problem>;

/// Invite a user
///
/// Sends the user a link with which to choose a password, and revokes the user's earlier invitation. The link is also
/// returned, so you can pass it on if the e-mail fails. You cannot invite yourself.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/users/{key}/invitation", tag = "users",
    params(("tenant" = String, Path), ("key" = String, Path)),
    responses((status = 201, body = UserInvitationView)))]
pub(crate) async fn of_tenant(
    api: Shared,
    _: Repeatable,
    Path((tenant, email)): Path<(String, String)>,
    request: WriteRequest,
) -> Invited {
    let (owner, _) = request.session.tenant(&tenant)?;
    invite(&api, request, owner, &email).await
}

/// Invite a provider user
///
/// Sends an operator or a reseller a link with which to choose a password, and revokes the user's earlier invitation.
/// The link is also returned, so you can pass it on if the e-mail fails. You cannot invite yourself.
#[utoipa::path(post, path = "/v1/users/{key}/invitation", tag = "users", params(("key" = String, Path)),
    responses((status = 201, body = UserInvitationView)))]
pub(crate) async fn of_provider(
    api: Shared,
    _: Repeatable,
    Path(email): Path<String>,
    request: WriteRequest,
) -> Invited {
    invite(&api, request, TenantId::PROVIDER, &email).await
}

async fn invite(
    api: &Api,
    WriteRequest { session, key }: WriteRequest,
    owner: TenantId,
    email: &str,
) -> Invited {
    let view = &*session.view;
    let user = view.find::<User>(owner, &User::normalize_key(email));
    let user = user.ok_or_else(|| Problem::not_found(format!("no user {email}")))?;
    session.require_other_user(&user.email)?;
    let earlier = Purpose::Invitation.links_of(view, owner, &user.email);
    if earlier.is_empty() {
        token::check_quota(&session, owner)?;
    }
    throttle(api, &session, owner, &user.email)?;
    let id = Purpose::Invitation.id(&token::random_id().map_err(|_| Problem::internal())?);
    let put = put_link(api, &session, owner, id.clone(), &user.email);
    let revoked = earlier.iter().map(|old| ConfigChange::remove::<Token>(owner_name(view, owner), &old.id));
    let changes = revoked.chain([put]).collect();
    token::purge(api, owner).await;
    let done = match execute(api, &session, key, Command::Configure { changes }).await {
        // The invitation to be revoked is gone already.
        Err(problem) if problem.status == 404 && !earlier.is_empty() => {
            return Err(Problem::conflict("another request has just changed this user's invitation"));
        }
        done => done?,
    };
    let link = stored_link(api, owner, &id).ok_or_else(|| {
        Problem::conflict(
            "an earlier request with this Idempotency-Key sent the invitation; to get a new link, use a new key",
        )
    })?;
    let mail_error = send(api, &session, owner, &link).await.err();
    let retrying = mail_error.is_some() && link.token.mailing.is_some();
    // Opening the link confirms the address, and takes it from another tenant's provisional user.
    let is_shown = !user.unconfirmed || session.is_operator();
    let link = if is_shown { link.url } else { String::new() };
    let view = UserInvitationView { link, mailed: mail_error.is_none(), mail_error, retrying };
    Ok(JsonResponse::created(done.position, view))
}

/// The change that stores an invitation, and puts its e-mail into the outbox if there is a relay.
pub(super) fn put_link(
    api: &Api,
    session: &Session,
    owner: TenantId,
    id: String,
    email: &str,
) -> ConfigChange {
    let view = &*session.view;
    let mailing = if session.is_operator() { Mailing::Exempt } else { Mailing::Counted };
    let mailing = (!legacy::predates_outbox(view) && has_mail_relay(view)).then_some(mailing);
    let token = Token { mailing, ..invitation_token(&api.cluster, view, id, email) };
    ConfigChange::put(owner_name(view, owner), token)
}

/// The invitation whose token has this ID, if it is committed and works.
pub(super) fn stored_link(api: &Api, owner: TenantId, id: &str) -> Option<PasswordLink> {
    let view = api.cluster.view();
    let stored = view.find::<Token>(owner, id)?;
    PasswordLink::invitation(&api.cluster, &view, owner, stored).filter(|link| link.token.hash == stored.hash)
}

/// Keeps tenants from sending bulk mail through the provider's relays.
fn throttle(api: &Api, session: &Session, owner: TenantId, email: &str) -> Result<(), Problem> {
    // Several tenants can have an unconfirmed user with this address, and must not delay each other.
    let keys =
        [ThrottleKey::Recipient(format!("{owner} {email}")), ThrottleKey::Sender(session.identity.owner)];
    if session.is_operator() || api.link_limits.throttle.admit(&keys, Instant::now()) {
        return Ok(());
    }
    let wait_s = api.link_limits.throttle.backoff(&keys, Instant::now()).as_secs();
    let wait_s = u32::try_from(wait_s + 1).unwrap_or(u32::MAX);
    Err(Problem::too_many("too many invitations were sent; try again later", wait_s))
}

/// Makes the first try to send an invitation. Only operators get the relay's error, because it names the provider's
/// servers.
pub(super) async fn send(
    api: &Api,
    session: &Session,
    owner: TenantId,
    link: &PasswordLink,
) -> Result<(), String> {
    if session.view.is_staged(owner) {
        return Err("the tenant is staged, and sends no e-mail until it is activated".to_owned());
    }
    let task = Task::Invitation(owner, link.token.id.clone());
    let is_queued = api.cluster.view().outbox.tasks().contains_key(&task);
    if link.token.mailing.is_none() {
        if !has_mail_relay(&session.view) {
            return Err("no mail relay is configured".to_owned());
        }
        allowance::take(api, session, owner, Allowance::Mails).await.map_err(|problem| problem.detail)?;
    } else if !is_queued {
        // The request is a repetition, and the e-mail has left the outbox.
        return Ok(());
    }
    let hidden = || "the provider's mail relay did not accept the e-mail".to_owned();
    link.send(api).await.map_err(|why| if session.is_operator() { why } else { hidden() })?;
    let report = TaskReport { task, version: 0, result: TaskResult::Done };
    let finish = report.into_command(&session.view.common).filter(|_| is_queued);
    if let Some(command) = finish {
        // If this fails, the job sends the e-mail again, with the same `Message-ID`.
        let _ = api.cluster.propose(Principal::Node(api.cluster.node_id()), None, command).await;
    }
    Ok(())
}
