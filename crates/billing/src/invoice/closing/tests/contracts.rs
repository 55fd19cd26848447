//! Fees in advance, dated and agreed prices, discounts, and an invoice before the month's end.

use tandem_state::billing::Repricing;
use tandem_state::commerce::{Topic, Work};
use tandem_state::config::{Extension, MailRelay};

use super::periods::{period, sums};
use super::*;
use crate::invoice::NamedLine;

impl Provider {
    /// Opens January with the plan `office`, which has these fields besides a fee of 31.00.
    pub(super) fn selling(terms: &Value, account: &Value) -> Provider {
        let mut provider = Provider::open(7, json!({}));
        provider.configure(office(terms));
        provider.put("acme", account.clone(), json!({}));
        provider
    }

    pub(super) fn subscribe(&mut self, account: &Value, plans: &[&str]) {
        let mut account = account.clone();
        account["plans"] = json!(plans);
        self.put("acme", account, json!({}));
    }

    pub(super) fn set_extensions(&mut self, had: u32, wanted: u32) {
        let digests = json!({"md5": "0".repeat(32), "sha256": "0".repeat(64)});
        for nth in had.min(wanted)..had.max(wanted) {
            let number = (101 + nth).to_string();
            self.configure(match wanted > had {
                true => ConfigChange::put(
                    "acme",
                    of::<Extension>(json!({"number": number, "password_digest": digests})),
                ),
                false => ConfigChange::remove::<Extension>("acme", &number),
            });
        }
    }

    pub(super) fn lines(&self, nth: usize) -> Vec<String> {
        let lines = self.issued[nth].statement.lines.iter();
        lines.map(|one| format!("{}, {}: {}", one.description, one.detail, one.amount)).collect()
    }

    pub(super) fn bill_months(&mut self, months: std::ops::RangeInclusive<u32>) {
        months.for_each(|month| self.bill_at(&format!("{month:02}-01T00")));
    }

    pub(super) fn add_relay(&mut self) {
        let relay =
            json!({"name": "mail", "server": "smtp://127.0.0.1:25", "from": "billing@provider.example"});
        self.configure(ConfigChange::put("", of::<MailRelay>(relay)));
    }

    /// The topics of the notices that wait for a tenant, oldest first.
    pub(super) fn notices(&self, tenant: TenantId) -> Vec<Topic> {
        let topics = self.state.outbox.work().filter_map(|(work, _)| match work {
            Work::Mail(_, to, topic) if *to == tenant => Some(topic.clone()),
            _ => None,
        });
        topics.collect()
    }

    pub(super) fn invoice_now(&mut self) -> Outcome {
        let outcome = self.try_run(Action::Ledger(ACME, LedgerAction::InvoiceNow));
        self.bill();
        outcome
    }

    /// The deferred revenue in the state, which the full journal and the summary must have too.
    pub(super) fn deferred(&self) -> String {
        let (account, year) = ("liabilities:deferred_revenue", period("01-01", "12-31"));
        let summary = sums(self.books(&year).summary(ACME, &[]).unwrap()).remove(account).unwrap_or_default();
        let kept = self.state.billing.accounts()[&ACME].contracts.deferred().to_string();
        assert_eq!([&self.credited(account, &year), &summary.to_string()], [&kept, &kept]);
        kept
    }
}

fn office(terms: &Value) -> ConfigChange {
    let mut plan = json!({"name": "office", "currency": "USD", "monthly": "31"});
    plan.as_object_mut().unwrap().extend(terms.as_object().cloned().unwrap());
    ConfigChange::put("", of::<Plan>(plan))
}

pub(super) fn in_advance(months: u32) -> Value {
    json!({"charged": "in_advance", "period_months": months})
}

/// Has the plan `office` from 11 January on.
pub(super) fn customer(terms: &Value, account: &Value) -> Provider {
    let mut provider = Provider::selling(terms, account);
    provider.travel(hour("01-11T00"));
    provider.subscribe(account, &["office"]);
    provider
}

