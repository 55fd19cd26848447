use proptest::prelude::*;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tandem_state::billing::currency::minor_unit;
use tandem_state::billing::{ChargeKind, Fee, FeeItem, FeeKind};
use tandem_state::config::{AccountSettings, ConfigChange, Plan, RateDeck, Tenant};
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{Batch, ClusterTime, Command, Incarnation, NodeId, NumberClass, Origin, PeriodBounds};
use tandem_state::{Principal, Proposal};

use super::*;
use crate::invoice::charges::{LineKey, Sum};
use crate::invoice::printer::lay_out;
use crate::invoice::sheet::{Fonts, HEIGHT, RIGHT};
use crate::invoice::{Closing, MemoryLedger, Numbering, Printer, check_change, check_logo, unprintable};

const ACME: TenantId = TenantId(1);
const DAY_MS: u64 = 86_400_000;
/// 2026-12-01 and 2027-01-01.
const FROM: ClusterTime = ClusterTime(20_788 * DAY_MS);
const UNTIL: ClusterTime = ClusterTime(20_819 * DAY_MS);
const LOGO: &str = "data:image/png;base64,\
    iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGNgAAAAAgABSK+kcQAAAABJRU5ErkJggg==";

fn money(text: &str) -> Money {
    text.parse().unwrap()
}

fn run(state: &mut State, stamp: ClusterTime, command: Command) {
    let seq = state.position + 1;
    let origin = Origin { node: NodeId(1), incarnation: Incarnation(1), seq, low_water: 0 };
    let proposal =
        Proposal { origin, principal: Principal::Node(NodeId(1)), idempotency: None, command, client: None };
    state.apply(seq, &Batch { stamp, proposals: vec![proposal] }).outcomes.remove(0).unwrap();
}

fn issuer(name: &str) -> Issuer {
    Issuer { name: "us".into(), address: vec![name.into()], ..Issuer::default() }
}

/// A tenant with an empty account and a plan, whose December has closed.
fn closed(currency: &str, monthly: Money, settings: InvoiceSettings) -> (State, ClosedMonth) {
    let mut state = State::default().at_version(NEWEST_APPLY_VERSION);
    let deck = RateDeck { name: "retail".into(), currency: currency.into(), ..RateDeck::default() };
    let plan = Plan { name: "office".into(), currency: currency.into(), monthly, ..Plan::default() };
    let (plans, invoices) =
        (vec![plan.name.clone()], Some(InvoiceSettings { issuer: "us".into(), ..settings }));
    let account =
        AccountSettings { rate_deck: deck.name.clone(), plans, invoices, ..AccountSettings::default() };
    let (name, domain, account) = ("acme".into(), "acme.example".into(), Some(Box::new(account)));
    let tenant = Tenant { name, domain, currency: currency.into(), account, ..Tenant::default() };
    let own =
        [ConfigChange::put("", issuer("Provider")), ConfigChange::put("", deck), ConfigChange::put("", plan)];
    let changes = own.into_iter().chain([ConfigChange::tenant(tenant)]).collect();
    run(&mut state, FROM, Command::Configure { changes });
    for month_begins in [FROM, UNTIL] {
        let (day_ends, month_ends) = (month_begins.plus_ms(DAY_MS), month_begins.plus_ms(31 * DAY_MS));
        let periods = vec![PeriodBounds { tenant: ACME, day_ends, month_ends, month_begins, days: None }];
        run(&mut state, month_begins, Command::OpenPeriods { periods });
    }
    let month = state.billing.accounts()[&ACME].closed_months[0].clone();
    (state, month)
}

fn taxed(percent: &str, pricing: Pricing) -> InvoiceSettings {
    InvoiceSettings { tax_percent: money(percent), pricing: Some(pricing), ..InvoiceSettings::default() }
}

fn invoice(currency: &str, monthly: &str, settings: InvoiceSettings) -> Option<Statement> {
    let (mut state, _) = closed(currency, money(monthly), settings);
    // The period has only the opening entry, which this test does not keep.
    let account = state.billing.edit().accounts.get_mut(&ACME).unwrap();
    account.closed_months[0].period.as_mut().unwrap().coverage.last = 0;
    let closing = Closing::of(&state, &MemoryLedger::default(), ACME, &mut Numbering::default());
    closing.unwrap().invoice.map(|draft| draft.statement)
}

