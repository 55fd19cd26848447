//! Tests of the life cycles of orders, ports, payments and invoices. This file has their fixture.

mod bank;
mod cutover;
mod debits;
mod guards;
mod inventory;
mod invoices;
mod orders;
mod ownership;
mod payments;
mod plans;
mod ports;
mod random;
mod reversals;
mod sealed;
mod shipments;

use serde_json::{Value, json};
use tandem_encoding::ApplyVersion;

use super::*;
use crate::billing::{InvoiceFiles, MonthBill, PeriodBounds};
use crate::bounds::DAY_MS;
use crate::config::{ConfigChange, Number, NumberTarget, diff};
use crate::fixture::*;
use crate::ids::FileHash;
use crate::outcome::Reply;
use crate::{Command, LedgerEntry};

const ACME: TenantId = TenantId(1);
const PARTNER: TenantId = TenantId(2);
/// A customer of `PARTNER`.
const RESOLD: TenantId = TenantId(3);
const OWN: &str = "+442079460100";
/// A number that only the supplier has.
const SUPPLIED: &str = "+441614960000";
/// The fixture's months have ten days.
const MONTH_MS: u64 = 10 * DAY_MS;

fn money(text: &str) -> Money {
    text.parse().unwrap()
}

/// A provider with a catalogue, and three tenants with 10.00 of credit each.
struct Shop {
    state: State,
    ledger: Vec<LedgerEntry>,
}

impl Shop {
    fn open() -> Shop {
        let mut shop = Shop { state: with_account("10.00"), ledger: Vec::new() };
        shop.state.common.apply_version = 3;
        let account = json!({"balance": "10.00", "rate_deck": "retail"});
        let tenant = |name: &str, reseller: &str| {
            json!({"name": name, "domain": format!("{name}.example"), "currency": "GBP", "account": account,
                "reseller": reseller})
        };
        shop.apply(json!({
            "number_suppliers": [{"name": "api", "kind": "telnyx", "api_key": "key", "aging_days": 2}],
            "number_ranges": [{"name": "london", "first": OWN, "last": "+442079460199", "aging_days": 3}],
            "products": [
                {"name": "did", "prefixes": ["+44"], "currency": "GBP", "setup": "2", "monthly": "1", "porting": "3",
                    "reseller_setup": "1.5", "reseller_monthly": "0.5"},
                {"name": "freephone", "prefixes": ["+44800"], "currency": "GBP", "setup": "9"},
                {"name": "ivr", "kind": "addon", "currency": "GBP", "monthly": "5", "features": ["menu"]},
                {"name": "t54w", "kind": "hardware", "currency": "GBP", "setup": "4", "vendor": "yealink", "model": "t54w"},
            ],
            "handsets": [{"mac": "001565000001", "product": "t54w"}],
            "plans": [{"name": "office", "currency": "GBP", "monthly": "10", "public": true, "per_extension": "2",
                "included_extensions": 2}],
            "payment_gateways": [{"name": "card", "secret_key": "key"}],
            "dunning_policies": [{"name": "default", "steps": [{"after_days": 0, "action": "remind"},
                {"after_days": 1, "action": "restrict"}, {"after_days": 2, "action": "suspend"}]}],
            "tenants": [tenant("partner", ""), tenant("resold", "partner")],
        }))
        .unwrap();
        shop.run(configure(vec![put_extension("partner", "101"), put_extension("resold", "101")])).unwrap();
        shop.open_month();
        shop
    }

    fn run(&mut self, command: Command) -> Result<u64, Refusal> {
        let seq = self.state.position + 500;
        let applied = run(&mut self.state, propose(1, seq, command));
        self.ledger.extend(ledger(&applied));
        applied.outcomes[0].clone().map(|reply| if let Reply::Placed(id) = reply { id } else { 0 })
    }

    fn act(&mut self, tenant: TenantId, action: TenantAction) -> Result<u64, Refusal> {
        self.run(Action::Tenant(tenant, action).into())
    }

    fn plan(&self, file: Value, prune: bool) -> Vec<ConfigChange> {
        diff::plan(&serde_json::from_value(file).unwrap(), &self.state, prune, &FakeEnv).unwrap().changes
    }

    fn apply(&mut self, file: Value) -> Result<u64, Refusal> {
        self.run(configure(self.plan(file, false)))
    }