#[test]
fn the_first_invoice_has_the_part_month_and_the_next_and_the_last_credits_the_unused_part() {
    let mut provider = customer(&in_advance(1), &invoiced());
    provider.bill_months(2..=3);
    assert_eq!(provider.deferred(), "31.00");
    provider.travel(hour("03-11T00"));
    provider.subscribe(&invoiced(), &[]);
    provider.bill_months(4..=5);
    assert_eq!(provider.totals(), ["52.00", "31.00", "-21.00"]);
    assert_eq!(provider.lines(0)[1], "Plan office, 2027-02-01 to 2027-02-28, in advance: 31.00");
    assert_eq!(
        provider.lines(2),
        [
            "Plan office, 2027-03-11 to 2027-03-31, paid in advance and not used. Corrects invoice 00000002: -21.00"
        ]
    );
    assert_eq!([provider.deferred(), provider.balance()], ["0.00", "-62.00"]);
}

#[test]
fn a_quarter_is_invoiced_once_and_earned_month_by_month_without_its_tax() {
    for (pricing, totals, earned) in
        [("net", ["141.36", "115.32"], "31.00"), ("gross", ["114.00", "93.00"], "25.00")]
    {
        let mut provider = customer(&in_advance(3), &taxed("24", pricing));
        provider.bill_months(2..=5);
        assert_eq!(provider.totals(), totals);
        assert_eq!(provider.credited("revenues", &period("03-01", "04-01")), earned);
        assert_eq!(money(&provider.deferred()), Money(3 * money(earned).0));
    }
}

#[test]
fn extensions_that_come_later_end_with_their_plans_period() {
    let terms = json!({"charged": "in_advance", "period_months": 3, "per_extension": "2.80"});
    let mut provider = customer(&terms, &invoiced());
    provider.bill_months(2..=2);
    provider.travel(hour("02-15T00"));
    provider.set_extensions(0, 2);
    provider.bill_months(3..=3);
    provider.set_extensions(2, 1);
    provider.bill_months(4..=5);
    assert_eq!(
        provider.lines(1)[1],
        "Extensions on plan office, 2027-03-01 to 2027-04-30, in advance: 11.20"
    );
    assert_eq!(provider.totals(), ["114.00", "14.00", "-5.60", "101.40"]);
}

#[test]
fn a_credited_advance_is_not_credited_again_when_the_plan_ends() {
    let whole = |line| NamedLine { line, amount: None };
    for (kind, owed) in [("all", "0.00"), ("half", "-10.50"), ("advance", "-21.00"), ("other line", "0.00")] {
        let mut provider = customer(&in_advance(3), &invoiced());
        provider.bill_months(2..=2);
        let rest = provider.remainder(0);
        let note = match kind {
            "all" => rest.credit(money("114"), "x"),
            "half" => rest.credit(money("57"), "x"),
            "advance" => rest.credit_lines(&[whole(2)], "x").unwrap(),
            _ => rest.credit_lines(&[whole(1)], "x").unwrap(),
        };
        provider.issue(0, note);
        provider.deferred();
        provider.subscribe(&invoiced(), &[]);
        provider.bill_months(3..=5);
        assert_eq!([provider.balance(), provider.deferred()], [owed, "0.00"], "{kind}");
    }
}

/// The quarter costs 93.00, and the plan ends with 77.50 of it unused.
#[test]
fn a_credit_note_for_an_outage_takes_nothing_from_the_credit_for_unused_time() {
    for (credited, total) in [("10", "-77.50"), ("30", "-63.00")] {
        let mut provider = customer(&in_advance(3), &invoiced());
        provider.bill_months(2..=2);
        let line = NamedLine { line: 2, amount: Some(money(credited)) };
        provider.issue(0, provider.remainder(0).credit_lines(&[line], "outage").unwrap());
        provider.travel(hour("02-15T00"));
        provider.subscribe(&invoiced(), &[]);
        provider.invoice_now().unwrap();
        assert_eq!([provider.totals().remove(1), provider.deferred()], [total, "0.00"]);
        let terms = provider.issued[1].statement.payment_terms();
        assert!(
            terms.contains("is set against your earlier invoices") && !terms.contains("includes"),
            "{terms}"
        );
    }
}

