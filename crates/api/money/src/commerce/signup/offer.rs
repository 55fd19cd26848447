//! A sign-up page's plans and prices, and the amount of the first payment.

use tandem_api_core::problem::Problem;
use tandem_api_core::views::commerce::catalog::{PlanTermsView, price_text};
use tandem_api_core::views::commerce::signup::{SignupOfferView, SignupPlanView, SignupQuoteView};
use tandem_state::billing::money::Money;
use tandem_state::billing::{ChargeKind, Treatment};
use tandem_state::bounds::truncate;
use tandem_state::commerce::Price;
use tandem_state::config::{Brand, Plan, SignupPage};
use tandem_state::{State, TenantId, message};

/// 100 units of a currency. The tax on them is the rate in percent.
const HUNDRED: Money = Money(100_000_000);

pub(super) fn reseller(view: &State, page: &SignupPage) -> Option<TenantId> {
    view.tenant_by_name(&page.reseller).map(|(id, _)| id)
}

pub(super) fn brand<'a>(view: &'a State, page: &'a SignupPage) -> Option<&'a Brand> {
    page.brand.as_deref().or_else(|| view.tenant_by_name(&page.reseller)?.1.brand.as_deref())
}

/// The plans to choose from, cheapest first.
pub(super) fn plans<'a>(view: &'a State, page: &SignupPage) -> Vec<&'a Plan> {
    let is_listed = |plan: &Plan| {
        plan.is_sold_by(&page.reseller) && (page.plans.is_empty() || page.plans.contains(&plan.name))
    };
    let all = view.all_of::<Plan>(TenantId::PROVIDER);
    let mut plans: Vec<&Plan> =
        all.filter(|plan| plan.public && plan.currency == page.currency && is_listed(plan)).collect();
    plans.sort_by_key(|plan| view.retail_plan_price(reseller(view, page), plan));
    plans
}

fn added_tax(page: &SignupPage, kind: ChargeKind, amount: Money) -> Money {
    Treatment::of(page.account.invoices.as_ref()).added_tax(kind, amount)
}

/// The tax rate that invoices add to the prices of plans.
fn added_tax_percent(page: &SignupPage) -> Option<Money> {
    Some(added_tax(page, ChargeKind::Plan, HUNDRED)).filter(|percent| !percent.is_zero())
}

fn without_trailing_zeros(rate: Money) -> String {
    let text = rate.to_string();
    if text.contains('.') { text.trim_end_matches('0').trim_end_matches('.').to_owned() } else { text }
}

pub(super) fn describe(view: &State, page: &SignupPage) -> SignupOfferView {
    SignupOfferView {
        brand: brand(view, page).cloned(),
        currency: page.currency.clone(),
        calling_code: page.dial_rules.country.clone(),
        plans: plans(view, page).into_iter().map(|plan| describe_plan(view, page, plan)).collect(),
        first_credit: page.first_credit.in_currency(&page.currency),
        added_tax_percent: added_tax_percent(page).map(without_trailing_zeros),
        terms_url: Some(page.terms_url.clone()).filter(|url| !url.is_empty()),
        probation_days: page.probation.days,
        probation_daily_spend: page.probation.daily_spend.in_currency(&page.currency),
    }
}

fn describe_plan(view: &State, page: &SignupPage, plan: &Plan) -> SignupPlanView {
    let (monthly, per_extension) = view.retail_plan_price(reseller(view, page), plan);
    SignupPlanView {
        name: plan.name.clone(),
        title: plan.label().to_owned(),
        description: plan.description.clone(),
        monthly: price_text(monthly, &page.currency),
        per_extension: price_text(per_extension, &page.currency),
        included_extensions: plan.included_extensions,
        free_minutes: plan.free_minutes,
        features: plan.features.clone(),
        terms: PlanTermsView::of(plan),
    }
}

/// The price of a sign-up.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Quote {
    setup: Money,
    monthly: Money,
    credit: Money,
    tax: Money,
    /// The first payment. It is zero without a payment gateway, and the fees then go against the credit limit.
    pub(super) total: Money,
}

impl Quote {
    /// Prices a plan and a number, either of which may be empty.
    pub(super) fn new(view: &State, page: &SignupPage, plan: &str, number: &str) -> Result<Quote, Problem> {
        let Price { setup, monthly, .. } = number_price(view, page, number)?;
        let plans = plan_fees(view, page, plan)?;
        let parts = [
            (ChargeKind::OneTime, setup),
            (ChargeKind::Number, monthly),
            (ChargeKind::Plan, plans),
            (ChargeKind::Calls, page.first_credit),
        ];
        let tax: Money = parts.into_iter().map(|(kind, amount)| added_tax(page, kind, amount)).sum();
        let fees = Quote { setup, monthly: monthly.plus(plans), ..Quote::default() };
        let gateway = view.gateway_of_seller(&page.reseller, &page.currency);
        let Some(gateway) = gateway else { return Ok(fees) };
        Ok(fees.with_payment(page, tax, |due| gateway.collected(&view.common, due, &page.currency)))
    }

    /// Adds the first payment. It is raised to an amount that the gateway takes, and the rest is credit.
    fn with_payment(self, page: &SignupPage, tax: Money, collected: impl Fn(Money) -> Money) -> Quote {
        let net = self.setup.plus(self.monthly).plus(page.first_credit).rounded_up(&page.currency);
        let tax = tax.rounded_up(&page.currency);
        let due = net.plus(tax);
        let total = if due.is_zero() { due } else { collected(due) };
        Quote { credit: page.first_credit.plus(total.minus(due)), tax, total, ..self }
    }

    pub(super) fn describe(self, currency: &str) -> SignupQuoteView {
        let amounts = [self.setup, self.monthly, self.credit, self.tax, self.total];
        let [setup, monthly, credit, tax, total] = amounts.map(|amount| amount.in_currency(currency));
        SignupQuoteView { setup, monthly, credit, tax, total }
    }
}

fn number_price(view: &State, page: &SignupPage, number: &str) -> Result<Price, Problem> {
    if number.is_empty() {
        return Ok(Price::default());
    }
    let not_sold = || {
        Problem::invalid(
            "number",
            message!(
                not_on_sale(name = truncate(number, 64)),
                "{name} is not on sale; choose another number"
            ),
        )
    };
    let product = view.number_product(&page.currency, number).ok_or_else(not_sold)?;
    Ok(view.retail_price(reseller(view, page), product))
}

/// The monthly fees of the chosen plan and of the page's fixed plans, for one extension.
fn plan_fees(view: &State, page: &SignupPage, name: &str) -> Result<Money, Problem> {
    let chosen = plans(view, page).into_iter().find(|plan| plan.name == name);
    if chosen.is_none() && !name.is_empty() {
        return Err(Problem::invalid(
            "plan",
            message!(not_on_sale(name = truncate(name, 64)), "{name} is not on sale; choose another plan"),
        ));
    }
    let fixed = page.account.plans.iter().filter_map(|name| view.find::<Plan>(TenantId::PROVIDER, name));
    let fee = |plan: &Plan| {
        let (monthly, per_extension) = view.retail_plan_price(reseller(view, page), plan);
        if plan.included_extensions == 0 { monthly.plus(per_extension) } else { monthly }
    };
    Ok(fixed.filter(|plan| chosen.is_none() || !plan.public).chain(chosen).map(fee).sum())
}
