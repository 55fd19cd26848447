//! The texts about orders.

use tandem_state::commerce::{ItemKind, Order, OrderItem};

use super::reader::{Notice, Reader, amount_in, labelled, list};

pub(super) fn completed(reader: &Reader<'_>, order: &Order) -> Notice {
    let items = list(order.items.iter().map(|item| priced(item, &order.currency)));
    let opening = format!("Your order {} is complete:", order.id);
    let notes = [next_plan(reader, order), delivery(order)].into_iter().flatten();
    Notice::new(
        "Your order is complete",
        [opening, items].into_iter().chain(notes).chain([link(reader, order)]),
    )
}

fn next_plan(reader: &Reader<'_>, order: &Order) -> Option<String> {
    let view = reader.view;
    view.commerce.next_plan(&view.common, reader.id).filter(|next| next.order == order.id)?;
    let starts = reader.date(view.billing.accounts().get(&reader.id)?.month.ends);
    Some(format!(
        "The new plan starts on {starts}. Until then you keep your plan, and can cancel the change."
    ))
}

fn delivery(order: &Order) -> Option<String> {
    Some(match &order.shipment.as_ref().filter(|_| order.is_to_ship())?.address {
        Some(address) => format!("We will send the phones to: {}", address.lines().join(", ")),
        None => "We have no delivery address for the phones. Please add one to the order.".to_owned(),
    })
}

pub(super) fn shipped(reader: &Reader<'_>, order: &Order) -> Option<Notice> {
    let shipment = order.shipment.as_ref()?;
    let opening = format!("The phones of your order {} are on their way:", order.id);
    let items = list(order.items.iter().filter(|item| item.kind == ItemKind::Hardware).map(name));
    let address = shipment.address.as_ref().map(|address| address.lines().join(", ")).unwrap_or_default();
    let details = [
        ("Delivery address", &address),
        ("Courier", &shipment.tracking.courier),
        ("Tracking number", &shipment.tracking.number),
        ("Track the parcel", &shipment.tracking.url),
    ];
    let details = details.map(|(label, value)| labelled(label, value));
    let paragraphs = [opening, items].into_iter().chain(details).chain([link(reader, order)]);
    Some(Notice::new("Your order has been shipped", paragraphs))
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
