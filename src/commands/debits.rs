//! `tandem debits`.

use serde_json::{Value, json};

use super::accounting::post;
use super::commerce::{Fields, elements, list, rows};
use super::{scoped, with_client};
use crate::cli::commerce::OneRecord;
use crate::cli::debits::{CollectArgs, DebitsCommand, MandateArgs, OneCollection};
use crate::client::Client;
use crate::output::{print, show};

const COLLECTIONS: &str = "/v1/debit-collections";
const MANDATE: Fields = &["tenant", "scheme", "reference", "holder", "last4", "signed", "usable"];
const COLLECTION: Fields = &["id", "issuer", "date", "state", "debits", "returned", "total"];
const PAYMENT: Fields = &["id", "tenant", "state", "amount", "disputed", "invoice", "failure"];

pub(super) fn run(command: DebitsCommand) -> anyhow::Result<()> {
    match command {
        DebitsCommand::Mandates(remote) => list(&remote, "/v1/mandates", &[], usize::MAX, MANDATE),
        DebitsCommand::Link(of) => {
            let path = scoped(Some(&of.tenant), "mandate-setups");
            post(&of.remote, &path, &json!({}), &["id", "state", "checkout_url"])
        }
        DebitsCommand::EnterMandate(args) => {
            with_client(&args.of.remote, |client| enter_mandate(client, &args))
        }
        DebitsCommand::EndMandate(of) => with_client(&of.remote, async |client| {
            client.delete(&scoped(Some(&of.tenant), "mandate")).await?;
            print(&format!("ended the mandate of {}\n", of.tenant))
        }),
        DebitsCommand::Collect(args) if args.dry_run => {
            with_client(&args.remote, |client| preview(client, &args))
        }
        DebitsCommand::Collect(CollectArgs { issuer, date, retry, remote, .. }) => {
            post(&remote, COLLECTIONS, &json!({"issuer": issuer, "date": date, "retry": retry}), COLLECTION)
        }
        DebitsCommand::Collections(remote) => list(&remote, COLLECTIONS, &[], usize::MAX, COLLECTION),
        DebitsCommand::File(OneCollection { id, remote }) => with_client(&remote, async |client| {
            client.read_file(&format!("{COLLECTIONS}/{id}/file"), &mut std::io::stdout()).await
        }),
        DebitsCommand::Confirm(one) => act_on_collection(&one, "confirm"),
        DebitsCommand::Cancel(one) => act_on_collection(&one, "cancel"),
        DebitsCommand::Return { payment, reason } => {
            act_on_debit(&payment, "return", &json!({"reason": reason}))
        }
        DebitsCommand::UndoReturn(payment) => act_on_debit(&payment, "undo-return", &json!({})),
    }
}

fn act_on_collection(OneCollection { id, remote }: &OneCollection, action: &str) -> anyhow::Result<()> {
    post(remote, &format!("{COLLECTIONS}/{id}/{action}"), &json!({}), COLLECTION)
}

fn act_on_debit(OneRecord { of, id }: &OneRecord, action: &str, body: &Value) -> anyhow::Result<()> {
    post(&of.remote, &scoped(Some(&of.tenant), &format!("payments/{id}/{action}")), body, PAYMENT)
}

async fn enter_mandate(client: Client, args: &MandateArgs) -> anyhow::Result<()> {
    let MandateArgs { of, reference, holder, iban, bic, signed } = args;
    let body = json!({"reference": reference, "holder": holder, "iban": iban, "bic": bic, "signed": signed});
    let mandate: Value = client.put(&scoped(Some(&of.tenant), "mandate"), &body).await?;
    show(of.remote.format(), &mandate, |mandate| rows(std::slice::from_ref(mandate), MANDATE))
}

async fn preview(client: Client, args: &CollectArgs) -> anyhow::Result<()> {
    let query = [("issuer", args.issuer.as_deref()), ("date", args.date.as_deref())];
    let query = query.into_iter().chain([("retry", args.retry.then_some("true"))]);
    let query = Vec::from_iter(query.filter_map(|(name, value)| Some((name, value?))));
    let plan: Value = client.get("/v1/debit-collection-preview", &query).await?;
    show(args.remote.format(), &plan, |plan| {
        let debits = rows(elements(plan, "debits"), &["tenant", "invoice", "amount"]);
        let sums = rows(std::slice::from_ref(plan), &["issuer", "date", "total", "remaining", "unreachable"]);
        format!("{debits}\n{sums}")
    })
}
