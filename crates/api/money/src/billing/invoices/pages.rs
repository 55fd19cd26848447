//! The pages of a list of invoices: those in the state and the sealed ones, in the order of their numbers.

use std::collections::BTreeMap;
use std::ops::{Bound, Range};

use tandem_api_core::api::Api;
use tandem_api_core::lists::Listing;
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::session::Session;
use tandem_api_core::stored_audio::unreadable;
use tandem_api_core::views::InvoiceView;
use tandem_cluster::InvoiceReader;
use tandem_state::config::Invoice;
use tandem_state::{ClusterTime, TenantId};

use super::summary;

pub(super) struct Pages {
    reader: InvoiceReader,
    /// The times of issue of the sealed invoices that the request can select. `None` if it wants no paid invoice.
    period: Option<Range<ClusterTime>>,
}

impl Pages {
    pub(super) fn of(api: &Api, list: &Listing) -> Pages {
        let admits_sealed = list.admits("status", "paid") || list.admits("status", "issued");
        Pages { reader: api.cluster.invoices(), period: admits_sealed.then(|| list.period()) }
    }

    pub(super) fn read(
        &self,
        session: &Session,
        tenant: Option<TenantId>,
        page: &PageQuery,
    ) -> Result<List<InvoiceView>, Problem> {
        let (view, (_, after)) = (&session.view, page.after::<(TenantId, String)>()?.unwrap_or_default());
        let is_shown =
            |owner: TenantId| tenant.map_or_else(|| session.sees_account(owner), |tenant| owner == tenant);
        let following = view
            .config()
            .invoices
            .range((Bound::Excluded((TenantId::PROVIDER, after.clone())), Bound::Unbounded));
        let mut stored = following.map(|(_, one)| one).filter(|one| is_shown(one.tenant)).peekable();
        let mut sealed =
            self.sealed_after(session, tenant, &after).filter(|(_, owner)| is_shown(*owner)).peekable();
        let merged = std::iter::from_fn(|| {
            let is_first =
                |(number, _): &(String, TenantId)| stored.peek().is_none_or(|next| *number < next.number);
            match sealed.next_if(is_first) {
                Some((number, _)) => Some((number, None::<&Invoice>)),
                None => stored.next().map(|one| (one.number.clone(), Some(one))),
            }
        });
        let (found, next_cursor) =
            page.paginate(merged, |(number, _)| (TenantId::PROVIDER, number.clone()))?;
        let mut read = BTreeMap::new();
        let numbers = found.iter().filter(|(_, stored)| stored.is_none()).map(|(number, _)| number.as_str());
        let visit = |one: Invoice| drop(read.insert(one.number.clone(), summary(session, &one)));
        self.reader.visit_sealed(view, numbers, visit).map_err(unreadable)?;
        let item = |(number, stored): (String, Option<&Invoice>)| {
            stored.map(|one| summary(session, one)).or_else(|| read.remove(&number))
        };
        Ok(List { items: found.into_iter().filter_map(item).collect(), next_cursor })
    }

    fn sealed_after<'a>(
        &self,
        session: &'a Session,
        tenant: Option<TenantId>,
        after: &'a str,
    ) -> Box<dyn Iterator<Item = (String, TenantId)> + 'a> {
        let (billing, always) = (&session.view.billing, ClusterTime(0)..ClusterTime(u64::MAX));
        let Some(period) = &self.period else { return Box::new(std::iter::empty()) };
        if tenant.is_none() && *period == always {
            return Box::new(billing.sealed_after(after));
        }
        let tenants =
            billing.sealed().range(tenant.map_or(TenantId(0)..=TenantId(u32::MAX), |one| one..=one));
        let all = tenants.flat_map(|(owner, own)| own.numbers(period.clone()).map(|number| (number, *owner)));
        Box::new(BTreeMap::from_iter(all.filter(|(number, _)| number.as_str() > after)).into_iter())
    }
}
