use std::ops::Range;
use std::sync::Arc;

use serde_json::json;
use tandem_state::billing::money::Money;
use tandem_state::billing::{LedgerSource, Receivable, TaxCategory, TaxSum};
use tandem_state::bounds::DAY_MS;
use tandem_state::commerce::bank::{BankCredit, BankTransfer};
use tandem_state::commerce::{NewPayment, PaymentMethod, TenantAction};
use tandem_state::config::{ConfigChange, Invoice, Issuer, RateDeck, Tenant};
use tandem_state::*;

use super::bank::{Accounts, Debits, Plan, UnmatchedReason};
use super::journal::{Books, Item};
use super::ledger::Ledger;
use super::period::{Cut, Period};
use super::reports::{Aged, taxes};

const ACME: TenantId = TenantId(1);
const NOW: ClusterTime = ClusterTime(10_000);

fn money(text: &str) -> Money {
    text.parse().unwrap()
}

/// The times of each tenant's entries, which each debit one millionth.
struct Times(Vec<u64>);

impl LedgerSource for Times {
    fn entries_before(
        &self,
        tenant: TenantId,
        before: u64,
        limit: usize,
    ) -> Result<Vec<LedgerEntry>, String> {
        let entry = |number: u64| LedgerEntry {
            tenant,
            number,
            at: ClusterTime(self.0[usize::try_from(number).unwrap() - 1]),
            entry: NewEntry {
                kind: EntryKind::Call,
                amount: Money(-1),
                cdr: String::new(),
                reason: String::new(),
            },
            balance: Money(-i64::try_from(number).unwrap()),
            author: Principal::Node(NodeId(1)),
            booking: None,
        };
        Ok((1..before.min(self.0.len() as u64 + 1)).rev().take(limit).map(entry).collect())
    }

    fn cdr_by_id(&self, _: &str) -> Result<Option<Cdr>, String> {
        Ok(None)
    }

    fn visit_cdrs(&self, _: TenantId, _: Range<ClusterTime>, _: &mut dyn FnMut(Cdr)) -> Result<(), String> {
        Ok(())
    }
}

fn journal(times: &Times, period: Range<u64>, after: Option<(TenantId, u64)>) -> Vec<Item> {
    let (since, until) = (Cut::at(ClusterTime(period.start)), Cut::at(ClusterTime(period.end)));
    let books = Books {
        state: &State::default(),
        source: times,
        period: &Period { since, until, zone: None },
        now: NOW,
    };
    books.journal([ACME, TenantId(2)].into_iter(), after).map(Result::unwrap).collect()
}

#[test]
fn consecutive_periods_have_each_entry_once_even_after_a_step_of_the_clock() {
    let times = Times((1..400).chain(300..700).collect());
    let mut numbers = Vec::new();
    for period in [0..100, 100..350, 350..351, 351..2_000] {
        for ((_, number), all) in
            journal(&times, period.clone(), None).into_iter().filter(|(key, _)| key.0 == ACME)
        {
            if number == 0 {
                let before = numbers.last().map(|last| format!("1-{last}-b"));
                assert_eq!(all.first().map(|one| one.id.clone()), before);
            } else {
                assert!(period.contains(&all[0].at.0));
                numbers.push(number);
            }
        }
    }
    assert_eq!(numbers, (1..=799).collect::<Vec<u64>>());
}

#[test]
fn entries_from_a_clock_that_was_ahead_do_not_hide_the_later_ones() {
    let times = Times(vec![1, 2, 3, 99_000, 99_001, 4, 5, 6, 7]);
    let position = Ledger { source: &times, tenant: ACME, now: NOW }.position(Cut::at(ClusterTime(6)));
    assert_eq!(position.unwrap().number(), 7);
}

#[test]
fn a_journal_continues_after_any_of_its_items() {
    let times = Times((1..10).collect());
    let keys = |after| journal(&times, 4..7, after).iter().map(|(key, _)| *key).collect::<Vec<_>>();
    let all = keys(None);
    assert_eq!(all.iter().map(|key| key.1).collect::<Vec<_>>(), [0, 4, 5, 6, 0, 4, 5, 6]);
    for (at, key) in all.iter().enumerate() {
        assert_eq!(keys(Some(*key)), all[at + 1..]);
    }
}

fn commit(state: &mut State, command: Command) {
    let seq = state.position + 1;
    let origin = Origin { node: NodeId(1), incarnation: Incarnation(1), seq, low_water: 0 };
    let proposals = vec![Proposal {
        origin,
        principal: Principal::Node(NodeId(1)),
        idempotency: None,
        command,
        client: None,
    }];
    state.apply_unchecked(seq, &Batch { stamp: ClusterTime(1), proposals }).outcomes.remove(0).unwrap();
}

