//! The texts about orders.

use tandem_state::commerce::{Order, OrderItem};

use super::reader::{Notice, Reader, amount_in, labelled, list};

pub(super) fn completed(reader: &Reader<'_>, order: &Order) -> Notice {
    let items = list(order.items.iter().map(|item| priced(item, &order.currency)));
    let opening = format!("Your order {} is complete:", order.id);
    Notice::new("Your order is complete", [opening, items, link(reader, order)])
}

pub(super) fn failed(reader: &Reader<'_>, order: &Order) -> Notice {
    let opening = format!("We could not complete your order {}, and it costs you nothing:", order.id);
    let items = list(order.items.iter().map(name));
    let reason = labelled("Reason", &order.failure_text(reader.view, reader.id));
    Notice::new("Your order has failed", [opening, items, reason, link(reader, order)])
}

fn link(reader: &Reader<'_>, order: &Order) -> String {
    reader.link("See the order", &format!("orders/{}", order.id))
}

fn name(item: &OrderItem) -> String {
    let parts = [&item.title, &item.line.number, &item.mac].map(String::as_str);
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ")
}

fn priced(item: &OrderItem, currency: &str) -> String {
    let fees =
        [(item.setup, "once"), (item.monthly, "a month")].into_iter().filter(|(fee, _)| !fee.is_zero());
    let fees = fees.map(|(fee, period)| format!("{} {period}", amount_in(fee, currency)));
    std::iter::once(name(item)).chain(fees).collect::<Vec<_>>().join(", ")
}