fn charges(month: &ClosedMonth, lines: impl IntoIterator<Item = (Subject, Sum)>) -> Charges {
    let treatment = &month.period.as_ref().unwrap().treatment;
    let key = |subject| LineKey {
        subject,
        corrects: None,
        product: ChargeKind::OneTime,
        treatment: treatment.clone(),
    };
    Charges { lines: lines.into_iter().map(|(subject, sum)| (key(subject), sum)).collect() }
}

fn costing(cost: i64) -> Sum {
    Sum { cost: Money(cost), ..Sum::default() }
}

fn one_time_fees(month: &ClosedMonth, costs: &[i64]) -> Charges {
    let fee = |entry: u64| Subject::OneTime { entry, at: FROM, text: format!("Fee {entry}"), is_order: true };
    charges(month, (0..).zip(costs).map(|(nth, cost)| (fee(nth), costing(*cost))))
}

fn sums(statement: &Statement) -> [String; 3] {
    [statement.total, statement.tax, statement.net].map(|amount| amount.to_string())
}

#[test]
fn sums_are_in_the_currencys_minor_unit() {
    let of = |currency, monthly, settings| sums(&invoice(currency, monthly, settings).unwrap());
    assert_eq!(of("EUR", "3.682332", taxed("19", Pricing::Gross)), ["3.68", "0.59", "3.09"]);
    assert_eq!(of("JPY", "554.317781", taxed("10", Pricing::Gross)), ["554", "50", "504"]);
    assert_eq!(of("KWD", "1.0205", taxed("5", Pricing::Net)), ["1.072", "0.051", "1.021"]);
    let reverse =
        InvoiceSettings { reverse_charge: true, vat_id: "FR123456".into(), ..taxed("19", Pricing::Net) };
    assert_eq!(of("EUR", "10", reverse), ["10.00", "0.00", "10.00"]);
}

#[test]
fn a_collection_is_announced_only_if_an_amount_is_due() {
    let mut statement = invoice("EUR", "10", taxed("19", Pricing::Gross)).unwrap();
    let notice = statement.collection_notice("4242").unwrap();
    assert!(notice.starts_with("We will charge EUR 10.00 to your saved card ending in 4242."), "{notice}");
    statement.set_terms("2027-01-15".to_owned(), Money(0));
    assert_eq!(statement.collection_notice("4242"), None);
}

#[test]
fn a_total_that_rounds_to_zero_has_no_invoice() {
    assert_eq!(invoice("EUR", "0.004", taxed("19", Pricing::Gross)), None);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn lines_add_up_to_the_total(
        currency in prop::sample::select(vec!["EUR", "JPY", "KWD"]),
        pricing in prop::sample::select(vec![Pricing::Gross, Pricing::Net]),
        percent in prop::sample::select(vec!["0", "7.7", "19", "100"]),
        monthly in 0..50_000_000_i64,
        costs in prop::collection::vec(-5_000_000..9_000_000_i64, 0..12),
    ) {
        let (state, month) = closed(currency, Money(monthly), taxed(percent, pricing));
        let totals = one_time_fees(&month, &costs);
        let statement = Statement::of(&state, ACME, &month, &totals).unwrap();
        let sum = |of: fn(&Line) -> Amount| statement.lines.iter().map(|line| of(line).value()).sum::<Money>();
        let base = if pricing == Pricing::Gross { statement.total } else { statement.net };
        prop_assert_eq!((sum(|line| line.amount), sum(|line| line.net)), (base.value(), statement.net.value()));
        prop_assert_eq!(statement.net.plus(statement.tax), statement.total);
        let unit = minor_unit(currency).0;
        for (line, exact) in statement.lines.iter().zip([monthly].iter().chain(&costs)) {
            prop_assert!((line.amount.value().0 - exact).abs() < unit && line.amount.value().0 % unit == 0);
        }
    }

    #[test]
    fn credit_notes_for_all_of_an_invoice_reverse_its_tax(cents in prop::collection::vec(1..900_i64, 1..6)) {
        let total = Money(cents.iter().sum::<i64>() * 10_000);
        let original = invoice("EUR", &total.to_string(), taxed("19", Pricing::Gross)).unwrap();
        let (mut credited, mut tax) = (Money(0), original.tax);
        for part in cents.iter().map(|cents| Money(cents * 10_000)) {
            let note = original.clone().reversal("1", (credited, part), "outage");
            prop_assert_eq!(note.net.plus(note.tax).value(), part.negated());
            (credited, tax) = (credited.plus(part), tax.plus(note.tax));
        }
        prop_assert_eq!(tax.value(), Money(0));
    }
}

