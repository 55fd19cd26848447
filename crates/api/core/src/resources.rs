//! Generic CRUD routes for configuration resources. Each resource type of [`tandem_state::config`] gets the same list,
//! get, put, patch and delete operations.

mod completion;
mod conditional;
pub mod crm_check;
pub(crate) mod impact;
mod patch;
pub mod printable;
mod rights;
mod row;
mod table;
mod typed;
pub(crate) mod unpaid_signup;

use std::ops::Bound;

use serde_json::{Map, Value};
use tandem_state::command::IdempotencyKey;
use tandem_state::commerce::ownership::is_ownable;
use tandem_state::config::*;
use tandem_state::{State, TenantId};

use self::completion::complete;
use self::conditional::expected_version;
use crate::api::Api;
use crate::change::is_repeated;
use crate::change::{JsonRequest, WriteRequest};
use crate::lists::Page;
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::resale;
use crate::response::{JsonResponse, NoContent};
use crate::session::Session;
use crate::warnings::{Warned, configure_if};

pub use completion::{check_references, granted_did, patched};
pub use conditional::{edit, if_all_unchanged, if_unchanged, import as import_all, until_settled};
pub use patch::MergePatch;
pub use rights::{Served, is_read_by_staff, roles_of};
pub use row::ResourceRow;
pub use table::{ResourceSchema, add_to, schemas};

/// A resource's fields as a request body gives them.
type Fields = Map<String, Value>;

/// The tenant name that stands for the provider's own resources.
const PROVIDER: &str = "";

/// Checks access to a tenant or the provider, and returns its ID and SIP domain.
fn owner<'a>(session: &'a Session, kind: Kind, tenant: &str) -> Result<(TenantId, &'a str), Problem> {
    if tenant == PROVIDER {
        if !is_ownable(kind) || resale::owned::seller(session).is_err() {
            session.require_operator()?;
        }
        return Ok((TenantId::PROVIDER, ""));
    }
    session.tenant(tenant).map(|(id, tenant)| (id, tenant.domain.as_str()))
}

pub fn list<'a>(
    session: &'a Session,
    kind: Kind,
    tenant: &str,
    page: &PageQuery,
) -> Result<Page<'a>, Problem> {
    let (tenant, _) = owner(session, kind, tenant)?;
    let List { items, next_cursor } = page_of(session, kind, tenant, page, &|_| true)?;
    Ok(Page::new(items.into_iter().map(|one| ResourceRow { session, tenant, one }).collect(), next_cursor))
}

/// One page of the resources that the session may see, each as `view` shows it.
pub fn list_with<'a, T: ResourceTable, V>(
    session: &'a Session,
    tenant: TenantId,
    page: &PageQuery,
    view: impl Fn(&'a T) -> V,
) -> Result<List<V>, Problem> {
    list_where(session, tenant, page, |_| true, view)
}

/// Like [`list_with`], for some of the resources.
pub fn list_where<'a, T: ResourceTable, V>(
    session: &'a Session,
    tenant: TenantId,
    page: &PageQuery,
    is_listed: fn(&T) -> bool,
    view: impl Fn(&'a T) -> V,
) -> Result<List<V>, Problem> {
    let List { items, next_cursor } = page_of(session, T::KIND, tenant, page, &|one| is_listed(one.typed()))?;
    Ok(List { items: items.into_iter().map(|one| view(one.typed())).collect(), next_cursor })
}

fn page_of<'a>(
    session: &'a Session,
    kind: Kind,
    tenant: TenantId,
    page: &PageQuery,
    is_listed: &dyn Fn(&DynResource) -> bool,
) -> Result<List<&'a DynResource>, Problem> {
    let from = match page.after::<String>()? {
        Some(key) => Bound::Excluded((tenant, key)),
        None => Bound::Included((tenant, String::new())),
    };
    let following = session.view.config().table(kind).range((from, Bound::Unbounded));
    let following = following.take_while(|((of, _), _)| *of == tenant).map(|(_, one)| &**one);
    let following = following.filter(|one| is_listed(*one) && is_visible(session, *one));
    let (items, next_cursor) = page.paginate(following, |one: &&DynResource| one.key().to_owned())?;
    Ok(List { items, next_cursor })
}