#[test]
fn an_invoice_stays_written_off_whenever_its_plan_ends() {
    for day in 2..28 {
        let mut provider = customer(&in_advance(3), &taxed("20", "net"));
        provider.bill_months(2..=2);
        let all = LedgerAction::WriteOff { invoice: "00000001".into(), amount: None, reason: "gone".into() };
        provider.run(Action::Ledger(ACME, all));
        provider.travel(hour(&format!("02-{day:02}T07")));
        provider.subscribe(&invoiced(), &[]);
        provider.invoice_now().unwrap();
        assert_eq!(
            (provider.balance(), provider.status(0)),
            ("0.00".to_owned(), PaymentStatus::WrittenOff),
            "{day}"
        );
    }
}

/// The first invoice has 114.00 and 20 % tax, and the plan ends with February unused.
#[test]
fn unused_time_is_credited_once_and_with_the_tax_of_its_charge() {
    for case in ["note", "line", "write-off", "other rate", "gross"] {
        let mut provider = customer(&in_advance(3), &taxed("20", "net"));
        provider.bill_months(2..=2);
        if case == "write-off" {
            let all =
                LedgerAction::WriteOff { invoice: "00000001".into(), amount: None, reason: "gone".into() };
            provider.run(Action::Ledger(ACME, all));
        }
        let settings = taxed(
            if case == "other rate" { "10" } else { "20" },
            if case == "gross" { "gross" } else { "net" },
        );
        provider.subscribe(&settings, &[]);
        provider.bill_months(3..=3);
        assert_eq!(provider.totals(), ["136.80", "-111.60"], "{case}");
        let left = provider.state.billing.creditable(&provider.state, provider.invoice(0));
        match case {
            "note" => provider.issue(0, provider.remainder(0).credit(left, "x")),
            "line" => assert!(
                provider.remainder(0).credit_lines(&[NamedLine { line: 2, amount: None }], "x").is_err()
            ),
            _ => {}
        }
        let owed = if ["note", "write-off"].contains(&case) { "0.00" } else { "-25.20" };
        assert_eq!(provider.balance(), owed, "{case}");
        assert!(!provider.issued[1].statement.payment_terms().contains("136.80"), "{case}");
    }
}

#[test]
fn a_reversed_discount_leaves_its_invoice_unpaid_again() {
    for amount in ["-10", "-37.20", "-100"] {
        let mut provider = Provider::open(7, taxed("20", "net"));
        provider.charge("31", ChargeKind::OneTime);
        provider.bill_months(2..=2);
        provider.charge(amount, ChargeKind::OneTime);
        let entry = provider.ledger.entries(ACME).last().unwrap().clone();
        provider.run(Action::Ledger(ACME, LedgerAction::Reverse(Box::new(entry), "mistake".into())));
        assert_eq!(provider.state.billing.total_open(ACME), money("37.20"), "{amount}");
        provider.bill_months(3..=3);
        assert_eq!((provider.totals(), provider.balance()), (vec!["37.20".to_owned()], "-37.20".to_owned()));
    }
}

#[test]
fn a_discount_applies_to_its_days_and_its_fees() {
    for (discounts, totals) in [
        (json!([{"percent": "10"}]), ["18.90", "27.90", "27.90"]),
        (json!([{"percent": "10", "on": ["number"]}]), ["21.00", "31.00", "31.00"]),
        (
            json!([{"percent": "100", "from": "2027-01-21", "until": "2027-02-14"}]),
            ["10.00", "15.50", "31.00"],
        ),
        (json!([{"percent": "60"}, {"percent": "60", "from": "2027-03-01"}]), ["8.40", "12.40", "0.00"]),
    ] {
        let mut provider =
            customer(&json!({}), &json!({"invoices": {"issuer": "us"}, "discounts": discounts}));
        provider.bill_months(2..=4);
        assert_eq!(provider.totals(), totals, "{discounts}");
    }
}

#[test]
fn a_price_rise_is_announced_once_and_spares_an_agreed_price() {
    let rise = json!({"prices": [{"from": "2027-03-01", "monthly": "40"}]});
    let agreed = json!({"invoices": {"issuer": "us"}, "prices": [{"plan": "office", "monthly": "15.50"}]});
    for (account, totals, mails) in
        [(invoiced(), ["21.00", "31.00", "40.00"], 1), (agreed, ["10.50", "15.50", "15.50"], 0)]
    {
        let mut provider = customer(&rise, &account);
        provider.add_relay();
        provider.travel(hour("01-12T00"));
        provider.bill_months(2..=4);
        assert_eq!(provider.totals(), totals);
        let is_notice = |work: &Work| matches!(work, Work::Mail(_, ACME, Topic::ComingPrices));
        assert_eq!(provider.state.outbox.work().filter(|(work, _)| is_notice(work)).count(), mails);
    }
}

