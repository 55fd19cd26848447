//! A fake of Stripe: Checkout, saved cards, direct debits, refunds, disputes, idempotency keys and signed webhooks.
//!
//! `/v1` accepts any key that starts with `sk_test_`, and lists every kind of object, such as `GET /v1/charges`.
//! `POST {checkout_url}/pay` pays a session. Its form field `card`, `declines` or `authenticates`, makes a saved card
//! refuse later charges. These routes take JSON:
//!
//! | `POST /control/…` | Fields | Effect |
//! |---|---|---|
//! | `endpoints` | `urls`, `secret` | registers a webhook endpoint |
//! | `hold-events` | | keeps events back; `GET /control/events` counts the undelivered ones |
//! | `release-events` | `times`, `reversed` | sends them, repeatedly and newest first |
//! | `idempotency` | `ignored` | ignores idempotency keys, as if they were forgotten |
//! | `server-errors` | `times` | carries out requests with new keys, but answers and replays 500 |
//! | `dispute` | `payment_intent` | withdraws a payment |
//! | `win-dispute` | `dispute` | reinstates it |
//! | `fail-refund` | `refund` | returns a refund |
//! | `end-debit` | `payment_intent`, `code` | pays a debit, or with a `code` refuses it |
//! | `verify-account` | `setup_intent` | ends the wait of a mandate that was given with `card=microdeposits` |
//! | `revoke-mandate` | `mandate` | cancels a mandate |

mod account;
mod api;
mod cards;
mod control;
mod debits;
mod form;
mod page;
mod reversals;
mod sessions;
mod webhooks;

use std::sync::{Arc, Mutex};

use axum::Router;
use axum::routing::get;

use self::account::Account;
pub use self::webhooks::signature;

/// A secret key that the fake accepts.
pub const SECRET_KEY: &str = "sk_test_sandbox";
/// A secret for webhook endpoints.
pub const WEBHOOK_SECRET: &str = "whsec_sandbox";

type Shared = Arc<Mutex<Account>>;

/// The fake's routes. `base_url` is the address at which a browser reaches them.
pub fn router(base_url: String) -> Router {
    let api = Router::new().route("/v1/{*path}", get(api::handle).post(api::handle));
    api.merge(page::routes())
        .merge(control::routes())
        .with_state(Arc::new(Mutex::new(Account::new(base_url))))
}
