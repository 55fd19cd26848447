//! The API's interface to the number suppliers, for searches that a user waits for.

use std::future::Future;
use std::pin::Pin;

use tandem_billing::offers::{NumberOffer, NumberSearch, Requirement};
use tandem_state::config::NumberSupplier;

/// The result of a request to a supplier. The error says what went wrong, for the provider's staff.
pub type SupplierFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, String>> + Send + 'a>>;

/// Asks number suppliers from this node. Each request bounds its own time.
pub trait Suppliers: Send + Sync {
    /// The numbers that a supplier offers.
    fn search<'a>(
        &'a self,
        supplier: &'a NumberSupplier,
        search: &'a NumberSearch,
    ) -> SupplierFuture<'a, Vec<NumberOffer>>;

    /// The information that the regulator of a number's country requires with an order.
    fn requirements<'a>(
        &'a self,
        supplier: &'a NumberSupplier,
        number: &'a str,
    ) -> SupplierFuture<'a, Vec<Requirement>>;

    /// Stores a file for an order at a supplier, and returns its ID there.
    fn upload<'a>(
        &'a self,
        supplier: &'a NumberSupplier,
        name: &'a str,
        bytes: &'a [u8],
    ) -> SupplierFuture<'a, String>;
}

/// The [`Suppliers`] of a node that reaches none.
#[derive(Debug)]
pub struct NoSuppliers;

impl Suppliers for NoSuppliers {
    fn search<'a>(
        &'a self,
        _: &'a NumberSupplier,
        _: &'a NumberSearch,
    ) -> SupplierFuture<'a, Vec<NumberOffer>> {
        Box::pin(async { Err("this node does not reach suppliers".to_owned()) })
    }

    fn requirements<'a>(&'a self, _: &'a NumberSupplier, _: &'a str) -> SupplierFuture<'a, Vec<Requirement>> {
        Box::pin(async { Err("this node does not reach suppliers".to_owned()) })
    }

    fn upload<'a>(&'a self, _: &'a NumberSupplier, _: &'a str, _: &'a [u8]) -> SupplierFuture<'a, String> {
        Box::pin(async { Err("this node does not reach suppliers".to_owned()) })
    }
}
