//! The expected books, by the manual. The model uses none of Tandem's code.
//!
//! The model learns what was sold and paid, and which things each tenant can use. From that and the settings, it
//! computes each balance and the content of each invoice.

mod account;
mod documents;
mod fees;
mod receivables;
mod sales;

use std::collections::BTreeMap;
use std::fmt;

use self::account::Account;
pub(super) use self::fees::month_around;
use super::facts::{AccountView, Fact, Service};
use super::scenario::{CLOSING_LAG_MS, START_MS, Step, Verb, decimal};
use super::settings::Settings;

/// A difference between Tandem and the model.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    /// The name of the check.
    pub check: &'static str,
    pub text: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.check, self.text)
    }
}

pub(super) type Checked = Result<(), Violation>;

fn ensure(holds: bool, check: &'static str, text: impl FnOnce() -> String) -> Checked {
    if holds { Ok(()) } else { Err(Violation { check, text: text() }) }
}

/// `rounding` is the most by which correct rounding can move the amount.
fn compare(
    check: &'static str,
    what: impl FnOnce() -> String,
    actual: i64,
    expected: i64,
    rounding: i64,
) -> Checked {
    let text = || format!("{} is {} instead of {}", what(), decimal(actual), decimal(expected));
    ensure((actual - expected).abs() <= rounding, check, text)
}

/// The fraction `part / whole` of an amount.
fn share(amount: i64, part: i64, whole: i64) -> i64 {
    (i128::from(amount) * i128::from(part) / i128::from(whole.max(1))).try_into().unwrap_or(i64::MAX)
}

pub(super) struct Model {
    pub(super) settings: Settings,
    pub(super) now: u64,
    /// Until the upgrade, a charge belongs to the month in which it began, and is taxed when it is invoiced.
    pub(super) is_version_4: bool,
    accounts: BTreeMap<String, Account>,
    /// The accounts of deleted tenants, for their documents.
    deleted: BTreeMap<String, Account>,
    /// Version 4 refunds deleted tenants too. The upgrade reverses these balances.
    late_refunds: BTreeMap<String, i64>,
    sales: BTreeMap<String, sales::Sale>,
}

impl Model {
    pub(super) fn new(is_version_4: bool) -> Model {
        let (accounts, deleted, late_refunds, sales) = Default::default();
        let (settings, now) = (Settings::first(), START_MS);
        Model { settings, now, is_version_4, accounts, deleted, late_refunds, sales }
    }

    /// All tenants, also the deleted ones.
    pub(super) fn tenants(&self) -> Vec<String> {
        self.settings.tenants.keys().cloned().collect()
    }

    pub(super) fn month_end_of(&self, tenant: &str) -> Option<u64> {
        Some(self.accounts.get(tenant)?.meters.month.end)
    }

    pub(super) fn month_ends(&self) -> impl Iterator<Item = u64> {
        self.accounts.values().map(|account| account.meters.month.end)
    }

    /// When the leader closes the next month.
    pub(super) fn next_closing(&self) -> Option<u64> {
        Some(self.month_ends().min()? + CLOSING_LAG_MS)
    }

    /// Follows a step that Tandem has accepted.
    pub(super) fn follow(&mut self, step: &Step, settings: Option<Settings>) {
        if let Some(settings) = settings {
            self.settings = settings;
        }
        let (name, now) = (&step.subject, self.now);
        if let Some(terms) = self.settings.tenants.get(name) {
            let account = self.accounts.entry(name.clone());
            account.or_insert_with(|| Account::open(name, terms, now, self.is_version_4)).follow(terms, now);
        }
        if step.verb == Verb::Upgrade {
            self.is_version_4 = false;
            self.accounts.values_mut().for_each(Account::upgrade);
            self.late_refunds.clear();
            self.end_fees_of_terminated();
        }
        for (tenant, account) in &mut self.accounts {
            let is_own = tenant == name && matches!(step.verb, Verb::Assign | Verb::Terminate);
            account.allowance.is_set_by_staff |= is_own || name.ends_with(".minutes");
        }
    }

