//! `tandem accounting`, and the subcommands of `tandem payments` for bank statements.

use std::io::{self, Write as _};

use anyhow::Context;
use serde_json::{Value, json};
use tandem_api::views::ImportColumnView;

use super::commerce::{Fields, elements, list, rows};
use super::table_import::{format_columns, format_notes, upload};
use super::with_client;
use crate::cli::Remote;
use crate::cli::accounting::{AccountingCommand, BankCommand, BooksArgs, EndArgs, PeriodArgs, StatementArgs};
use crate::client::{Client, segment};
use crate::output::show;

const JOURNAL: Fields = &["id", "date", "kind", "debit", "credit", "amount", "currency", "reason"];
const BALANCE: Fields = &["tenant", "reseller", "balance", "currency"];
const RECEIVABLE: Fields = &[
    "tenant",
    "not_due",
    "overdue_1_30",
    "overdue_31_60",
    "overdue_61_90",
    "overdue_over_90",
    "uninvoiced",
    "total",
    "currency",
];
const TAX: Fields = &[
    "issuer",
    "name",
    "percent",
    "category",
    "documents",
    "net",
    "tax",
    "currency",
    "issuer_net",
    "issuer_tax",
    "issuer_currency",
    "kind",
    "place",
    "monthly",
    "lines",
    "amount",
    "country",
];
const REVENUE: Fields = &[
    "month",
    "customers",
    "recurring",
    "new_customers",
    "new_recurring",
    "lost_customers",
    "lost_recurring",
    "changed_recurring",
    "currency",
];
const LOST: Fields = &["month", "tenant", "recurring", "currency"];
const MARGIN: Fields = &[
    "tenant",
    "recurring",
    "calls",
    "other",
    "recurring_cost",
    "call_cost",
    "margin",
    "currency",
    "uncosted_calls",
    "uncosted_numbers",
];
const CLOSING: Fields = &["issuer", "reseller", "until"];
const UNASSIGNED: Fields =
    &["id", "amount", "currency", "payer", "text", "reason", "suggested_tenant", "similar_to"];
const TRANSFER: Fields = &["id", "state", "amount", "currency", "payer", "text", "purpose", "account"];
const UNSETTLED: Fields = &["kind", "subject", "date", "tenant", "amount", "currency"];
const BANK: Fields =
    &["account", "currency", "balance", "suspense", "statement_date", "statement_balance", "difference"];
const PAYMENT: Fields = &["tenant", "invoice", "amount"];

