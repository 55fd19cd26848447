//! Connects the API to the number suppliers.

use tandem_api::{SupplierFuture, Suppliers};
use tandem_billing::offers::{NumberOffer, NumberSearch, Requirement};
use tandem_integrations::{HttpClient, suppliers};
use tandem_state::config::NumberSupplier;

/// The [`Suppliers`] that this node asks over their APIs.
pub(crate) struct SupplierApis(pub(crate) HttpClient);

impl Suppliers for SupplierApis {
    fn search<'a>(
        &'a self,
        supplier: &'a NumberSupplier,
        search: &'a NumberSearch,
    ) -> SupplierFuture<'a, Vec<NumberOffer>> {
        Box::pin(async move { Ok(suppliers::search(&self.0, supplier, search).await?) })
    }

    fn requirements<'a>(
        &'a self,
        supplier: &'a NumberSupplier,
        number: &'a str,
    ) -> SupplierFuture<'a, Vec<Requirement>> {
        Box::pin(async move { Ok(suppliers::requirements(&self.0, supplier, number).await?) })
    }

    fn upload<'a>(
        &'a self,
        supplier: &'a NumberSupplier,
        name: &'a str,
        bytes: &'a [u8],
    ) -> SupplierFuture<'a, String> {
        Box::pin(async move { Ok(suppliers::upload(&self.0, supplier, name, bytes).await?) })
    }
}