pub fn is_visible(session: &Session, one: &DynResource) -> bool {
    let is_for_member = |extension: &str| {
        let reads = |to: &Reference| session.view.reads_mailbox(session.identity.owner, extension, &to.key);
        one.kind() == Kind::VoicemailMessage && one.refers_to().iter().any(reads)
    };
    session
        .only_extension()
        .is_none_or(|extension| one.concerns_extension(extension) || is_for_member(extension))
        && one.downcast::<tandem_state::config::Recording>().is_none_or(|one| session.sees_time(one.start))
        && one.queue().is_none_or(|queue| session.identity.can_see_queue(queue))
        && (!is_ownable(one.kind()) || resale::owned::manages(session, one))
}

/// Finds a resource that the session may see. Any other gets 404.
pub fn find<'a, T: ResourceTable>(session: &'a Session, tenant: &str, key: &str) -> Result<&'a T, Problem> {
    Ok(visible(session, T::KIND, tenant, key)?.typed())
}

fn visible<'a>(
    session: &'a Session,
    kind: Kind,
    tenant: &str,
    key: &str,
) -> Result<&'a DynResource, Problem> {
    let (tenant, _) = owner(session, kind, tenant)?;
    let one = session
        .view
        .config()
        .get(kind, tenant, &(kind.info().normalize_key)(key))
        .filter(|one| is_visible(session, *one));
    one.ok_or_else(|| Problem::not_found(format!("no {} {key}", kind.noun())))
}

pub fn show(session: &Session, kind: Kind, tenant: &str, key: &str) -> Result<JsonResponse<Value>, Problem> {
    let one = visible(session, kind, tenant, key)?;
    let etag = session.preconditions.etag(tenant, one);
    let (tenant, _) = owner(session, kind, tenant)?;
    let mut to_json = to_json_for(session, tenant, one);
    let now = |live: &LiveField| (live.name.to_owned(), (live.value)(&session.view, tenant, one.key()));
    let visible = kind.info().live_fields.iter().filter(|live| shows_live_field(session, one, live));
    if let Some(fields) = to_json.as_object_mut() {
        fields.extend(visible.map(now));
    }
    Ok(session.respond(to_json).with_etag(etag))
}

/// One attempt at a PUT or PATCH, with the whole resource as its body.
pub struct Replacement {
    pub session: Session,
    pub idempotency_key: Option<IdempotencyKey>,
    pub tenant: String,
    pub key: String,
    pub body: Fields,
}

/// Handles a PUT or a PATCH.
pub async fn put(
    api: &Api,
    kind: Kind,
    place: (String, String),
    request: JsonRequest<Fields>,
) -> Result<Warned<JsonResponse<Value>>, Problem> {
    put_with(api, kind, place, request, |wanted| replace(api, kind, wanted)).await
}

/// Like [`put`], for a type with rules of its own. `replace` runs again if a concurrent write overtakes it.
pub async fn put_with<F: Future<Output = Result<Warned<JsonResponse<Value>>, Problem>>>(
    api: &Api,
    kind: Kind,
    (tenant, key): (String, String),
    JsonRequest { session, key: idempotency_key, body, .. }: JsonRequest<Fields>,
    replace: impl Fn(Replacement) -> F,
) -> Result<Warned<JsonResponse<Value>>, Problem> {
    let attempt = |session: Session| {
        let started = whole_body(&session, kind, &tenant, &key, body.clone()).map(|body| {
            let (idempotency_key, tenant, key) = (idempotency_key.clone(), tenant.clone(), key.clone());
            replace(Replacement { session, idempotency_key, tenant, key, body })
        });
        async move { started?.await }
    };
    until_settled(api, session, attempt).await
}

fn whole_body(
    session: &Session,
    kind: Kind,
    tenant: &str,
    key: &str,
    mut body: Fields,
) -> Result<Fields, Problem> {
    let secret = kind
        .info()
        .marked
        .write_only
        .iter()
        .find(|name| body.get(**name).is_some_and(|given| !given.is_null()));
    crate::staff::check_no_secret(session, secret.copied())?;
    if !session.preconditions.is_patch() {
        // Limited staff cannot send back what they do not see.
        if let (Some(_), Ok(stored)) = (session.identity.limited_to, visible(session, kind, tenant, key)) {
            let is_kept =
                |name: &str| hidden_fields(session, stored).contains(&name) && !body.contains_key(name);
            body.extend(Vec::from_iter(public_fields(stored).into_iter().filter(|(name, _)| is_kept(name))));
        }
        return Ok(body);
    }
    MergePatch(body).apply_to(visible(session, kind, tenant, key)?, owner(session, kind, tenant)?.1)
}

