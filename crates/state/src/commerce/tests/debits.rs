//! Tests of mandates, and of the direct debits that go through a gateway.

use super::invoices::open_amounts;
use super::*;
use crate::billing::Day;
use crate::commerce::debit::*;

/// Gives a Bacs mandate on the gateway's page.
fn give_mandate(shop: &mut Shop) -> u64 {
    let id = shop.act(ACME, pay(PaymentMethod::MandateSetup, "0")).unwrap();
    shop.act(ACME, report(id, given(id))).unwrap();
    id
}

fn given(id: u64) -> GatewayReport {
    let known =
        GatewayMandate { gateway: String::new(), method: format!("pm_{id}"), id: format!("mandate_{id}") };
    let mandate = Mandate {
        scheme: DebitScheme::Bacs,
        reference: format!("REF{id}"),
        holder: "Acme Ltd".into(),
        last4: "2345".into(),
        signed: Day(0),
        source: MandateSource::Gateway(known),
    };
    GatewayReport { mandate: Some(Box::new(mandate)), ..paid() }
}

/// Acme has a saved card, a mandate, and an invoice of which 5.00 is overdue. Its debit is announced.
fn announced(relays: &[Value]) -> (Shop, u64) {
    let (mut shop, _) = super::invoices::in_debt();
    shop.state.common.apply_version = 7;
    let gateway = json!({"name": "card", "direct_debit": {"schemes": ["bacs"]}});
    shop.apply(json!({"payment_gateways": [gateway], "mail_relays": relays})).unwrap();
    super::payments::save_card(&mut shop);
    give_mandate(&mut shop);
    shop.wait(1);
    let id = debits(&shop)[0].id;
    (shop, id)
}

fn submitted() -> (Shop, u64) {
    let (mut shop, id) = announced(&[]);
    shop.wait(3 * DAY_MS);
    assert!(is_with_job(&shop, id));
    (shop, id)
}

/// All payments that ask for money.
fn debits(shop: &Shop) -> Vec<&Payment> {
    shop.state.commerce.payments_of(ACME).filter(|one| one.is_automatic).collect()
}

fn states(shop: &Shop) -> Vec<PaymentState> {
    debits(shop).iter().map(|one| one.state).collect()
}

fn is_with_job(shop: &Shop, id: u64) -> bool {
    shop.state.outbox.has_work(&Work::Payment(ACME, id))
}

fn standing(shop: &Shop) -> Standing {
    shop.state.commerce.standing(&shop.state.common, ACME)
}

fn has_mandate(shop: &Shop) -> bool {
    shop.state.commerce.customer(ACME).mandate.is_some()
}

fn end_mandate() -> TenantAction {
    TenantAction::Debit(Box::new(DebitAction::EndMandate))
}

fn failed(needs_customer: bool) -> GatewayReport {
    GatewayReport { state: Some(PaymentState::Failed), needs_customer, ..GatewayReport::default() }
}

#[test]
fn a_debit_waits_for_its_notice_period_pauses_dunning_and_is_booked_once() {
    let (mut shop, id) = announced(&[]);
    shop.wait(2 * DAY_MS);
    assert!(!is_with_job(&shop, id));
    shop.wait(DAY_MS);
    assert!(is_with_job(&shop, id));
    assert!(shop.act(ACME, TenantAction::CancelPayment(id)).is_err());
    let invoice = debits(&shop)[0].request.invoice.clone();
    let by_card = NewPayment { amount: money("5"), invoice, ..NewPayment::default() };
    assert!(matches!(shop.act(ACME, TenantAction::StartPayment(by_card)), Err(Refusal::Conflict(_))));
    shop.wait(4 * DAY_MS);
    assert_eq!((standing(&shop), states(&shop)), (Standing::Active, vec![PaymentState::Pending]));
    shop.assert_snapshot_keeps_everything();
    for _ in 0..2 {
        shop.act(ACME, report(id, paid())).unwrap();
    }
    assert_eq!((shop.balance(ACME), open_amounts(&shop).len()), ("0.00".into(), 0));
}

#[test]
fn the_notice_period_begins_when_the_relay_has_taken_the_notice() {
    let relay = json!({"name": "main", "server": "smtp://127.0.0.1:25", "from": "billing@provider.example"});
    let (mut shop, id) = announced(&[relay]);
    shop.wait(4 * DAY_MS);
    shop.finish(Work::Mail(id, ACME, Topic::DebitNotice(id)));
    shop.wait(2 * DAY_MS);
    assert!(!is_with_job(&shop, id));
    shop.wait(DAY_MS);
    assert!(is_with_job(&shop, id));
}

#[test]
fn a_payment_during_the_notice_period_replaces_the_debit_with_one_for_the_rest() {
    let (mut shop, first) = announced(&[]);
    shop.act(ACME, pay(PaymentMethod::BankTransfer, "3")).unwrap();
    shop.wait(3 * DAY_MS);
    assert_eq!(states(&shop), [PaymentState::Cancelled, PaymentState::Pending]);
    let second = debits(&shop)[1];
    assert!(second.request.amount == money("2") && second.is_scheduled() && !is_with_job(&shop, first));
    shop.act(ACME, pay(PaymentMethod::BankTransfer, "2")).unwrap();
    shop.wait(3 * DAY_MS);
    assert_eq!(states(&shop), [PaymentState::Cancelled; 2]);
}

