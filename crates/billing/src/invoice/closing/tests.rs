//! Runs a provider through its months. The books' identities are checked after each command.

mod clock;
mod contracts;
mod corrections;
mod invoices;
mod many_customers;
mod older;
mod periods;
mod reissue;
mod revenue;
mod settling;
mod tax_rules;
mod termination;
mod upgrade;
mod years;

use serde_json::{Value, json};
use tandem_state::billing::money::Tariff;
use tandem_state::billing::origin::Jurisdiction;
use tandem_state::billing::{
    Audit, ChargeKind, Corrected, LedgerAction, LedgerSums, PaymentStatus, Receivable,
};
use tandem_state::commerce::{Action, NewPayment, PaymentMethod, TenantAction};
use tandem_state::config::{ConfigChange, ExchangeRate, Invoice, Issuer, Plan, RateDeck, Tenant};
use tandem_state::nodes::clock::TimeStep;
use tandem_state::*;

use super::*;
use crate::accounting::reports::taxes;
use crate::invoice::{CoveredEntries, CreditNote, MemoryLedger, Remainder, StoredDocument, itemised};

const ACME: TenantId = TenantId(1);

fn money(text: &str) -> Money {
    text.parse().unwrap()
}

/// An hour of 2027 in UTC, such as `01-31T23`.
fn hour(text: &str) -> ClusterTime {
    let time: jiff::Timestamp = format!("2027-{text}:00:00Z").parse().unwrap();
    ClusterTime(time.as_millisecond().try_into().unwrap())
}

fn of<T: serde::de::DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

struct Provider {
    state: State,
    ledger: MemoryLedger,
    /// The invoices, in the order of their issue.
    issued: Vec<Draft>,
}

impl Provider {
    /// Opens January for the tenant acme. The plan `basic` costs 1.00 for each of its days.
    fn open(apply_version: u16, account: Value) -> Provider {
        let state = State::default().at_version(apply_version);
        let mut provider = Provider { state, ledger: MemoryLedger::default(), issued: Vec::new() };
        provider.travel(hour("01-01T00"));
        provider
            .configure(ConfigChange::put("", of::<RateDeck>(json!({"name": "retail", "currency": "USD"}))));
        let plan = of::<Plan>(json!({"name": "basic", "currency": "USD", "monthly": "31"}));
        provider.configure(ConfigChange::put("", plan));
        provider.put_issuer(json!({"name": "us"}));
        provider.put("acme", account, json!({}));
        provider.travel(hour("01-01T00"));
        provider
    }

    fn try_at(&mut self, time: ClusterTime, command: Command) -> Outcome {
        let (seq, stamp) = (self.state.position + 1, self.state.clock.stamp_at(time));
        let origin = Origin { node: NodeId(1), incarnation: Incarnation(1), seq, low_water: 0 };
        let proposal = Proposal {
            origin,
            principal: Principal::Node(NodeId(1)),
            idempotency: None,
            command,
            client: None,
        };
        let mut applied = self.state.apply(seq, &Batch { stamp, proposals: vec![proposal] });
        self.ledger.add(&applied);
        assert_eq!(self.differences().iter().find(|text| !text.contains("exchange rate")), None);
        applied.outcomes.remove(0)
    }

    fn try_run(&mut self, command: impl Into<Command>) -> Outcome {
        self.try_at(self.state.time, command.into())
    }

    fn run(&mut self, command: impl Into<Command>) {
        self.try_run(command).unwrap();
    }

    fn differences(&self) -> Vec<String> {
        let sums = |tenant: TenantId| {
            self.ledger
                .entries(tenant)
                .iter()
                .map(LedgerSums::of)
                .fold(LedgerSums::default(), LedgerSums::plus)
        };
        Audit::default().differences(&self.state, sums).into_iter().map(|(_, text)| text).collect()
    }

    fn configure(&mut self, change: ConfigChange) {
        self.run(Command::Configure { changes: vec![change] });
    }

    fn put_issuer(&mut self, mut issuer: Value) {
        issuer["address"] = json!(["Provider Ltd"]);
        self.configure(ConfigChange::put("", of::<Issuer>(issuer)));
    }

