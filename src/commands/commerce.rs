//! `tandem numbers`, `orders`, `ports`, `payments`, `customer` and `tasks`.

use std::path::Path;

use anyhow::Context;
use serde_json::{Value, json};
use tandem_api::List;

use super::resources::format_value;
use super::{accounting, debits, number_import, scoped, with_client};
use crate::cli::Remote;
use crate::cli::commerce::*;
use crate::client::{Client, segment};
use crate::output::{columns, escape_controls, print, show};

/// The fields of a table.
pub(super) type Fields = &'static [&'static str];

const NUMBER: Fields = &["number", "state", "tenant", "supplier", "range", "aging_until"];
const SHARE: Fields = &[
    "supplier",
    "total",
    "share_percent",
    "available",
    "in_service",
    "aging",
    "monthly_cost",
    "idle_cost",
    "currency",
    "unpriced",
];
const OFFER: Fields = &["number", "locality", "product", "setup", "monthly", "currency", "in_stock"];
const ORDER: Fields =
    &["id", "tenant", "created", "state", "setup", "monthly", "currency", "summary", "failure"];
const TO_SHIP: Fields = &["id", "tenant", "finished", "summary", "mac", "address"];
const ORDER_ITEM: Fields = &["kind", "title", "number", "mac", "setup", "monthly", "note"];
const PORT: Fields = &["id", "tenant", "direction", "state", "foc", "supplier", "missing"];
const PORT_NUMBER: Fields = &["number", "state", "foc", "reason"];
const PAYMENT: Fields = &[
    "id", "tenant", "created", "method", "state", "amount", "currency", "refunded", "invoice", "disputed",
    "failure",
];
const TASK: Fields = &["kind", "tenant", "subject", "destination", "since", "error"];

/// The tables of one record: its own fields, and then some of its lists.
struct Layout(Fields, &'static [(&'static str, Fields)]);

const ONE_ORDER: Layout = Layout(
    ORDER,
    &[
        ("items", ORDER_ITEM),
        ("shipment", &["state", "address", "courier", "tracking_number"]),
        ("next_plan", &["name", "starts"]),
    ],
);
const SUBSCRIPTIONS: Layout =
    Layout(&["monthly", "currency"], &[("items", &["kind", "title", "number", "quantity", "monthly"])]);
const ONE_PORT: Layout = Layout(
    PORT,
    &[
        ("numbers", PORT_NUMBER),
        ("documents", &["kind", "name", "bytes"]),
        ("comments", &["time", "party", "text"]),
    ],
);
const ONE_PAYMENT: Layout = Layout(PAYMENT, &[("refunds", &["amount", "state", "reason"])]);
const PAYMENT_LINK: Layout = Layout(&["id", "state", "amount", "currency", "checkout_url"], &[]);
const STANDING: Layout =
    Layout(&["standing", "hold", "frozen", "freeze", "dunning", "dunning_postponed_until", "probation"], &[]);

pub(super) fn run(command: CommerceCommand) -> anyhow::Result<()> {
    match command {
        CommerceCommand::Numbers(command) => numbers(command),
        CommerceCommand::Orders(command) => orders(command),
        CommerceCommand::Ports(command) => ports(command),
        CommerceCommand::Payments(command) => payments(command),
        CommerceCommand::Debits(command) => debits::run(command),
        CommerceCommand::Accounting(command) => accounting::run(command),
        CommerceCommand::Customer(command) => customer(command),
        CommerceCommand::Tasks(remote) => list(&remote, "/v1/tasks", &[], usize::MAX, TASK),
    }
}

