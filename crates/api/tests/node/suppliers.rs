//! Number suppliers that answer searches from a list, without any network.

use std::collections::BTreeMap;
use std::sync::Mutex;

use tandem_api::{SupplierFuture, Suppliers};
use tandem_billing::offers::{NumberOffer, NumberSearch, Requirement};
use tandem_state::billing::money::Money;
use tandem_state::config::NumberSupplier;

/// A supplier that has no list is down.
#[derive(Default)]
pub struct FakeSuppliers {
    numbers: Mutex<BTreeMap<String, Vec<String>>>,
}

impl FakeSuppliers {
    pub fn offer(&self, supplier: &str, numbers: &[&str]) {
        let numbers = numbers.iter().map(|number| (*number).to_owned()).collect();
        self.numbers.lock().unwrap().insert(supplier.to_owned(), numbers);
    }

    pub fn take_down(&self, supplier: &str) {
        self.numbers.lock().unwrap().remove(supplier);
    }

    fn numbers_of(&self, supplier: &NumberSupplier) -> Result<Vec<String>, String> {
        self.numbers
            .lock()
            .unwrap()
            .get(&supplier.name)
            .cloned()
            .ok_or_else(|| "connection refused".to_owned())
    }
}

impl Suppliers for FakeSuppliers {
    fn search<'a>(
        &'a self,
        supplier: &'a NumberSupplier,
        search: &'a NumberSearch,
    ) -> SupplierFuture<'a, Vec<NumberOffer>> {
        let (locality, currency) = (String::from("Leeds"), String::from("USD"));
        let (monthly_cost, setup_cost) = (Money(370_000), Money(1_000_000));
        let offer = NumberOffer { number: String::new(), locality, monthly_cost, setup_cost, currency };
        let offers = self.numbers_of(supplier).map(|numbers| {
            let matching = numbers.into_iter().filter(|number| number.starts_with(&search.prefix));
            matching.map(|number| NumberOffer { number, ..offer.clone() }).collect()
        });
        Box::pin(std::future::ready(offers))
    }

    fn requirements<'a>(
        &'a self,
        supplier: &'a NumberSupplier,
        _: &'a str,
    ) -> SupplierFuture<'a, Vec<Requirement>> {
        let contact = Requirement { id: "contact".into(), kind: "text".into(), ..Requirement::default() };
        Box::pin(std::future::ready(self.numbers_of(supplier).map(|_| vec![contact])))
    }

    fn upload<'a>(
        &'a self,
        supplier: &'a NumberSupplier,
        name: &'a str,
        _: &'a [u8],
    ) -> SupplierFuture<'a, String> {
        Box::pin(std::future::ready(self.numbers_of(supplier).map(|_| format!("id-of-{name}"))))
    }
}
