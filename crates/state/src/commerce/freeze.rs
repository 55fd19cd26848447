//! A freeze by staff, which leaves a tenant's users and tokens only reading and paying. It has no effect on calls.

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::CommerceEvent;
use crate::apply::ApplyStep;
use crate::bounds::{ACTION_MAX, check_len};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;
use crate::tables::State;

/// The reason and origin of a freeze.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Freeze {
    #[n(1)]
    pub reason: String,
    #[n(2)]
    pub since: ClusterTime,
    /// Set by the provider, so the tenant's reseller cannot lift it.
    #[n(3)]
    pub by_operator: bool,
}

/// Freezes or unfreezes a tenant.
pub(super) fn set(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    (frozen, reason, by_operator): (bool, &str, bool),
) -> Result<(), Refusal> {
    check_len("reason", reason, ACTION_MAX)?;
    let former = state.commerce.customer(tenant).freeze.as_ref();
    if !by_operator && former.is_some_and(|former| former.by_operator) {
        return Err(Refusal::Conflict(reason!(
            NotAllowed as ask_provider,
            "the provider has frozen this tenant; ask the provider"
        )));
    }
    if former.is_some() != frozen {
        step.commerce_event(tenant, CommerceEvent::Frozen(frozen));
    }
    let since = former.map_or(step.now, |former| former.since);
    let freeze = frozen.then(|| Freeze { reason: reason.to_owned(), since, by_operator });
    state.commerce.update_customer(step, tenant, |customer| customer.freeze = freeze);
    Ok(())
}