fn numbers(command: NumbersCommand) -> anyhow::Result<()> {
    match command {
        NumbersCommand::List { state, prefix, limit, remote } => {
            list(&remote, "/v1/inventory", &[("state", state), ("prefix", prefix)], limit, NUMBER)
        }
        NumbersCommand::Import(args) => {
            with_client(&args.remote, async |client| number_import::run(&client, &args).await)
        }
        NumbersCommand::Report(remote) => list(&remote, "/v1/reports/inventory", &[], usize::MAX, SHARE),
        NumbersCommand::Search { of, prefix } => with_client(&of.remote, async |client| {
            let query = Vec::from_iter(prefix.as_deref().map(|prefix| ("prefix", prefix)));
            let found: Value = client.get(&of.path("available-numbers"), &query).await?;
            elements(&found, "supplier_errors").iter().for_each(|error| {
                crate::output::print_error(&escape_controls(&format_value(Some(error))));
            });
            show(of.remote.format(), &found, |found| rows(elements(found, "items"), OFFER))
        }),
        NumbersCommand::Assign { of, first, last, to, product } => with_client(&of.remote, async |client| {
            let body = json!({"first": first, "last": last, "to": to, "product": product});
            client.post_order(&of.path("number-blocks"), &body).await?;
            print(&format!("assigned {first} to {last}\n"))
        }),
        NumbersCommand::Release { of, number } => with_client(&of.remote, async |client| {
            client.delete(&of.path(&format!("numbers/{}", segment(&number)))).await?;
            print(&format!("released {number}\n"))
        }),
        NumbersCommand::ConfirmAddress { of, number, trunk } => with_client(&of.remote, async |client| {
            let path = of.path(&format!("numbers/{}/emergency-registration", segment(&number)));
            match trunk {
                Some(trunk) => client.post_order(&path, &serde_json::json!({"trunk": trunk})).await?,
                None => client.post_action(&path).await?,
            }
            print(&format!("confirmed the emergency address of {number}\n"))
        }),
        NumbersCommand::EndAging { number, remote } => with_client(&remote, async |client| {
            client.post_action(&format!("/v1/inventory/{}/end-aging", segment(&number))).await?;
            print(&format!("ended the ageing period of {number}\n"))
        }),
    }
}

fn orders(command: OrdersCommand) -> anyhow::Result<()> {
    match command {
        OrdersCommand::List(records) => records.list("orders", ORDER),
        OrdersCommand::Show(order) => order.of.get(&order.path("orders", ""), &ONE_ORDER),
        OrdersCommand::Cancel(order) => {
            order.of.post(&order.path("orders", "/cancel"), &json!({}), &ONE_ORDER)
        }
        OrdersCommand::Place(NewOrder { of, file: Some(file), .. }) => {
            of.post("orders", &read_body(&file)?, &ONE_ORDER)
        }
        OrdersCommand::Place(NewOrder { of, number, product, plan, extension, deliver_to, .. }) => {
            let address = deliver_to.as_deref().map(read_body).transpose()?;
            let extension = extension.unwrap_or_default();
            let numbers =
                number.iter().map(|number| json!({"number": number, "to": {"extension": extension}}));
            let products = product.iter().map(|product| json!({"product": product, "extension": extension}));
            let items: Vec<Value> =
                plan.map(|plan| json!({"plan": plan})).into_iter().chain(numbers).chain(products).collect();
            of.post("orders", &json!({"items": items, "delivery_address": address}), &ONE_ORDER)
        }
        OrdersCommand::KeepPlan(of) => of.post("subscriptions/keep-plan", &json!({}), &SUBSCRIPTIONS),
        OrdersCommand::ToShip(remote) => with_client(&remote, async |client| {
            let found: List<Value> = client.list("/v1/shipments", &[], usize::MAX).await?;
            show(remote.format(), &found, |found| packing_list(&found.items))
        }),
        OrdersCommand::Ship { order, courier, tracking_number, tracking_url } => {
            let body =
                json!({"courier": courier, "tracking_number": tracking_number, "tracking_url": tracking_url});
            order.of.post(&order.path("orders", "/ship"), &body, &ONE_ORDER)
        }
        OrdersCommand::DeliverTo { order, file } => with_client(&order.of.remote, async |client| {
            let path = order.of.path(&order.path("orders", "/delivery-address"));
            ONE_ORDER.show(&order.of.remote, &client.put(&path, &read_body(&file)?).await?)
        }),
    }
}

