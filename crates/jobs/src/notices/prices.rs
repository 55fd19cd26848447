//! The notice of coming prices.

use tandem_state::TenantId;
use tandem_state::billing::money::Money;
use tandem_state::billing::{CallPriceNotice, PriceNotice};
use tandem_state::config::Plan;

use super::payments::BILLING_PAGE;
use super::reader::{Notice, Reader, list};

/// `None` if the changes were withdrawn meanwhile.
pub(super) fn coming(reader: &Reader<'_>) -> Option<Notice> {
    let (t, view) = (reader.t, reader.view);
    let notices = view.billing.coming_prices(view, reader.id);
    let calls = CallPriceNotice::coming(view, reader.id);
    let days = notices.iter().map(|one| one.from).chain(calls.iter().map(|one| reader.day_of(one.from)));
    let first = t.day(&days.min()?.to_string());
    let changes = |one: &PriceNotice| {
        let plan = view.find::<Plan>(TenantId::PROVIDER, &one.plan).map_or(one.plan.as_str(), Plan::label);
        let change = |item: String, former: Money, price: Money| {
            let (day, old, new) = (t.day(&one.from.to_string()), reader.amount(former), reader.amount(price));
            (former != price).then(|| {
                t.tr_with(
                    "{item}: {new} a month from {day}, in place of {old}",
                    &[("item", &item), ("new", &new), ("day", &day), ("old", &old)],
                )
            })
        };
        let each = t.tr_with("Extensions on plan {plan}", &[("plan", &plan)]);
        [
            change(t.tr_with("Plan {plan}", &[("plan", &plan)]), one.former_monthly, one.monthly),
            change(each, one.former_per_extension, one.per_extension),
        ]
    };
    let prepaid = t.tr("Months that you have already paid in advance keep their price.");
    let paragraphs = [
        t.tr("These prices will change:").to_owned(),
        list(notices.iter().flat_map(changes).flatten().chain(calls.iter().map(|one| of_calls(reader, one)))),
        if notices.is_empty() { String::new() } else { prepaid.to_owned() },
        reader.link(t.tr("See your balance and invoices"), BILLING_PAGE),
    ];
    Some(Notice::new(t.tr_with("Your prices change on {day}", &[("day", &first)]), paragraphs))
}

fn of_calls(reader: &Reader<'_>, change: &CallPriceNotice) -> String {
    let (t, sign) = (reader.t, if change.percent > Money(0) { "+" } else { "" });
    let (percent, time) = (format!("{sign}{}", t.number(&change.percent)), reader.date_and_time(change.from));
    match change.is_partial {
        true => {
            t.tr_with("Some call prices: {percent}% from {time}", &[("percent", &percent), ("time", &time)])
        }
        false => t.tr_with("Call prices: {percent}% from {time}", &[("percent", &percent), ("time", &time)]),
    }
}
