//! `tandem rates` and `tandem explain`.

use tandem_api::List;
use tandem_api::views::{ExplanationView, LaterVersionView, RateImportView, RateVersionView};
use tandem_state::billing::money::{Increments, Money};
use tandem_state::config::Rate;

use super::table_import::{format_columns, format_ignored, format_notes, upload};
use crate::cli::{Format, ImportArgs};
use crate::client::{Client, segment};
use crate::failure::refused;
use crate::output::{print, show, table};

/// Formats a rate: `0.02`, or with increments and a connect fee, `0.02 60/1 +0.05`.
fn format_rate(rate: Option<Rate>) -> String {
    let Some(rate) = rate else { return "-".to_owned() };
    let conditions = rate.conditions();
    let mut text = if rate.barred { "barred".to_owned() } else { rate.per_minute.to_string() };
    if !conditions.is_empty() {
        text += &format!(" ({conditions})");
    }
    if rate.increments != Increments::default() {
        text += &format!(" {}", rate.increments);
    }
    if rate.connect > Money(0) {
        text += &format!(" +{}", rate.connect);
    }
    if rate.minimum > Money(0) {
        text += &format!(" at least {}", rate.minimum);
    }
    rate.off_peak.map_or(text.clone(), |off_peak| format!("{text}, off peak {off_peak}"))
}

/// The maximum number of changes in the table.
const CHANGES_SHOWN_MAX: usize = 20;

fn path(deck: &str) -> String {
    format!("/v1/rate-decks/{}/versions", segment(deck))
}

pub(super) async fn import(client: Client, args: &ImportArgs) -> anyhow::Result<()> {
    let (map, dry_run) = (args.map.join(","), args.dry_run.to_string());
    let mut query = vec![("map", map.as_str()), ("dry_run", dry_run.as_str())];
    query.extend(args.since.as_deref().map(|since| ("since", since)));
    query.extend(args.save_map.then_some(("save_map", "true")));
    let view: RateImportView = upload(&client, &path(&args.deck), &query, &args.file).await?;
    show(args.remote.format(), &view, |view| {
        let columns = if args.dry_run { format_columns(&view.columns) } else { String::new() };
        let (changes, ignored, notes) =
            (format_changes(view), format_ignored(&view.columns), format_notes(&view.notes));
        let impact = super::impact::text(view.impact.as_ref());
        format!("{columns}{changes}{ignored}{notes}{impact}{}", format_summary(view, args.dry_run))
    })
}

fn format_changes(view: &RateImportView) -> String {
    let rows = view.changes.iter().take(CHANGES_SHOWN_MAX).cloned();
    let rows = rows.map(|one| [one.prefix, format_rate(one.before), format_rate(one.after)]);
    let more = (view.new + view.ending + view.dearer + view.cheaper).saturating_sub(CHANGES_SHOWN_MAX);
    let more = if more > 0 { format!("and {more} more\n") } else { String::new() };
    table(["PREFIX", "BEFORE", "AFTER"], rows) + &more
}

/// One line for each version.
fn format_summary(view: &RateImportView, dry_run: bool) -> String {
    let RateImportView { rows, new, ending, dearer, cheaper, since, .. } = view;
    let done = if dry_run { "would apply" } else { "apply" };
    let later = |LaterVersionView { since, rows, changed }: &LaterVersionView| {
        format!("{rows} prefixes {done} from {since} on: {changed} changed\n")
    };
    let later: String = view.later.iter().map(later).collect();
    format!(
        "{rows} prefixes {done} from {since} on: {new} new, {ending} ending, {dearer} dearer, \
         {cheaper} cheaper\n{later}"
    )
}

pub(super) async fn versions(client: Client, deck: String, format: Format) -> anyhow::Result<()> {
    let versions: List<RateVersionView> = client.get(&path(&deck), &[]).await?;
    show(format, &versions, |versions| {
        let row = |one: RateVersionView| [one.id, one.since, one.rows.to_string(), one.state];
        match versions.items.is_empty() {
            true => "no imported versions: the rates in the configuration apply\n".to_owned(),
            false => {
                table(["VERSION", "SINCE", "PREFIXES", "STATE"], versions.items.iter().cloned().map(row))
            }
        }
    })
}

/// Withdraws a version, by default the one in force.
pub(super) async fn rollback(
    client: Client,
    deck: String,
    version: Option<String>,
    force: bool,
) -> anyhow::Result<()> {
    let versions: List<RateVersionView> = client.get(&path(&deck), &[]).await?;
    let in_force = || versions.items.iter().find(|one| one.state == "in_force").map(|one| one.id.clone());
    let none =
        || refused(format!("rate deck {deck} has no imported version in force"), "tandem rates versions");
    let version = version.or_else(in_force).ok_or_else(none)?;
    let mut begun = versions.items.iter().filter(|one| one.state != "coming");
    let is_only = begun.next().is_some_and(|one| one.id == version) && begun.next().is_none();
    if is_only && !force && !has_configured_rates(&client, &deck).await? {
        let message =
            format!("version {version} has the only rates of {deck}: without it, no call has a price there");
        return Err(refused(message, "import the right rates, or withdraw the version with --force"));
    }
    let query = if force { "?force=true" } else { "" };
    client.delete(&format!("{}/{version}{query}", path(&deck))).await?;
    print(&format!("version {version} of {deck} is withdrawn\n"))
}

async fn has_configured_rates(client: &Client, deck: &str) -> anyhow::Result<bool> {
    let deck: serde_json::Value = client.get(&format!("/v1/rate-decks/{}", segment(deck)), &[]).await?;
    Ok(deck.pointer("/rates/0").is_some() || deck.get("markup").is_some_and(|markup| !markup.is_null()))
}

pub(super) async fn explain(
    client: Client,
    tenant: &str,
    from: &str,
    to: &str,
    format: Format,
) -> anyhow::Result<()> {
    let path = format!("/v1/tenants/{}/explain", segment(tenant));
    let explained: ExplanationView = client.get(&path, &[("from", from), ("to", to)]).await?;
    show(format, &explained, |explained| {
        let steps = explained.steps.iter().cloned().map(|one| [one.step, one.found]);
        let decision = &explained.decision;
        let end = match (&decision.target, &decision.cause, decision.sip) {
            (Some(target), ..) => format!("goes to {} {target}", decision.outcome),
            (None, Some(cause), Some(sip)) => format!("refused: {cause} (SIP {sip})"),
            _ => decision.outcome.clone(),
        };
        format!("{}{end}\n", table(["STEP", "FOUND"], steps))
    })
}
