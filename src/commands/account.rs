//! `tandem balance`, `tandem account` and `tandem blocks`.

use serde_json::{Value, json};
use tandem_api::List;
use tandem_api::views::{
    AccountView, BalanceView, FraudBlockView, LedgerEntryView, NewLedgerEntryView, RerateAccountView,
    RerateView, RerateViewItem,
};

use crate::cli::{EntryArgs, Format};
use crate::client::{Client, segment};
use crate::output::{escape_controls, print, show, table};

pub(super) async fn balance(client: Client, tenant: Option<String>, format: Format) -> anyhow::Result<()> {
    let Some(tenant) = tenant else { return balances(client, format).await };
    let path = format!("/v1/tenants/{}/account", segment(&tenant));
    let account: AccountView = client.get(&path, &[]).await?;
    show(format, &account, |account| {
        let account = account.clone();
        let heads =
            ["BALANCE", "RESERVED", "CREDIT LIMIT", "CURRENCY", "RATE DECK", "SPENT TODAY", "THIS MONTH"];
        let row = [
            account.balance,
            account.reserved,
            account.credit_limit,
            account.currency,
            account.rate_deck,
            account.spent_today,
            account.spent_this_month,
        ];
        table(heads, [row].into_iter())
    })
}

async fn balances(client: Client, format: Format) -> anyhow::Result<()> {
    let accounts: List<BalanceView> = client.list("/v1/accounts", &[], usize::MAX).await?;
    show(format, &accounts, |accounts| {
        let row = |BalanceView { tenant, account }: BalanceView| {
            [tenant, account.balance, account.reserved, account.currency, account.spent_today]
        };
        let heads = ["TENANT", "BALANCE", "RESERVED", "CURRENCY", "SPENT TODAY"];
        table(heads, accounts.items.iter().cloned().map(row))
    })
}

/// Re-rates a tenant's calls.
pub(super) async fn rerate(client: Client, tenant: &str, body: &Value, format: Format) -> anyhow::Result<()> {
    let path = format!("/v1/tenants/{}/rerate", segment(tenant));
    let done: RerateView = client.post(&path, &[], body).await?;
    show(format, &done, |done| {
        let row = |one: RerateViewItem| [one.cdr, one.tenant, one.before, one.after];
        let rows = done.changes.iter().cloned().map(row);
        let is_dry = body.get("dry_run") == Some(&Value::Bool(true));
        let verb = if is_dry { "would have" } else { "have" };
        let accounts: String = done.accounts.iter().map(format_rerated).collect();
        let notes = [
            (done.unpriced, "calls stay as they are, because their rate or its version is not known"),
            (
                done.reduced,
                "credits are reduced, because a credit note or a write-off has cancelled their invoice",
            ),
        ];
        let notes: String = notes
            .iter()
            .filter(|(count, _)| *count > 0)
            .map(|(count, text)| format!("note: {count} {text}\n"))
            .collect();
        let sum = format!("{} of {} calls {verb} a new price\n{accounts}{notes}", done.changed, done.calls);
        if done.changes.is_empty() { sum } else { table(["CDR", "PAID BY", "BEFORE", "AFTER"], rows) + &sum }
    })
}

/// One account's sum, and a warning if it takes the balance beyond the credit limit.
fn format_rerated(account: &RerateAccountView) -> String {
    let RerateAccountView { tenant, currency, difference, balance, over_credit_limit } = account;
    let sum = match difference.strip_prefix('-') {
        Some(more) => format!("{tenant} pays {currency} {more}\n"),
        None => format!("{tenant} gets back {currency} {difference}\n"),
    };
    match over_credit_limit {
        true => {
            format!("{sum}warning: the balance of {tenant} falls to {balance}, beyond its credit limit\n")
        }
        false => sum,
    }
}

/// Adds an entry of this kind to a tenant's ledger.
pub(super) async fn add_entry(client: Client, kind: &str, args: &EntryArgs) -> anyhow::Result<()> {
    let body = json!({"kind": kind, "amount": args.amount, "reason": args.reason, "cdr": args.cdr});
    post(client, &args.tenant, ("ledger", "booked the entry"), &body, args.remote.format()).await
}

/// Sends a request that adds one ledger entry to a `list` of the tenant. `done` says what that has done.
pub(super) async fn post(
    client: Client,
    tenant: &str,
    (list, done): (&str, &str),
    body: &Value,
    format: Format,
) -> anyhow::Result<()> {
    let path = format!("/v1/tenants/{}/{list}", segment(tenant));
    let entered: NewLedgerEntryView = client.once()?.post(&path, &[], body).await?;
    show(format, &entered, |entered| {
        format!("{done}\nthe balance of {tenant} is {} (ledger entry {})\n", entered.balance, entered.id)
    })
}

pub(super) async fn ledger(
    client: Client,
    tenant: String,
    last: usize,
    format: Format,
) -> anyhow::Result<()> {
    let path = format!("/v1/tenants/{}/ledger", segment(&tenant));
    let entries: List<LedgerEntryView> = client.list(&path, &[], last).await?;
    show(format, &entries, |entries| {
        let row = |entry: LedgerEntryView| {
            let about = if entry.reason.is_empty() { entry.cdr.unwrap_or_default() } else { entry.reason };
            [entry.id, entry.time, entry.kind, entry.amount, entry.balance, entry.author, about]
        };
        let heads = ["ENTRY", "TIME", "KIND", "AMOUNT", "BALANCE", "AUTHOR", "REASON"];
        table(heads, entries.items.iter().cloned().map(row))
    })
}

pub(super) async fn blocks(client: Client, tenant: Option<String>, format: Format) -> anyhow::Result<()> {
    let path = super::scoped(tenant.as_deref(), "blocks");
    let blocks: List<FraudBlockView> = client.list(&path, &[], usize::MAX).await?;
    show(format, &blocks, |blocks| {
        let rows = blocks.items.iter().cloned();
        match blocks.items.is_empty() {
            true => "no extension is blocked\n".to_owned(),
            false => table(
                ["TENANT", "EXTENSION", "WHY", "SINCE", "FORWARDS TO"],
                rows.map(|one| [one.tenant, one.extension, one.why, one.since, one.forwards.join(" ")]),
            ),
        }
    })
}

pub(super) async fn lift_block(client: Client, tenant: String, extension: String) -> anyhow::Result<()> {
    let path = super::scoped(Some(&tenant), "blocks");
    let blocks: List<FraudBlockView> = client.list(&path, &[], usize::MAX).await?;
    client.delete(&format!("{path}/{}", segment(&extension))).await?;
    print(&format!("{extension} of {tenant} can make outbound calls again\n"))?;
    let lifted = blocks.items.iter().filter(|block| block.extension == extension);
    lifted.flat_map(|block| &block.forwards).try_for_each(|to| {
        print(&format!(
            "it forwards calls to {}: ask its user whether an attacker set this up\n",
            escape_controls(to)
        ))
    })
}
