//! Imports bank statements.

use std::collections::BTreeSet;

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{Upload, execute};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Query;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::saved_mapping::ChosenMapping;
use tandem_api_core::views::ImportColumnView;
use tandem_api_core::views::commerce::bank::{BankImportView, BankTransferView};
use tandem_api_core::workers::blocking;
use tandem_billing::accounting::bank::{Accounts, Debits, Lookalikes, Plan};
use tandem_sheets::bank::{self, Period, Statement};
use tandem_state::commerce::Action;
use tandem_state::commerce::bank::{
    AccountChoice, BankAction, BankCredit, IMPORTED_MAX, KEPT_DAYS, StatementPart, importable_dates,
};
use tandem_state::commerce::legacy::predates_bank_books;
use tandem_state::config::check_name;
use tandem_state::{ClusterTime, Message, State, TenantId};
use utoipa::IntoParams;

use super::bank::{link_entered, owner_of, with_named_invoices};

/// The most transfers in the response to an import.
const SHOWN_MAX: usize = 1_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(import), Access::RESELLER, BodyLimit::File(bank::BYTES_MAX), ListKind::No);
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct StatementOptions {
    /// Report what the import would do, and book nothing.
    #[serde(default)]
    dry_run: bool,
    /// For a table: comma-separated mappings of a field to a column's header or number, such as `text=Memo,amount=4`.
    #[serde(default)]
    map: String,
    /// Remember `map` for later tables with the same header, or with an empty one forget it. A dry run saves nothing.
    #[serde(default)]
    save_map: bool,
    /// The currency of a table that states none. If omitted, it is that of `account`, or else the one that all of the
    /// caller's customers have.
    #[serde(default)]
    #[param(example = "GBP")]
    currency: String,
    /// The name of the statement's bank account. A new name opens an account. If omitted, the file's account number
    /// decides, or else the only account in its currency.
    #[serde(default)]
    #[param(example = "main")]
    account: String,
}

/// Import a bank statement
///
/// Reads CAMT.053, OFX, MT940, a ZIP archive of such files, or a CSV or XLSX file as banks export it. Each line enters
/// its account's books on the bank's date. An incoming transfer becomes a payment if its text names unpaid invoices,
/// its amount is theirs, and no other fact is against it. One that staff have entered counts once. The others are kept
/// as `unassigned`. Lines of earlier imports are skipped, so files may overlap, and an interrupted import can be
/// repeated. A reseller imports for its own customers.
#[utoipa::path(post, path = "/v1/bank-statements", tag = "money", params(StatementOptions),
    request_body(content = String, content_type = "text/csv"), responses((status = 200, body = BankImportView)))]
pub(crate) async fn import(
    api: Shared,
    Query(options): Query<StatementOptions>,
    Upload { session, bytes, .. }: Upload,
) -> Result<JsonResponse<BankImportView>, Problem> {
    let StatementOptions { dry_run, map, save_map, currency, account } = options;
    let (state, owner, now) = (api.consistent_view().await?, owner_of(&session), api.cluster.now());
    let (mut position, invoices) = (state.position, api.cluster.invoices());
    let read = move || {
        let currency = if currency.is_empty() { only_currency(&state, owner, &account) } else { currency };
        let source = bank::layout_name(&bytes).map(|name| format!("bank {name}"));
        let chosen = ChosenMapping::of(&state, (owner, source), &map, save_map)?;
        let mut statement =
            bank::read(&bytes, &chosen.mapping, &currency).map_err(|error| chosen.explain(error))?;
        statement.report.notes.extend(chosen.note);
        let state = with_named_invoices(&invoices, &state, statement.credits.iter())?;
        let accounts = accounts_of(&state, (owner, &account), &statement)?;
        Ok::<_, Problem>((Import { state: &state, owner, accounts, now }.plan(statement), chosen.saving))
    };
    let ((mut view, actions), saving) = blocking(read).await??;
    if dry_run {
        return Ok(JsonResponse::ok(position, view));
    }
    if let Some(command) = saving {
        position = execute(&api, &session, None, command).await?.position;
    }
    let named = BTreeSet::from_iter(actions.iter().filter_map(|action| match action {
        BankAction::Statement(part) => Some(part.account.name.clone()),
        _ => None,
    }));
    // The commands take no idempotency key: a repetition is planned again, and has only what is still missing.
    for action in actions {
        position = execute(&api, &session, None, Action::Bank(owner, action).into()).await?.position;
    }
    let state = link_entered(&api, &session, (owner, None)).await?;
    for (_, books) in
        state.commerce.bank_books_of(owner).filter(|(_, one)| named.contains(&one.account().name))
    {
        let name = &books.account().name;
        view.notes.extend(
            books.difference_text().map(|text| format!("account {name} {text}; a statement may be missing")),
        );
    }
    Ok(JsonResponse::ok(position.max(state.position), view))
}