/// Makes a change, and returns its customers, those of them who are notified, and its first day.
fn reprice(provider: &mut Provider, change: ConfigChange) -> Option<String> {
    let found = Repricing::of(&provider.state, &change);
    provider.configure(change);
    found.map(|one| format!("{} {} {}", one.customers, one.notified, one.from))
}

fn mailed() -> Value {
    json!({"invoices": {"issuer": "us", "email": "ann@acme.example"}})
}

#[test]
fn a_fee_that_is_raised_without_a_date_is_announced_for_the_next_month() {
    let mut provider = customer(&json!({}), &mailed());
    provider.add_relay();
    assert_eq!(reprice(&mut provider, office(&json!({"title": "Office"}))), None);
    assert_eq!(reprice(&mut provider, office(&json!({"monthly": "55"}))).unwrap(), "1 1 2027-02-01");
    let coming = provider.state.billing.coming_prices(&provider.state, ACME);
    assert_eq!(
        Vec::from_iter(coming.iter().map(|one| (one.former_monthly, one.monthly))),
        [(money("31"), money("55"))]
    );
    for midnight in ["01-12T00", "01-13T00", "01-31T00"] {
        provider.travel(hour(midnight));
    }
    assert_eq!(provider.notices(ACME), [Topic::ComingPrices]);
    let too_late = reprice(&mut provider, office(&json!({"monthly": "56"})));
    assert_eq!(too_late.unwrap(), "1 0 2027-02-01");
    provider.bill_months(2..=3);
    assert_eq!(provider.totals(), ["21.00", "56.00"]);
}

#[test]
fn a_dated_change_of_call_prices_is_announced_once_to_the_tenants_of_its_deck() {
    let mut provider = customer(&json!({}), &mailed());
    provider.add_relay();
    provider.put("globex", json!({}), json!({}));
    let deck = |name: &str| {
        let changes = json!([{"from": "2027-02-01T00:00:00Z", "percent": "5"}]);
        ConfigChange::put(
            "",
            of::<RateDeck>(json!({"name": name, "currency": "USD", "price_changes": changes})),
        )
    };
    assert_eq!(reprice(&mut provider, deck("unused")), None);
    assert_eq!(reprice(&mut provider, deck("retail")).unwrap(), "2 1 2027-02-01", "globex has no address");
    for midnight in ["01-12T00", "01-13T00", "02-01T00"] {
        provider.travel(hour(midnight));
    }
    assert_eq!(provider.notices(ACME), [Topic::ComingPrices]);
}

#[test]
fn wrong_terms_are_refused_with_their_field() {
    let mut provider = Provider::open(7, invoiced());
    let dated = |from: &str| json!({"from": from, "monthly": "1"});
    for (terms, why) in [
        (in_advance(5), "period_months: must be 1, 3, 6 or 12"),
        (json!({"period_months": 3}), "needs `charged: in_advance`"),
        (json!({"prices": [dated("2027-03-15")]}), "the first of a month"),
        (json!({"prices": [dated("2027-04-01"), dated("2027-03-01")]}), "in the order"),
        (json!({"prices": [{"from": "2027-03-01"}]}), "need `monthly`"),
    ] {
        let refusal = provider.try_run(Command::Configure { changes: vec![office(&terms)] }).unwrap_err();
        assert!(refusal.to_string().contains(why), "{refusal}");
    }
    for (terms, why) in [
        (json!({"discounts": [{"percent": "101"}]}), "up to 100 percent"),
        (json!({"discounts": [{"percent": "5", "on": ["calls"]}]}), "another rate deck"),
        (
            json!({"discounts": [{"percent": "5", "from": "2027-02-01", "until": "2027-01-31"}]}),
            "ends before",
        ),
        (json!({"prices": [{"monthly": "1"}]}), "either a `plan` or a `product`"),
        (json!({"prices": [{"plan": "none", "monthly": "1"}]}), "none"),
    ] {
        let mut tenant =
            json!({"name": "acme", "domain": "acme.example", "currency": "USD", "account": terms});
        tenant["account"]["rate_deck"] = "retail".into();
        let changes = vec![ConfigChange::tenant(of::<Tenant>(tenant))];
        let refusal = provider.try_run(Command::Configure { changes }).unwrap_err();
        assert!(refusal.to_string().contains(why), "{refusal}");
    }
}

