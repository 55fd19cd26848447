//! Clients of number suppliers. The module [`api`] has the interface, which [`Telnyx`] and [`Twilio`] implement.

pub mod api;
mod country;
pub mod error;
pub mod port_updates;
#[cfg(test)]
mod samples;
mod telnyx;
mod twilio;

use std::time::Duration;

use tandem_billing::offers::{NumberOffer, NumberSearch, Requirement};
use tandem_state::config::{NumberSupplier, SupplierKind};

use self::api::Supplier;
pub use self::telnyx::{PortOut, Telnyx};
pub use self::twilio::Twilio;
use crate::{HttpClient, RemoteError};

/// The limit for a request that a user waits for.
const INTERACTIVE_TIMEOUT: Duration = Duration::from_secs(10);

/// The numbers that a supplier offers. The error is for the provider's staff.
pub async fn search(
    http: &HttpClient,
    supplier: &NumberSupplier,
    search: &NumberSearch,
) -> Result<Vec<NumberOffer>, RemoteError> {
    let mut offers = match supplier.kind {
        SupplierKind::Telnyx => interactive(Telnyx(supplier.clone(), http.clone()).search(search)).await?,
        SupplierKind::Twilio => interactive(Twilio(supplier.clone(), http.clone()).search(search)).await?,
        SupplierKind::Email => Vec::new(),
    };
    // Suppliers add numbers that only resemble the search.
    offers.retain(|one| one.number.starts_with(&search.prefix) && one.number.contains(&search.contains));
    offers.truncate(search.limit);
    Ok(offers)
}

/// The regulatory information that a supplier needs with an order for a number.
pub async fn requirements(
    http: &HttpClient,
    supplier: &NumberSupplier,
    number: &str,
) -> Result<Vec<Requirement>, RemoteError> {
    match supplier.kind {
        SupplierKind::Telnyx => {
            interactive(Telnyx(supplier.clone(), http.clone()).requirements(number)).await
        }
        SupplierKind::Twilio => {
            interactive(Twilio(supplier.clone(), http.clone()).requirements(number)).await
        }
        SupplierKind::Email => Ok(Vec::new()),
    }
}

/// Stores a file that an order needs at a supplier, and returns its ID there.
pub async fn upload(
    http: &HttpClient,
    supplier: &NumberSupplier,
    name: &str,
    bytes: &[u8],
) -> Result<String, RemoteError> {
    match supplier.kind {
        SupplierKind::Telnyx => {
            interactive(Telnyx(supplier.clone(), http.clone()).upload("tandem", name, bytes)).await
        }
        SupplierKind::Twilio | SupplierKind::Email => Err("the supplier takes no files with an order".into()),
    }
}

async fn interactive<T>(request: impl Future<Output = error::Result<T>>) -> Result<T, RemoteError> {
    let result = tokio::time::timeout(INTERACTIVE_TIMEOUT, request).await;
    result.map_err(|_| "the server did not respond in time")?
}