/// The currency of the named bank account, or the one that all of a seller's customers have; empty if they have several.
fn only_currency(state: &State, owner: TenantId, account: &str) -> String {
    let named = state.commerce.bank_accounts(state, owner).into_iter().filter(|one| one.name == account);
    let mut all = BTreeSet::from_iter(named.map(|one| one.currency));
    if all.is_empty() {
        let own = state
            .billing
            .accounts()
            .keys()
            .filter(|id| state.reseller(**id).unwrap_or(TenantId::PROVIDER) == owner);
        all.extend(own.map(|id| state.billing.account_currency(&state.common, *id).to_owned()));
    }
    all.first().filter(|_| all.len() == 1).cloned().unwrap_or_default()
}

fn accounts_of(
    state: &State,
    (owner, name): (TenantId, &str),
    statement: &Statement,
) -> Result<Accounts, Problem> {
    let lines = statement.credits.iter().chain(&statement.reversals).chain(&statement.outgoing);
    let periods = statement.periods.iter().map(|one| (one.account.as_str(), one.currency.as_str()));
    let stated =
        BTreeSet::from_iter(lines.map(|one| (one.account.as_str(), one.currency.as_str())).chain(periods));
    let refuse = |why: String| Problem::bad_parameter("account", why);
    if name.is_empty() {
        let accounts = Accounts::of(state, owner, stated.into_iter());
        return accounts.check_choice(state, owner).map_err(refuse).map(|()| accounts);
    }
    check_name("account", name).map_err(|error| refuse(format!("account {}", error.why)))?;
    Accounts::named(state, (owner, name), stated.into_iter()).map_err(refuse)
}

struct Import<'a> {
    state: &'a State,
    owner: TenantId,
    accounts: Accounts,
    now: ClusterTime,
}

