//! Turns the requested items of an order into the lines that the state machine reserves.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};

use futures_util::future::try_join_all;
use tandem_api_core::api::Api;
use tandem_api_core::config_edge::HostEnv;
use tandem_api_core::problem::{ErrorCode, Problem, field};
use tandem_api_core::views::commerce::order::OrderItemBody;
use tandem_state::bounds::ORDER_ITEMS_MAX;
use tandem_state::commerce::OrderLine;
use tandem_state::config::{Device, NumberTarget, PostalAddress, Product, ProductKind, Resource, check_e164};
use tandem_state::{State, TenantId};

use crate::numbers::inventory::available::Buyer;
use crate::numbers::inventory::{suppliers, typed};

/// The handsets that an item may take. Concurrent orders have random ones, so one of them is still free.
const CANDIDATES: usize = 16;

/// The lines of an order. A number outside the inventory is looked up at the suppliers: if none offers it, its line has
/// no offer and the state machine refuses it with 409.
pub(crate) async fn order_lines(
    api: &Api,
    buyer: &Buyer<'_>,
    items: &[OrderItemBody],
) -> Result<Vec<OrderLine>, Problem> {
    if !(1..=ORDER_ITEMS_MAX).contains(&items.len()) {
        return Err(Problem::invalid("items", format!("an order must have 1 to {ORDER_ITEMS_MAX} items")));
    }
    let (mut stock, mut lines) = (Stock::default(), Vec::new());
    for (at, item) in items.iter().enumerate() {
        let line = line_of(buyer, item, &mut stock).map_err(|problem| Problem {
            field: problem.field.as_ref().map(|name| format!("items[{at}].{name}")),
            ..problem
        })?;
        lines.push(with_offer(api, buyer, line));
    }
    try_join_all(lines).await
}

/// Points a refusal of the state machine at its item, which it identifies only by quoting a value.
pub(crate) fn locate(problem: Problem, items: &[OrderItemBody]) -> Problem {
    let is_unlocated = |name: &&str| {
        problem.code == ErrorCode::InvalidValue && !name.starts_with("items") && *name != "delivery_address"
    };
    let Some(name) = problem.field.as_deref().filter(is_unlocated) else { return problem };
    let text = format!("{name} {}", problem.detail);
    let is_meant = |item: &OrderItemBody| {
        let mut given =
            [&item.number, &item.product, &item.plan].into_iter().filter(|one| !one.is_empty()).peekable();
        items.len() == 1 || given.peek().is_none() || given.any(|one| text.contains(one.as_str()))
    };
    let mut meant = items.iter().enumerate().filter(|(_, item)| is_meant(item));
    let path = match (meant.next(), meant.next()) {
        (Some((at, _)), None) => format!("items[{at}].{}", field::path_in(name).unwrap_or(name)),
        _ => "items".to_owned(),
    };
    problem.at_path(path)
}

async fn with_offer(api: &Api, buyer: &Buyer<'_>, mut line: OrderLine) -> Result<OrderLine, Problem> {
    let (state, number) = (buyer.state, line.number.as_str());
    let is_priced =
        check_e164("number", number).is_ok() && state.number_product(buyer.currency, number).is_some();
    if is_priced && !state.numbers.is_in_inventory(&state.common, number) {
        line.offer = suppliers::offer_of(api, state, number).await?;
    }
    Ok(line)
}

fn line_of(buyer: &Buyer<'_>, item: &OrderItemBody, stock: &mut Stock) -> Result<OrderLine, Problem> {
    let product = buyer.state.find::<Product>(TenantId::PROVIDER, &item.product).filter(|one| !one.hidden);
    let hardware = product.filter(|one| one.kind == ProductKind::Hardware);
    let mut line =
        OrderLine { product: item.product.clone(), plan: item.plan.clone(), ..OrderLine::default() };
    if !item.number.is_empty() {
        let is_known = buyer.state.numbers.is_in_inventory(&buyer.state.common, &item.number);
        line.number = if is_known { item.number.clone() } else { typed::number(&item.number, buyer.rules) };
        line.to = Some(destination(item)?);
        line.emergency_address =
            item.emergency_address.clone().filter(|given| *given != PostalAddress::default());
        line.requirements.clone_from(&item.requirements);
    } else if product.is_some_and(|one| one.kind == ProductKind::Number) {
        return Err(Problem::invalid("number", "number is missing; choose one of the available numbers"));
    } else if let Some(hardware) = hardware {
        refuse_unused(item, true)?;
        line.devices = stock.candidates(buyer, hardware, handset_extension(item)?)?;
    } else if product.is_some() || !item.plan.is_empty() {
        refuse_unused(item, false)?;
    }
    Ok(line)
}

/// `extension` is short for `to: {extension}`.
fn given_target(item: &OrderItemBody) -> Result<Option<NumberTarget>, Problem> {
    let short = (!item.extension.is_empty()).then(|| NumberTarget::Extension(item.extension.clone()));
    if short.is_some() && item.to.is_some() && short != item.to {
        return Err(Problem::invalid("extension", "give either to or extension, not both"));
    }
    Ok(short.or_else(|| item.to.clone()))
}

fn destination(item: &OrderItemBody) -> Result<NumberTarget, Problem> {
    let why = r#"to is missing; say where the number's calls go, such as {"extension": "101"}"#;
    given_target(item)?.ok_or_else(|| Problem::invalid("to", why))
}

fn handset_extension(item: &OrderItemBody) -> Result<Option<String>, Problem> {
    match given_target(item)? {
        Some(NumberTarget::Extension(extension)) => Ok(Some(extension)),
        Some(_) => Err(Problem::invalid("to", "a handset can be assigned only to an extension")),
        None => Ok(None),
    }
}

/// Refuses the fields that an item without a number would ignore.
fn refuse_unused(item: &OrderItemBody, is_handset: bool) -> Result<(), Problem> {
    let unused = [
        ("emergency_address", item.emergency_address.is_some()),
        ("requirements", !item.requirements.is_empty()),
        ("to", item.to.is_some() && !is_handset),
        ("extension", !item.extension.is_empty() && !is_handset),
    ];
    match unused.into_iter().find(|(_, is_given)| *is_given) {
        Some((field, _)) => {
            Err(Problem::invalid(field, format!("{field} does not apply to this item; leave it out")))
        }
        None => Ok(()),
    }
}

/// The MAC addresses in stock for each product of an order, in random order.
#[derive(Default)]
struct Stock(BTreeMap<String, Vec<String>>);

impl Stock {
    /// Each item starts with another handset, so an order can take the whole stock.
    fn candidates(
        &mut self,
        buyer: &Buyer<'_>,
        product: &Product,
        extension: Option<String>,
    ) -> Result<Vec<Device>, Problem> {
        let macs = self.0.entry(product.name.clone()).or_insert_with(|| shuffled_stock(buyer.state, product));
        let mut devices = Vec::new();
        for mac in macs.iter().take(CANDIDATES) {
            let (mac, vendor, model) = (mac.clone(), product.vendor.clone(), product.model.clone());
            let mut device = Device { mac, vendor, model, extension: extension.clone(), ..Device::default() };
            device.complete(None, buyer.domain, &HostEnv)?;
            devices.push(device);
        }
        let step = usize::from(!macs.is_empty());
        macs.rotate_left(step);
        Ok(devices)
    }
}

fn shuffled_stock(state: &State, product: &Product) -> Vec<String> {
    let mut macs: Vec<String> = state.handsets_in_stock(&product.name).map(|one| one.mac.clone()).collect();
    let random = RandomState::new();
    macs.sort_by_cached_key(|mac| random.hash_one(mac));
    macs
}
