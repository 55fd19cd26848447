//! `tandem history`.

use tandem_api::List;
use tandem_api::views::{InteractionDetailView, InteractionView};
use tandem_billing::cdr::variant_name;

use super::cdrs::parse_time;
use crate::cli::history::HistoryArgs;
use crate::client::{Client, segment};
use crate::output::{progress, show, table};

pub(super) async fn run(client: Client, args: &HistoryArgs) -> anyhow::Result<()> {
    let path = super::scoped(Some(&args.tenant), "interactions");
    if let Some(id) = &args.id {
        let call: InteractionDetailView = client.get(&format!("{path}/{}", segment(id)), &[]).await?;
        return show(args.remote.format(), &call, timeline);
    }
    let (since, until) =
        (parse_time(args.since.as_deref(), "--since")?, parse_time(args.until.as_deref(), "--until")?);
    let outcome = Some(args.outcome.join(",")).filter(|names| !names.is_empty());
    let given = [
        ("since", since.as_deref()),
        ("until", until.as_deref()),
        ("direction", args.direction.as_deref()),
        ("outcome", outcome.as_deref()),
        ("extension", args.extension.as_deref()),
        ("number", args.number.as_deref()),
        ("called_back", args.not_called_back.then_some("false")),
    ];
    let query: Vec<(&str, &str)> =
        given.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    let first: serde_json::Value = client.get(&path, &[query.as_slice(), &[("limit", "1")]].concat()).await?;
    if first.get("incomplete").is_some() {
        progress("warning: the node is still indexing older calls, so the list lacks them");
    }
    let calls: List<InteractionView> = client.list(&path, &query, args.limit.unwrap_or(usize::MAX)).await?;
    show(args.remote.format(), &calls, |calls| overview(&calls.items))
}

fn overview(calls: &[InteractionView]) -> String {
    let rows = calls.iter().cloned().map(|call| {
        let nobody = call.called_back.map(|_| "no".to_owned());
        let detail = call.outcome_detail.map(|detail| format!(" ({detail})")).unwrap_or_default();
        [
            call.started_at,
            call.direction,
            call.from,
            call.dialled,
            format!("{}{detail}", variant_name(call.outcome)),
            call.answered_by.or(call.mailbox).unwrap_or_default(),
            call.talk_s.to_string(),
            call.callback.map(|callback| format!("by {}", callback.by)).or(nobody).unwrap_or_default(),
            call.id,
        ]
    });
    table(["START", "DIRECTION", "FROM", "DIALLED", "OUTCOME", "BY", "TALK", "CALLED BACK", "ID"], rows)
}

fn timeline(detail: &InteractionDetailView) -> String {
    let rows = detail.timeline.iter().cloned().map(|entry| {
        [Some(entry.at), Some(entry.kind), entry.name, entry.party, entry.to, entry.result]
            .map(Option::unwrap_or_default)
    });
    let entries = table(["TIME", "KIND", "NAME", "PARTY", "TO", "RESULT"], rows);
    let notes = detail.call.notes.iter().map(|one| {
        [&one.at, &one.author, &one.outcome, &one.note]
            .map(|cell| crate::output::escape_controls(cell).to_string())
    });
    let notes = match detail.call.notes.is_empty() {
        true => String::new(),
        false => format!("\n{}", table(["NOTED", "BY", "OUTCOME", "NOTE"], notes)),
    };
    format!("{}\n{entries}{notes}", overview(std::slice::from_ref(&detail.call)))
}