#[test]
fn numbers_of_one_product_and_period_share_a_line() {
    let (state, mut month) = closed("EUR", Money(0), InvoiceSettings::default());
    let fee = |number: &str, days: u64| Fee {
        item: FeeItem { kind: FeeKind::Number, name: "did".into(), number: number.into() },
        customer: String::new(),
        monthly: money("3.10"),
        from: ClusterTime(UNTIL.0 - days * DAY_MS),
        until: UNTIL,
        unit_ms: days * DAY_MS,
        whole: None,
    };
    (month.subscriptions, month.fees) = (Vec::new(), vec![fee("+1", 31), fee("+2", 5), fee("+3", 31)]);
    let lines = Statement::of(&state, ACME, &month, &Charges::default()).unwrap().lines;
    let row = |line: &Line| format!("{} x {} = {}", line.quantity, line.detail, line.amount);
    let expected = [
        "2 x 2026-12-01 to 2026-12-31, 3.10 per month: +1, +3 = 6.20",
        "1 x 2026-12-27 to 2026-12-31, 3.10 per month: +2 = 0.50",
    ];
    assert_eq!(lines.iter().map(row).collect::<Vec<_>>(), expected);
}

#[test]
fn an_invoice_has_the_tenants_language_and_display_name_and_a_credit_note_keeps_them() {
    let (mut state, month) = closed("EUR", money("10"), taxed("19", Pricing::Net));
    let english = Statement::of(&state, ACME, &month, &Charges::default()).unwrap();
    assert_eq!(json!(english).get("language"), None);
    let (display_name, language) = (Some("Müller & Söhne".to_owned()), Some(Language::GERMAN));
    let tenant = Tenant { display_name, language, ..state.tenant(ACME).unwrap().clone() };
    run(&mut state, UNTIL, Command::Configure { changes: vec![ConfigChange::tenant(tenant)] });
    let german = Statement::of(&state, ACME, &month, &Charges::default()).unwrap();
    let (pages, has_replaced) = lay_out(&Fonts::load().unwrap(), &german, Some("7"));
    let all = pages.iter().flat_map(|page| page.texts()).map(|(text, ..)| text).collect::<Vec<_>>().join(" ");
    for text in ["Müller & Söhne", "Rechnung 7", "01.12.2026 bis 31.12.2026, 10,00 pro Monat", "11,90"] {
        assert!(all.contains(text) && !has_replaced, "{text}: {all}");
    }
    assert_eq!(StoredDocument::from_bytes(&german.to_bytes()).unwrap().rounded(), german);
    let note = german.reversal("7", (Money(0), money("1")), "Ausfall");
    assert_eq!(note.heading("8"), "Rechnungskorrektur 8");
}

#[test]
fn a_statement_has_every_field_of_an_unrounded_invoice() {
    let (state, month) = closed("JPY", money("554.3"), taxed("10", Pricing::Gross));
    let calls = Subject::Calls { customer: String::new(), class: NumberClass::Mobile };
    let lines = [
        (calls, Sum { charged: 2, seconds: 61, ..costing(16_100_000) }),
        (Subject::Rerating { customer: String::new() }, costing(1_000_000)),
        (Subject::Refunds, costing(-8_000_000)),
    ];
    let totals = charges(&month, lines);
    let statement = Statement::of(&state, ACME, &month, &totals).unwrap();
    let (new, old) = (json!(statement), json!(Document::of(&state, ACME, &month, &totals)));
    assert!(old.as_object().unwrap().keys().all(|field| new.get(field).is_some()), "{new}");
    assert_eq!(new["usage"], json!([{"class": "mobile", "calls": 2, "seconds": 61, "cost": "16"}]));
    assert_eq!([&new["plans"][0]["cost"], &new["refunds"], &new["total"]], ["554", "-8", "563"]);
    assert_eq!(
        StoredDocument::from_bytes(&statement.to_bytes()),
        Some(StoredDocument::Rounded(statement.into()))
    );
}

