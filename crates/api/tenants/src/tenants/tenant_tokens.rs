//! The tokens that a tenant's administrators manage: API tokens, login links and provisioning URLs.
//!
//! Token IDs are unique in the cluster. An ID that a tenant chooses is therefore stored as `TENANT.ID`, so it can
//! neither collide with another tenant's ID nor reveal one. These routes show and accept it without the prefix.

use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::idempotency::Repeatable;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::{Session, TokenIdentity};
use tandem_api_core::token;
use tandem_api_core::views::{NewTokenView, TokenView};
use tandem_state::bounds::NAME_MAX;
use tandem_state::config::{ConfigChange, Token, User, UserRole};
use tandem_state::{Command, TenantId, message};

use super::tokens::{self, TokenBody};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Paged);
    table.route(handler!(create), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(remove), Access::PAYER, BodyLimit::None, ListKind::No);
}

/// List a tenant's API tokens
///
/// Returns the API tokens and provisioning links, without their secrets. Sessions, one-time links and tokens with a
/// higher role than yours are not listed.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/tokens", tag = "tokens",
    params(("tenant" = String, Path), PageQuery, ReadConsistency), responses((status = 200, body = List<TokenView>)))]
pub(crate) async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        let (owner, _) = session.tenant(&tenant)?;
        let after = page.after::<String>()?.unwrap_or_default();
        let is_listed = |token: &&Token| token.id > after && !token.once && is_managed(session, owner, token);
        let following = session.view.all_of::<Token>(owner).filter(is_listed);
        let (found, next_cursor) = page.paginate(following, |token| token.id.clone())?;
        let view = |token: &Token| TokenView {
            id: short_id(&tenant, &token.id).to_owned(),
            creator: shown_creator(session, owner, token),
            ..TokenView::of(&session.view, owner, token)
        };
        Ok(List { items: found.into_iter().map(view).collect(), next_cursor })
    })
    .await
}

/// Create a tenant's API token
///
/// Also creates login links and provisioning URLs. The body may omit `tenant`. The token cannot have more rights than
/// you have, and you cannot create a login link for yourself. The secret appears only in this response. In a
/// console session, send your password in base 64 as `X-Tandem-Password`, unless you logged in with it within the last
/// 10 minutes.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/tokens", tag = "tokens", params(("tenant" = String, Path)),
    request_body = TokenBody, responses((status = 201, body = NewTokenView)))]
pub(crate) async fn create(
    api: Shared,
    _: Repeatable,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<TokenBody>,
) -> Result<JsonResponse<NewTokenView>, Problem> {
    let (owner, _) = session.tenant(&tenant)?;
    check_rights(&session, owner, &body)?;
    let body = body.within(&session.view, owner, &tenant)?;
    token::check_quota(&session, owner)?;
    let id = match body.chosen_id()? {
        // A retry with the same `Idempotency-Key` also ends here.
        Some(id) if find(&session, owner, &tenant, id).is_some() => {
            return Err(Problem::conflict(message!(taken, "token {id} already exists")));
        }
        chosen => chosen.map(|id| stored_id(&tenant, id)).transpose()?,
    };
    let mut created = tokens::issue(&api, &session, key, (owner, id), &body).await?;
    created.body.id = short_id(&tenant, &created.body.id).to_owned();
    Ok(created)
}

/// Revoke a tenant's API token
///
/// The token or link stops working at once. A token cannot revoke itself.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/tokens/{id}", tag = "tokens",
    params(("tenant" = String, Path), ("id" = String, Path)),
    responses((status = 204, description = "The token is revoked")))]
pub(crate) async fn remove(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    let (owner, _) = session.tenant(&tenant)?;
    let stored = match find(&session, owner, &tenant, &id) {
        Some(token) if is_managed(&session, owner, token) => token.id.clone(),
        // An earlier request with the same `Idempotency-Key` may already have revoked it.
        None if key.is_some() => format!("{tenant}.{id}"),
        _ => return Err(Problem::not_found(format!("no token {id}"))),
    };
    if stored == session.token_id {
        return Err(Problem::conflict("a token cannot revoke itself; use another token"));
    }
    let changes = vec![ConfigChange::remove::<Token>(tenant, stored)];
    let done = execute(&api, &session, key, Command::Configure { changes }).await?;
    Ok(NoContent { position: done.position })
}

/// Refuses a token that would have more rights than the session, and a login link for the session's own user.
fn check_rights(session: &Session, owner: TenantId, body: &TokenBody) -> Result<(), Problem> {
    let is_allowed =
        match body.role.map(|role| if role.is_limited_staff() { UserRole::Reseller } else { role }) {
            Some(UserRole::Reseller) if session.identity.owner != owner => session.is_operator(),
            role => role.is_none_or(|role| role <= session.identity.role),
        };
    if !is_allowed {
        return Err(Problem::forbidden("a token cannot have more rights than you have"));
    }
    body.user.as_deref().filter(|_| body.once).map_or(Ok(()), |email| session.require_other_user(email))
}

/// A tenant does not learn the logins of staff.
fn shown_creator(session: &Session, owner: TenantId, token: &Token) -> Option<String> {
    let is_staff = session.view.find::<User>(TenantId::PROVIDER, &token.creator).is_some();
    let is_hidden = token.creator.is_empty() || (is_staff && !session.sells_to(owner));
    (!is_hidden).then(|| token.creator.clone())
}

/// Whether the session may see and revoke the token. Console sessions are not managed here.
fn is_managed(session: &Session, owner: TenantId, token: &Token) -> bool {
    !token.is_session() && TokenIdentity::of(&session.view, owner, token).role <= session.identity.role
}

/// Finds a token of the tenant. Generated IDs and those from `/v1/tokens` have no prefix.
fn find<'a>(session: &'a Session, owner: TenantId, tenant: &str, id: &str) -> Option<&'a Token> {
    session.view.find(owner, &format!("{tenant}.{id}")).or_else(|| session.view.find(owner, id))
}

fn stored_id(tenant: &str, id: &str) -> Result<String, Problem> {
    let room = NAME_MAX.saturating_sub(tenant.len() + 1);
    if id.len() > room {
        return Err(Problem::invalid(
            "id",
            message!(too_long(most = room), "a token ID of this tenant can have at most {room} characters"),
        ));
    }
    Ok(format!("{tenant}.{id}"))
}

fn short_id<'a>(tenant: &str, stored: &'a str) -> &'a str {
    stored.strip_prefix(tenant).and_then(|rest| rest.strip_prefix('.')).unwrap_or(stored)
}
