//! The lines for fees in advance and for discounts.

use std::collections::BTreeMap;

use tandem_state::billing::money::Money;
use tandem_state::billing::{FeeKind, TermKind, TermLine};

use super::{Item, LISTED_NUMBERS_MAX, Line, LineKind, MonthLines};
use crate::invoice::amount::trimmed;

impl MonthLines<'_> {
    /// Numbers of one product share a line if they are all charged, or all credited, for the same days.
    pub(super) fn terms(&self) -> Vec<Item> {
        let mut groups: BTreeMap<_, Vec<&TermLine>> = BTreeMap::new();
        for one in self.month.settlement.iter().flat_map(|settlement| &settlement.lines) {
            let TermLine { kind, customer, item, first, last, amount, .. } = one;
            let group =
                (*first, customer, *kind, item.kind, &item.name, *last, *amount < Money(0), &one.corrects);
            groups.entry(group).or_default().push(one);
        }
        groups.values().filter_map(|lines| self.term_line(lines)).collect()
    }

    fn term_line(&self, lines: &[&TermLine]) -> Option<Item> {
        let (t, TermLine { kind, customer, item, first, last, treatment, corrects, .. }) =
            (self.t, *lines.first()?);
        let sum = |of: fn(&TermLine) -> Money| lines.iter().map(|one| of(one)).sum::<Money>();
        let (amount, discount) = (sum(|one| one.amount), sum(|one| one.discount));
        let title = self.of_customer(customer, &self.title(item.kind, &item.name));
        let (line_kind, description, remark) = match (kind, amount < Money(0)) {
            (TermKind::Advance, false) => (LineKind::Advance, title, t.tr("in advance")),
            (TermKind::Difference, false) => {
                (item.kind.into(), title, t.tr("use beyond what was paid in advance"))
            }
            (TermKind::Advance | TermKind::Difference, true) => {
                (item.kind.into(), title, t.tr("paid in advance and not used"))
            }
            (TermKind::Discount(percent), _) => {
                let fees = match item.kind {
                    FeeKind::Plan => t.tr("on plans"),
                    FeeKind::Extensions => t.tr("on extensions"),
                    FeeKind::Number => t.tr("on numbers"),
                    FeeKind::Addon | FeeKind::Surcharge => t.tr("on add-ons"),
                };
                let percent = t.number(&trimmed(*percent));
                (LineKind::Discount, t.tr_with("Discount of {percent} %", &[("percent", &percent)]), fees)
            }
        };
        let [first, last] = [first, last].map(|day| t.day(&day.to_string()));
        let mut detail =
            format!("{}, {remark}", t.tr_with("{first} to {last}", &[("first", &first), ("last", &last)]));
        if !discount.is_zero() {
            let discount = t.number(&discount.in_currency(self.currency));
            detail =
                format!("{detail}, {}", t.tr_with("less a discount of {amount}", &[("amount", &discount)]));
        }
        if !item.number.is_empty() && lines.len() <= LISTED_NUMBERS_MAX {
            let numbers: Vec<&str> = lines.iter().map(|one| one.item.number.as_str()).collect();
            detail = format!("{detail}: {}", numbers.join(", "));
        }
        let quantity = lines.iter().map(|one| u64::from(one.units)).sum::<u64>().to_string();
        let corrects = (!corrects.is_empty()).then(|| corrects.clone());
        if let Some(number) = &corrects {
            detail = format!("{detail}. {}", t.tr_with("Corrects invoice {number}", &[("number", number)]));
        }
        let line = Line { quantity, corrects, ..Line::new(line_kind, description, detail, amount) };
        let own = self.monthly(line, item.kind.product());
        Some(Item { treatment: treatment.clone().unwrap_or(own.treatment), ..own })
    }
}
