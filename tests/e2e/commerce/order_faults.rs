//! The leader dies in the middle of an order while the supplier times out, repeats and fails. No number is bought or
//! sold twice, and the ledger reconciles.

use serde_json::{Value, json};
use tandem_sandbox::supplier::{Supplier, SupplierEvent};
use tandem_sandbox::{Effect, Fault};

use crate::support::eventually;
use crate::support::shop::{Customer, PATIENCE, SETUP_FEE, Shop, TELNYX_UK, TWILIO_UK, number_item};

/// The method of a request to a supplier, and a part of its path.
type Step = (&'static str, &'static str);

/// The requests of an order at one supplier.
struct Protocol {
    supplier: Supplier,
    prefix: &'static str,
    purchase: Step,
    /// The other requests, in their order.
    others: &'static [Step],
    release: Step,
}

const TELNYX: Protocol = Protocol {
    supplier: Supplier::Telnyx,
    prefix: TELNYX_UK,
    purchase: ("POST", "/number_orders"),
    others: &[
        ("POST", "/fqdn_connections"),
        ("GET", "/number_orders"),
        ("POST", "/number_reservations"),
        ("GET", "/number_orders/"),
        ("GET", "/phone_numbers"),
    ],
    release: ("DELETE", "/phone_numbers/"),
};

const TWILIO: Protocol = Protocol {
    supplier: Supplier::Twilio,
    prefix: TWILIO_UK,
    purchase: ("POST", "/IncomingPhoneNumbers.json"),
    others: &[("POST", "/v1/Trunks"), ("GET", "/IncomingPhoneNumbers.json")],
    release: ("DELETE", "/IncomingPhoneNumbers/"),
};

fn before((method, path): Step, effect: Effect) -> Fault {
    Fault::before(method, path, effect)
}

fn after((method, path): Step, effect: Effect) -> Fault {
    Fault::after(method, path, effect)
}

/// One customer's order for one number.
struct Trial<'a> {
    shop: &'a Shop,
    protocol: &'a Protocol,
    customer: Customer<'a>,
    number: String,
    /// The purchases of earlier trials. One of them may have released this number.
    earlier_purchases: usize,
}

impl<'a> Trial<'a> {
    fn new(shop: &'a Shop, protocol: &'a Protocol) -> Self {
        let customer = shop.customer(1);
        let earlier_purchases = shop.sandbox.account(protocol.supplier).purchases.len();
        Self { shop, protocol, number: customer.find_number(protocol.prefix), customer, earlier_purchases }
    }

    /// Places the order after injecting the faults, and returns its path.
    fn order(&self, faults: &[Fault]) -> String {
        faults.iter().for_each(|fault| self.shop.sandbox.inject(fault.clone()));
        let order = self.customer.order(&[number_item(&self.number)]);
        self.shop.demo.await_applied();
        order
    }

    fn await_held(&self, count: usize) {
        eventually(PATIENCE, "the supplier holds the request", || {
            (self.shop.sandbox.held() >= count).then_some(())
        });
    }

    /// Kills the leader once the supplier holds a request, and returns the dead node.
    fn kill_leader(&mut self) -> u8 {
        self.await_held(1);
        let demo = &self.shop.demo;
        let leader = eventually(PATIENCE, "a leader", || demo.leader(1));
        let worker = demo.pid(leader);
        demo.kill(leader);
        demo.await_exit(worker);
        self.customer.node = leader % 3 + 1;
        leader
    }

    /// Lets a held request arrive late, and starts the dead node again.
    fn recover(&self, node: u8) {
        self.shop.sandbox.release();
        eventually(PATIENCE, "a new leader", || {
            self.shop.demo.leader(self.customer.node).filter(|new| *new != node)
        });
        self.shop.demo.restart(node);
        for path in ["/readyz", "/v1/tenants?limit=1&consistent=true"] {
            eventually(PATIENCE, "the node is back", || {
                self.shop.demo.get(node, path).ok().filter(|got| got.0 == 200)
            });
        }
    }

    /// The supplier, the inventory of each node and the ledger agree on whether the number was sold.
    #[track_caller]
    fn assert_reconciled(&self, is_sold: bool) {
        let Self { shop, customer, number, .. } = self;
        shop.await_tasks(customer);
        customer.assert_paid(if is_sold { &[SETUP_FEE] } else { &[] });
        let account = shop.sandbox.account(self.protocol.supplier);
        let purchases =
            account.purchases.iter().skip(self.earlier_purchases).filter(|bought| *bought == number).count();
        assert_eq!(
            (purchases, account.number(number).is_some()),
            (usize::from(is_sold), is_sold),
            "{account:?}"
        );
        let is_routed =
            |id: &str| account.connections.iter().any(|one| one.id == id && one.targets.len() == 3);
        assert!(account.numbers.iter().all(|held| is_routed(&held.connection)), "{account:?}");
        let expected =
            if is_sold { (json!("in_service"), json!(customer.name())) } else { Default::default() };
        assert!(
            (1..=3).all(|node| shop.inventory(node, number) == expected),
            "{:?}",
            shop.inventory(1, number)
        );
    }
}

/// Kills the leader when one of the faults holds a request. The order must still complete.
fn survive_kill(shop: &Shop, protocol: &Protocol, faults: &[Fault]) {
    eprintln!("{:?}: {faults:?}", protocol.supplier);
    let mut trial = Trial::new(shop, protocol);
    let order = trial.order(faults);
    let dead = trial.kill_leader();
    trial.customer.await_order(&order, "completed");
    trial.recover(dead);
    trial.assert_reconciled(true);
    assert!(shop.sandbox.clear_faults().is_empty(), "each fault has hit a request");
}

