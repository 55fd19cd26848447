//! Checks the speech service that a tenant selects.

use tandem_state::TenantId;
use tandem_state::config::{SpeechService, Tenant};

use crate::problem::Problem;
use crate::session::Session;

/// Refuses a service that does not exist, or that only an operator may assign.
pub fn check_selection(session: &Session, tenant: &Tenant) -> Result<(), Problem> {
    let Some(speech) = &tenant.speech else { return Ok(()) };
    let former = session.view.tenant_by_name(&tenant.name).and_then(|(_, former)| former.speech.as_ref());
    let may_restrict = session.is_operator() || former.is_some_and(|former| former.service == speech.service);
    match session.view.find::<SpeechService>(TenantId::PROVIDER, &speech.service) {
        Some(service) if may_restrict || !service.restricted => Ok(()),
        _ => Err(Problem::invalid(
            "speech.service",
            "select one of the speech services that your provider offers",
        )),
    }
}
