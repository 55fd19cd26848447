//! Turns a submitted resource into the changes that store it.

use tandem_state::config::{ConfigChange, DynResource, Kind, User};

use super::{Fields, MergePatch, check_paid_features, owner, parse_body};
use crate::api::Api;
use crate::caller_id;
use crate::config_edge::HostEnv;
use crate::media_file::references;
use crate::problem::Problem;
use crate::resale;
use crate::session::Session;

pub(super) fn complete(
    session: &Session,
    tenant: &str,
    one: &mut DynResource,
) -> Result<Vec<ConfigChange>, Problem> {
    let kind = one.kind();
    let known = owner(session, kind, tenant).ok();
    let existing = known.and_then(|(id, _)| session.view.config().get(kind, id, one.key()));
    if let (Some((id, _)), Some(user)) = (known, (&mut *one as &mut dyn std::any::Any).downcast_mut::<User>())
    {
        crate::guards::users::set_confirmation(session, id, user);
    }
    one.complete(existing, known.map_or("", |(_, domain)| domain), &HostEnv)?;
    let mut changes = vec![ConfigChange::put(tenant, one.to_any())];
    let Some((id, former)) = known else { return Ok(changes) };
    if let Some(domain) = one.claim().filter(|domain| kind == Kind::Tenant && *domain != former) {
        let devices = session.view.devices_for_domain(id, domain, &HostEnv);
        changes.extend(devices.into_iter().map(|device| ConfigChange::put(tenant, device)));
    }
    caller_id::check_changes(session, id, &changes)?;
    Ok(changes)
}

/// A stored resource after a merge patch that the session may make, and the changes that store it.
pub fn patched(
    session: &Session,
    tenant: &str,
    stored: &DynResource,
    patch: Fields,
) -> Result<(Box<DynResource>, Vec<ConfigChange>), Problem> {
    let body = MergePatch(patch).apply_to(stored, owner(session, stored.kind(), tenant)?.1)?;
    let mut one = parse_body(stored.kind(), body, stored.key().to_owned())?;
    if one.needs_operator(Some(stored)) {
        session.require_operator()?;
    }
    check_paid_features(session, tenant, &*one)?;
    let changes = complete(session, tenant, &mut *one)?;
    Ok((one, changes))
}

/// The changes by which an operator gives a tenant a further DID, or a reseller moves one of its own.
pub fn granted_did(
    session: &Session,
    tenant: &str,
    number: &str,
    mut body: Fields,
) -> Result<Vec<ConfigChange>, Problem> {
    let (id, _) = session.tenant(tenant)?;
    let released =
        if session.is_operator() { None } else { Some(resale::release_did(session, id, number, &mut body)?) };
    let mut one = parse_body(Kind::Number, body, number.to_owned())?;
    Ok(released.into_iter().chain(complete(session, tenant, &mut *one)?).collect())
}

/// Checks the prompts and the CRM templates that the changes name.
pub async fn check_references(api: &Api, session: &Session, changes: &[ConfigChange]) -> Result<(), Problem> {
    references::check_changes(api, &session.view, changes).await?;
    crate::resources::crm_check::check_changes(&session.view, changes)
}