pub async fn replace(
    api: &Api,
    kind: Kind,
    Replacement { mut session, idempotency_key, tenant, key, body }: Replacement,
) -> Result<Warned<JsonResponse<Value>>, Problem> {
    if is_ownable(kind) && !session.is_operator() && !session.preconditions.is_conditional() {
        // On a stale view, a name that somebody else has taken could look free. A conditional write has caught up.
        session.view = api.consistent_view().await?;
    }
    let (one, released) = admit(&session, kind, (&tenant, key), body)?;
    store(api, &session, idempotency_key, (tenant, one), released).await
}

/// Parses a resource, and checks that the session may write it. Also returns a change that must come before it.
fn admit(
    session: &Session,
    kind: Kind,
    (tenant, key): (&str, String),
    mut body: Fields,
) -> Result<(Box<DynResource>, Option<ConfigChange>), Problem> {
    let known = match owner(session, kind, tenant) {
        // The tenant is being created.
        Err(_) if kind == Kind::Tenant && session.require_operator().is_ok() => None,
        known => Some(known?),
    };
    if kind == Kind::User
        && Kind::User
            .info()
            .marked
            .write_only
            .iter()
            .any(|secret| body.get(*secret).is_some_and(|given| !given.is_null()))
    {
        session.require_other_user(&key)?;
    }
    if let Some((id, _)) = known.filter(|_| kind == Kind::ResalePrice) {
        resale::check_price_owner(session, id)?;
    }
    let stored_key = (kind.info().normalize_key)(&key);
    let existing = known.and_then(|(id, _)| session.view.config().get(kind, id, &stored_key));
    let is_granted = (kind.info().is_operator_managed)(&stored_key) && existing.is_none();
    let is_resold_did = is_granted && kind == Kind::Number && session.identity.role == UserRole::Reseller;
    let resold_to = known.filter(|_| is_resold_did);
    let released = resold_to.map(|(to, _)| resale::release_did(session, to, &key, &mut body)).transpose()?;
    let mut one = parse_body(kind, body, key)?;
    if is_ownable(kind) && !session.is_operator() {
        resale::owned::admit(session, &mut *one, existing)?;
        return Ok((one, None));
    }
    if is_granted && kind == Kind::Addon && !session.is_operator() {
        return Err(Problem::forbidden(
            "only the provider can add an add-on directly; place an order for it",
        ));
    }
    if kind == Kind::Tenant || (is_granted && released.is_none()) || one.needs_operator(existing) {
        session.require_operator()?;
    }
    if !existing.is_none_or(|existing| is_visible(session, existing)) {
        return Err(Problem::not_found(format!("no {} {}", kind.noun(), one.key())));
    }
    check_paid_features(session, tenant, &*one)?;
    Ok((one, released))
}

fn check_paid_features(session: &Session, tenant: &str, one: &DynResource) -> Result<(), Problem> {
    let Some((id, config)) = session.view.tenant_by_name(tenant).filter(|_| !session.is_operator()) else {
        return Ok(());
    };
    let missing = session.view.missing_paid_feature(id, one);
    missing.map_or(Ok(()), |feature| Err(missing_feature(&session.view, &config.currency, feature)))
}

/// The refusal of a step that the tenant has not paid for. It names an add-on that has the step, if one is on sale.
fn missing_feature(state: &State, currency: &str, feature: &str) -> Problem {
    let why = format!("the {feature} step is not included in any of the tenant's plans or add-ons");
    let problem = Problem::invalid("steps", why);
    match state.products_on_sale(currency).find(|one| one.features.iter().any(|sold| sold == feature)) {
        Some(addon) => problem.append_detail(&format!("order the add-on {}", addon.label())),
        None => problem,
    }
}

