//! Asks the number suppliers while a user waits.

use std::time::Duration;

use futures_util::future::join_all;
use tandem_api_core::api::Api;
use tandem_api_core::problem::Problem;
use tandem_api_core::suppliers::SupplierFuture;
use tandem_api_core::workers;
use tandem_billing::offers::{NumberOffer, NumberSearch, Requirement};
use tandem_state::commerce::SupplierOffer;
use tandem_state::config::{NumberSupplier, SupplierKind};
use tandem_state::{State, TenantId, message};
use tokio::time::timeout;

/// The longest wait for a free slot, and then for a supplier's answer.
const WAIT: Duration = Duration::from_secs(6);

/// The suppliers' answers to a search.
#[derive(Debug, Default)]
pub(super) struct Answers {
    /// The offers with the names of their suppliers, in the order of those names.
    pub(super) offers: Vec<(String, NumberOffer)>,
    /// One text for each request that failed. Only operators may read them.
    pub(super) errors: Vec<String>,
}

async fn ask<T>(api: &Api, supplier: &NumberSupplier, request: SupplierFuture<'_, T>) -> Result<T, String> {
    let answer = match timeout(WAIT, api.pools.suppliers.take(workers::client(), 1)).await {
        Ok(_permit) => {
            timeout(WAIT, request).await.unwrap_or(Err(format!("no answer within {} s", WAIT.as_secs())))
        }
        Err(_) => Err("too many requests to suppliers are waiting".to_owned()),
    };
    answer.map_err(|error| {
        tracing::warn!(supplier = %supplier.name, %error, "a number supplier did not answer a request");
        format!("{}: {error}", supplier.name)
    })
}

/// Sends each search to all suppliers that serve its prefix, concurrently. Numbers of the inventory are left out, and
/// so are those above a supplier's ceilings.
pub(super) async fn search(api: &Api, state: &State, searches: &[NumberSearch]) -> Answers {
    let (mut asked, mut requests) = (Vec::new(), Vec::new());
    for supplier in state.all_of::<NumberSupplier>(TenantId::PROVIDER) {
        for search in searches {
            if supplier.has_api() && supplier.serves(&search.prefix) {
                asked.push((supplier, search));
                requests.push(ask(api, supplier, api.suppliers.search(supplier, search)));
            }
        }
    }
    let (results, mut answers) = (join_all(requests).await, Answers::default());
    for ((supplier, search), result) in asked.into_iter().zip(results) {
        let offers = result.map_err(|error| answers.errors.push(error)).unwrap_or_default();
        let is_wanted = |offer: &NumberOffer| {
            let number = &offer.number;
            let matches = number.starts_with(&search.prefix) && number.contains(&search.contains);
            matches
                && offer.is_affordable(supplier)
                && supplier.serves(number)
                && !state.numbers.is_in_inventory(&state.common, number)
        };
        answers
            .offers
            .extend(offers.into_iter().filter(is_wanted).map(|offer| (supplier.name.clone(), offer)));
    }
    answers
}

/// The first supplier's offer of a number, or `None` if no supplier has it. Fails with 503 if one might have it.
pub(crate) async fn offer_of(
    api: &Api,
    state: &State,
    number: &str,
) -> Result<Option<SupplierOffer>, Problem> {
    let wanted = [NumberSearch { prefix: number.to_owned(), contains: String::new(), limit: 10 }];
    let Answers { offers, errors } = search(api, state, &wanted).await;
    match offers.into_iter().find(|(_, offer)| offer.number == number) {
        Some((supplier, NumberOffer { monthly_cost, currency, .. })) => {
            Ok(Some(SupplierOffer { supplier, monthly_cost, currency }))
        }
        None if errors.is_empty() => Ok(None),
        None => Err(unreachable(number)),
    }
}

/// The regulatory requirements of a number that is not in the inventory.
pub(crate) async fn requirements_of(
    api: &Api,
    state: &State,
    number: &str,
) -> Result<Vec<Requirement>, Problem> {
    let supplier = supplier_of(api, state, number).await?;
    ask(api, supplier, api.suppliers.requirements(supplier, number)).await.map_err(|_| unreachable(number))
}

/// Hands a file to the supplier that offers a number, and returns its ID there.
pub(super) async fn upload_for(
    api: &Api,
    state: &State,
    number: &str,
    name: &str,
    bytes: &[u8],
) -> Result<String, Problem> {
    let supplier = supplier_of(api, state, number).await?;
    if supplier.kind != SupplierKind::Telnyx {
        return Err(Problem::conflict(message!(
            ask_provider,
            "the order of {number} takes no files; ask your provider"
        )));
    }
    ask(api, supplier, api.suppliers.upload(supplier, name, bytes)).await.map_err(|_| unreachable(number))
}

async fn supplier_of<'a>(api: &Api, state: &'a State, number: &str) -> Result<&'a NumberSupplier, Problem> {
    let offer = offer_of(api, state, number).await?;
    let supplier = offer.and_then(|offer| state.find::<NumberSupplier>(TenantId::PROVIDER, &offer.supplier));
    let taken = || {
        Problem::conflict(message!(number_taken(number), "{number} is not available; choose another number"))
    };
    supplier.ok_or_else(taken)
}

fn unreachable(number: &str) -> Problem {
    Problem::unavailable(format!(
        "the supplier of {number} does not answer, and nothing was ordered; try again later"
    ))
}