fn ports(command: PortsCommand) -> anyhow::Result<()> {
    let post = |port: OneRecord, action: &str, body: Value| {
        port.of.post(&port.path("port-orders", action), &body, &ONE_PORT)
    };
    match command {
        PortsCommand::List(records) => records.list("port-orders", PORT),
        PortsCommand::Show(port) => port.of.get(&port.path("port-orders", ""), &ONE_PORT),
        PortsCommand::Create { of, file } => of.post("port-orders", &read_body(&file)?, &ONE_PORT),
        PortsCommand::Upload { port, kind, file } => with_client(&port.of.remote, async |client| {
            let bytes = std::fs::read(&file).with_context(|| format!("cannot read {}", file.display()))?;
            let name = file.file_name().unwrap_or_default().to_string_lossy();
            let path = port.of.path(&port.path("port-orders", "/documents"));
            let changed = client.post_file(&path, &[("kind", &kind), ("name", &name)], bytes).await?;
            ONE_PORT.show(&port.of.remote, &changed)
        }),
        PortsCommand::Submit(port) => post(port, "/submit", json!({})),
        PortsCommand::Cancel(port) => post(port, "/cancel", json!({})),
        PortsCommand::Comment { port, text } => post(port, "/comments", json!({"text": text})),
        PortsCommand::Progress { port, state, number, foc, reason } => {
            post(port, "/progress", json!({"state": state, "numbers": number, "foc": foc, "reason": reason}))
        }
    }
}

fn payments(command: PaymentsCommand) -> anyhow::Result<()> {
    match command {
        PaymentsCommand::List(records) => records.list("payments", PAYMENT),
        PaymentsCommand::Link(payment) => payment.of.post(
            "payments",
            &json!({"amount": payment.amount, "invoice": payment.invoice}),
            &PAYMENT_LINK,
        ),
        PaymentsCommand::Transfer { payment, reference, value_date } => {
            let body = json!({"amount": payment.amount, "invoice": payment.invoice, "reference": reference,
                    "value_date": value_date});
            payment.of.post("bank-transfers", &body, &ONE_PAYMENT)
        }
        PaymentsCommand::Bank(command) => accounting::run_bank(command),
        PaymentsCommand::Refund { payment, amount, reason } => {
            let body = json!({"amount": amount, "reason": reason});
            payment.of.post(&payment.path("payments", "/refunds"), &body, &ONE_PAYMENT)
        }
    }
}

fn customer(command: CustomerCommand) -> anyhow::Result<()> {
    let (of, action, body) = match command {
        CustomerCommand::Show(of) => return of.get("standing", &STANDING),
        CustomerCommand::Contract(command) => return super::contracts::run(command),
        CustomerCommand::Bulk(command) => return super::bulk::run(command),
        CustomerCommand::Restrict(HoldArgs { of, reason }) => (of, "restrict", json!({"reason": reason})),
        CustomerCommand::Suspend(HoldArgs { of, reason }) => (of, "suspend", json!({"reason": reason})),
        CustomerCommand::Terminate(HoldArgs { of, reason }) => (of, "terminate", json!({"reason": reason})),
        CustomerCommand::Resume(of) => (of, "resume", json!({})),
        CustomerCommand::Freeze(HoldArgs { of, reason }) => (of, "freeze", json!({"reason": reason})),
        CustomerCommand::Unfreeze(of) => (of, "unfreeze", json!({})),
        CustomerCommand::LiftProbation(of) => (of, "lift-probation", json!({})),
        CustomerCommand::PostponeDunning { of, until } => (of, "postpone-dunning", json!({"until": until})),
    };
    of.post(&format!("standing/{action}"), &body, &STANDING)
}

impl RecordList {
    fn list(&self, records: &str, fields: Fields) -> anyhow::Result<()> {
        list(&self.remote, &scoped(self.tenant.as_deref(), records), &[], self.last, fields)
    }
}

impl OneRecord {
    /// The record's path below its tenant's.
    fn path(&self, records: &str, action: &str) -> String {
        format!("{records}/{}{action}", self.id)
    }
}

impl OfTenant {
    fn path(&self, below: &str) -> String {
        scoped(Some(&self.tenant), below)
    }

    fn get(&self, below: &str, layout: &Layout) -> anyhow::Result<()> {
        with_client(&self.remote, async |client| {
            layout.show(&self.remote, &client.get(&self.path(below), &[]).await?)
        })
    }

