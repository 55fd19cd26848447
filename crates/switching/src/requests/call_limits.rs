//! The limits of a node, a tenant and an extension that a new call must be within.

use tandem_state::bounds::EXTENSION_CALLS;
use tandem_state::config::Extension;
use tandem_state::{Cause, TenantId};

use super::RequestHandler;
use crate::context::NodeContext;

impl RequestHandler {
    /// The cause, if a limit of the node, tenant or extension prevents a new call. `caller` is the calling
    /// extension's number and configuration.
    pub(super) fn limit_cause(
        &mut self,
        ctx: &NodeContext<'_>,
        tenant: TenantId,
        caller: Option<(&str, Option<&Extension>)>,
    ) -> Option<Cause> {
        if ctx.local.calls() >= self.config.calls_max {
            return Some(Cause::Internal);
        }
        // A node that is alone cannot tell which cluster has the tenant by now.
        if ctx.view.lone().is_some() && ctx.view.is_moving(tenant) {
            return Some(Cause::NodeLost);
        }
        let pbx = caller.and_then(|(_, extension)| extension);
        if pbx.is_some_and(|pbx| {
            tandem_state::trunks::is_pbx_full(&ctx.view.common, &ctx.view.calls, tenant, pbx, None)
        }) {
            return Some(Cause::LimitReached);
        }
        let is_within_rate = caller.is_none_or(|(caller, _)| {
            let (made, limit) = ctx.view.calls.calls_placed(&ctx.view.common, tenant, caller);
            // An extension's calls per second equal its concurrent call limit, but are at least an ordinary phone's.
            let rate = limit.max(EXTENSION_CALLS);
            made < limit && self.rates.try_acquire(ctx.now.steady_ms, (tenant, Some(caller)), Some(rate))
        });
        // A PBX stands for many phones.
        let phone =
            caller.filter(|(_, own)| own.is_none_or(|own| own.pbx.is_none())).map(|(number, _)| number);
        (!is_within_rate || !self.is_within_limits(ctx, tenant, phone)).then_some(Cause::LimitReached)
    }

    /// Checks the tenant's limits. Calls per second are checked only here; `apply` checks concurrent calls again, and
    /// has the final say.
    fn is_within_limits(&mut self, ctx: &NodeContext<'_>, tenant: TenantId, phone: Option<&str>) -> bool {
        let Some(config) = ctx.view.tenant(tenant) else { return false };
        let up = ctx.view.calls.slots_of(&ctx.view.common, tenant);
        if config.limits.calls.is_some_and(|max| up >= max) {
            return false;
        }
        let (now_ms, rate) = (ctx.now.steady_ms, config.limits.calls_per_second);
        match phone {
            Some(phone) => self.rates.try_acquire_shared(now_ms, (tenant, phone), rate),
            None => self.rates.try_acquire(now_ms, (tenant, None), rate),
        }
    }
}