    fn put(&mut self, name: &str, mut account: Value, more: Value) {
        (account["rate_deck"], account["credit_limit"]) = ("retail".into(), "1000".into());
        let mut tenant = json!({"name": name, "domain": format!("{name}.example"), "currency": "USD",
            "timezone": "UTC", "account": account});
        tenant.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap());
        self.configure(ConfigChange::tenant(of::<Tenant>(tenant)));
    }

    fn travel(&mut self, time: ClusterTime) {
        let periods = crate::periods::due(&self.state, time);
        self.try_at(time, Command::OpenPeriods { periods }).unwrap();
    }

    fn bill(&mut self) {
        loop {
            let Some(tenant) = due_months(&self.state).map(|(tenant, _)| tenant).next() else { return };
            let closing = Closing::of(&self.state, &self.ledger, tenant, &mut Numbering::default()).unwrap();
            self.issued.extend(closing.invoice.clone());
            self.run(Action::BillMonths(vec![closing.into_bill(
                FileHash::default(),
                FileHash::default(),
                None,
            )]));
        }
    }

    fn bill_at(&mut self, time: &str) {
        self.travel(hour(time));
        self.bill();
    }

    /// Books a call of one minute. One that costs nothing has used a free minute, and a reseller pays 0.30.
    fn call_since(&mut self, tenant: TenantId, start: ClusterTime, cost: &str) {
        self.call_in(tenant, (start, None), cost);
    }

    fn call_in(
        &mut self,
        tenant: TenantId,
        (start, jurisdiction): (ClusterTime, Option<Jurisdiction>),
        cost: &str,
    ) {
        let charge = |per_minute: Money| Charge {
            deck: "retail".into(),
            prefix: "+1".into(),
            tariff: Tariff { per_minute, ..Tariff::default() },
            paid_s: 60,
            class: NumberClass::Domestic,
            since: ClusterTime(0),
            price_steps: Vec::new(),
            free_s: if per_minute.is_zero() { 60 } else { 0 },
            reseller_charge: None,
            jurisdiction,
            bundles: Default::default(),
        };
        let resold =
            |reseller| Box::new(ResellerCharge { reseller, charge: charge(money("0.30")), cost: None });
        let (call, party) =
            (CallId(self.state.position.into()), Party { number: "101".into(), name: String::new() });
        let cdr = Cdr {
            id: format!("{call}-1"),
            interaction: InteractionId(call.0),
            call,
            attempt: 1,
            tenant,
            direction: CallDirection::Outbound,
            from: party.clone(),
            to: party,
            start,
            answer: Some(start),
            end: self.state.time,
            duration_s: 60,
            billed_s: 60,
            cost: Some(money(cost)),
            currency: "USD".into(),
            cause: Cause::NormalClearing,
            faults: Vec::new(),
            trunk: "carrier".into(),
            node: NodeId(1),
            epoch: CallEpoch(1),
            quality: None,
            charge: Some(Charge {
                reseller_charge: self.state.reseller(tenant).map(resold),
                ..charge(money(cost))
            }),
            carriers: Vec::new(),
            carrier_cost: None,
            endpoints: Vec::new(),
            summary: None,
            account_code: String::new(),
            verification: None,
            provenance: None,
        };
        self.run(Command::Salvage { cdr: Box::new(cdr) });
    }

    fn call(&mut self, cost: &str) {
        self.call_since(ACME, self.state.time, cost);
    }

    /// Credits a part of the tenant's first call.
    fn rerate(&mut self, amount: &str) {
        let call = self.ledger.entries(ACME).iter().find(|one| one.entry.is_cost_of_call()).unwrap();
        let (cdr, corrects) = (call.entry.cdr.clone(), Some(Corrected::of(call)));
        let corrections = vec![Correction { payer: ACME, cdr, amount: money(amount), corrects }];
        self.run(Command::Rerate { tenant: ACME, after: 0, corrections, reason: "new rates".into() });
    }

    fn charge(&mut self, amount: &str, product: ChargeKind) {
        let charge = LedgerAction::Charge { amount: money(amount), text: "Installation".into(), product };
        self.run(Action::Ledger(ACME, charge));
    }

    fn post(&mut self, kind: EntryKind, amount: &str) {
        let entry = NewEntry { kind, amount: money(amount), cdr: String::new(), reason: "by staff".into() };
        self.run(Command::PostEntry { tenant: ACME, entry });
    }

    fn remainder(&self, nth: usize) -> Remainder<'_> {
        let document = StoredDocument::Rounded(Box::new(self.issued[nth].statement.clone()));
        document.remainder(&self.state, &self.ledger, self.invoice(nth)).unwrap()
    }

    fn issue(&mut self, nth: usize, CreditNote { statement, facts }: CreditNote) {
        let files = Box::new(InvoiceFiles { number: self.state.next_number_of("us", 0), ..facts });
        let (invoice, amount, reason) =
            (self.issued[nth].number.clone(), statement.total.value().negated(), "outage".to_owned());
        self.run(Action::Tenant(ACME, TenantAction::IssueCreditNote { invoice, amount, reason, files }));
    }

    fn totals(&self) -> Vec<String> {
        self.issued.iter().map(|one| one.statement.total.to_string()).collect()
    }

    fn taxes(&self, nth: usize) -> Vec<String> {
        let taxes = self.issued[nth].statement.taxes.iter();
        taxes.map(|one| format!("{} of {}: {}", one.label(), one.net, one.tax)).collect()
    }

    fn invoice(&self, nth: usize) -> &Invoice {
        self.state.find::<Invoice>(TenantId::PROVIDER, &self.issued[nth].number).unwrap()
    }

    fn status(&self, nth: usize) -> PaymentStatus {
        self.state.billing.status_of(&self.state, self.invoice(nth))
    }

    fn balance(&self) -> String {
        self.state.billing.accounts()[&ACME].balance.to_string()
    }

    fn tax_in_ledger(&self) -> String {
        let entries = self.ledger.entries(ACME).iter().filter(|one| one.entry.kind.contra_account() == "tax");
        entries.map(|one| one.entry.amount.negated()).sum::<Money>().to_string()
    }

    /// The cost in each row of an invoice's itemised calls.
    fn itemised(&self, nth: usize) -> Vec<String> {
        let Invoice { tenant, issuer, coverage, .. } = self.invoice(nth);
        let mut entries = CoveredEntries::new(*tenant, issuer, coverage.as_ref().unwrap());
        let mut text = String::new();
        while let Some(page) = entries.next_page(&self.state, &self.ledger).unwrap() {
            text += &itemised::lines_of(&self.state, &self.ledger, &page, "USD").unwrap();
        }
        for row in text.lines() {
            let product = row.rsplit(',').next().unwrap();
            assert!(
                self.issued[nth].statement.lines.iter().any(|line| json!(line.product) == product),
                "{row}"
            );
        }
        text.lines().map(|row| row.split(',').nth(7).unwrap().to_owned()).collect()
    }
}

fn invoiced() -> Value {
    json!({"invoices": {"issuer": "us"}})
}

fn taxed(percent: &str, pricing: &str) -> Value {
    json!({"invoices": {"issuer": "us", "tax_percent": percent, "pricing": pricing}})
}