    /// Takes note of facts, and of the service that each tenant has afterwards.
    pub(super) fn observe(&mut self, facts: Vec<Fact>, views: &[AccountView]) -> Checked {
        for fact in facts {
            match fact {
                Fact::Billed(documents) => self.bill(documents, views)?,
                Fact::Credited { note, invoice, amount, names_line } => {
                    self.account(&note.tenant)?.credit(note, &invoice, (amount, names_line))?
                }
                Fact::Paid { tenant, amount } => self.account(&tenant)?.pay(amount),
                Fact::Adjusted { tenant, credit } => self.account(&tenant)?.adjust(credit),
                Fact::Reclaimed { tenant, debit } => self.account(&tenant)?.waived -= debit,
                Fact::Deleted { tenant, lost_payments } => self.delete(&tenant, lost_payments)?,
                sale => self.note_sale(sale)?,
            }
        }
        views.iter().for_each(|view| self.meter(&view.tenant, &view.service));
        Ok(())
    }

    /// Closes the months that have ended. A downgrade starts just before its tenant's month is closed.
    pub(super) fn close_months(&mut self, views: &[AccountView]) -> Checked {
        for AccountView { tenant, service, .. } in views {
            self.meter(tenant, service);
            let now = self.now;
            if self.month_end_of(tenant).is_some_and(|end| end <= now) {
                let zone =
                    self.settings.tenants.get(tenant).map(|terms| terms.zone.clone()).unwrap_or_default();
                self.account(tenant)?.close_month(&zone, now)?;
                self.restart_meters(tenant);
            }
        }
        Ok(())
    }

    /// Compares each balance with the model and with the ledger. `actor` is the tenant that has just acted.
    pub(super) fn check_balances(&self, views: &[AccountView], actor: &str) -> Checked {
        for AccountView { tenant, balance, ledger_sum, ledger_tax, .. } in views {
            compare("balance", || format!("the ledger of {tenant}"), *ledger_sum, *balance, 0)?;
            if let Some(refunds) = self.late_refunds.get(tenant) {
                compare("balance", || format!("the balance of the deleted {tenant}"), *balance, *refunds, 0)?;
                continue;
            }
            let gone =
                || Violation { check: "balance", text: format!("the deleted {tenant} has an account") };
            let account = self.accounts.get(tenant).ok_or_else(gone)?;
            let is_reseller = self.settings.reseller_of(actor) == Some(tenant);
            let check = if is_reseller { "reseller" } else { "balance" };
            compare(check, || format!("the balance of {tenant}"), *balance, account.balance(), 0)?;
            compare(
                "ledger-tax",
                || format!("the tax in the ledger of {tenant}"),
                *ledger_tax,
                account.tax,
                0,
            )?;
        }
        let expected = self.accounts.len() + self.late_refunds.len();
        ensure(views.len() == expected, "balance", || "an account has vanished".to_owned())
    }

    fn account(&mut self, tenant: &str) -> Result<&mut Account, Violation> {
        let gone =
            || Violation { check: "balance", text: format!("money has moved for the deleted {tenant}") };
        self.accounts.get_mut(tenant).ok_or_else(gone)
    }

    fn delete(&mut self, tenant: &str, lost_payments: usize) -> Checked {
        self.meter(tenant, &Service::default());
        let (now, is_version_4) = (self.now, self.is_version_4);
        let account = self.account(tenant)?;
        compare("deletion", || format!("the last balance of {tenant}"), account.balance(), 0, 0)?;
        ensure(!account.awaits_invoice(now), "deletion", || {
            format!("{tenant} has left without its last invoice")
        })?;
        ensure(lost_payments == 0 || is_version_4, "deletion", || format!("payments of {tenant} are gone"))?;
        self.deleted.extend(self.accounts.remove_entry(tenant));
        Ok(())
    }
}