    /// Posts the fields of `body` that are not null.
    fn post(&self, below: &str, body: &Value, layout: &Layout) -> anyhow::Result<()> {
        let mut body = body.clone();
        body.as_object_mut().into_iter().for_each(|fields| fields.retain(|_, value| !value.is_null()));
        with_client(&self.remote, async |client| {
            layout.show(&self.remote, &client.once()?.post(&self.path(below), &[], &body).await?)
        })
    }
}

impl Layout {
    fn show(&self, remote: &Remote, record: &Value) -> anyhow::Result<()> {
        show(remote.format(), record, |record| {
            let lists = self.1.iter().map(|(list, fields)| (elements(record, list), *fields));
            let lists =
                lists.filter(|(items, _)| !items.is_empty()).map(|(items, fields)| rows(items, fields));
            std::iter::once(rows(std::slice::from_ref(record), self.0))
                .chain(lists)
                .collect::<Vec<_>>()
                .join("\n")
        })
    }
}

pub(super) fn list(
    remote: &Remote,
    path: &str,
    query: &[(&str, Option<String>)],
    limit: usize,
    fields: Fields,
) -> anyhow::Result<()> {
    let query: Vec<(&str, &str)> =
        query.iter().filter_map(|(name, value)| Some((*name, value.as_deref()?))).collect();
    with_client(remote, async |client: Client| {
        let found: List<Value> = client.list(path, &query, limit).await?;
        show(remote.format(), &found, |found| rows(&found.items, fields))
    })
}

/// The items of a list field. An object counts as a list of one.
pub(super) fn elements<'a>(record: &'a Value, list: &str) -> &'a [Value] {
    match record.get(list) {
        Some(Value::Array(items)) => items,
        Some(one @ Value::Object(_)) => std::slice::from_ref(one),
        _ => &[],
    }
}

pub(super) fn rows(items: &[Value], fields: Fields) -> String {
    let head: Vec<String> = fields.iter().map(|field| field.replace('_', " ").to_uppercase()).collect();
    let row = |item: &Value| fields.iter().map(|field| format_value(item.get(field)).into()).collect();
    columns(head.iter().map(String::as_str).collect(), items.iter().map(row))
}

/// One row for each order, with the phones to pack and the address in the order of a label.
fn packing_list(orders: &[Value]) -> String {
    const LABEL: Fields = &["name", "street", "street_2", "postcode", "city", "region", "country"];
    let row = |order: &Value| {
        let macs = elements(order, "items").iter().filter_map(|item| item.get("mac")?.as_str());
        let parts =
            LABEL.iter().filter_map(|part| order.pointer(&format!("/shipment/address/{part}"))?.as_str());
        let address = parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join(", ");
        let mut row = order.as_object().cloned().unwrap_or_default();
        row.insert("mac".to_owned(), macs.collect::<Vec<_>>().join(" ").into());
        row.insert("address".to_owned(), address.into());
        Value::Object(row)
    };
    rows(&orders.iter().map(row).collect::<Vec<_>>(), TO_SHIP)
}

/// Reads a request body from a YAML or JSON file.
fn read_body(file: &Path) -> anyhow::Result<Value> {
    let bytes = std::fs::read(file).with_context(|| format!("cannot read {}", file.display()))?;
    let text = crate::text_file::decode(&bytes);
    let text =
        text.map_err(|line| anyhow::anyhow!("{}, line {line}: save the file as UTF-8", file.display()))?;
    serde_saphyr::from_str(&text).with_context(|| format!("{} is not valid YAML", file.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_packing_list_has_each_phone_and_a_readable_address() {
        let address =
            json!({"city": "Leeds", "country": "GB", "name": "Acme", "region": "", "street": "1 High St"});
        let items = json!([{"mac": "001565aabb01"}, {"mac": null}, {"mac": "001565aabb02"}]);
        let list = packing_list(&[json!({"id": 7, "items": items, "shipment": {"address": address}})]);
        assert!(list.contains("001565aabb01 001565aabb02  Acme, 1 High St, Leeds, GB"), "{list}");
    }
}