/// The tenant acme with unpaid invoices of these numbers and totals, due at time 0.
fn owing(invoices: &[(&str, &str)]) -> State {
    let deck: RateDeck = serde_json::from_value(json!({"name": "retail", "currency": "EUR"})).unwrap();
    let tenant = json!({"name": "acme", "domain": "acme.example", "currency": "EUR",
        "account": {"rate_deck": "retail"}});
    let tenant: Tenant = serde_json::from_value(tenant).unwrap();
    let mut state = State::default().at_version(5);
    let changes = vec![ConfigChange::put("", deck), ConfigChange::tenant(tenant)];
    commit(&mut state, Command::Configure { changes });
    for (nth, (number, total)) in (1..).zip(invoices) {
        let (number, total, currency) = (number.to_string(), money(total), "EUR".to_owned());
        let unpaid = Receivable { open: total, due: ClusterTime(0), attempts: 0 };
        state.billing.edit().receivables.insert((ACME, number.clone()), unpaid);
        let invoice =
            Invoice { number, tenant: ACME, total, currency, made: ClusterTime(nth), ..Invoice::default() };
        state
            .common
            .edit()
            .0
            .invoices
            .insert((TenantId::PROVIDER, invoice.number.clone()), Arc::new(invoice));
    }
    state
}

fn credit(amount: &str, text: &str) -> BankCredit {
    let (date, currency) = ("2027-01-05".to_owned(), "EUR".to_owned());
    BankCredit {
        date,
        amount: money(amount),
        currency,
        text: text.into(),
        payer: "ACME LTD".into(),
        ..BankCredit::default()
    }
}

/// The invoices that each new transfer pays, or the reason why it pays none.
fn matches(state: &State, credits: Vec<BankCredit>) -> Vec<Result<String, UnmatchedReason>> {
    let mut found = Vec::new();
    for (transfer, unmatched) in
        Plan::of(state, (TenantId::PROVIDER, &Accounts::default()), credits, Debits::default()).new
    {
        let invoices: Vec<String> = transfer.parts.into_iter().map(|part| part.invoice).collect();
        found.push(unmatched.map_or(Ok(invoices.join(" ")), |one| Err(one.reason)));
    }
    found
}

#[test]
fn a_transfer_is_matched_by_invoice_number_and_amount() {
    let state = owing(&[("00000017", "10"), ("00000018", "20"), ("R2027-00001001", "40")]);
    let (none, other) = (Err(UnmatchedReason::NoInvoice), Err(UnmatchedReason::OtherAmount));
    for (amount, text, expected) in [
        ("10", "ACME 00000017 thanks", Ok("00000017")),
        ("10", "Rechnungs-Nr. 17 vom 18.01.2027", Ok("00000017")),
        ("10", "17", Ok("00000017")),
        ("10", "Invoice 0000 0017", Ok("00000017")),
        ("30", "00000018, 00000017", Ok("00000017 00000018")),
        ("30", "Invoice #18", Ok("00000018")),
        ("40", "r2027-1001", Ok("R2027-00001001")),
        ("40", "SVWZ+R202700001001", Ok("R2027-00001001")),
        ("40", "invoice 1001", Ok("R2027-00001001")),
        ("10", "Invoice 17.01.2027", none),
        ("10", "Customer 17", none),
        ("10", "KD00000017", none),
        ("10", "DE02120300000000017", none),
        ("9.99", "00000017", other),
    ] {
        assert_eq!(matches(&state, vec![credit(amount, text)]), [expected.map(str::to_owned)], "{text}");
    }
    let dollars = BankCredit { currency: "USD".into(), ..credit("10", "17") };
    assert_eq!(matches(&state, vec![dollars]), [Err(UnmatchedReason::OtherCurrency)]);
    let twice = matches(&state, vec![credit("30", "18"), credit("10", "17")]);
    assert_eq!(twice, [Ok("00000018".to_owned()), Err(UnmatchedReason::AlreadyPaid)]);
    assert!(
        Plan::of(&state, (TenantId(9), &Accounts::default()), vec![credit("10", "17")], Debits::default())
            .new[0]
            .0
            .parts
            .is_empty(),
        "another seller"
    );
}