type Query = Vec<(&'static str, Option<String>)>;

pub(super) fn run(command: AccountingCommand) -> anyhow::Result<()> {
    match command {
        AccountingCommand::Close { issuer, until, dry_run, remote } => {
            with_client(&remote, |client| close(client, &remote, (issuer, until), dry_run))
        }
        AccountingCommand::Banks(remote) => list(&remote, "/v1/bank-balances", &[], usize::MAX, BANK),
        AccountingCommand::BankBalance { account, date, balance, currency, remote, .. } => {
            let body = json!({"account": account, "date": date, "balance": balance, "currency": currency});
            post(&remote, "/v1/bank-balances", &body, BANK)
        }
        AccountingCommand::Closed(remote) => list(&remote, "/v1/closed-periods", &[], usize::MAX, CLOSING),
        AccountingCommand::Journal { period, layout: None, summary, books } => {
            books.list("/v1/journal", [period.query(), flag("summary", summary)].concat(), JOURNAL)
        }
        AccountingCommand::Journal { period, layout, summary, books } => {
            let query =
                [period.query(), books.query(), flag("summary", summary), vec![("format", layout)]].concat();
            with_client(&books.remote, |client| download_journal(client, query))
        }
        AccountingCommand::Balances { end, books } => {
            books.list("/v1/reports/balances", end.query(), BALANCE)
        }
        AccountingCommand::Receivables { end, books } => {
            books.list("/v1/reports/receivables", end.query(), RECEIVABLE)
        }
        AccountingCommand::Revenue(remote) => {
            list(&remote, "/v1/reports/recurring-revenue", &[], usize::MAX, REVENUE)
        }
        AccountingCommand::LostCustomers(remote) => {
            list(&remote, "/v1/reports/lost-customers", &[], usize::MAX, LOST)
        }
        AccountingCommand::Margins { month, timezone, remote } => list(
            &remote,
            "/v1/reports/margins",
            &[("month", month), ("timezone", timezone)],
            usize::MAX,
            MARGIN,
        ),
        AccountingCommand::Tax { period, jurisdictions, by_country, books } => {
            let mut query = [period.query(), flag("jurisdictions", jurisdictions)].concat();
            query.push(("by", by_country.then(|| "country".to_owned())));
            books.list("/v1/reports/tax", query, TAX)
        }
    }
}

async fn close(
    client: Client,
    remote: &Remote,
    (issuer, until): (Option<String>, String),
    is_dry_run: bool,
) -> anyhow::Result<()> {
    // A node of release 1.0 ignores an unknown parameter, but refuses an unknown field.
    let body = match is_dry_run {
        true => json!({"issuer": issuer, "until": until, "dry_run": true}),
        false => json!({"issuer": issuer, "until": until}),
    };
    let closing: Value = client.once()?.post("/v1/closed-periods", &[], &body).await?;
    let books = issuer.map_or("your books".to_owned(), |name| format!("the books of {name}"));
    show(remote.format(), &closing, |closing| {
        let (unsettled, count) = (elements(closing, "unsettled"), closing.get("unsettled_count"));
        let listed = count.filter(|_| !unsettled.is_empty());
        let listed = listed.map(|count| format!("Unsettled ({count}):\n{}\n", rows(unsettled, UNSETTLED)));
        match (listed.unwrap_or_default(), is_dry_run) {
            (listed, true) if listed.is_empty() => format!("dry run: nothing before {until} is unsettled\n"),
            (listed, true) => format!("{listed}dry run: {books} stay open\n"),
            (listed, false) => format!("{listed}{books} are closed before {until}\n"),
        }
    })
}

fn flag(name: &'static str, is_set: bool) -> Query {
    vec![(name, is_set.then(|| "true".to_owned()))]
}

impl EndArgs {
    fn query(self) -> Query {
        vec![("until", self.until), ("timezone", self.timezone)]
    }
}

impl PeriodArgs {
    fn query(self) -> Query {
        [vec![("since", self.since)], self.end.query()].concat()
    }
}

impl BooksArgs {
    fn query(&self) -> Query {
        let own = self.own.then(|| "true".to_owned());
        vec![("tenant", self.tenant.clone()), ("reseller", self.reseller.clone()), ("own", own)]
    }

    fn list(&self, path: &str, more: Query, fields: Fields) -> anyhow::Result<()> {
        list(&self.remote, path, &[self.query(), more].concat(), usize::MAX, fields)
    }
}

/// Copies the file to standard output as it arrives. A broken pipe is not an error.
async fn download_journal(client: Client, query: Query) -> anyhow::Result<()> {
    let query: Vec<(&str, &str)> =
        query.iter().filter_map(|(name, value)| Some((*name, value.as_deref()?))).collect();
    let mut response = client.stream("/v1/journal", &query).await?;
    while let Some(chunk) = response.chunk().await.context("the download was interrupted")? {
        match io::stdout().write_all(&chunk) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => return Ok(()),
            written => written?,
        }
    }
    Ok(())
}