/// Completes and commits a resource that the session may write. The change `before` is committed with it.
pub async fn store(
    api: &Api,
    session: &Session,
    idempotency_key: Option<IdempotencyKey>,
    (tenant, mut one): (String, Box<DynResource>),
    before: Option<ConfigChange>,
) -> Result<Warned<JsonResponse<Value>>, Problem> {
    let kind = one.kind();
    let known = owner(session, kind, &tenant).ok();
    let existing = known.and_then(|(id, _)| session.view.config().get(kind, id, one.key()));
    let expected = expected_version(session, kind, idempotency_key.as_ref(), &tenant, one.key())?;
    let changes = Vec::from_iter(before.into_iter().chain(complete(session, &tenant, &mut *one)?));
    check_references(api, session, &changes).await?;
    let done = configure_if(api, session, idempotency_key, expected, changes).await?;
    // The tag is that of this write. The view may already have a later one.
    let one = one.with_stored_defaults(&session.view).unwrap_or(one);
    let mut stored = one.boxed();
    existing.into_iter().for_each(|former| stored.keep_runtime_fields(former));
    let etag = session.preconditions.etag(&tenant, &*stored);
    let view = api.cluster.view();
    let id = if tenant == PROVIDER { Some(&TenantId::PROVIDER) } else { view.index().by_name.get(&tenant) };
    let id = id.ok_or_else(|| Problem::conflict("the tenant was deleted concurrently"))?;
    let shown = match session.identity.limited_to {
        Some(_) => to_json_for(session, *id, &*one),
        None => without_hidden(session, &*one, to_json(&view, *id, &*one)),
    };
    Ok(done.map(|position| JsonResponse::ok(position, shown).with_etag(etag)))
}

pub async fn remove(
    api: &Api,
    kind: Kind,
    place: (String, String),
    WriteRequest { session, key, .. }: WriteRequest,
) -> Result<Warned<NoContent>, Problem> {
    until_settled(api, session, |session| try_remove(api, kind, session, key.clone(), place.clone())).await
}

pub(crate) async fn try_remove(
    api: &Api,
    kind: Kind,
    mut session: Session,
    idempotency_key: Option<IdempotencyKey>,
    (tenant, key): (String, String),
) -> Result<Warned<NoContent>, Problem> {
    // An earlier request with the same `Idempotency-Key` may already have deleted the tenant.
    if kind != Kind::Tenant || session.require_operator().is_err() {
        let (id, _) = owner(&session, kind, &tenant)?;
        if kind == Kind::ResalePrice {
            resale::check_price_owner(&session, id)?;
        }
    }
    let is_own = is_ownable(kind) && !session.is_operator();
    if is_own {
        session.view = api.consistent_view().await?;
        if !is_repeated(&session, idempotency_key.as_ref()) {
            visible(&session, kind, &tenant, &key)?;
        }
    }
    let is_sold = matches!(kind, Kind::Number | Kind::Addon) && (kind.info().is_operator_managed)(&key);
    if is_sold && !session.is_operator() {
        // On a stale view, a number that the provider has assigned since could still look ordered.
        session.view = api.consistent_view().await?;
        if !is_repeated(&session, idempotency_key.as_ref()) {
            check_ordered(&session, kind, &tenant, &key)?;
        }
    }
    let known = session
        .view
        .index()
        .by_name
        .get(&tenant)
        .and_then(|id| session.view.config().get(kind, *id, &(kind.info().normalize_key)(&key)));
    if known.is_some_and(|known| !is_visible(&session, known)) {
        return Err(Problem::not_found(format!("no {} {key}", kind.noun())));
    }
    if ((kind.info().is_operator_managed)(&(kind.info().normalize_key)(&key)) && !is_sold && !is_own)
        || known.is_some_and(|known| known.needs_operator(None))
    {
        session.require_operator()?;
    }
    if kind == Kind::Tenant {
        crate::resources::unpaid_signup::cancel_unpaid(api, &session, &key).await?;
    }
    let key = (kind.info().normalize_key)(&key);
    let expected = expected_version(&session, kind, idempotency_key.as_ref(), &tenant, &key)?;
    let changes = vec![ConfigChange::Remove { tenant, kind, key }];
    let done = configure_if(api, &session, idempotency_key, expected, changes).await?;
    Ok(done.map(|position| NoContent { position }))
}

