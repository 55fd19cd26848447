//! The text of a change's effect, for the dry runs of several commands.

use tandem_api::views::{AffectedCallView, BelowCostView, CallFateView, ImpactView, TenantImpactView};

use crate::output::{escape_controls, table};

const TENANTS_SHOWN_MAX: usize = 20;
const CALLS_SHOWN_MAX: usize = 10;

/// The summary, the tenants, the first calls, the new losses and the notes.
pub(super) fn lines(impact: &ImpactView) -> Vec<String> {
    let mut text = summary(impact) + "\n";
    if !impact.tenants.is_empty() {
        let head = ["TENANT", "REFUSED", "REROUTED", "ADMITTED", "REPRICED", "REVENUE", "MARGIN"];
        text += &table(head, impact.tenants.iter().take(TENANTS_SHOWN_MAX).map(tenant_row));
        let head = ["START", "TENANT", "FROM", "TO", "BEFORE", "AFTER"];
        text += &table(head, impact.calls.iter().take(CALLS_SHOWN_MAX).map(call_row));
    }
    if !impact.below_cost.is_empty() {
        let head = ["BELOW COST", "DECK", "PRICE", "TRUNK", "COST", "CUSTOMERS", "CALLS"];
        text += &table(head, impact.below_cost.iter().map(loss_row));
    }
    text.lines().map(str::to_owned).chain(impact.notes.iter().map(|note| format!("note: {note}"))).collect()
}

/// [`lines`] as one text, which is empty without an impact.
pub(super) fn text(impact: Option<&ImpactView>) -> String {
    impact.into_iter().flat_map(lines).map(|line| line + "\n").collect()
}

fn summary(impact: &ImpactView) -> String {
    let ImpactView { calls_tried, refused, rerouted, admitted, repriced, .. } = impact;
    if impact.tenants.is_empty() {
        return format!("impact: none of {calls_tried} recent calls would change");
    }
    let money = match (&impact.currency, &impact.revenue_change, &impact.margin_change) {
        (Some(currency), Some(revenue), Some(margin)) => {
            format!("; revenue changes by {currency} {revenue}, and the margin by {currency} {margin}")
        }
        _ => String::new(),
    };
    format!(
        "impact: of {calls_tried} recent calls, {refused} would be refused, {rerouted} rerouted, {admitted} admitted \
         and {repriced} repriced, in {} tenant(s){money}",
        impact.tenants.len()
    )
}

fn tenant_row(one: &TenantImpactView) -> [String; 7] {
    let amount = |amount: &Option<String>| {
        amount.as_ref().map_or("-".to_owned(), |it| format!("{} {it}", one.currency))
    };
    let [refused, rerouted, admitted, repriced] =
        [one.refused, one.rerouted, one.admitted, one.repriced].map(|count| count.to_string());
    [
        one.tenant.clone(),
        refused,
        rerouted,
        admitted,
        repriced,
        amount(&one.revenue_change),
        amount(&one.margin_change),
    ]
}

fn loss_row(one: &BelowCostView) -> [String; 7] {
    [
        one.prefix.clone(),
        one.deck.clone(),
        format!("{} {}", one.currency, one.price.per_minute),
        one.trunk.clone(),
        format!("{} {}", one.cost_currency, one.cost.per_minute),
        one.tenant_count.to_string(),
        if one.refused { "refused" } else { "allowed" }.to_owned(),
    ]
}

fn call_row(one: &AffectedCallView) -> [String; 6] {
    [&one.start, &one.tenant, &one.from, &one.to, &fate(&one.before), &fate(&one.after)]
        .map(|cell| escape_controls(cell).to_string())
}

fn fate(fate: &CallFateView) -> String {
    match (&fate.cause, &fate.trunk, fate.steps.last()) {
        (Some(cause), ..) => format!("refused: {cause}"),
        (_, Some(trunk), _) => format!("trunk {trunk}"),
        (.., Some(step)) => step.text.clone(),
        _ => fate.numbers.join(", "),
    }
}
