//! Searches for the numbers that a customer can order: the provider's own stock, and the suppliers' offers.

use std::collections::BTreeMap;

use serde::Deserialize;
use tandem_api_core::api::Api;
use tandem_api_core::page::PageQuery;
use tandem_api_core::problem::Problem;
use tandem_api_core::views::commerce::catalog::price_text;
use tandem_api_core::views::numbers::inventory::{AvailableNumberView, AvailableNumbersView};
use tandem_billing::offers::NumberSearch;
use tandem_state::commerce::{InventoryQuery, NumberState};
use tandem_state::config::{DialRules, ProductKind, Tenant};
use tandem_state::{State, TenantId};
use utoipa::IntoParams;

use super::{suppliers, typed};

/// The most offers that a supplier is asked for.
const OFFERS_MAX: usize = 50;
/// The most requests that one search sends to a supplier.
const SUPPLIER_PREFIXES_MAX: usize = 3;

/// A search for numbers.
#[derive(Debug, Clone, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct NumberQuery {
    /// Only numbers that start with these digits. Spaces and hyphens are ignored.
    #[param(example = "+4420")]
    pub(crate) prefix: Option<String>,
    /// Only numbers that contain these digits.
    #[param(example = "7946")]
    pub(crate) q: Option<String>,
}

impl NumberQuery {
    /// The prefix in E.164 form, and the digits to look for.
    pub(super) fn parse(&self, rules: Option<&DialRules>) -> Result<(String, String), Problem> {
        let prefix = typed::prefix("prefix", self.prefix.as_deref().unwrap_or_default(), rules)?;
        Ok((prefix, typed::digits("q", self.q.as_deref().unwrap_or_default())?))
    }
}

/// A tenant, or a visitor who is about to sign up.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Buyer<'a> {
    pub(crate) state: &'a State,
    /// `None` for a visitor.
    pub(crate) tenant: Option<TenantId>,
    /// The reseller whose prices apply.
    pub(crate) reseller: Option<TenantId>,
    pub(crate) currency: &'a str,
    pub(crate) rules: Option<&'a DialRules>,
    /// The SIP domain, for the credentials of an ordered handset.
    pub(crate) domain: &'a str,
}

