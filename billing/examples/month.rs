//! Benchmarks monthly invoicing: sums, serialises and renders as PDF the invoices of 100 tenants with 1,000 calls each.
//! Prints one line of JSON.
//!
//! `cargo run --release -p tandem-billing --example month [TENANTS] [CALLS]`
#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "a benchmark needs the real clock")]

use std::time::Instant;

use tandem_billing::invoice::{CallTotals, Closing, Printer};
use tandem_state::billing::money::{Money, Tariff};
use tandem_state::config::{AccountSettings, ConfigChange, InvoiceSettings, Issuer, RateDeck, Tenant};
use tandem_state::*;

const DAY_MS: u64 = 86_400_000;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut args = std::env::args().skip(1);
    let tenants: u32 = args.next().map_or(Ok(100), |text| text.parse())?;
    let calls: u32 = args.next().map_or(Ok(1_000), |text| text.parse())?;
    let state = state(tenants)?;
    let (from, until) = (ClusterTime(20_000 * DAY_MS), ClusterTime(20_031 * DAY_MS));
    let month = ClosedMonth { from, until, subscriptions: Vec::new(), fees: Vec::new(), early_usage: None };
    let (mut bytes, begun) = (0, Instant::now());
    let mut printer = Printer::load().ok_or("no fonts")?;
    for tenant in 1..=tenants {
        let mut added = CallTotals::default();
        for nth in 0..calls {
            added.add(&cdr(TenantId(tenant), nth), TenantId(tenant));
        }
        let (statement, _) =
            Closing::of(&state, TenantId(tenant), &month, &added).invoice.ok_or("no invoice")?;
        let printed = printer.print(&statement, Some(&format!("{tenant:08}")), "").ok_or("no PDF")?;
        bytes += statement.to_bytes().len() + printed.pdf.len();
    }
    let ms = begun.elapsed().as_secs_f64() * 1_000.0;
    print_line(&format!(
        "{{\"invoices\":{tenants},\"calls\":{calls},\"ms\":{ms:.0},\"kilobytes\":{}}}",
        bytes / 1_000
    ));
    Ok(())
}

#[expect(clippy::print_stdout, reason = "the result")]
fn print_line(line: &str) {
    println!("{line}");
}

fn state(tenants: u32) -> Result<State, Refusal> {
    let mut state = State::default().at_version(tables::NEWEST_APPLY_VERSION);
    let issuer = Issuer { name: "us".into(), address: vec!["Provider Ltd.".into()], ..Issuer::default() };
    let deck = RateDeck { name: "retail".into(), currency: "GBP".into(), ..RateDeck::default() };
    let tenant = |nth: u32| {
        let invoices = Some(InvoiceSettings { issuer: "us".into(), ..InvoiceSettings::default() });
        let settings = AccountSettings { rate_deck: "retail".into(), invoices, ..AccountSettings::default() };
        let (name, domain) = (format!("t{nth}"), format!("t{nth}.example"));
        let (currency, account) = ("GBP".into(), Some(Box::new(settings)));
        ConfigChange::tenant(Tenant { name, domain, currency, account, ..Tenant::default() })
    };
    let own = [ConfigChange::put("", issuer), ConfigChange::put("", deck)];
    let changes = own.into_iter().chain((1..=tenants).map(tenant)).collect();
    let origin = Origin { node: NodeId(1), incarnation: Incarnation(1), seq: 1, low_water: 0 };
    let (principal, command) = (Principal::Node(NodeId(1)), Command::Configure { changes });
    let proposal = Proposal { origin, principal, idempotency: None, command };
    let batch = Batch { stamp: ClusterTime(1_000), proposals: vec![proposal] };
    state.apply(1, &batch).outcomes.into_iter().collect::<Result<Vec<Reply>, Refusal>>()?;
    Ok(state)
}

fn cdr(tenant: TenantId, nth: u32) -> Cdr {
    let (start, party) =
        (ClusterTime(20_001 * DAY_MS), |number: &str| Party { number: number.into(), name: String::new() });
    let charge = Charge {
        deck: "retail".into(),
        prefix: "+44".into(),
        tariff: Tariff { per_minute: Money(12_000), ..Tariff::default() },
        paid_s: 600,
        class: NumberClass::Domestic,
        since: ClusterTime(0),
        price_steps: Vec::new(),
        free_s: 0,
        reseller_charge: None,
    };
    Cdr {
        id: format!("{nth}-1"),
        interaction: InteractionId(nth.into()),
        call: CallId(nth.into()),
        attempt: 1,
        tenant,
        direction: CallDirection::Outbound,
        from: party("101"),
        to: party("+442071234567"),
        start,
        answer: Some(start),
        end: start.plus_ms(60_000),
        duration_s: 60,
        billed_s: 60,
        cost: Some(Money(12_000)),
        currency: "GBP".into(),
        cause: Cause::NormalClearing,
        faults: Vec::new(),
        trunk: "carrier".into(),
        node: NodeId(1),
        epoch: CallEpoch(1),
        quality: None,
        charge: Some(charge),
        carriers: Vec::new(),
        carrier_cost: None,
        endpoints: Vec::new(),
        summary: None,
        verification: None,
    }
}
