//! The balances of the bank accounts, in the books and on the statements.

use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_state::billing::Day;
use tandem_state::billing::money::Money;
use tandem_state::commerce::Action;
use tandem_state::commerce::bank::{AccountBooks, AccountChoice, BankAction, StatementPart};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use super::bank::owner_of;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_balances), Access::RESELLER, BodyLimit::None, ListKind::Whole);
    table.route(handler!(state_balance), Access::RESELLER, BodyLimit::JSON, ListKind::No);
}

/// A bank account's balance in the books, beside that of its statement.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct BankBalanceView {
    /// Account. Its name in the journal. Example: `"main"`.
    account: String,
    /// Account number. Example: `"GB33BUKB20201555555555"`.
    number: Option<String>,
    /// Currency. The ISO 4217 code of the amounts. Example: `"GBP"`.
    currency: String,
    /// Balance. The opening balance and all imported lines. Example: `"1520.00"`.
    balance: String,
    /// Suspense. The sum of the lines that wait for staff. Example: `"120.00"`.
    suspense: String,
    /// Last day. The last date of which a statement has a line or a balance. Example: `"2026-01-31"`.
    last_day: Option<String>,
    /// Statement's date. The day of the latest stated balance. Example: `"2026-01-31"`.
    statement_date: Option<String>,
    /// Statement's balance. The balance at the end of that day. Example: `"1520.00"`.
    statement_balance: Option<String>,
    /// Difference. The amount that the books lack on that day. Null if they agree. Example: `"-45.00"`.
    difference: Option<String>,
    /// Different since. The first of the stated balances that have differed ever since. Example: `"2026-01-31"`.
    differs_since: Option<String>,
}

impl BankBalanceView {
    fn of(state: &State, owner: TenantId, account: AccountChoice) -> BankBalanceView {
        let unused = AccountBooks::default();
        let books = state.commerce.account_books(owner, account.id).unwrap_or(&unused);
        let (balance, suspense) = books.balances_before(Day(u32::MAX));
        let stated = books.days().iter().rev().find_map(|(day, one)| Some((*day, one.stated?)));
        let text = |amount: Money| amount.in_currency(&account.currency);
        BankBalanceView {
            balance: text(balance),
            suspense: text(suspense.negated()),
            last_day: books.last_day().map(|day| day.to_string()),
            statement_date: stated.map(|(day, _)| day.to_string()),
            statement_balance: stated.map(|(_, balance)| text(balance)),
            difference: books.difference().map(|(_, lacking)| text(lacking)),
            differs_since: books.difference().map(|(since, _)| since.to_string()),
            number: Some(account.number).filter(|number| !number.is_empty()),
            account: account.name,
            currency: account.currency,
        }
    }
}

/// List the bank accounts' balances
///
/// Returns each of the caller's own bank accounts, with its balance in the books and on its latest statement.
#[utoipa::path(get, path = "/v1/bank-balances", tag = "money", params(ReadConsistency),
    responses((status = 200, body = List<BankBalanceView>)))]
async fn list_balances(session: Session, list: Listing) -> Listed {
    let (state, owner) = (&*session.view, owner_of(&session));
    let accounts = state.commerce.bank_accounts(state, owner).into_iter();
    list.whole(Vec::from_iter(accounts.map(|account| BankBalanceView::of(state, owner, account)))).await
}

/// The balance of a bank account at the end of a day.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct StatedBalanceBody {
    /// Account. Its name. Example: `"main"`.
    account: String,
    /// Currency. It is needed only if the account has several. Example: `"GBP"`.
    #[serde(default)]
    currency: Option<String>,
    /// Date. The day at whose end the bank had this balance. Example: `"2026-01-31"`.
    date: String,
    /// Balance. Negative for an overdraft. If omitted, the day's balance is removed. Example: `"1520.00"`.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    balance: Option<Money>,
}

/// State a bank account's balance
///
/// Enters a balance that no imported file has, or corrects or removes a wrong one. The earliest balance gives the
/// account its opening balance, and the books are compared with the later ones.
#[utoipa::path(post, path = "/v1/bank-balances", tag = "money", request_body = StatedBalanceBody,
    responses((status = 200, body = BankBalanceView)))]
async fn state_balance(
    api: Shared,
    JsonRequest { session, key, body }: JsonRequest<StatedBalanceBody>,
) -> Result<JsonResponse<BankBalanceView>, Problem> {
    let day: Day = body.date.parse().map_err(|why| Problem::invalid("date", format!("date {why}")))?;
    let owner = owner_of(&session);
    let find = |state: &State| {
        let mut named = state.commerce.bank_accounts(state, owner);
        named.retain(|one| {
            one.name == body.account && body.currency.as_ref().is_none_or(|own| *own == one.currency)
        });
        match (named.pop(), named.is_empty()) {
            (Some(only), true) => Ok(only),
            (Some(_), false) => {
                Err(Problem::invalid("currency", "the account has several currencies; name one"))
            }
            (None, _) => Err(Problem::not_found("no such bank account; import a statement of it first")),
        }
    };
    let account = find(&*api.consistent_view().await?)?;
    if body.balance.is_some_and(|balance| balance != balance.rounded(&account.currency)) {
        return Err(Problem::invalid(
            "balance",
            format!("balance has more decimal places than {}", account.currency),
        ));
    }
    let part = StatementPart { account, balances: vec![(day, body.balance)], ..StatementPart::default() };
    execute(&api, &session, key, Action::Bank(owner, BankAction::Statement(Box::new(part))).into()).await?;
    let state = api.consistent_view().await?;
    Ok(JsonResponse::ok(state.position, BankBalanceView::of(&state, owner, find(&state)?)))
}