/// The digest is that of the PDF that the released build serves; see `tests/data/released/format-2.tar.gz`.
#[test]
fn an_unrounded_invoice_keeps_its_json_and_its_pdf() {
    let stored: Value = json!({
        "tenant": "acme", "issuer": ["Provider Ltd."], "foot": "VAT 123", "address": ["Acme Ltd."],
        "currency": "GBP", "issued": "2026-12-26", "from": "2026-11-01", "until": "2026-11-30",
        "usage": [{"class": "domestic", "calls": 1, "seconds": 1, "cost": "0.01"}],
        "plans": [{"plan": "basic", "from": "2026-11-21", "until": "2026-11-30", "cost": "3.204238"}],
        "total": "3.214238", "tax_percent": "20.00", "tax": "0.535706",
    });
    let read = StoredDocument::from_bytes(stored.to_string().as_bytes()).unwrap();
    assert_eq!(json!(read).to_string(), stored.to_string());
    let StoredDocument::Unrounded(document) = read else { panic!("{read:?}") };
    let digest = Sha256::digest(document.pdf("00000001").unwrap());
    let digest: String = digest.iter().map(|byte| format!("{byte:02x}")).collect();
    assert_eq!(digest, "9a72fc0696c13a010a5411fe0ba680072c2a848734e3addea90d57ec4c9cc780");
}

#[test]
fn long_texts_wrap_within_the_page_and_lose_nothing() {
    let (state, month) = closed("EUR", money("10"), taxed("19", Pricing::Net));
    let mut statement =
        Statement::of(&state, ACME, &month, &one_time_fees(&month, &[1_000_000; 30])).unwrap();
    statement.foot = "Musterbank Berlin, IBAN DE00 0000 0000 0000 0000 00, ".repeat(4) + "BIC MUSTDEBBXXX";
    statement.address = vec!["W".repeat(128), "Yen KK\nTokyo".into(), "北京".into()];
    let (pages, has_replaced) = lay_out(&Fonts::load().unwrap(), &statement, Some("00000001"));
    let texts: Vec<(&str, f32, f32)> = pages.iter().flat_map(|page| page.texts()).collect();
    assert!(texts.iter().all(|(_, right, y)| *right < RIGHT + 1.0 && *y < HEIGHT - 30.0), "{texts:?}");
    let all = texts.iter().map(|(text, ..)| *text).collect::<Vec<_>>().join(" ");
    assert_eq!((all.matches(&statement.foot).count(), all.matches('W').count()), (pages.len(), 128), "{all}");
    assert!(pages.len() > 1 && all.contains("Fee 29") && all.contains("Total EUR 47.60"), "{all}");
    assert!(
        has_replaced && all.contains("Yen KK Tokyo <U+5317><U+4EAC>") && all.contains("code points"),
        "{all}"
    );
}

#[test]
fn only_new_unprintable_text_is_refused() {
    assert_eq!(unprintable("Żółć, Ελληνικές, ООО «Пример»\nMüller & Søn"), None);
    assert!(
        ["شركة", "北京", "חברת", "ตัวอย่าง", "उदाहरण", "\u{7}"].iter().all(|text| unprintable(text).is_some())
    );
    let (mut state, _) = closed("EUR", Money(0), InvoiceSettings::default());
    let change = ConfigChange::put("", issuer("北京"));
    assert_eq!(check_change(&state, &change).unwrap_err().field, "address");
    run(&mut state, UNTIL, Command::Configure { changes: vec![change] });
    let with_footer = Issuer { foot: "VAT 123".into(), ..issuer("北京") };
    assert!(check_change(&state, &ConfigChange::put("", with_footer)).is_ok());
}

#[test]
fn a_damaged_logo_is_refused_and_stops_no_invoice() {
    let (statement, mut printer) =
        (invoice("EUR", "1", InvoiceSettings::default()).unwrap(), Printer::load().unwrap());
    let damaged = LOGO.replace("nGNg", "AAAA");
    assert!(check_logo(LOGO).is_ok() && check_logo(&damaged).is_err());
    let [with, without] = [LOGO, &damaged].map(|logo| printer.print(&statement, Some("1"), logo).unwrap());
    assert!(with.is_faithful && !without.is_faithful);
    assert!(with.pdf.len() > without.pdf.len());
}

#[test]
fn an_e_invoice_names_the_settings_that_it_lacks() {
    let mut statement = invoice("EUR", "1", taxed("19", Pricing::Gross)).unwrap();
    statement.buyer.vat_id = "UK123456789".into();
    let expected = [
        "the issuer's `postal_address`",
        "the customer's `postal_address`",
        "an ISO 3166 code in place of UK in the customer's `vat_id`",
        "the issuer's `vat_id`",
    ];
    assert_eq!(statement.ubl("1").unwrap_err(), expected);
}
