//! The addresses to which the provider's relays carry a tenant's text. Anybody can sign up, so a tenant on probation
//! reaches only its own users who have confirmed their address. Waiting costs nothing, so that holds after the
//! probation too, until the tenant has paid or staff lift it.

use super::{Allowance, legacy};
use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::config::{AnyResource, ConfigChange, MailRelay, Resource, User, UserRole};
use crate::event::EventKind;
use crate::ids::TenantId;
use crate::tables::State;

/// The `limit` of the event about an e-mail that probation withholds.
const UNCONFIRMED_RECIPIENT: &str = "unconfirmed_recipient";

/// Whether an address that the tenant enters counts only after its owner has confirmed it.
pub fn needs_confirmation(state: &State, tenant: TenantId) -> bool {
    let customer = state.commerce.customer(tenant);
    !legacy::trusts_addresses(state)
        && (customer.probation.is_some() || (customer.is_unvetted && !has_paid(state, tenant)))
}

/// Whether any payment of the tenant has added credit.
pub(crate) fn has_paid(state: &State, tenant: TenantId) -> bool {
    state.commerce.payments_of(tenant).any(|payment| payment.credit() > Money(0))
}

/// Whether an e-mail to this address may contain text that the tenant has written.
pub fn is_allowed(state: &State, tenant: TenantId, to: &str) -> bool {
    !needs_confirmation(state, tenant)
        || state.find::<User>(tenant, &User::normalize_key(to)).is_some_and(|user| !user.unconfirmed)
}

/// The recipient of an invoice or a notice: `wanted` if it is allowed, and otherwise the first confirmed admin.
pub fn or_admin<'a>(state: &'a State, tenant: TenantId, wanted: Option<&'a str>) -> Option<&'a str> {
    let is_admin = |user: &&User| user.role == UserRole::TenantAdmin && !user.unconfirmed;
    let admin = || state.all_of::<User>(tenant).find(is_admin).map(|user| user.email.as_str());
    wanted.filter(|to| is_allowed(state, tenant, to)).or_else(admin)
}

/// The address for a tenant's notices: that of its invoices unless probation bars it, or else its first admin's.
pub fn of_notices(state: &State, tenant: TenantId) -> Option<&str> {
    let invoices = state.tenant(tenant)?.account.as_ref().and_then(|account| account.invoices.as_ref());
    or_admin(
        state,
        tenant,
        invoices.map(|settings| settings.email.as_str()).filter(|email| !email.is_empty()),
    )
}

/// Like [`of_notices`], but `None` if no notice would be queued: there is no relay, or the tenant is staged.
pub fn mailed_at(state: &State, tenant: TenantId) -> Option<&str> {
    state.all_of::<MailRelay>(TenantId::PROVIDER).next()?;
    of_notices(state, tenant).filter(|_| !state.is_staged(tenant))
}

/// Counts a change that queues the e-mail of a voicemail message or a fax. Returns true, and emits `limit.hit`, if the
/// change must be left out. The message itself is another change of the same command, so this is no refusal.
/// A staged tenant sends none, and gets no event for that.
pub(crate) fn withholds(state: &mut State, step: &mut ApplyStep<'_>, change: &ConfigChange) -> bool {
    let ConfigChange::Put { tenant, resource: AnyResource::Mail(mail) } = change else { return false };
    let Some((tenant, _)) = state.tenant_by_name(tenant) else { return false };
    if state.is_staged(tenant) {
        return true;
    }
    let limit = if !is_allowed(state, tenant, &mail.to) {
        UNCONFIRMED_RECIPIENT
    } else if Allowance::Mails.take(&state.common, &mut state.commerce, tenant).is_err() {
        Allowance::Mails.name()
    } else {
        return false;
    };
    step.event(Some(tenant), EventKind::LimitHit(limit.to_owned()));
    true
}
