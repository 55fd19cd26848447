//! The routes that show the effect of writes to resources, without making them.

use std::sync::Arc;

use axum::http::Method;
use serde::Deserialize;
use tandem_state::commerce::ownership::is_ownable;
use tandem_state::config::{ConfigChange, DynResource, Kind};
use utoipa::ToSchema;

use super::completion::complete;
use super::rights::{kind_of, roles_of};
use super::{Fields, MergePatch, PROVIDER, admit, owner, visible};
use crate::api::{Api, Shared};
use crate::change::JsonRequest;
use crate::idempotency::Repeatable;
use crate::problem::Problem;
use crate::query::Path;
use crate::resale::admit_customer;
use crate::response::JsonResponse;
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::session::Session;
use crate::staff::Grant;
use crate::views::ImpactView;

const CHANGES_MAX: usize = 100;

pub(crate) fn add_to(table: &mut RouteTable) {
    table.route(handler!(of_tenant), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(of_provider), Access::RESELLER, BodyLimit::Bulk, ListKind::No);
}

/// Writes to try.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ImpactRequest {
    /// Changes. 1 to 100 writes, which are tried together.
    changes: Vec<TriedChange>,
    /// From. When the changes would take effect. If omitted, now.
    #[serde(default)]
    #[schema(format = DateTime)]
    at: Option<String>,
}

/// One write to a resource, as its own route would get it.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TriedChange {
    /// Method. The method of the write.
    method: TriedMethod,
    /// List. The resource type, as its path names it. Example: `"numbers"`.
    list: String,
    /// Key. The resource's name or number. Example: `"+442079460000"`.
    key: String,
    /// Body. The resource or the merge patch. Omitted for `DELETE`. Example: `{"to": {"extension": "102"}}`.
    #[serde(default)]
    #[schema(value_type = Object)]
    body: Fields,
}

/// The method of a write.
///
/// - `PUT`: creates or replaces the resource.
/// - `PATCH`: changes some of its fields.
/// - `DELETE`: deletes it.
#[derive(Debug, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "UPPERCASE")]
enum TriedMethod {
    Put,
    Patch,
    Delete,
}

/// Show the effect of changes to a tenant's resources
///
/// Replays the tenant's recent calls with the changes, such as new opening hours, numbers or ring groups, and returns
/// those that would end elsewhere. It saves nothing.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/impact", tag = "config", params(("tenant" = String, Path)),
    request_body = ImpactRequest, responses((status = 200, body = ImpactView)))]
async fn of_tenant(
    api: Shared,
    _: Repeatable,
    Path(tenant): Path<String>,
    JsonRequest { session, body, .. }: JsonRequest<ImpactRequest>,
) -> Result<JsonResponse<ImpactView>, Problem> {
    session.tenant(&tenant)?;
    respond(&api, &session, &tenant, body).await
}

/// Show the effect of changes to the provider's resources
///
/// Replays recent calls with the changes, such as those to a rate deck, a trunk, a plan or a tenant's own settings, and
/// returns the effect on calls, revenue and margin. A reseller tries its own rate decks, plans and customers. It saves
/// nothing.
#[utoipa::path(post, path = "/v1/impact", tag = "config",
    request_body = ImpactRequest, responses((status = 200, body = ImpactView)))]
async fn of_provider(
    api: Shared,
    _: Repeatable,
    JsonRequest { session, body, .. }: JsonRequest<ImpactRequest>,
) -> Result<JsonResponse<ImpactView>, Problem> {
    respond(&api, &session, PROVIDER, body).await
}

async fn respond(
    api: &Api,
    session: &Session,
    tenant: &str,
    request: ImpactRequest,
) -> Result<JsonResponse<ImpactView>, Problem> {
    if !(1..=CHANGES_MAX).contains(&request.changes.len()) {
        return Err(Problem::invalid("changes", format!("must have 1 to {CHANGES_MAX} changes")));
    }
    let at = crate::impact::parse_start(api, request.at.as_deref())?;
    let (own, tenant) = (session.clone(), tenant.to_owned());
    let admit_all = move || {
        request.changes.into_iter().try_fold(Vec::new(), |mut earlier, tried| {
            earlier.extend(tried.into_changes(&own, &tenant, &earlier)?);
            Ok::<_, Problem>(earlier)
        })
    };
    let changes = crate::workers::blocking(admit_all).await??;
    Ok(session.respond(crate::impact::of_changes(api, session, changes, at).await?))
}

impl TriedChange {
    /// The changes of this write, if the session may make it.
    fn into_changes(
        self,
        session: &Session,
        tenant: &str,
        earlier: &[ConfigChange],
    ) -> Result<Vec<ConfigChange>, Problem> {
        let kind = self.writable_kind(session, tenant)?;
        let TriedChange { method, key, body, .. } = self;
        // A tenant owns itself.
        let tenant = if kind == Kind::Tenant { key.clone() } else { tenant.to_owned() };
        let stored = || visible(session, kind, &tenant, &key);
        let body = match method {
            TriedMethod::Put => body,
            TriedMethod::Patch => MergePatch(body).apply_to(stored()?, owner(session, kind, &tenant)?.1)?,
            TriedMethod::Delete => {
                let key = stored()?.key().to_owned();
                return Ok(vec![ConfigChange::Remove { tenant, kind, key }]);
            }
        };
        let (mut one, released) = match kind {
            Kind::Tenant if !session.is_operator() => (as_customer(session, &key, body, earlier)?, None),
            _ => admit(session, kind, (&tenant, key), body)?,
        };
        Ok(released.into_iter().chain(complete(session, &tenant, &mut *one)?).collect())
    }

    fn writable_kind(&self, session: &Session, tenant: &str) -> Result<Kind, Problem> {
        let (list, of_provider) = (&self.list, tenant == PROVIDER);
        let unknown = || {
            Problem::invalid(
                "changes",
                "`list` is not a resource type of this route, such as numbers or trunks",
            )
        };
        let kind = kind_of(list, of_provider).ok_or_else(unknown)?;
        let is_of_customer = kind == Kind::Tenant && !matches!(self.method, TriedMethod::Delete);
        if of_provider && !is_ownable(kind) && !is_of_customer {
            session.require_operator()?;
        }
        let path = if of_provider { format!("{list}/*") } else { format!("T/{list}/*") };
        let is_granted =
            session.identity.limited_to.is_none_or(|role| Grant::of(&Method::PUT, &path).has(role));
        if session.identity.role < roles_of(kind).1 || !is_granted {
            return Err(Problem::forbidden(format!("your role does not allow changes to {list}")));
        }
        Ok(kind)
    }
}

/// A reseller's customer with these settings. It may get a deck or a plan that an `earlier` change makes.
fn as_customer(
    session: &Session,
    name: &str,
    body: Fields,
    earlier: &[ConfigChange],
) -> Result<Box<DynResource>, Problem> {
    let mut drafted = session.clone();
    drafted.view = Arc::new(crate::warnings::report(session, &session.view).preview(earlier.iter())?);
    Ok(Box::new(admit_customer(&drafted, name, body)?))
}
