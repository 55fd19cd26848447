//! The Checkout page. It asks for no card details, and says that it is a sandbox.

use axum::Router;
use axum::extract::{Path, State};
use axum::response::{Html, IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde_json::Value;

use super::account::{Answer, Error, number, text};
use super::debits::debit_type;
use super::sessions::{is_setup, saves_card};
use super::{Shared, form};
use crate::lock;

const NO_DECIMALS: &str = "BIF CLP DJF GNF JPY KMF KRW MGA PYG RWF VND VUV XAF XOF XPF";
const THREE_DECIMALS: &str = "BHD JOD KWD OMR TND";

const STYLE: &str = "
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif }
main { max-width: 24rem; margin: 10vh auto; padding: 0 1rem }
.sandbox { background: #ffe8a3; color: #4a3500; padding: .5rem .75rem; border-radius: .5rem; font-weight: 600 }
.amount { font-size: 2rem; margin: 0 0 1rem }
h1 { font-size: 1.1rem; margin: 1.5rem 0 0 }
[role=alert] { color: light-dark(#b3261e, #ffb4ab) }
select, button { font: inherit; width: 100%; padding: .6rem; margin: .25rem 0; border-radius: .5rem }
select, button { border: 1px solid GrayText; cursor: pointer }
button:first-of-type { background: #1d4ed8; border-color: #1d4ed8; color: #fff; font-weight: 600; margin-top: 1rem }";

const CARD_CHOICE: &str = r#"<label for="card">Test card to save</label><select id="card" name="card">
<option value="pays">Visa 4242: later charges succeed</option>
<option value="declines">Visa 0341: later charges are declined</option>
<option value="authenticates">Visa 3184: later charges need 3-D Secure</option></select>"#;

pub(super) fn routes() -> Router<Shared> {
    Router::new().route("/checkout/{id}", get(show)).route("/checkout/{id}/{action}", post(submit))
}

async fn show(State(account): State<Shared>, Path(id): Path<String>) -> Response {
    form_page(lock(&account).open_session(&id), "")
}

async fn submit(
    State(account): State<Shared>,
    Path((id, action)): Path<(String, String)>,
    body: String,
) -> Response {
    let mut account = lock(&account);
    match action.as_str() {
        "pay" => go_back(account.complete_session(&id, text(&form::parse(&body), "/card")), "/success_url"),
        "decline" => {
            form_page(account.decline_session(&id), r#"<p role="alert">Your card was declined.</p>"#)
        }
        "cancel" => go_back(account.open_session(&id), "/cancel_url"),
        _ => error_page(&Error::missing(&action)),
    }
}

fn go_back(session: Answer, url: &str) -> Response {
    session
        .map_or_else(|error| error_page(&error), |session| Redirect::to(text(&session, url)).into_response())
}

fn form_page(session: Answer, alert: &str) -> Response {
    session.map_or_else(|error| error_page(&error), |session| page(&form_of(&session, alert)).into_response())
}

fn form_of(session: &Value, alert: &str) -> String {
    let name = escape(text(session, "/line_items/0/price_data/product_data/name"));
    let is_mandate = debit_type(session).is_some();
    let heading = match is_setup(session) {
        true if is_mandate => "<h1>Give a direct debit mandate</h1><p>Nothing is debited now.</p>".to_owned(),
        true => "<h1>Save a card</h1><p>Nothing is charged now.</p>".to_owned(),
        false => format!(r#"<h1>{name}</h1><p class="amount">{}</p>"#, escape(&amount(session))),
    };
    let (url, choice) =
        (escape(text(session, "/url")), if saves_card(session) && !is_mandate { CARD_CHOICE } else { "" });
    format!(
        r#"{heading}{alert}<form method="post" action="{url}/pay">{choice}<button>Pay</button>
<button formaction="{url}/decline">Decline</button><button formaction="{url}/cancel">Cancel</button></form>"#
    )
}

fn amount(session: &Value) -> String {
    let (units, currency) = (number(session, "/amount_total"), text(session, "/currency").to_uppercase());
    match (NO_DECIMALS.contains(&currency), THREE_DECIMALS.contains(&currency)) {
        (true, _) => format!("{currency} {units}"),
        (_, true) => format!("{currency} {}.{:03}", units / 1000, units % 1000),
        _ => format!("{currency} {}.{:02}", units / 100, units % 100),
    }
}

fn error_page(Error(status, error): &Error) -> Response {
    (*status, page(&format!("<h1>{}</h1>", escape(text(error, "/message"))))).into_response()
}

fn page(content: &str) -> Html<String> {
    Html(format!(
        r#"<!doctype html><html lang="en"><meta charset="utf-8"><title>Sandbox checkout</title>
<meta name="viewport" content="width=device-width, initial-scale=1"><link rel="icon" href="data:,">
<style>{STYLE}</style><main><p class="sandbox">Sandbox: no real money</p>{content}</main></html>"#
    ))
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('"', "&quot;")
}