    fn order(&mut self, tenant: TenantId, lines: &[OrderLine]) -> Result<u64, Refusal> {
        self.act(tenant, TenantAction::PlaceOrder(lines.to_vec()))
    }

    fn release(&mut self, tenant: TenantId, number: &str) -> Result<u64, Refusal> {
        self.run(configure(vec![ConfigChange::remove::<Number>(self.state.tenant_name(tenant), number)]))
    }

    /// Lets time pass, and does what the leader's tick and review would.
    fn wait(&mut self, ms: u64) {
        self.run(Command::StepTime { to: self.state.time.plus_ms(ms) }).unwrap();
        self.run(Command::Tick).unwrap();
        self.run(Action::Review(self.state.due_reviews(self.state.time)).into()).unwrap();
        assert_eq!(self.state.due_reviews(self.state.time), [], "a review settles all that is due");
    }

    fn open_month(&mut self) {
        let now = self.state.time;
        let bounds = |tenant| PeriodBounds {
            tenant,
            day_ends: now.plus_ms(DAY_MS),
            month_ends: now.plus_ms(MONTH_MS),
            month_begins: now,
            days: None,
        };
        self.run(Command::OpenPeriods { periods: [ACME, PARTNER, RESOLD].map(bounds).to_vec() }).unwrap();
    }

    fn end_month(&mut self) {
        self.wait(self.state.billing.accounts()[&ACME].month.ends.since_ms(self.state.time));
        self.open_month();
    }

    fn files(&self) -> InvoiceFiles {
        let (number, file) = (self.state.next_invoice_number(0), FileHash([7; 32]));
        InvoiceFiles { number, document: file, pdf: file, due: self.state.time, ..InvoiceFiles::default() }
    }

    /// Invoices the tenant's monthly fees, due at once. Returns the invoice's number.
    fn invoice(&mut self, tenant: TenantId) -> String {
        let (month, files) = (&self.state.billing.accounts()[&tenant].closed_months[0], self.files());
        let (until, total, number) = (month.until, Some(month.cost().rounded("GBP")), files.number.clone());
        let (nth, files) = (self.state.billing.accounts()[&tenant].books.next_bill(), Some(files));
        let bill = MonthBill { tenant, until, booked: Money(0), added_tax: Money(0), total, files, nth };
        self.run(Action::BillMonths(vec![bill]).into()).unwrap();
        number
    }

    fn balance(&self, tenant: TenantId) -> String {
        self.state.billing.accounts()[&tenant].balance.to_string()
    }

    fn number_state(&self, number: &str) -> Option<NumberState> {
        self.state.numbers.inventory_entry(&self.state.common, number).map(|entry| entry.state)
    }

    fn finish(&mut self, work: Work) {
        let version = self.state.outbox.work_status(&work).unwrap().version;
        self.run(Action::Finish(work, version).into()).unwrap();
    }

    fn assert_snapshot_keeps_everything(&self) {
        let read =
            State::decode_snapshot(&self.state.encode_snapshot(), ApplyVersion(self.state.apply_version))
                .unwrap();
        assert!(read == self.state);
    }
}

fn to_101() -> Option<NumberTarget> {
    Some(NumberTarget::Extension("101".into()))
}

fn number(number: &str) -> OrderLine {
    let offer =
        Some(SupplierOffer { supplier: "api".into(), monthly_cost: money("0.30"), currency: "USD".into() });
    OrderLine { number: number.into(), to: to_101(), offer, ..OrderLine::default() }
}

fn product(name: &str) -> OrderLine {
    OrderLine { product: name.into(), ..OrderLine::default() }
}

fn delivery(order: u64, item: u32, report: DeliveryReport) -> TenantAction {
    TenantAction::ReportDelivery { order, item, report }
}

fn report(payment: u64, report: GatewayReport) -> TenantAction {
    TenantAction::ReportPayment(payment, Box::new(report))
}

fn paid() -> GatewayReport {
    GatewayReport { state: Some(PaymentState::Succeeded), ..GatewayReport::default() }
}

fn pay(method: PaymentMethod, amount: &str) -> TenantAction {
    TenantAction::StartPayment(NewPayment { method, amount: money(amount), ..NewPayment::default() })
}