#[test]
fn a_failed_debit_is_not_repeated_and_dunning_counts_from_its_failure() {
    for is_final in [false, true] {
        let (mut shop, id) = submitted();
        shop.act(ACME, report(id, failed(is_final))).unwrap();
        assert_eq!((standing(&shop), has_mandate(&shop)), (Standing::Active, !is_final));
        shop.wait(2 * DAY_MS);
        assert_eq!((standing(&shop), states(&shop)), (Standing::Suspended, vec![PaymentState::Failed]));
    }
}

#[test]
fn a_dispute_reopens_the_invoice_and_ends_the_mandate_for_good() {
    let (mut shop, id) = submitted();
    shop.act(ACME, report(id, paid())).unwrap();
    let disputes = vec![Dispute { reference: "dp_1".into(), amount: money("5"), is_reinstated: false }];
    shop.act(ACME, report(id, GatewayReport { disputes, ..GatewayReport::default() })).unwrap();
    assert_eq!((open_amounts(&shop), has_mandate(&shop)), (vec!["5.00".to_owned()], false));
    let setup =
        shop.state.commerce.payments_of(ACME).find(|one| one.request.method == PaymentMethod::MandateSetup);
    let setup = setup.unwrap().id;
    assert!(shop.state.outbox.has_work(&Work::DetachCard("card".into(), format!("pm_{setup}"))));
    shop.act(ACME, report(setup, given(setup))).unwrap();
    assert!(!has_mandate(&shop), "a repeated report restores no mandate");
    give_mandate(&mut shop);
    shop.wait(DAY_MS);
    assert_eq!(states(&shop), [PaymentState::Succeeded]);
}

#[test]
fn an_announced_debit_ends_with_its_mandate_and_a_submitted_one_goes_on() {
    let (mut shop, _) = announced(&[]);
    shop.act(ACME, end_mandate()).unwrap();
    assert_eq!(states(&shop), [PaymentState::Cancelled]);
    assert!(matches!(shop.act(ACME, end_mandate()), Err(Refusal::NoSuch(_))));

    let (mut shop, _) = submitted();
    shop.act(ACME, end_mandate()).unwrap();
    shop.wait(DAY_MS);
    assert_eq!(states(&shop), [PaymentState::Pending], "the card is not charged as well");
}

#[test]
fn new_mandates_do_not_pause_dunning_for_ever() {
    let (mut shop, _) = announced(&[]);
    for _ in 0..8 {
        give_mandate(&mut shop);
        shop.wait(DAY_MS);
    }
    assert_eq!((standing(&shop), states(&shop)), (Standing::Suspended, vec![PaymentState::Cancelled; 8]));
}

#[test]
fn a_cancelled_debit_is_not_announced_again() {
    let (mut shop, id) = announced(&[]);
    shop.act(ACME, TenantAction::CancelPayment(id)).unwrap();
    shop.wait(3 * DAY_MS);
    assert_eq!((standing(&shop), states(&shop)), (Standing::Suspended, vec![PaymentState::Cancelled]));
}

#[test]
fn a_customer_who_has_got_the_notice_learns_that_the_debit_does_not_come() {
    let relay = json!({"name": "main", "server": "smtp://127.0.0.1:25", "from": "billing@provider.example"});
    let ways: [fn(u64) -> TenantAction; 3] =
        [TenantAction::CancelPayment, |_| end_mandate(), |_| pay(PaymentMethod::BankTransfer, "5")];
    for (way, has_left) in ways.into_iter().flat_map(|way| [(way, true), (way, false)]) {
        let (mut shop, id) = announced(std::slice::from_ref(&relay));
        if has_left {
            shop.finish(Work::Mail(id, ACME, Topic::DebitNotice(id)));
        }
        shop.act(ACME, way(id)).unwrap();
        shop.wait(DAY_MS);
        let is_news =
            |work: &Work| matches!(work, Work::Mail(_, _, Topic::PaymentCancelled(of)) if *of == id);
        assert_eq!(shop.state.outbox.work().any(|(work, _)| is_news(work)), has_left);
    }
}

#[test]
fn a_mandate_needs_a_gateway_with_the_scheme_of_the_currency() {
    let mut shop = Shop::open();
    shop.state.common.apply_version = 7;
    shop.apply(json!({"payment_gateways": [{"name": "card", "direct_debit": {"schemes": ["sepa", "ach"]}}]}))
        .unwrap();
    assert!(matches!(shop.act(ACME, pay(PaymentMethod::MandateSetup, "0")), Err(Refusal::Conflict(_))));
    assert!(matches!(shop.act(ACME, pay(PaymentMethod::DirectDebit, "5")), Err(Refusal::Invalid { .. })));
}

#[test]
fn a_removed_tenant_leaves_no_mandate_and_no_holder_behind() {
    let (mut shop, id) = submitted();
    shop.act(ACME, report(id, paid())).unwrap();
    let State { common, commerce, outbox, .. } = &mut shop.state;
    commerce.erase_bank_details(common, outbox, ACME);
    assert!(!has_mandate(&shop));
    assert_eq!(debits(&shop)[0].debit.as_ref().unwrap().mandate.holder, "");
    assert!(shop.state.outbox.work().any(|(work, _)| matches!(work, Work::DetachCard(..))));
}

#[test]
fn a_sealed_debit_does_not_name_the_accounts_holder() {
    let (shop, id) = submitted();
    let payment = std::sync::Arc::new(shop.state.commerce.payment(ACME, id).unwrap().clone());
    assert!(format!("{payment:?}").contains("Acme Ltd"));
    assert!(!format!("{:?}", crate::bundles::BundleRow::from(payment)).contains("Acme Ltd"));
}
