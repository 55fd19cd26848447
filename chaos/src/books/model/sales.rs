//! The prices of calls, SMS and orders for a tenant and its reseller, and their corrections.

use super::account::{Account, Charge};
use super::{Checked, Model, compare, ensure};
use crate::books::facts::Fact;
use crate::books::scenario::{CENT, decimal};
use crate::books::settings::{INCLUDED_EXTENSIONS, PLANS, deck_of};

/// Each share of a tax is rounded to a millionth.
const DUST: i64 = 100;

/// A call, an SMS or an order, at the prices of its start.
#[derive(Debug, Clone)]
pub(super) struct Sale {
    pub(super) tenant: String,
    pub(super) began: u64,
    pub(super) is_active_call: bool,
    /// The plan, if one was ordered.
    plan: Option<String>,
    /// By payer.
    charges: Vec<(String, Charge)>,
}

fn charge(line: &'static str, product: &str, amount: i64) -> Charge {
    Charge { line, product: product.to_owned(), amount, ..Charge::default() }
}

impl Model {
    pub(super) fn note_sale(&mut self, fact: Fact) -> Checked {
        match fact {
            Fact::CallStarted { sale, tenant, seconds, free_s, is_authorised } => {
                self.start_call(&sale, &tenant, seconds, free_s)?;
                if is_authorised { self.check_credit(&sale, free_s) } else { Ok(()) }
            }
            Fact::OrderPlaced { sale, tenant, item } => {
                let fee = |payer: &str| {
                    self.settings.price(&item, if payer == tenant { "setup" } else { "wholesale-setup" })
                };
                let priced = self.price(&sale, &tenant, |payer| charge("OneTime", "one_time", fee(payer)));
                self.sales
                    .insert(sale, Sale { plan: PLANS.contains(&item.as_str()).then_some(item), ..priced });
                Ok(())
            }
            Fact::SmsSent { sale, tenant } => {
                let priced = self.price(&sale, &tenant, |payer| {
                    charge("Sms", "sms", self.settings.price(deck_of(payer), "sms"))
                });
                self.sales.insert(sale.clone(), priced);
                self.check_credit(&sale, 0)?;
                self.complete(&sale)
            }
            Fact::Ported { tenant } => {
                let fee = charge("OneTime", "one_time", self.settings.price("did", "porting"));
                let priced = self.price("", &tenant, |_| fee.clone());
                priced.charges.into_iter().try_for_each(|(payer, fee)| self.book(&payer, fee))
            }
            Fact::Completed { sale } => self.complete(&sale),
            Fact::SmsFailed { sale, refunds } => {
                self.refund_deleted_payers(&sale);
                self.refund_sms(&sale, &refunds)
            }
            Fact::OrderUndone { sale, refunds } => {
                self.refund_deleted_payers(&sale);
                self.undo(&sale, &refunds)
            }
            Fact::Rerated { sale, payer, credit } | Fact::CallRefunded { sale, payer, credit } => {
                let call =
                    self.charges_of(&sale).into_iter().find(|(of, _)| *of == payer).map(|(_, call)| call);
                // An entry of version 4 does not name the reseller's customer.
                let call = call.unwrap_or_default();
                let customer = if self.is_version_4 { String::new() } else { call.customer.clone() };
                self.correct(&payer, Charge { line: "Correction", customer, amount: -credit, ..call })
            }
            Fact::Charged { tenant, product, amount } => {
                self.book(&tenant, Charge { began: self.now, ..charge("OneTime", &product, amount) })
            }
            Fact::Refunded { tenant, credit } => {
                self.book(&tenant, Charge { began: self.now, ..charge("Correction", "one_time", -credit) })
            }
            _ => Ok(()),
        }
    }

