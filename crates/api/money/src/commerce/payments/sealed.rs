//! Reads payments wherever they are, and returns a sealed one to the state before a change (decision 0164).

use std::sync::Arc;

use tandem_api_core::api::Api;
use tandem_api_core::lists::Listing;
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::session::Session;
use tandem_api_core::stored_audio::unreadable;
use tandem_api_core::views::commerce::payment::PaymentView;
use tandem_api_core::workers::blocking;
use tandem_cluster::{FoundPayment, InvoiceReader, PaymentQuery};
use tandem_state::bundles::{BundleRow, payment_row_id, view_with};
use tandem_state::commerce::Payment;
use tandem_state::{ClusterTime, Principal, State, TenantId};

/// The pages of a list of payments, newest first.
pub(super) struct Pages {
    reader: InvoiceReader,
    since: ClusterTime,
}

impl Pages {
    pub(super) fn of(api: &Api, list: &Listing) -> Pages {
        Pages { reader: api.cluster.invoices(), since: list.period().start }
    }

    /// Without a tenant, it has the payments of all accounts that the caller sees.
    pub(super) fn read(
        &self,
        session: &Session,
        tenant: Option<TenantId>,
        page: &PageQuery,
    ) -> Result<List<PaymentView>, Problem> {
        let (last, count) = (page.after::<u64>()?, page.limit()?.saturating_add(1));
        let is_wanted = &|owner, payment: &Payment| {
            last.is_none_or(|last| payment.id < last) && (tenant.is_some() || session.sees_account(owner))
        };
        let query = PaymentQuery { tenant, is_wanted, since: self.since, count };
        let found = self.reader.payments(&session.view, &query).map_err(unreadable)?;
        let (found, next_cursor) = page.paginate(found.into_iter(), |one| one.payment.id)?;
        let view = |FoundPayment { tenant, payment, .. }| {
            PaymentView::of(&session.view, tenant, &payment, session.sees_account(tenant))
        };
        Ok(List { items: found.into_iter().map(view).collect(), next_cursor })
    }
}

/// A tenant's sealed payments.
async fn all_of(api: &Api, view: &Arc<State>, tenant: TenantId) -> Result<Vec<FoundPayment>, Problem> {
    let (reader, view) = (api.cluster.invoices(), Arc::clone(view));
    let read = move || {
        let query = PaymentQuery {
            tenant: Some(tenant),
            is_wanted: &|_, _| true,
            since: ClusterTime(0),
            count: usize::MAX,
        };
        reader.payments(&view, &query)
    };
    let mut all = blocking(read).await?.map_err(unreadable)?;
    all.retain(|one| one.bundle.is_some());
    Ok(all)
}

/// `None` unless the payment is sealed.
pub(super) async fn find(
    api: &Api,
    view: &Arc<State>,
    (tenant, id): (TenantId, u64),
) -> Result<Option<FoundPayment>, Problem> {
    if view.commerce.payment(tenant, id).is_some() {
        return Ok(None);
    }
    Ok(all_of(api, view, tenant).await?.into_iter().find(|one| one.payment.id == id))
}

/// Whether a sealed bank transfer has this reference.
pub(super) async fn has_reference(
    api: &Api,
    view: &Arc<State>,
    tenant: TenantId,
    reference: &str,
) -> Result<bool, Problem> {
    let has = |state: &State| state.commerce.payment_with_reference(state, tenant, reference).is_some();
    // The state refuses its own duplicates, after it has answered a repeated request.
    if reference.is_empty() || has(view) {
        return Ok(false);
    }
    let rows =
        Vec::from_iter(all_of(api, view, tenant).await?.into_iter().map(|one| BundleRow::from(one.payment)));
    Ok(has(&view_with(view, tenant, &rows)))
}

/// Returns a view in which the payment is not sealed.
pub(super) async fn unseal(
    api: &Api,
    by: Principal,
    payment: (TenantId, u64),
) -> Result<Arc<State>, Problem> {
    let view = api.consistent_view().await?;
    let Some(bundle) = find(api, &view, payment).await?.and_then(|one| one.bundle) else { return Ok(view) };
    let command = api.cluster.unsealing(&view, bundle, &payment_row_id(payment.1)).await?;
    api.cluster.propose(by, None, command).await?;
    let view = api.consistent_view().await?;
    view.commerce.payment(payment.0, payment.1).ok_or_else(overtaken)?;
    Ok(view)
}

pub(super) fn overtaken() -> Problem {
    Problem::unavailable("the tenant's older payments are being rearranged; try again")
}
