//! Counts requests towards a tenant's daily limits.

use tandem_state::bounds::DAY_MS;
use tandem_state::commerce::{Action, Allowance, TenantAction};
use tandem_state::{Refusal, TenantId};

use crate::api::Api;
use crate::problem::Problem;
use crate::session::Session;

/// Counts one use, and fails with 429 at the limit. An operator's requests do not count.
pub async fn take(
    api: &Api,
    session: &Session,
    tenant: TenantId,
    allowance: Allowance,
) -> Result<(), Problem> {
    if session.is_operator() || allowance.limit(&session.view, tenant).is_none() {
        return Ok(());
    }
    let command = Action::Tenant(tenant, TenantAction::Take(allowance)).into();
    match api.cluster.propose(session.principal(), None, command).await?.outcome {
        Ok(_) => Ok(()),
        Err(Refusal::LimitReached { name, limit }) => {
            let wait_s = (DAY_MS - session.view.time.0 % DAY_MS).div_ceil(1_000);
            let detail =
                format!("the tenant has reached its limit {name} of {limit}; try again after midnight UTC");
            Err(Problem::too_many(detail, u32::try_from(wait_s).unwrap_or(u32::MAX)))
        }
        Err(refusal) => Err(refusal.into()),
    }
}
