//! The texts about orders.

use tandem_state::commerce::{ItemKind, Order, OrderItem, order_reference};

use super::reader::{Notice, Reader, labelled, list};

pub(super) fn completed(reader: &Reader<'_>, order: &Order) -> Notice {
    let items = list(order.items.iter().map(|item| priced(reader, item, &order.currency)));
    let opening = reader.t.tr_with("Your order {id} is complete:", &[("id", &order_reference(order.id))]);
    let notes = [next_plan(reader, order), delivery(reader, order)].into_iter().flatten();
    Notice::new(
        reader.t.tr("Your order is complete"),
        [opening, items].into_iter().chain(notes).chain([link(reader, order)]),
    )
}

fn next_plan(reader: &Reader<'_>, order: &Order) -> Option<String> {
    let view = reader.view;
    view.commerce.next_plan(&view.common, reader.id).filter(|next| next.order == order.id)?;
    let starts = reader.date(view.billing.accounts().get(&reader.id)?.month.ends);
    Some(reader.t.tr_with(
        "The new plan starts on {starts}. Until then you keep your plan, and can cancel the change.",
        &[("starts", &starts)],
    ))
}

fn delivery(reader: &Reader<'_>, order: &Order) -> Option<String> {
    Some(match &order.shipment.as_ref().filter(|_| order.is_to_ship())?.address {
        Some(address) => reader
            .t
            .tr_with("We will send the phones to: {address}", &[("address", &address.lines().join(", "))]),
        None => {
            reader.t.tr("We have no delivery address for the phones. Please add one to the order.").to_owned()
        }
    })
}

pub(super) fn shipped(reader: &Reader<'_>, order: &Order) -> Option<Notice> {
    let shipment = order.shipment.as_ref()?;
    let opening = reader
        .t
        .tr_with("The phones of your order {id} are on their way:", &[("id", &order_reference(order.id))]);
    let items = list(order.items.iter().filter(|item| item.kind == ItemKind::Hardware).map(name));
    let address = shipment.address.as_ref().map(|address| address.lines().join(", ")).unwrap_or_default();
    let details = [
        (reader.t.tr("Delivery address"), &address),
        (reader.t.tr("Courier"), &shipment.tracking.courier),
        (reader.t.tr("Tracking number"), &shipment.tracking.number),
        (reader.t.tr("Track the parcel"), &shipment.tracking.url),
    ];
    let details = details.map(|(label, value)| labelled(label, value));
    let paragraphs = [opening, items].into_iter().chain(details).chain([link(reader, order)]);
    Some(Notice::new(reader.t.tr("Your order has been shipped"), paragraphs))
}

pub(super) fn failed(reader: &Reader<'_>, order: &Order) -> Notice {
    let opening = reader.t.tr_with(
        "We could not complete your order {id}, and it costs you nothing:",
        &[("id", &order_reference(order.id))],
    );
    let items = list(order.items.iter().map(name));
    let reason = labelled(reader.t.tr("Reason"), &order.failure_text(reader.view, reader.id));
    Notice::new(reader.t.tr("Your order has failed"), [opening, items, reason, link(reader, order)])
}

fn link(reader: &Reader<'_>, order: &Order) -> String {
    reader.link(reader.t.tr("See the order"), &format!("orders/{}", order.id))
}

fn name(item: &OrderItem) -> String {
    let parts = [&item.title, &item.line.number, &item.mac].map(String::as_str);
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ")
}

fn priced(reader: &Reader<'_>, item: &OrderItem, currency: &str) -> String {
    let [setup, monthly] = [item.setup, item.monthly].map(|fee| reader.amount_in(fee, currency));
    let fees = [
        (item.setup, reader.t.tr_with("{amount} once", &[("amount", &setup)])),
        (item.monthly, reader.t.tr_with("{amount} a month", &[("amount", &monthly)])),
    ];
    let fees = fees.into_iter().filter(|(fee, _)| !fee.is_zero()).map(|(_, text)| text);
    std::iter::once(name(item)).chain(fees).collect::<Vec<_>>().join(", ")
}