pub(super) fn run_bank(command: BankCommand) -> anyhow::Result<()> {
    match command {
        BankCommand::Import(args) => with_client(&args.remote, |client| import(client, &args)),
        BankCommand::Unassigned { outgoing, remote } => {
            let query = [flag("unassigned", true), flag("outgoing", outgoing)].concat();
            list(&remote, "/v1/bank-transfers", &query, usize::MAX, UNASSIGNED)
        }
        BankCommand::Lines { outgoing, limit, remote } => {
            list(&remote, "/v1/bank-transfers", &flag("outgoing", outgoing), limit, TRANSFER)
        }
        BankCommand::Assign { id, tenant, invoice, new_payment, remote } => {
            let parts = json!([{"tenant": tenant, "invoice": invoice}]);
            // A node of release 1.0 refuses the field.
            let body = if new_payment {
                json!({"parts": parts, "new_payment": true})
            } else {
                json!({"parts": parts})
            };
            act(&remote, &id, "assign", &body)
        }
        BankCommand::Unassign { id, remote } => act(&remote, &id, "unassign", &json!({})),
        BankCommand::Classify { id, purpose, gateway, fee, remote } => {
            act(&remote, &id, "classify", &json!({"purpose": purpose, "gateway": gateway, "fee": fee}))
        }
        BankCommand::Ignore { id, remote } => act(&remote, &id, "ignore", &json!({})),
    }
}

fn act(remote: &Remote, id: &str, action: &str, body: &Value) -> anyhow::Result<()> {
    post(remote, &format!("/v1/bank-transfers/{}/{action}", segment(id)), body, TRANSFER)
}

pub(super) fn post(remote: &Remote, path: &str, body: &Value, fields: Fields) -> anyhow::Result<()> {
    with_client(remote, async |client: Client| {
        let result: Value = client.once()?.post(path, &[], body).await?;
        show(remote.format(), &result, |result| rows(std::slice::from_ref(result), fields))
    })
}

async fn import(client: Client, args: &StatementArgs) -> anyhow::Result<()> {
    let (map, dry_run) = (args.map.join(","), args.dry_run.to_string());
    let mut query = vec![
        ("map", map.as_str()),
        ("dry_run", dry_run.as_str()),
        ("currency", args.currency.as_deref().unwrap_or_default()),
    ];
    query.extend(args.save_map.then_some(("save_map", "true")));
    query.extend(args.account.as_deref().map(|name| ("account", name)));
    let result: Value = upload(&client, "/v1/bank-statements", &query, &args.file).await?;
    show(args.remote.format(), &result, |result| format_import(result, args.dry_run))
}

fn format_import(result: &Value, is_dry_run: bool) -> String {
    let field = |name: &str| result.get(name).cloned().unwrap_or_default();
    let columns: Vec<ImportColumnView> = serde_json::from_value(field("columns")).unwrap_or_default();
    let notes: Vec<String> = serde_json::from_value(field("notes")).unwrap_or_default();
    let transfers = elements(result, "transfers");
    let is_left_over = |one: &Value| one.get("state").is_some_and(|state| state == "unassigned");
    let is_explained = |one: &Value| one.get("purpose").is_some_and(|purpose| !purpose.is_null());
    let new = transfers.iter().filter(|one| !is_explained(one));
    let payments: Vec<Value> = new.flat_map(|one| elements(one, "payments")).cloned().collect();
    let explained: Vec<Value> = transfers.iter().filter(|one| is_explained(one)).cloned().collect();
    let left_over: Vec<Value> = transfers.iter().filter(|one| is_left_over(one)).cloned().collect();
    let mut text = if is_dry_run && !columns.is_empty() { format_columns(&columns) } else { String::new() };
    for (title, items, fields) in [
        ("Payments", payments, PAYMENT),
        ("Entered payments, direct debits and payouts", explained, TRANSFER),
        ("Unassigned transfers", left_over, UNASSIGNED),
    ] {
        if !items.is_empty() {
            text += &format!("{title}:\n{}\n", rows(&items, fields));
        }
    }
    if let Some(count) = field("unassigned_debits").as_u64().filter(|count| *count > 0) {
        text += &format!(
            "outgoing lines that wait for you: {count}; see `tandem payments unassigned --outgoing`\n"
        );
    }
    let [booked, unassigned, known, debits, pending] =
        ["booked", "unassigned", "known", "debits", "pending"].map(field);
    let verb = if is_dry_run { "dry run: would book" } else { "booked" };
    format!(
        "{text}{}{verb} {booked}; unassigned: {unassigned}; imported before: {known}; outgoing: {debits}; pending: \
         {pending}\n",
        format_notes(&notes)
    )
}