    fn price(&self, sale: &str, tenant: &str, charge_of: impl Fn(&str) -> Charge) -> Sale {
        let priced = |payer: &str| {
            let charge = charge_of(payer);
            let customer = if payer == tenant || charge.line == "Sms" { "" } else { tenant }.to_owned();
            (payer.to_owned(), Charge { customer, sale: sale.to_owned(), began: self.now, ..charge })
        };
        let charges = [tenant].into_iter().chain(self.settings.reseller_of(tenant)).map(priced).collect();
        Sale { tenant: tenant.to_owned(), began: self.now, is_active_call: false, plan: None, charges }
    }

    /// Only the tenant has free minutes. Its reseller pays for all of the call.
    fn start_call(&mut self, sale: &str, tenant: &str, seconds: u32, free_s: u32) -> Checked {
        let priced = self.price(sale, tenant, |payer| {
            let seconds = i64::from(if payer == tenant { seconds - free_s } else { seconds });
            charge("Calls", "calls", (self.settings.price(deck_of(payer), "minute") * seconds + 30) / 60)
        });
        self.sales.insert(sale.to_owned(), Sale { is_active_call: true, ..priced });
        self.account(tenant)?.allowance.used_s += i64::from(free_s);
        Ok(())
    }

    fn charges_of(&self, sale: &str) -> Vec<(String, Charge)> {
        let charges = self.sales.get(sale).into_iter().flat_map(|sale| &sale.charges);
        charges.filter(|(payer, _)| self.accounts.contains_key(payer)).cloned().collect()
    }

    /// The balance and the credit limit together.
    fn funds(&self, account: &Account) -> i64 {
        account.balance() + self.settings.tenants.get(&account.name).map_or(0, |terms| terms.limit)
    }

    /// Each payer must have credit for a sale and for the tax that is still to come. One in debt has no free minutes.
    fn check_credit(&self, sale: &str, free_s: u32) -> Checked {
        for (payer, charge) in self.charges_of(sale) {
            let Some(account) = self.accounts.get(&payer).filter(|one| one.follows_ledger()) else {
                continue;
            };
            let (funds, charge) =
                (self.funds(account), Charge { invoicing: account.invoicing.clone(), ..charge });
            let is_free = free_s > 0 && charge.customer.is_empty();
            ensure(funds >= 0 || !is_free, "service", || {
                format!("{payer} gets free minutes beyond its limit")
            })?;
            let needed =
                charge.amount + account.pending().chain([&charge]).map(Charge::added_tax).sum::<i64>();
            let text = || format!("{payer} spends {} with tax, and has {}", decimal(needed), decimal(funds));
            ensure(charge.amount == 0 || needed <= funds + DUST, "credit", text)?;
        }
        Ok(())
    }

    /// A tenant's first plan, or a dearer one, needs credit for a month.
    fn check_plan_order(&self, tenant: &str, plan: &str) -> Checked {
        let Some(account) = self.accounts.get(tenant).filter(|_| !self.is_version_4) else { return Ok(()) };
        let (fee, funds) = (self.monthly_price(tenant, plan), self.funds(account));
        let is_upgrade = !account.service.plans.iter().any(|had| had == plan)
            && account.allowance.is_dearest(fee)
            && account.service.extensions <= INCLUDED_EXTENSIONS;
        let text = || format!("{tenant} gets a plan of {} with {} of credit", decimal(fee), decimal(funds));
        ensure(!is_upgrade || fee <= funds, "credit", text)
    }

    fn complete(&mut self, name: &str) -> Checked {
        let Some(sale) = self.sales.get_mut(name) else { return Ok(()) };
        let is_call = std::mem::take(&mut sale.is_active_call);
        if let Some((tenant, plan)) = sale.plan.clone().map(|plan| (sale.tenant.clone(), plan)) {
            self.check_plan_order(&tenant, &plan)?;
        }
        let charges = self.charges_of(name).into_iter().filter(|(_, charge)| is_call || charge.amount != 0);
        for (payer, charge) in charges {
            self.book(&payer, Charge { began: if is_call { charge.began } else { self.now }, ..charge })?;
        }
        Ok(())
    }