#[test]
fn one_number_is_bought_and_charged_when_the_leader_dies_before_the_supplier_answers() {
    let shop = Shop::open();
    let lost_lookup = after(("GET", "/number_orders/"), Effect::Drop);
    survive_kill(&shop, &TELNYX, &[after(TELNYX.purchase, Effect::Hold), lost_lookup]);

    let trial = Trial::new(&shop, &TWILIO);
    trial.customer.await_order(&trial.order(&[after(TWILIO.purchase, Effect::Drop)]), "completed");
    trial.assert_reconciled(true);
}

#[test]
fn an_order_waits_for_its_first_purchase_when_a_repeated_one_is_refused() {
    let shop = Shop::open();
    let trial = Trial::new(&shop, &TELNYX);
    let cause = |event| shop.sandbox.cause(TELNYX.supplier, event).expect("the event fits");
    cause(SupplierEvent::DelayOrder { number: trial.number.clone() });
    let lookup = after(("GET", "/number_orders/"), Effect::Hold);
    let order = trial.order(&[before(TELNYX.purchase, Effect::Repeat), lookup]);
    trial.await_held(1);
    cause(SupplierEvent::FulfilOrder { number: trial.number.clone() });
    shop.sandbox.release();
    trial.customer.await_order(&order, "completed");
    trial.assert_reconciled(true);
}

#[test]
fn the_leader_dies_at_each_step_of_an_order_at_telnyx() {
    kill_at_each_step(&Shop::open(), &TELNYX);
}

#[test]
fn the_leader_dies_at_each_step_of_an_order_at_twilio() {
    let (shop, list) = (Shop::open(), ("GET", "/IncomingPhoneNumbers.json"));
    kill_at_each_step(&shop, &TWILIO);
    // The second list request checks the purchase.
    survive_kill(&shop, &TWILIO, &[before(list, Effect::Repeat), after(list, Effect::Hold)]);
}

fn kill_at_each_step(shop: &Shop, protocol: &Protocol) {
    let purchase = protocol.purchase;
    let troubles = [
        after(purchase, Effect::Status(500)),
        before(purchase, Effect::Repeat),
        before(purchase, Effect::Status(429)).retry_after(1),
        after(purchase, Effect::Drop),
        before(purchase, Effect::Drop),
    ];
    let mut next_trouble = troubles.iter().cycle().cloned();
    // The connection is created once, so its step has only one kill.
    let holds =
        protocol.others.iter().flat_map(|step| [before(*step, Effect::Hold), after(*step, Effect::Hold)]);
    for hold in holds.skip(1) {
        let trouble = next_trouble.next().expect("a cycle");
        survive_kill(shop, protocol, &[hold, trouble]);
    }
    survive_kill(shop, protocol, &[after(purchase, Effect::Hold)]);
    for trouble in troubles {
        survive_kill(shop, protocol, &[before(purchase, Effect::Hold), trouble]);
    }
    both_leaders_purchases_arrive_together(shop, protocol);
    the_supplier_never_answers(shop, protocol);
    the_supplier_fails_the_order(shop, protocol);
    the_leader_dies_while_a_cancelled_number_goes_back(shop, protocol);
}

fn both_leaders_purchases_arrive_together(shop: &Shop, protocol: &Protocol) {
    let mut trial = Trial::new(shop, protocol);
    let order = trial.order(&[before(protocol.purchase, Effect::Hold).times(2)]);
    let dead = trial.kill_leader();
    trial.await_held(2);
    trial.recover(dead);
    trial.customer.await_order(&order, "completed");
    trial.assert_reconciled(true);
}

/// The request runs into the HTTP client's timeout.
fn the_supplier_never_answers(shop: &Shop, protocol: &Protocol) {
    let trial = Trial::new(shop, protocol);
    trial.customer.await_order(&trial.order(&[after(protocol.purchase, Effect::Hold)]), "completed");
    shop.sandbox.release();
    trial.assert_reconciled(true);
}

fn the_supplier_fails_the_order(shop: &Shop, protocol: &Protocol) {
    let mut trial = Trial::new(shop, protocol);
    let cause = |event| shop.sandbox.cause(protocol.supplier, event).expect("the event fits");
    cause(SupplierEvent::FailOrder { number: trial.number.clone() });
    let order = trial.order(&[after(protocol.purchase, Effect::Hold)]);
    let dead = trial.kill_leader();
    trial.customer.await_order(&order, "failed");
    trial.recover(dead);
    trial.assert_reconciled(false);
    cause(SupplierEvent::SellElsewhere { number: trial.number });
}

/// The customer cancels when the supplier has already sold the number, so the provider must give it back.
fn the_leader_dies_while_a_cancelled_number_goes_back(shop: &Shop, protocol: &Protocol) {
    let mut trial = Trial::new(shop, protocol);
    let order =
        trial.order(&[after(protocol.purchase, Effect::Hold), before(protocol.release, Effect::Hold)]);
    trial.await_held(1);
    trial.customer.send("POST", &format!("{order}/cancel"), &Value::Null);
    shop.sandbox.release();
    let dead = trial.kill_leader();
    eventually(PATIENCE, "the number leaves the inventory", || {
        shop.inventory(trial.customer.node, &trial.number).0.is_null().then_some(())
    });
    trial.recover(dead);
    assert!(shop.sandbox.account(protocol.supplier).number(&trial.number).is_none());
    trial.customer.assert_paid(&[]);
}
