//! Turns the switch's replay of a change, and its losses, into the API's types.

use std::cmp::Reverse;

use tandem_actors::impact::{AffectedCall, Change, Effect, Fate, Impact, Seller, TenantImpact};
use tandem_actors::{CallDestination, Loss, Switch};
use tandem_api::views::{
    AffectedCallView, BelowCostView, CallEffect, CallFateView, ImpactView, TenantImpactView, variant_name,
};
use tandem_api::{Trial, Viewer};
use tandem_state::billing::money::Money;
use tandem_state::{ClusterTime, State, TenantId, message};

const TENANTS_NAMED_MAX: usize = 10;

pub(super) fn of_trial(switch: &Switch, trial: Trial<'_>) -> ImpactView {
    let Trial { before, after, rates, at, viewer, cdrs, is_of_provider, is_over, is_half_over } = trial;
    let seller = match viewer {
        Viewer::Operator => Seller::Provider,
        Viewer::Reseller => Seller::Reseller,
        Viewer::Tenant => Seller::Nobody,
    };
    let change = Change { after, rates, at, seller };
    let has_losses = is_of_provider && seller == Seller::Provider;
    let losses = if has_losses { switch.new_losses(before, &change, is_half_over) } else { Vec::new() };
    let may_lack_losses = has_losses && is_half_over();
    let impact = switch.impact(before, &change, cdrs, is_over);
    let has_money = seller != Seller::Nobody;
    let mut tenants: Vec<TenantImpactView> =
        impact.tenants.iter().map(|(id, sums)| tenant_view(before, *id, sums, has_money)).collect();
    tenants.sort_by_key(|one| Reverse((one.refused, one.rerouted, one.repriced)));
    let sum = |count: fn(&TenantImpactView) -> u64| tenants.iter().map(count).sum();
    let mut view = ImpactView {
        calls_tried: impact.calls_tried,
        refused: sum(|one| one.refused),
        rerouted: sum(|one| one.rerouted),
        admitted: sum(|one| one.admitted),
        repriced: sum(|one| one.repriced),
        below_cost: losses.into_iter().map(loss_view).collect(),
        ..ImpactView::default()
    };
    if has_money {
        add_money(before, &impact, &mut view);
    }
    view.note_messages.extend((impact.calls_with_unknown_choice > 0).then(|| {
        message!(
            choices_unknown(count = impact.calls_with_unknown_choice),
            "{count} caller(s) dialled an extension or a code in a menu; a change behind that menu is not shown for them"
        )
    }));
    if impact.is_cut_short || may_lack_losses {
        let tried = impact.calls_tried;
        view.note_messages.push(message!(
            replay_cut_short(tried),
            "the time ran out, so the result is incomplete; {tried} calls were tried"
        ));
    }
    ImpactView {
        tenants,
        calls: impact.calls.into_iter().map(|one| call_view(before, one)).collect(),
        ..view
    }
}

fn currency_of(view: &State, tenant: TenantId) -> &str {
    view.tenant(tenant).map_or("", |config| &config.currency)
}

/// Sums the tenants' amounts in the currency of the one with the most affected calls.
fn add_money(state: &State, impact: &Impact, view: &mut ImpactView) {
    let main = impact.tenants.iter().max_by_key(|(_, sums)| sums.calls.values().sum::<u64>());
    let currency = main.map(|(id, _)| currency_of(state, *id));
    let (mut revenue, mut margin, mut unconverted) = (Money(0), Money(0), 0);
    for (id, sums) in &impact.tenants {
        let convert = |amount| state.convert(amount, currency_of(state, *id), currency?);
        match convert(sums.revenue_change).zip(convert(sums.margin_change)) {
            Some((more, of_it)) => (revenue, margin) = (revenue.plus(more), margin.plus(of_it)),
            None => unconverted += 1,
        }
    }
    (view.revenue_change, view.margin_change) = (Some(revenue.to_string()), Some(margin.to_string()));
    view.currency = currency.map(str::to_owned);
    view.note_messages.extend((unconverted > 0).then(|| {
        message!(
            sums_lack_tenants(count = unconverted),
            "the sums leave out {count} tenant(s) whose currency has no exchange rate"
        )
    }));
    view.note_messages.extend((impact.calls_without_cost > 0).then(|| {
        message!(
            margin_lacks_calls(count = impact.calls_without_cost),
            "the margin leaves out {count} call(s) whose carrier cost is not known"
        )
    }));
}

fn tenant_view(state: &State, id: TenantId, sums: &TenantImpact, has_money: bool) -> TenantImpactView {
    let count = |effect| sums.calls.get(&effect).copied().unwrap_or(0);
    TenantImpactView {
        tenant: state.tenant_name(id),
        refused: count(Effect::Refused),
        rerouted: count(Effect::Rerouted),
        admitted: count(Effect::Admitted),
        repriced: count(Effect::Repriced),
        revenue_change: has_money.then(|| sums.revenue_change.to_string()),
        margin_change: has_money.then(|| sums.margin_change.to_string()),
        currency: currency_of(state, id).to_owned(),
    }
}

fn call_view(state: &State, AffectedCall { call, effect, before, after }: AffectedCall) -> AffectedCallView {
    AffectedCallView {
        tenant: state.tenant_name(call.tenant),
        interaction: call.interaction.to_string(),
        start: call.start.rfc3339(),
        direction: variant_name(call.direction),
        from: call.from,
        to: call.dialled,
        effect: match effect {
            Effect::Refused => CallEffect::Refused,
            Effect::Rerouted => CallEffect::Rerouted,
            Effect::Admitted => CallEffect::Admitted,
            Effect::Repriced => CallEffect::Repriced,
        },
        before: fate_view(before),
        after: fate_view(after),
    }
}

fn fate_view(fate: Fate) -> CallFateView {
    let none = CallFateView::default();
    match fate {
        Fate::Refused(cause) => CallFateView { cause: Some(variant_name(cause)), ..none },
        Fate::Outbound { number, trunk } => {
            CallFateView { trunk: Some(trunk).filter(|name| !name.is_empty()), numbers: vec![number], ..none }
        }
        Fate::Internal(CallDestination { steps, parties }) => {
            CallFateView { numbers: parties, steps, ..none }
        }
    }
}

pub(super) fn below_cost(switch: &Switch, view: &State, at: ClusterTime, limit: usize) -> Vec<BelowCostView> {
    let mut rows = Vec::new();
    switch.visit_losses(view, at, &mut |loss| {
        rows.push(loss_view(loss));
        rows.len() < limit
    });
    rows
}

fn loss_view(loss: Loss) -> BelowCostView {
    let Loss { deck, prefix, price, currency, trunk, cost, cost_currency, mut tenants, is_refused } = loss;
    let (tenant_count, refused) = (tenants.len(), is_refused);
    tenants.truncate(TENANTS_NAMED_MAX);
    BelowCostView {
        deck,
        prefix,
        price,
        currency,
        trunk,
        cost,
        cost_currency,
        tenant_count,
        tenants,
        refused,
    }
}