#[test]
fn a_short_number_needs_its_customers_name_and_a_whole_one_no_other_customers() {
    let mut state = owing(&[("00000001", "10")]);
    let other = json!({"name": "m-1", "display_name": "Müller & Söhne Bäckerei GmbH", "domain": "m.example",
        "currency": "EUR", "account": {"rate_deck": "retail"}});
    commit(
        &mut state,
        Command::Configure { changes: vec![ConfigChange::tenant(serde_json::from_value(other).unwrap())] },
    );
    let unpaid = Receivable { open: money("10"), due: ClusterTime(0), attempts: 0 };
    state.billing.edit().receivables.insert((TenantId(2), "00000002".into()), unpaid);
    for (payer, text, is_booked) in [
        ("Acme Ltd.", "Phone bill 01 2027", true),
        ("", "ACME invoice 1", true),
        ("A parent company", "00000001", true),
        ("Beta Ltd", "Phone bill 01 2027", false),
        ("", "Invoice 1", false),
        ("Acmeville Council", "Invoice 1", false),
        ("MUELLER UND SOEHNE BAECKEREI", "00000001", false),
    ] {
        let expected = if is_booked { Ok("00000001".to_owned()) } else { Err(UnmatchedReason::OtherPayer) };
        let transfer = BankCredit { payer: payer.into(), ..credit("10", text) };
        assert_eq!(matches(&state, vec![transfer]), [expected], "{payer}: {text}");
    }
}

#[test]
fn a_transfer_to_another_issuer_or_from_before_its_invoice_is_left_to_staff() {
    let mut state = owing(&[("00000001", "10")]);
    let issuer = Issuer { name: "other".into(), iban: "DE02120300000000202051".into(), ..Issuer::default() };
    let config = state.common.edit().0;
    config.issuers.insert((TenantId::PROVIDER, "other".into()), Arc::new(issuer));
    let row = (TenantId::PROVIDER, "00000001".to_owned());
    let mut invoice = config.invoices.get(&row).unwrap().clone();
    (invoice.issuer, invoice.made) = ("own".into(), ClusterTime(1_801_440_000_000));
    config.invoices.insert(row, Arc::new(invoice));
    let elsewhere = BankCredit { account: "DE02120300000000202051".into(), ..credit("10", "00000001") };
    assert_eq!(matches(&state, vec![elsewhere]), [Err(UnmatchedReason::OtherPayee)]);
    assert_eq!(matches(&state, vec![credit("10", "Invoice 1")]), [Err(UnmatchedReason::BeforeInvoice)]);
}

#[test]
fn a_transfer_that_staff_have_entered_under_another_reference_is_not_booked_again() {
    for (value_date, expected) in
        [("2027-01-04", Err(UnmatchedReason::AlreadyEntered)), ("2026-12-05", Ok("00000001".to_owned()))]
    {
        let mut state = owing(&[]);
        state.common.time = ClusterTime(1_799_280_000_000);
        let (method, reference, value_date) =
            (PaymentMethod::BankTransfer, "statement 52/3".into(), value_date.into());
        let entered =
            NewPayment { method, amount: money("5"), reference, value_date, ..NewPayment::default() };
        commit(&mut state, commerce::Action::Tenant(ACME, TenantAction::StartPayment(entered)).into());
        let mut owed = owing(&[("00000001", "5")]);
        owed.commerce = state.commerce;
        assert_eq!(matches(&owed, vec![credit("5", "00000001")]), [expected]);
    }
}

#[test]
fn a_debit_that_takes_a_transfer_back_holds_it_or_names_the_booked_one() {
    let mut state = owing(&[("00000017", "10")]);
    let debit = |text: &str| BankCredit { date: "2027-01-06".into(), ..credit("10", text) };
    let reasons = |credits, debits| -> Vec<Option<UnmatchedReason>> {
        let plan = Plan::of(&state, (TenantId::PROVIDER, &Accounts::default()), credits, debits);
        plan.new.into_iter().map(|(_, unmatched)| unmatched.map(|one| one.reason)).collect()
    };
    let (paid, reversed) = (|| credit("10", "Invoice 17"), Some(UnmatchedReason::Reversed));
    let marked = || Debits { reversals: vec![debit("Wrong account")], others: Vec::new() };
    let unmarked = |text| Debits { reversals: Vec::new(), others: vec![debit(text)] };
    assert_eq!(reasons(vec![paid(), paid()], marked()), [reversed, None]);
    assert_eq!(reasons(vec![paid()], unmarked("RETURN Invoice 17")), [reversed]);
    assert_eq!(reasons(vec![paid()], unmarked("Rent")), [None]);

    let booked = BankTransfer { credit: paid(), payments: vec![(ACME, 1)], ..BankTransfer::default() };
    state.commerce.edit().transfers.insert((TenantId::PROVIDER, "2027-01-05".into(), 1), Arc::new(booked));
    let undone = Plan::of(&state, (TenantId::PROVIDER, &Accounts::default()), Vec::new(), marked()).undone;
    assert_eq!(undone, [(debit("Wrong account"), ("2027-01-05".to_owned(), 1), true)]);

    let waiting = BankTransfer { credit: paid(), ..BankTransfer::default() };
    state.commerce.edit().transfers.insert((TenantId::PROVIDER, "2027-01-05".into(), 1), Arc::new(waiting));
    let undone = Plan::of(&state, (TenantId::PROVIDER, &Accounts::default()), Vec::new(), marked()).undone;
    assert_eq!(undone, [(debit("Wrong account"), ("2027-01-05".to_owned(), 1), false)]);
}

