//! The pages for the demo's visitors, and the routes that inspect and control the fakes.

use std::sync::Arc;

use axum::body::Bytes;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::{Html, Redirect};
use axum::routing::{get, post};
use axum::{Json, Router};
use jiff::{SignedDuration, Timestamp};

use crate::supplier::{Port, Supplier, SupplierEvent};
use crate::wire::{Pairs, escape};
use crate::{Fakes, Mail, lock};

type Shared = State<Arc<Fakes>>;
type Refusal = (StatusCode, String);

const STYLE: &str = ":root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif }
    body { max-width: 46rem; margin: 2rem auto; padding: 0 1rem } nav a { margin-right: 1rem }
    article { border: 1px solid #8886; border-radius: 8px; margin: 1rem 0; padding: 0 1rem 1rem }
    h2 { font-size: 1.1rem } pre { font: inherit; margin: 0; white-space: pre-wrap; overflow-wrap: anywhere }
    button { font: inherit; margin: 0.25rem 0.5rem 0 0 }";

pub(crate) fn router(fakes: Arc<Fakes>) -> Router {
    let account =
        |State(fakes): Shared, Path(supplier): Path<Supplier>| async move { Json(fakes.account(supplier)) };
    Router::new()
        .route("/", get(|| async { Redirect::to("/mail") }))
        .route("/mail", get(mails))
        .route("/mail.json", get(|State(fakes): Shared| async move { Json(fakes.mails()) }))
        .route("/ports", get(ports))
        .route("/ports/{supplier}", post(advance_port))
        .route("/suppliers/{supplier}", get(account).post(cause))
        .with_state(fakes)
}

async fn cause(
    State(fakes): Shared,
    Path(supplier): Path<Supplier>,
    Json(event): Json<SupplierEvent>,
) -> Result<(), Refusal> {
    fakes.cause(supplier, event).map_err(|why| (StatusCode::CONFLICT, why))
}

async fn mails(State(fakes): Shared) -> Html<String> {
    let articles = lock(&fakes.mailbox).iter().map(mail).collect();
    page(
        "Mail",
        "The sandbox keeps the mails that Tandem sends, and delivers none. Reload to see new ones.",
        articles,
    )
}

fn mail(mail: &Mail) -> String {
    let (subject, to) = (escape(&mail.subject), escape(&mail.to.join(", ")));
    let files: String =
        mail.attachments.iter().map(|name| format!("<br>Attachment: {}", escape(name))).collect();
    format!(
        "<article><h2>{subject}</h2><p>To: {to}{files}</p><pre>{}</pre></article>",
        with_links(&mail.text)
    )
}

fn with_links(text: &str) -> String {
    let linked = |word: &str| {
        let url = word.trim_end().trim_end_matches(['.', ',']);
        match word.strip_prefix(url).filter(|_| url.starts_with("http://") || url.starts_with("https://")) {
            Some(rest) => format!("<a href=\"{0}\">{0}</a>{rest}", escape(url)),
            None => escape(word),
        }
    };
    text.split_inclusive(char::is_whitespace).map(linked).collect()
}

async fn ports(State(fakes): Shared) -> Html<String> {
    let mut articles = String::new();
    for (supplier, name) in [(Supplier::Telnyx, "telnyx"), (Supplier::Twilio, "twilio")] {
        let open = fakes.account(supplier).ports.into_iter().filter(|port| port.status.is_in_progress());
        articles.extend(open.map(|port| port_form(name, &port)));
    }
    page("Ports", "Submit a port order in the console, and answer it here as the losing carrier.", articles)
}

fn port_form(supplier: &str, port: &Port) -> String {
    let status = match &port.foc {
        Some(foc) => format!("The FOC date is {}.", escape(foc)),
        None if port.reason.is_empty() => "The port waits for an answer.".to_owned(),
        None => format!("Objection: {}", escape(&port.reason)),
    };
    let (numbers, first) =
        (escape(&port.numbers.join(", ")), escape(port.numbers.first().map_or("", String::as_str)));
    format!(
        "<article><h2>{numbers}</h2><p>{status}</p><form method=\"post\" action=\"/ports/{supplier}\">\
         <input type=\"hidden\" name=\"number\" value=\"{first}\">\
         <button name=\"step\" value=\"confirm\">Confirm an FOC date</button>\
         <button name=\"step\" value=\"object\">Object</button>\
         <button name=\"step\" value=\"complete\">Complete the port</button></form></article>"
    )
}

async fn advance_port(
    State(fakes): Shared,
    Path(supplier): Path<Supplier>,
    body: Bytes,
) -> Result<Redirect, Refusal> {
    let form = Pairs::parse(&body);
    let number = form.get("number").to_owned();
    let in_three_days = Timestamp::now() + SignedDuration::from_hours(72);
    let event = match form.get("step") {
        "confirm" => SupplierEvent::ConfirmPort { number, foc: format!("{in_three_days:.0}") },
        "object" => {
            SupplierEvent::ObjectToPort { number, reason: "The account number does not match.".into() }
        }
        "complete" => SupplierEvent::CompletePort { number },
        _ => return Err((StatusCode::BAD_REQUEST, "step must be confirm, object or complete".into())),
    };
    fakes.cause(supplier, event).map(|()| Redirect::to("/ports")).map_err(|why| (StatusCode::CONFLICT, why))
}

fn page(title: &str, introduction: &str, articles: String) -> Html<String> {
    let articles =
        if articles.is_empty() { "<p>There are none at the moment.</p>".to_owned() } else { articles };
    Html(format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width\">\
         <title>{title} · Tandem sandbox</title><style>{STYLE}</style>\
         <nav><a href=\"/mail\">Mail</a><a href=\"/ports\">Ports</a></nav>\
         <main><h1>Sandbox: {title}</h1><p>{introduction}</p>{articles}</main></html>"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_are_clickable_and_all_other_text_is_escaped() {
        assert_eq!(
            with_links("<b>Open http://127.0.0.1/signup#a=1&b.\nThanks"),
            "&lt;b&gt;Open <a href=\"http://127.0.0.1/signup#a=1&amp;b\">http://127.0.0.1/signup#a=1&amp;b</a>.\nThanks"
        );
    }
}