#[test]
fn an_invoice_at_once_has_the_charges_and_after_the_last_fee_also_the_credit() {
    let mut provider = customer(&in_advance(3), &invoiced());
    assert!(provider.invoice_now().unwrap_err().to_string().contains("nothing to invoice"));
    provider.charge("89", ChargeKind::Hardware);
    provider.invoice_now().unwrap();
    provider.call("0.50");
    provider.bill_months(2..=2);
    provider.travel(hour("02-15T00"));
    provider.subscribe(&invoiced(), &[]);
    provider.invoice_now().unwrap();
    assert!(provider.invoice_now().is_err());
    provider.bill_months(3..=4);
    assert_eq!(provider.totals(), ["89.00", "114.50", "-77.50"]);
    assert_eq!([provider.balance(), provider.deferred()], ["-126.00", "0.00"]);
}

#[test]
fn a_month_that_is_closed_too_early_and_never_billed_prepays_nothing() {
    let mut provider = customer(&in_advance(1), &invoiced());
    provider.bill_months(2..=2);
    provider.travel(hour("03-01T00"));
    provider.travel(hour("04-01T00"));
    provider.run(Command::Time(TimeStep::Set(hour("02-20T00"))));
    provider.bill_at("02-20T00");
    provider.bill_months(3..=5);
    provider.subscribe(&invoiced(), &[]);
    provider.bill_months(6..=6);
    assert_eq!(provider.deferred(), "0.00");
}

/// The same year of random changes, with a plan in arrears and with one in advance.
#[test]
fn fees_in_advance_earn_each_month_what_fees_in_arrears_would() {
    for seed in 0..60_u64 {
        let earned = |mut terms: Value| {
            let mut state = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1;
            let mut below = |bound: u32| {
                state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
                u32::try_from(state >> 40).unwrap() % bound
            };
            (terms["per_extension"], terms["included_extensions"]) = ("3.33".into(), 1.into());
            terms["prices"] = json!([{"from": "2027-05-01", "monthly": "34.10", "per_extension": "3.50"}]);
            let mut account = if seed % 3 == 0 { json!({}) } else { taxed("19", "net") };
            account["discounts"] = json!([{"percent": "15", "from": "2027-03-01", "until": "2027-06-30"}]);
            let (mut provider, mut extensions) = (customer(&terms, &account), 0);
            for month in 2..=10 {
                provider.bill_months(month..=month);
                provider.travel(hour(&format!("{month:02}-{:02}T00", 2 + below(26))));
                match below(8) {
                    0 => provider.subscribe(&account, &[]),
                    1 | 2 => provider.subscribe(&account, &["office"]),
                    3 => provider.invoice_now().map_or((), drop),
                    _ => {
                        let wanted = below(5);
                        provider.set_extensions(std::mem::replace(&mut extensions, wanted), wanted);
                    }
                }
                provider.deferred();
            }
            provider.subscribe(&account, &[]);
            provider.bill_months(11..=11);
            assert_eq!(provider.deferred(), "0.00", "seed {seed}");
            let month = |nth: u32| period(&format!("{nth:02}-01"), &format!("{:02}-01", nth + 1));
            (1..=10).map(|nth| money(&provider.credited("revenues:plan", &month(nth)))).collect::<Vec<_>>()
        };
        let (arrears, advance) = (earned(json!({})), earned(in_advance([1, 3, 6, 12][seed as usize % 4])));
        let sum = |months: &[Money]| months.iter().map(|one| one.0).sum::<i64>();
        // Deferred revenue is in whole cents, for each item and month.
        let is_near = arrears.iter().zip(&advance).all(|(one, other)| one.0.abs_diff(other.0) <= 130_000);
        assert!(
            is_near && sum(&arrears).abs_diff(sum(&advance)) < 1_000,
            "seed {seed}: {arrears:?} {advance:?}"
        );
    }
}