#[test]
fn a_stored_transfer_accounts_for_exactly_one_of_a_later_file() {
    let with = |reference: &str| BankCredit { reference: reference.into(), ..credit("5", "Top-up") };
    for (stored, file, new) in [
        (vec![""], vec!["", ""], vec![""]),
        (vec!["", ""], vec![""], vec![]),
        (vec!["A"], vec!["B"], vec!["B"]),
        (vec!["A"], vec!["B", "A"], vec!["B"]),
        (vec!["", "A"], vec!["B", "A", "C"], vec!["C"]),
        (vec!["A", "B"], vec!["", "", ""], vec![""]),
    ] {
        let mut state = owing(&[]);
        for (number, reference) in (1..).zip(&stored) {
            let transfer = BankTransfer { credit: with(reference), ..BankTransfer::default() };
            let key = (TenantId::PROVIDER, transfer.credit.date.clone(), number);
            state.commerce.edit().transfers.insert(key, Arc::new(transfer));
        }
        let plan = Plan::of(
            &state,
            (TenantId::PROVIDER, &Accounts::default()),
            file.iter().copied().map(with).collect(),
            Debits::default(),
        );
        let found: Vec<&str> = plan.new.iter().map(|(one, _)| one.credit.reference.as_str()).collect();
        assert_eq!((&found, plan.known), (&new, file.len() - new.len()), "{stored:?} {file:?}");
    }
}

#[test]
fn a_part_payment_that_another_file_words_differently_is_not_booked_again() {
    let mut state = owing(&[("00000017", "10")]);
    let first = BankTransfer {
        credit: credit("10", "Invoice 17"),
        payments: vec![(ACME, 1)],
        ..BankTransfer::default()
    };
    state
        .commerce
        .edit()
        .transfers
        .insert((TenantId::PROVIDER, first.credit.date.clone(), 1), Arc::new(first));
    assert_eq!(
        matches(&state, vec![credit("10", "SVWZ+Invoice 17")]),
        [Err(UnmatchedReason::PossibleDuplicate)]
    );
    let both = vec![credit("10", "Invoice 17"), credit("10", "Invoice 17")];
    assert_eq!(matches(&state, both), [Ok("00000017".to_owned())]);
}

#[test]
fn an_unpaid_invoice_ages_from_its_due_time() {
    let mut state = owing(&[("00000001", "10")]);
    for (ms, column) in
        [(0, None), (1, Some(0)), (30 * DAY_MS, Some(0)), (30 * DAY_MS + 1, Some(1)), (91 * DAY_MS, Some(3))]
    {
        state.common.time = ClusterTime(ms);
        let aged = Aged::of(&state, ACME, &|_| true);
        assert_eq!((aged.overdue.iter().position(|sum| !sum.is_zero()), aged.total()), (column, money("10")));
    }
}

#[test]
fn a_credit_note_reduces_its_rate_and_a_document_with_unknown_taxes_has_its_own_row() {
    let document = |percent: &str, net: &str, tax: &str| {
        let (percent, net, tax) = (money(percent), money(net), money(tax));
        let sum = TaxSum {
            name: "VAT".into(),
            percent,
            category: TaxCategory::Standard,
            net,
            tax,
            ..TaxSum::default()
        };
        Invoice { issuer: "us".into(), total: net.plus(tax), taxes: vec![sum], ..Invoice::default() }
    };
    let older = Invoice { total: money("3"), ..Invoice::default() };
    let documents =
        [document("20", "100", "20"), document("5", "10", "0.5"), document("20", "-10", "-2"), older];
    let rows: Vec<String> = taxes(documents.iter(), Default::default())
        .values()
        .map(|row| format!("{} {} {}", row.documents, row.net, row.tax))
        .collect();
    assert_eq!(rows, ["1 3.00 0.00", "1 10.00 0.50", "2 90.00 18.00"]);

    let sold =
        [("NL", "100", "21"), ("ES", "200", "42"), ("NL", "-10", "-2.1")].map(|(country, net, tax)| {
            let buyer =
                tandem_state::billing::InvoiceBuyer { country: country.into(), vat_id: String::new() };
            Invoice { buyer: Some(buyer), ..document("21", net, tax) }
        });
    let sums = |countries| -> Vec<String> {
        let rows = taxes(sold.iter(), super::reports::TaxDetail { calls: false, countries });
        rows.iter().map(|(key, row)| format!("{}:{}", key.country, row.tax)).collect()
    };
    assert_eq!(sums(false), [":60.90"]);
    assert_eq!(sums(true), ["ES:42.00", "NL:18.90"]);
}