impl Import<'_> {
    /// The response, and the commands that store the statement.
    fn plan(&self, statement: Statement) -> (BankImportView, Vec<BankAction>) {
        let Statement {
            credits,
            debits,
            mut reversals,
            mut outgoing,
            pending,
            report,
            periods,
            unread_debits,
            ..
        } = statement;
        let ((first, last), mut notes) = (importable_dates(self.now), Message::texts(&report.notes));
        let is_importable = |one: &BankCredit| (&first..=&last).contains(&&one.date);
        let (credits, outside): (Vec<BankCredit>, Vec<BankCredit>) =
            credits.into_iter().partition(is_importable);
        [&mut reversals, &mut outgoing].into_iter().for_each(|lines| lines.retain(is_importable));
        if let Some(example) = outside.first() {
            notes.push(format!(
                "transfers that are older than {KEPT_DAYS} days or in the future are left out: {}, such as one of {}",
                outside.len(),
                example.date
            ));
        }
        let plan = Plan::of(
            self.state,
            (self.owner, &self.accounts),
            credits,
            Debits { reversals, others: outgoing },
        );
        notes.extend(self.notes(&plan, unread_debits));
        let columns = report.columns.into_iter().map(ImportColumnView::of).collect();
        let view = BankImportView { debits, pending, columns, notes, ..self.view(&plan) };
        (view, self.actions(plan, &periods))
    }

    fn notes(&self, plan: &Plan<'_>, unread_debits: usize) -> Vec<String> {
        let undone = plan.undone.iter().take(SHOWN_MAX).map(|(debit, (date, number), is_booked)| {
            let (kind, advice) =
                if *is_booked { ("booked", "refund its payments") } else { ("unassigned", "ignore it") };
            format!(
                "the debit of {} {} on {} takes back the {kind} transfer {date}-{number}; {advice}",
                debit.amount, debit.currency, debit.date
            )
        });
        let mut notes = Vec::from_iter(undone);
        if predates_bank_books(self.state) {
            return notes;
        }
        notes.extend(self.accounts.iter().filter(|(_, is_certain)| !is_certain).map(|(account, _)| {
            let name = &account.name;
            format!("the file names no account, and you have several in {}: new lines go to account {name}; name the account to avoid that", account.currency)
        }));
        notes.extend((unread_debits > 0).then(|| {
            format!(
                "outgoing lines that cannot be read are missing from the account's books: {unread_debits}"
            )
        }));
        notes
    }

    fn view(&self, plan: &Plan<'_>) -> BankImportView {
        let (state, mut lookalikes) = (self.state, Lookalikes::default());
        let (mut left_over, mut matched, mut explained) = (Vec::new(), Vec::new(), Vec::new());
        for (new, unmatched) in &plan.new {
            let (key, credit) = (new.key(self.owner), &new.credit);
            let similar = lookalikes.earlier(state, self.owner, new.number, credit);
            let (list, view) = match (unmatched, &new.purpose) {
                (Some(why), _) => {
                    (&mut left_over, BankTransferView::unassigned(state, (&key, credit), Err(*why), similar))
                }
                (None, Some(purpose)) => {
                    (&mut explained, BankTransferView::explained(state, (&key, credit), purpose))
                }
                (None, None) => (&mut matched, BankTransferView::matched(state, (&key, credit), &new.parts)),
            };
            list.push(view.in_account(self.account_of(credit).map(|account| account.name.as_str())));
        }
        BankImportView {
            booked: matched.len(),
            unassigned: left_over.len(),
            explained: explained.len(),
            unassigned_debits: plan.outgoing.iter().filter(|one| one.purpose.is_none()).count(),
            known: plan.known,
            transfers: left_over.into_iter().chain(matched).chain(explained).take(SHOWN_MAX).collect(),
            ..BankImportView::default()
        }
    }

    fn account_of(&self, line: &BankCredit) -> Option<&AccountChoice> {
        self.accounts.of_line(line).filter(|_| !predates_bank_books(self.state)).map(|(account, _)| account)
    }

    fn actions(&self, plan: Plan<'_>, periods: &[Period]) -> Vec<BankAction> {
        let new = Vec::from_iter(plan.new.into_iter().map(|(transfer, _)| transfer).chain(plan.outgoing));
        if predates_bank_books(self.state) {
            return new.chunks(IMPORTED_MAX).map(|batch| BankAction::Import(batch.to_vec())).collect();
        }
        let mut parts = Parts::default();
        for (line, key) in plan.unbooked {
            parts.add(self.account_of(&line), |part| part.unbooked.push(key));
        }
        // A day's lines must keep the order of their numbers.
        for line in new {
            parts.add(self.account_of(&line.credit), |part| part.lines.push(line));
        }
        let (first, last) = importable_dates(self.now);
        for period in periods {
            let account =
                self.accounts.get(&period.account, &period.currency).filter(|(_, is_certain)| *is_certain);
            let closing = period.closing.as_ref().filter(|one| (&first..=&last).contains(&&one.date));
            let closing = closing.filter(|one| !plan.incomplete.contains(&one.date));
            if let Some(((account, _), closing)) = account.zip(closing) {
                let balance = closing.date.parse().ok().map(|day| (day, Some(closing.amount)));
                parts.add(Some(account), |part| part.balances.extend(balance));
            }
        }
        let marks =
            plan.undone.into_iter().map(|(_, (date, number), _)| BankAction::MarkReversed(date, number));
        parts.0.into_iter().map(|part| BankAction::Statement(Box::new(part))).chain(marks).collect()
    }
}

/// Packs a statement into commands.
#[derive(Default)]
struct Parts(Vec<StatementPart>);

impl Parts {
    /// Lets `fill` add an account's next line or balance to a part with room for it.
    fn add(&mut self, account: Option<&AccountChoice>, fill: impl FnOnce(&mut StatementPart)) {
        let account = account.cloned().unwrap_or_default();
        let has_room = |last: &mut StatementPart| {
            last.account == account
                && last.lines.len() + last.unbooked.len() + last.balances.len() < IMPORTED_MAX
        };
        let last = self.0.pop_if(has_room);
        let mut part = last.unwrap_or(StatementPart { account, ..StatementPart::default() });
        fill(&mut part);
        self.0.push(part);
    }
}