impl<'a> Buyer<'a> {
    pub(crate) fn of(state: &'a State, id: TenantId, tenant: &'a Tenant) -> Buyer<'a> {
        let (currency, rules, domain) =
            (tenant.currency.as_str(), tenant.dial_rules.as_ref(), tenant.domain.as_str());
        Buyer { state, tenant: Some(id), reseller: state.reseller(id), currency, rules, domain }
    }

    /// A page of the stock. The first page also has the suppliers' offers. Only an operator gets `supplier_errors`.
    pub(crate) async fn available_numbers(
        &self,
        api: &Api,
        query: &NumberQuery,
        page: &PageQuery,
        for_operator: bool,
    ) -> Result<AvailableNumbersView, Problem> {
        let ((prefix, contains), limit) = (query.parse(self.rules)?, page.limit()?);
        let (mut items, next_cursor) = self.stock_page(&prefix, &contains, page)?;
        let searches =
            if page.cursor().is_none() { self.searches(&prefix, &contains, limit) } else { Vec::new() };
        let answers = suppliers::search(api, self.state, &searches).await;
        // Of two offers of one number, the first supplier's is kept, as in an order.
        let offers = answers.offers.into_iter().rev().map(|(_, offer)| (offer.number, offer.locality));
        let offers: BTreeMap<String, String> = offers.collect();
        items.extend(
            offers.into_iter().filter_map(|(number, locality)| self.priced(number, &locality)).take(limit),
        );
        let incomplete = !answers.errors.is_empty();
        let supplier_errors = if for_operator { answers.errors } else { Vec::new() };
        Ok(AvailableNumbersView { items, next_cursor, incomplete, supplier_errors })
    }

    fn stock_page(
        &self,
        prefix: &str,
        contains: &str,
        page: &PageQuery,
    ) -> Result<(Vec<AvailableNumberView>, Option<String>), Problem> {
        let (after, prefixes) = (page.after::<String>()?.unwrap_or_default(), self.priced_prefixes(prefix));
        let query = InventoryQuery { prefix, contains, state: Some(NumberState::Available), after: &after };
        let free = prefixes.iter().flat_map(|prefix| {
            self.state.numbers.inventory(&self.state.common, InventoryQuery { prefix, ..query })
        });
        let mut numbers: Vec<String> = free.take(page.limit()? + 1).map(|entry| entry.number).collect();
        let matches =
            |number: &&String| **number > after && number.starts_with(prefix) && number.contains(contains);
        let is_own = |number: &&String| {
            self.tenant.is_some_and(|tenant| {
                self.state.numbers.is_in_stock_for(&self.state.common, &self.state.outbox, tenant, number)
            })
        };
        let aging = self.state.numbers.aging().keys().map(|(_, number)| number).filter(matches);
        numbers.extend(aging.filter(|number| self.is_aging(number)).filter(is_own).cloned());
        numbers.sort_unstable();
        numbers.dedup();
        page.paginate(numbers.into_iter().filter_map(|number| self.in_stock(number)), |one| {
            one.number.clone()
        })
    }

    fn is_aging(&self, number: &str) -> bool {
        self.state.numbers.held().get(number).is_some_and(|held| held.state == NumberState::Aging)
    }

    /// The parts of `prefix` that have a product, in ascending order and without overlap. A search within them never
    /// walks through a range that has no price.
    fn priced_prefixes(&self, prefix: &str) -> Vec<String> {
        let mut parts = Vec::new();
        for product in
            self.state.products_on_sale(self.currency).filter(|one| one.kind == ProductKind::Number)
        {
            if product.prefixes.is_empty()
                || product.prefixes.iter().any(|own| prefix.starts_with(own.as_str()))
            {
                return vec![prefix.to_owned()];
            }
            parts.extend(product.prefixes.iter().filter(|own| own.starts_with(prefix)).cloned());
        }
        parts.sort_unstable();
        parts.dedup_by(|later, earlier| later.starts_with(earlier.as_str()));
        parts
    }

    /// Suppliers search one country at a time. Without a prefix, that is the buyer's own.
    fn searches(&self, prefix: &str, contains: &str, limit: usize) -> Vec<NumberSearch> {
        let home = self.rules.filter(|_| prefix == "+").map(|rules| format!("+{}", rules.country));
        let prefix = home.unwrap_or_else(|| prefix.to_owned());
        let mut parts = self.priced_prefixes(&prefix);
        if parts.len() > SUPPLIER_PREFIXES_MAX && prefix != "+" {
            parts = vec![prefix];
        }
        let search =
            |prefix| NumberSearch { prefix, contains: contains.to_owned(), limit: limit.min(OFFERS_MAX) };
        parts.into_iter().filter(|part| part != "+").take(SUPPLIER_PREFIXES_MAX).map(search).collect()
    }

    fn in_stock(&self, number: String) -> Option<AvailableNumberView> {
        let locality = self.state.range_of(&number).map_or("", |range| range.locality.as_str());
        let released = self.is_aging(&number);
        Some(AvailableNumberView { in_stock: true, released, ..self.priced(number, locality)? })
    }

    /// `None` if no product prices the number.
    fn priced(&self, number: String, locality: &str) -> Option<AvailableNumberView> {
        let product = self.state.number_product(self.currency, &number)?;
        let price = self.state.retail_price(self.reseller, product);
        Some(AvailableNumberView {
            number,
            locality: (!locality.is_empty()).then(|| locality.to_owned()),
            product: product.name.clone(),
            title: product.label().to_owned(),
            setup: price_text(price.setup, self.currency),
            monthly: price_text(price.monthly, self.currency),
            currency: self.currency.to_owned(),
            in_stock: false,
            released: false,
        })
    }
}
