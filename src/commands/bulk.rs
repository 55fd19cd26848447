//! `tandem customer change`, `changes` and `undo-change`.

use serde_json::{Value, json};
use tandem_api::views::commerce::bulk::{ChangedCustomerView, CustomerChangeBody, CustomerChangeView};
use tandem_api::views::variant_name;
use tandem_state::commerce::bulk::CustomerTerms;

use super::commerce::{Fields, list};
use super::{impact, with_client};
use crate::cli::bulk::{BulkCommand, CustomerChangeArgs};
use crate::output::{escape_controls, show, table};

const PATH: &str = "/v1/customer-changes";
const SUMMARY: Fields = &["id", "created", "reseller", "state", "start", "customer_count", "failed_count"];

pub(super) fn run(command: BulkCommand) -> anyhow::Result<()> {
    match command {
        BulkCommand::Change(args) => with_client(&args.remote, async |client| {
            let view: CustomerChangeView = client.once()?.post(PATH, &[], &body(&args)).await?;
            show(args.remote.format(), &view, describe)
        }),
        BulkCommand::Changes { id: None, remote } => list(&remote, PATH, &[], usize::MAX, SUMMARY),
        BulkCommand::Changes { id: Some(id), remote } => with_client(&remote, async |client| {
            let view: CustomerChangeView = client.get(&format!("{PATH}/{id}"), &[]).await?;
            show(remote.format(), &view, describe)
        }),
        BulkCommand::UndoChange { id, remote } => with_client(&remote, async |client| {
            let view: CustomerChangeView =
                client.once()?.post(&format!("{PATH}/{id}/undo"), &[], &json!({})).await?;
            show(remote.format(), &view, describe)
        }),
    }
}

fn body(args: &CustomerChangeArgs) -> CustomerChangeBody {
    let replaces = (args.keep_plans || !args.replaces.is_empty()).then(|| args.replaces.clone());
    let set = CustomerTerms {
        plans: (replaces.is_some() || !args.plan.is_empty()).then(|| args.plan.clone()),
        rate_deck: args.rate_deck.clone(),
        limits: args.limit.iter().copied().collect(),
        credit_limit: args.credit_limit,
        spend_limits: args.spend_limit.iter().copied().collect(),
    };
    CustomerChangeBody {
        tenants: args.tenants.clone(),
        set,
        replaces,
        start: args.start,
        notify: Some(!args.no_notice),
        message: args.message.clone(),
        dry_run: args.dry_run,
    }
}

/// Such as `plans=[office] limits={calls:30}`.
fn settings(terms: &CustomerTerms) -> String {
    let Value::Object(fields) = json!(terms) else { return String::new() };
    Vec::from_iter(fields.iter().map(|(name, value)| format!("{name}={value}").replace('"', ""))).join(" ")
}

fn row(one: &ChangedCustomerView) -> [String; 6] {
    let fees = one.monthly_before.as_ref().zip(one.monthly_after.as_ref());
    [
        one.tenant.clone(),
        variant_name(one.state),
        settings(&one.before),
        settings(&one.after),
        fees.map(|(before, after)| format!("{} {before} -> {after}", one.currency)).unwrap_or_default(),
        one.notice_to.clone().unwrap_or_default(),
    ]
}

fn describe(view: &CustomerChangeView) -> String {
    let rows = table(
        ["TENANT", "STATE", "BEFORE", "AFTER", "MONTHLY FEES", "NOTICE TO"],
        view.customers.iter().map(row),
    );
    let problems = view.customers.iter().filter_map(|one| one.problem.as_deref());
    let problems: String = problems.map(|problem| escape_controls(problem) + "\n").collect();
    let impact: String = view.impact.iter().flat_map(impact::lines).map(|line| line + "\n").collect();
    let start = view.start.as_ref().map_or_else(|| "at once".to_owned(), |day| format!("from {day}"));
    let summary = match &view.id {
        Some(id) => format!("change {id} is {}; customers", variant_name(view.state)),
        None => "dry run: customers that would change".to_owned(),
    };
    format!("{rows}{problems}{impact}{summary}: {}, {start}\n", view.customer_count)
}
