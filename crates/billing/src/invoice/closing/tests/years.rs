//! Random years of a contract. A model counts its fees day by day, and knows nothing of periods or documents.

use std::ops::Range;

use tandem_state::billing::{Day, NoticeGiver};

use super::periods::day;
use super::tax_rules::living_in;
use super::*;

struct Dice(u64);

impl Dice {
    fn within(&mut self, range: Range<u32>) -> u32 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        range.start + u32::try_from(self.0 >> 33).unwrap() % (range.end - range.start)
    }

    fn day(&mut self, since: Day, days: u32) -> Day {
        since.plus(self.within(0..days).into())
    }
}

struct Model {
    rise: Day,
    discount_until: Day,
    extensions: u32,
    /// In cents.
    owed: f64,
}

impl Model {
    fn fee_of(&self, day: Day) -> f64 {
        let plan = if day < self.rise { 3_100.0 } else { 3_500.0 };
        let share = if day <= self.discount_until { 0.75 } else { 1.0 };
        (plan + 250.0 * f64::from(self.extensions.saturating_sub(1))) * share
            / f64::from(day.date().days_in_month())
    }
}

fn cents(amount: Money) -> f64 {
    amount.to_string().parse::<f64>().unwrap() * 100.0
}

fn short(day: Day) -> String {
    day.to_string()[5..].to_owned()
}

fn live(seed: u64) {
    let (mut dice, first) = (Dice(seed), day("01-01"));
    let rise = day(&format!("{:02}-01", dice.within(2..13)));
    let discount_until = day(&format!("{:02}-01", dice.within(1..13))).plus(-1);
    let mut model = Model { rise, discount_until, extensions: 0, owed: 0.0 };
    let (months, notice_days, period) = (dice.within(0..13), dice.within(0..40), dice.within(0..5));
    let period_months = [1, 1, 3, 6, 12][period as usize];
    let terms = json!({"charged": if period == 0 { "in_arrears" } else { "in_advance" }, "period_months": period_months,
        "minimum_months": months, "notice_days": notice_days, "per_extension": "2.50", "included_extensions": 1,
        "prices": [{"from": rise.to_string(), "monthly": "35"}]});
    let mut account = living_in(["FR", "", "75001"], &json!({}));
    account["discounts"] = json!([{"percent": "25", "until": discount_until.to_string()}]);
    let mut provider = Provider::selling(&terms, &account);
    let rates = json!([{"percent": "20"}, {"from": dice.day(first, 300).to_string(), "percent": "5.5"}]);
    provider
        .try_rule(
            json!({"name": "fr", "general": true, "place": "FR", "rates": rates, "reverse_charge": true}),
        )
        .unwrap();
    let start = dice.day(first, 60);
    let given = dice.day(start, 200);
    let last = dice.day(given, 60);
    for today in (0..365).map(|nth| first.plus(nth)) {
        let (is_running, chance) = ((start..=last).contains(&today), dice.within(0..100));
        if chance < 6 || today.date().day() == 1 || [start, given, last.plus(1)].contains(&today) {
            provider.bill_at(&format!("{}T00", short(today)));
        }
        let plans: &[&str] = if is_running { &["office"] } else { &[] };
        if today == start || chance == 0 {
            account["invoices"]["vat_id"] = json!(["", "FR12345678901"][dice.within(0..2) as usize]);
            provider.subscribe(&account, plans);
        }
        match chance {
            1 => {
                let had = std::mem::replace(&mut model.extensions, dice.within(0..5));
                provider.set_extensions(had, model.extensions);
            }
            2 => provider.post(EntryKind::TopUp, &dice.within(1..100).to_string()),
            3 if !provider.issued.is_empty() => {
                drop(provider.reissue(dice.within(0..100) as usize % provider.issued.len()));
            }
            4 => drop(provider.invoice_now()),
            5 => {
                provider.call("1.23");
                model.owed += 123.0;
            }
            _ => {}
        }
        if today == given {
            let term = Day::from(start.date().saturating_add(jiff::Span::new().months(months))).plus(-1);
            let days = (last.0 + 1..=term.max(given.plus(notice_days.into())).0).map(Day);
            let quote = provider.state.billing.termination_quote(&provider.state, ACME, Some(last)).charge;
            let expected: f64 = days.map(|one| model.fee_of(one)).sum();
            assert!(
                (cents(quote) - expected).abs() < 0.51,
                "seed {seed}: quoted {quote}, not {expected} cents"
            );
            provider.give_notice(NoticeGiver::Provider, &short(last), &quote.to_string()).unwrap();
            model.owed += cents(quote);
        }
        model.owed += if is_running { model.fee_of(today) } else { 0.0 };
    }
    drop(provider.invoice_now());
    let documents = Vec::from_iter(provider.state.invoices_of(ACME));
    let (net, count) = (documents.iter().map(|one| one.net()).sum(), u32::try_from(documents.len()).unwrap());
    assert!(
        (cents(net) - model.owed).abs() <= 0.51 * f64::from(count),
        "seed {seed}: {net}, not {} cents",
        model.owed
    );
    let statement = provider.account_statement("01-01", "12-31");
    let owed = money(&provider.balance()).negated().to_string();
    assert!(
        statement[0] == "0.00" && statement.last().unwrap().ends_with(&owed),
        "seed {seed}: {statement:#?}"
    );
    assert_eq!(provider.deferred(), "0.00", "seed {seed}");
}

/// `CONTRACT_SEEDS` is a range such as `1-20000`.
#[test]
#[expect(clippy::disallowed_methods, reason = "the suite chooses the seeds")]
fn a_contract_of_any_year_costs_the_fees_of_its_days_and_its_quote() {
    let seeds = std::env::var("CONTRACT_SEEDS").unwrap_or_else(|_| "1-40".to_owned());
    let (first, last) = seeds.split_once('-').unwrap();
    (first.parse().unwrap()..=last.parse().unwrap()).for_each(live);
}
