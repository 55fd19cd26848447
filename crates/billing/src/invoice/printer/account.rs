//! Lays out a statement of account, below the letterhead of an invoice.

use tandem_state::billing::Day;
use tandem_state::billing::money::Money;
use tandem_state::{State, TenantId};

use super::{FULL_WIDTH, GAP, Layout, Printer, STRONG, TEXT};
use crate::accounting::account_statement::AccountStatement;
use crate::invoice::Statement;
use crate::invoice::sheet::{Column, LEFT, RIGHT, Style};
use crate::texts::Locale;

const COLUMNS: [Column; 4] = [
    Column::Left(LEFT, 125.0),
    Column::Left(130.0, 345.0),
    Column::Right(350.0, 440.0),
    Column::Right(445.0, RIGHT),
];

impl Printer {
    /// Renders a tenant's statement of account. Returns `None` if the tenant is gone, or the PDF library fails.
    pub fn print_account(
        &mut self,
        state: &State,
        tenant: TenantId,
        account: &AccountStatement,
    ) -> Option<Vec<u8>> {
        let (config, t) = (state.tenant(tenant)?, Locale::of_tenant(state, tenant));
        let mut head = Statement {
            issued: state.billing.today(state, tenant).to_string(),
            from: account.first.to_string(),
            until: account.last.to_string(),
            language: t.language(),
            ..Statement::blank(&config.name, &config.currency)
        };
        head.set_parties(state, tenant, state.billing.recipient(state, tenant).map_or("", |own| &own.issuer));
        let pages =
            Layout::fill(&self.fonts, &head, t.tr("Statement of account"), |layout| layout.account(account));
        Some(self.render(pages, head.logo(state, tenant))?.pdf)
    }
}

impl Layout<'_> {
    fn cells(&mut self, style: Style, [date, text, amount, balance]: [&str; 4]) {
        let [first, second, third, fourth] = COLUMNS;
        self.texts([
            (first, style, date),
            (second, style, text),
            (third, style, amount),
            (fourth, style, balance),
        ]);
        self.y += GAP / 2.0;
    }

    fn account(&mut self, account: &AccountStatement) {
        let (t, currency) = (self.statement.locale(), &self.statement.currency);
        let (day, money) =
            (|day: Day| t.day(&day.to_string()), |amount: Money| t.number(&amount.in_currency(currency)));
        let amount = t.tr_with("Amount ({currency})", &[("currency", currency)]);
        let head = [t.tr("Date"), t.tr("Description"), amount.as_str(), t.tr("Amount owed")];
        self.cells(STRONG, head);
        self.rule();
        self.cells(TEXT, [&day(account.first), t.tr("Balance brought forward"), "", &money(account.opening)]);
        for row in &account.rows {
            if self.make_room(TEXT.line_height()) {
                self.cells(STRONG, head);
                self.rule();
            }
            self.cells(TEXT, [&day(row.date), &row.description, &money(row.amount), &money(row.balance)]);
        }
        self.rule();
        let total =
            if account.closing() < Money(0) { t.tr("Balance in your favour") } else { t.tr("Amount owed") };
        self.cells(STRONG, [&day(account.last), total, "", &money(account.closing())]);
        if account.overdue > Money(0) {
            let amount = t.money(currency, &account.overdue.in_currency(currency));
            let text = t.tr_with(
                "{amount} from earlier invoices is overdue. Please pay that at once.",
                &[("amount", &amount)],
            );
            self.y += 3.0 * GAP;
            self.texts([(FULL_WIDTH, TEXT, &text)]);
        }
    }
}
