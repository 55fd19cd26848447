//! API tokens, one-time login links and provisioning tokens.

use std::ops::Bound;

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::idempotency::Repeatable;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::token;
use tandem_api_core::views::{NewTokenView, TokenView};
use tandem_state::command::IdempotencyKey;
use tandem_state::config::{ConfigChange, Device, Kind, Resource, Token, User, UserRole};
use tandem_state::tenants::legacy;
use tandem_state::{Command, State, TenantId, message};
use utoipa::ToSchema;

/// Validity of a one-time token.
const ONE_TIME_TTL_MS: u64 = 24 * 3_600_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(create), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
    table.route(handler!(remove), Access::OPERATOR, BodyLimit::None, ListKind::No);
}

/// A request for a token. Give one of `tenant`, `user` and `device`, or the role `operator`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TokenBody {
    /// Token ID. A public name of 1 to 64 lower-case letters, digits and hyphens. If omitted, Tandem generates one.
    /// Example: `"acme-admin"`.
    id: Option<String>,
    /// Tenant. The tenant that the token is restricted to. Example: `"acme"`.
    tenant: Option<String>,
    /// Role. The token's permissions. If omitted, `user` with `extension`, and otherwise `tenant_admin` with `tenant`.
    pub(crate) role: Option<UserRole>,
    /// Extension. Gives the token the role `user` for this extension of `tenant`. Example: `"101"`.
    extension: Option<String>,
    /// User. The e-mail address of a user. The token has that user's role and extension. Example: `"ann@example.com"`.
    pub(crate) user: Option<String>,
    /// Device. The MAC address of a desk phone. The token lets the phone fetch its configuration from
    /// `/provision/TOKEN/` once, within a day. Example: `"00:15:65:aa:bb:cc"`.
    device: Option<String>,
    /// One-time login link. The token opens one console session, within a day. Requires `user` or `extension`.
    #[serde(default)]
    pub(crate) once: bool,
    /// Provisioning link. Each desk phone of `tenant` can fetch its first configuration from `/provision/TOKEN/`, for
    /// example by DHCP option 66. The token does not expire, and grants nothing else.
    #[serde(default)]
    provisioning: bool,
}

impl TokenBody {
    /// Restricts the request to one tenant. Another owner's user or device gets the same error as an unknown one.
    pub(crate) fn within(mut self, view: &State, owner: TenantId, name: &str) -> Result<TokenBody, Problem> {
        if self.tenant.take().is_some_and(|given| given != name) {
            return Err(Problem::invalid("tenant", "tenant in the body differs from the path"));
        }
        if self.extension.as_deref() == Some("") {
            return Err(Problem::invalid("extension", "give an extension's number, or omit extension"));
        }
        match self.subject() {
            None => self.tenant = Some(name.to_owned()),
            Some((field, kind, key)) => {
                if view.find::<User>(owner, &key).is_some_and(|user| user.unconfirmed) {
                    return Err(Problem::invalid(
                        field,
                        message!(unconfirmed, "{key} has not yet accepted an invitation"),
                    ));
                }
                if view.index().claims.get(&(kind, key.clone())).is_none_or(|(of, _)| *of != owner) {
                    return Err(Problem::invalid(field, format!("no {field} {key}")));
                }
            }
        }
        self.owner(view).map(|_| self)
    }

    /// The validated ID, if the client has chosen one.
    pub(crate) fn chosen_id(&self) -> Result<Option<&str>, Problem> {
        match self.id.as_deref() {
            Some(id) if !is_id(id) => Err(Problem::invalid(
                "id",
                message!(
                    bad_line(least = 1, most = 64),
                    "a token ID must have {least} to {most} characters from a-z, 0-9 and -"
                ),
            )),
            id => Ok(id),
        }
    }

    fn owner(&self, view: &State) -> Result<TenantId, Problem> {
        let is_narrowed =
            self.subject().is_some() || self.role.is_some() || self.extension.is_some() || self.once;
        if self.provisioning && (self.tenant.is_none() || is_narrowed) {
            return Err(Problem::invalid(
                "provisioning",
                "a provisioning link requires a tenant; omit role, extension, user, device and once",
            ));
        }
        if let Some((field, kind, key)) = self.subject() {
            if self.tenant.is_some() || self.role.is_some() || self.extension.is_some() {
                return Err(Problem::invalid(
                    field,
                    "omit tenant, role and extension when you give user or device",
                ));
            }
            let known = view.index().claims.get(&(kind, key.clone())).map(|(owner, _)| *owner);
            return known.ok_or_else(|| Problem::invalid(field, format!("no {field} {key}")));
        }
        match (self.role, &self.extension) {
            (None | Some(UserRole::User), Some(_)) => {}
            (Some(UserRole::User), None) => {
                return Err(Problem::invalid("extension", "the role user requires an extension"));
            }
            (Some(_), Some(_)) => {
                return Err(Problem::invalid("role", "a token with an extension must have the role user"));
            }
            _ if self.once => {
                return Err(Problem::invalid("once", "a login link requires a user or an extension"));
            }
            _ => {}
        }
        match (self.role, &self.tenant) {
            (Some(UserRole::Operator), None) => Ok(TenantId::PROVIDER),
            (Some(role), None) if role.is_limited_staff() => Ok(TenantId::PROVIDER),
            (Some(UserRole::Operator), Some(_)) => {
                Err(Problem::invalid("tenant", "an operator token covers all tenants; omit tenant"))
            }
            (_, Some(name)) => match view.tenant_by_name(name) {
                Some((id, _)) => Ok(id),
                None => Err(Problem::invalid("tenant", message!(missing(name), "no tenant {name}"))),
            },
            (None, None) => Err(Problem::invalid("role", "give a tenant, or the role operator")),
            (Some(_), None) => Err(Problem::invalid("tenant", "this role requires a tenant")),
        }
    }