/// Fails with 403 unless the tenant ordered the DID or add-on, and may therefore give it up.
fn check_ordered(session: &Session, kind: Kind, tenant: &str, key: &str) -> Result<(), Problem> {
    if visible(session, kind, tenant, key)?.is_ordered(&session.view, session.tenant(tenant)?.0) {
        return Ok(());
    }
    Err(Problem::forbidden(format!(
        "the provider has assigned this {}; ask your provider to remove it",
        kind.noun()
    )))
}

/// Parses a resource from a body. The key comes from the path. Read-only fields are dropped, so that a client can send
/// back what it has read.
pub fn parse_body(kind: Kind, mut body: Fields, key: String) -> Result<Box<DynResource>, Problem> {
    kind.info().stats.iter().for_each(|stat| drop(body.remove(stat.name)));
    let own = (kind.info().default)().fields();
    kind.info()
        .live_fields
        .iter()
        .filter(|live| !own.contains_key(live.name))
        .for_each(|live| drop(body.remove(live.name)));
    if body.get(kind.info().key).is_some_and(|given| {
        given.as_str().map(kind.info().normalize_key) != Some((kind.info().normalize_key)(&key))
    }) {
        return Err(Problem::invalid(
            kind.info().key,
            format!("{} in the body differs from the path", kind.info().key),
        ));
    }
    body.insert(kind.info().key.to_owned(), Value::String(key));
    let json = serde_json::to_vec(&body).map_err(|_| Problem::internal())?;
    typed::parse(kind, &json).map(|one| one.erased().boxed()).map_err(|mut problem| {
        // The position is not one in the request.
        if let Some((error, rest)) = problem.detail.rsplit_once(" at line 1 column ") {
            problem.detail = format!("{error}{}", rest.trim_start_matches(|c: char| c.is_ascii_digit()));
        }
        problem
    })
}

/// The fields that this session does not see, besides the secrets. Users do not see the private ones of other
/// extensions, which include those that limited staff do not see.
pub(crate) fn hidden_fields(session: &Session, one: &DynResource) -> &'static [&'static str] {
    match session.only_extension() {
        // A tenant does not learn the provider's carriers.
        _ if one.kind() == Kind::Number && !session.is_operator() => &["emergency_trunk"],
        Some(own) if own != one.key() => one.kind().info().marked.private,
        _ if session.identity.limited_to.is_some() => one.kind().info().marked.for_admins,
        _ => &[],
    }
}

/// The error of a field, such as `calendar_error`, is as private as that field.
fn shows_live_field(session: &Session, one: &DynResource, live: &LiveField) -> bool {
    let is_anothers = session.only_extension().is_some_and(|own| own != one.key());
    let field = live.name.strip_suffix("_error").filter(|_| is_anothers).unwrap_or(live.name);
    !hidden_fields(session, one).contains(&field)
}

fn to_json_for(session: &Session, tenant: TenantId, one: &DynResource) -> Value {
    without_hidden(
        session,
        one,
        to_json(&session.view, tenant, &*concealed(one, crate::staff::audience(session))),
    )
}

fn without_hidden(session: &Session, one: &DynResource, mut json: Value) -> Value {
    let hidden = hidden_fields(session, one);
    if let Some(fields) = json.as_object_mut() {
        fields.retain(|name, _| !hidden.contains(&name.as_str()));
    }
    json
}

pub fn concealed(one: &DynResource, audience: Audience) -> Box<DynResource> {
    let mut one = one.boxed();
    one.conceal_from(audience);
    one
}

/// A resource's fields without its secrets.
pub fn public_fields(one: &DynResource) -> Fields {
    let one = concealed(one, Audience::Administrator);
    let mut fields = one.fields();
    fields.retain(|name, _| !one.kind().info().marked.write_only.contains(&name.as_str()));
    fields
}

/// Serialises a resource without its secrets, and adds its counters.
pub(crate) fn to_json(state: &State, tenant: TenantId, one: &DynResource) -> Value {
    let mut fields = public_fields(one);
    for stat in one.kind().info().stats {
        fields.insert(stat.name.to_owned(), (stat.count)(state, tenant, one.key()).into());
    }
    for live in one.kind().info().live_fields.iter().filter(|_| one.kind().info().lists_live_fields) {
        fields.insert(live.name.to_owned(), (live.value)(state, tenant, one.key()));
    }
    Value::Object(fields)
}