    fn book(&mut self, payer: &str, charge: Charge) -> Checked {
        let account = self.account(payer)?;
        account.book(Charge { invoicing: account.invoicing.clone(), ..charge });
        Ok(())
    }

    /// A correction has the issuer and the taxes of its charge. If that issuer is deleted, today's takes its place.
    fn correct(&mut self, payer: &str, charge: Charge) -> Checked {
        let Some(account) = self.accounts.get_mut(payer).filter(|_| charge.amount != 0) else {
            return Ok(());
        };
        let mut invoicing =
            account.booked.get(&charge.sale).map_or(&account.invoicing, |one| &one.invoicing).clone();
        if !invoicing.issuer.is_empty() && !self.settings.issuers.contains(&invoicing.issuer) {
            invoicing.issuer.clone_from(&account.invoicing.issuer);
        }
        account.book(Charge { invoicing, is_correction: true, began: self.now, ..charge });
        Ok(())
    }

    /// Version 4 refunds a payer that has left, except for a set-up fee whose invoice is credited in full.
    fn refund_deleted_payers(&mut self, sale: &str) {
        let Some(sold) = self.sales.get(sale).filter(|_| self.is_version_4) else { return };
        for (payer, charge) in &sold.charges {
            let Some(account) = self.deleted.get(payer) else { continue };
            let documents = account.booked.get(sale).map(|one| one.documents.as_slice()).unwrap_or_default();
            let is_credited = charge.line != "Sms"
                && documents.iter().any(|number| matches!(account.left_of(number), (0, 1..)));
            if charge.amount != 0 && !is_credited {
                *self.late_refunds.entry(payer.clone()).or_default() += charge.amount;
            }
        }
    }

    /// A failed SMS is refunded as far as credit notes and write-offs have left its invoice.
    fn refund_sms(&mut self, sale: &str, refunds: &[(String, i64)]) -> Checked {
        for (payer, sms) in self.charges_of(sale) {
            let refund = refunds.iter().find(|(of, _)| *of == payer).map_or(0, |(_, refund)| *refund);
            let account = self.account(&payer)?;
            let documents = account.booked.get(sale).map(|one| one.documents.as_slice()).unwrap_or_default();
            let is_cancelled =
                documents.iter().map(|number| account.left_of(number)).any(|(left, total)| left < total);
            let least = if is_cancelled && !account.is_version_4 { 0 } else { sms.amount };
            compare(
                "balance",
                || format!("the refund to {payer}"),
                refund,
                refund.clamp(least, sms.amount),
                0,
            )?;
            self.correct(&payer, Charge { amount: -refund, ..sms })?;
        }
        Ok(())
    }

    /// An undo refunds the share of a fee that credit notes and write-offs have not returned. Version 4 refunds all or
    /// nothing.
    fn undo(&mut self, sale: &str, refunds: &[(String, i64)]) -> Checked {
        for (payer, fee) in self.charges_of(sale) {
            let refund = refunds.iter().find(|(of, _)| *of == payer).map_or(0, |(_, refund)| *refund);
            let account = self.account(&payer)?;
            let documents = account.booked.get(sale).map(|one| one.documents.as_slice()).unwrap_or_default();
            let left = |number: &String| match account.left_of(number) {
                (0, total) if total > 0 => 0,
                // The model does not know which line has the fee. The rule about gains bounds the refund.
                _ if account.named.contains(number) => refund.clamp(0, fee.amount),
                (_, total) if total > 0 && !account.is_version_4 => {
                    account.rest_of_fee(number, fee.amount).min(account.refundable_of(number))
                }
                _ => fee.amount,
            };
            let expected =
                documents.iter().map(left).min_by_key(|left| (left - refund).abs()).unwrap_or(fee.amount);
            compare("balance", || format!("the refund to {payer}"), refund, expected, CENT / 2 + DUST)?;
            self.correct(&payer, Charge { amount: -refund, ..fee })?;
        }
        Ok(())
    }
}