    /// The user or device that the token is for: its field name, kind and key.
    fn subject(&self) -> Option<(&'static str, Kind, String)> {
        let user = self.user.as_deref().map(|user| ("user", Kind::User, User::normalize_key(user)));
        let device =
            || self.device.as_deref().map(|mac| ("device", Kind::Device, Device::normalize_key(mac)));
        user.or_else(device)
    }

    /// The token's extension: the given one, or the user's.
    fn resolve_extension(&self, view: &State, owner: TenantId) -> String {
        let of_user =
            || view.find::<User>(owner, &User::normalize_key(self.user.as_deref()?))?.extension.clone();
        self.extension.clone().or_else(of_user).unwrap_or_default()
    }
}

/// List API tokens
///
/// Returns all tokens, without their secrets.
#[utoipa::path(get, path = "/v1/tokens", tag = "tokens", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<TokenView>)))]
pub(crate) async fn list(list: Listing) -> Listed {
    list.read(move |session, page| {
        let from = page.after::<(TenantId, String)>()?.map_or(Bound::Unbounded, Bound::Excluded);
        let following = session.view.config().tokens.range((from, Bound::Unbounded));
        let (found, next_cursor) = page.paginate(following, |(row, _)| (*row).clone())?;
        let items = found
            .into_iter()
            .map(|((owner, _), token)| TokenView::of(&session.view, *owner, token))
            .collect();
        Ok(List { items, next_cursor })
    })
    .await
}

/// Create an API token
///
/// Also creates one-time login links and provisioning URLs. The secret appears only in this response. Repeating the
/// request with the same `Idempotency-Key` does not return it again. In a console session, send your password in
/// base 64 as `X-Tandem-Password`, unless you logged in with it within the last 10 minutes.
#[utoipa::path(post, path = "/v1/tokens", tag = "tokens", request_body = TokenBody,
    responses((status = 201, body = NewTokenView)))]
pub(crate) async fn create(
    api: Shared,
    _: Repeatable,
    JsonRequest { session, key, body }: JsonRequest<TokenBody>,
) -> Result<JsonResponse<NewTokenView>, Problem> {
    let owner = body.owner(&session.view)?;
    issue(&api, &session, key, (owner, body.chosen_id()?.map(str::to_owned)), &body).await
}

/// Commits the token of a validated request. Without an ID, it generates one.
pub(crate) async fn issue(
    api: &Api,
    session: &Session,
    key: Option<IdempotencyKey>,
    (owner, id): (TenantId, Option<String>),
    body: &TokenBody,
) -> Result<JsonResponse<NewTokenView>, Problem> {
    let id = id.map_or_else(token::random_id, Ok).map_err(|_| Problem::internal())?;
    let now = session.view.time;
    let (secret, token) = token::generate(id, now).map_err(|_| Problem::internal())?;
    let token = Token {
        extension: body.resolve_extension(&session.view, owner),
        user: body.user.as_deref().map(User::normalize_key).unwrap_or_default(),
        // The other roles follow from the token's tenant, user or extension.
        role: body
            .role
            .filter(|role| !matches!(role, UserRole::User | UserRole::TenantAdmin | UserRole::Operator)),
        device: body.device.as_deref().map(Device::normalize_key).unwrap_or_default(),
        once: body.once || body.device.is_some(),
        until: (body.once || body.device.is_some()).then(|| now.plus_ms(ONE_TIME_TTL_MS)),
        provisioning: body.provisioning,
        creator: creator(session),
        ..token
    };
    let put = ConfigChange::put(token::owner_name(&session.view, owner), token.clone());
    token::purge(api, owner).await;
    let done = execute(api, session, key, Command::Configure { changes: vec![put] }).await?;
    let view = api.cluster.view();
    if token::find(&view, &secret).is_none() {
        return Err(Problem::conflict(
            "an earlier request with this Idempotency-Key made the token; to get a new secret, replace the token",
        ));
    }
    Ok(JsonResponse::created(done.position, NewTokenView::of(&view, &api.cluster, owner, &token, secret)))
}

/// The user behind a session or behind its token. Empty before the state can store it.
fn creator(session: &Session) -> String {
    let own = session
        .view
        .token_by_hash(&session.token_hash)
        .filter(|_| !legacy::omits_token_creator(&session.view));
    own.map(|(_, own)| if own.user.is_empty() { own.creator.clone() } else { own.user.clone() })
        .unwrap_or_default()
}

/// Revoke an API token
///
/// The token stops working at once. A token cannot revoke itself.
#[utoipa::path(delete, path = "/v1/tokens/{id}", tag = "tokens", params(("id" = String, Path)),
    responses((status = 204, description = "The token is revoked")))]
pub(crate) async fn remove(
    api: Shared,
    Path(id): Path<String>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    let owner = session.view.index().claims.get(&(Kind::Token, id.clone())).map(|(owner, _)| *owner);
    if key.is_none() && owner.is_none() {
        return Err(Problem::not_found(format!("no token {id}")));
    }
    if id == session.token_id {
        return Err(Problem::conflict("a token cannot revoke itself; use another token"));
    }
    let tenant = owner.and_then(|owner| session.view.tenant(owner)).map_or("", |tenant| &tenant.name);
    let changes = vec![ConfigChange::remove::<Token>(tenant, id)];
    let done = execute(&api, &session, key, Command::Configure { changes }).await?;
    Ok(NoContent { position: done.position })
}

fn is_id(id: &str) -> bool {
    (1..=64).contains(&id.len())
        && id.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-')
}
