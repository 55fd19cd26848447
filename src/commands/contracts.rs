//! `tandem customer give-notice`, `withdraw-notice` and `statement`.

use serde_json::json;
use tandem_api::views::billing::account_statement::AccountStatementView;
use tandem_api::views::commerce::termination::{NoticeBody, TerminationView};

use super::invoices::save;
use super::{scoped, with_client};
use crate::cli::ContractCommand;
use crate::output::{show, table};

pub(super) fn run(command: ContractCommand) -> anyhow::Result<()> {
    match command {
        ContractCommand::GiveNotice { of, last_day, charge, reason, dry_run } => {
            with_client(&of.remote, async |client| {
                let (path, day) =
                    (scoped(Some(&of.tenant), "termination"), last_day.map(|day| day.to_string()));
                let view: TerminationView = match dry_run {
                    true => {
                        client
                            .get(&path, &Vec::from_iter(day.as_deref().map(|day| ("last_day", day))))
                            .await?
                    }
                    false => {
                        client.once()?.post(&path, &[], &NoticeBody { last_day, charge, reason }).await?
                    }
                };
                show(of.remote.format(), &view, |view| {
                    if dry_run { quote(view) + &notice(view) } else { notice(view) }
                })
            })
        }
        ContractCommand::WithdrawNotice(of) => with_client(&of.remote, async |client| {
            let path = scoped(Some(&of.tenant), "termination/withdraw");
            let view: TerminationView = client.once()?.post(&path, &[], &json!({})).await?;
            show(of.remote.format(), &view, notice)
        }),
        ContractCommand::Statement { of, first_day, last_day, pdf } => {
            with_client(&of.remote, async |client| {
                let days = [("first_day", first_day), ("last_day", last_day)].into_iter();
                let days = Vec::from_iter(days.filter_map(|(name, day)| Some((name, day?.to_string()))));
                let query = Vec::from_iter(days.iter().map(|(name, day)| (*name, day.as_str())));
                let path = scoped(Some(&of.tenant), "statement");
                let Some(file) = pdf else {
                    return show(of.remote.format(), &client.get(&path, &query).await?, statement);
                };
                let query = Vec::from_iter(query.iter().map(|(name, day)| format!("{name}={day}"))).join("&");
                save(&client, format!("{path}/pdf?{query}").trim_end_matches('?'), "the statement", &file)
                    .await
            })
        }
    }
}

fn quote(
    TerminationView { last_day, charge, charge_with_tax, currency, free_day, .. }: &TerminationView,
) -> String {
    format!(
        "ending on {last_day} costs {currency} {charge}, or {charge_with_tax} with tax\n\
         ending on {free_day} or later costs nothing\n"
    )
}

fn notice(view: &TerminationView) -> String {
    match &view.notice {
        Some(one) => format!(
            "the service ends on {}, with a charge of {} {}\n",
            one.last_day, view.currency, one.charge
        ),
        None => "no notice is in force\n".to_owned(),
    }
}

fn statement(view: &AccountStatementView) -> String {
    let first =
        [view.first_day.clone(), "Balance brought forward".to_owned(), String::new(), view.opening.clone()];
    let rows = view.rows.iter().cloned().map(|row| [row.date, row.description, row.amount, row.balance]);
    let rows = table(["DATE", "DESCRIPTION", "AMOUNT", "OWED"], std::iter::once(first).chain(rows));
    let AccountStatementView { last_day, currency, closing, overdue, .. } = view;
    format!("{rows}owed on {last_day}: {currency} {closing}; overdue today: {overdue}\n")
}
