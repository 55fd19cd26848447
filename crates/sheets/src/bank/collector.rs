//! Gathers the transactions and balances of an import, whose statements can overlap.

use std::collections::BTreeMap;

use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::BankCredit;
use tandem_state::message;

use super::{Balance, Period, Statement, account_number};
use crate::errors::Examples;
use crate::layout::is_among;

/// The most transactions of each kind, and the most statements.
const LISTED_MAX: usize = 30_000;
/// Words in the text of a debit that takes a transfer back.
const REVERSING: &str = "storno stornierung rückbuchung rueckbuchung rücküberweisung rücklastschrift retoure \
    reversal reversed return returned recall chargeback stornering terugboeking extourne devolución";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Way {
    In,
    Out,
    /// An outgoing transaction that takes a transfer back.
    Reversal,
}

impl Way {
    /// The way of a debit that only its text can mark as a reversal.
    pub(super) fn of_debit(text: &str) -> Way {
        let reverses = text.split(|c: char| !c.is_alphabetic()).any(|word| is_among(REVERSING, word));
        if reverses { Way::Reversal } else { Way::Out }
    }
}

#[derive(Default)]
pub(super) struct Collector {
    /// Counts the parts of the import that can repeat each other's transactions.
    part: usize,
    /// The first part that has each transaction with a reference.
    seen: BTreeMap<(bool, Money, [String; 3]), usize>,
    /// The sum of the transactions since the last period ended.
    movement: Money,
    pub(super) result: Statement,
}

impl Collector {
    /// Adds a transaction, unless an earlier part has it. The caller counts the debits.
    pub(super) fn add(&mut self, way: Way, one: BankCredit) -> Result<(), String> {
        self.movement = self.movement.plus(if way == Way::In { one.amount } else { one.amount.negated() });
        let key = (way == Way::In, one.amount, [&one.reference, &one.date, &one.account].map(String::clone));
        let is_repeated = !one.reference.is_empty() && *self.seen.entry(key).or_insert(self.part) < self.part;
        let Statement { credits, outgoing, reversals, unread_debits, .. } = &mut self.result;
        let list = match way {
            Way::In => credits,
            Way::Out => outgoing,
            Way::Reversal => reversals,
        };
        match (way, list.len() < LISTED_MAX) {
            _ if is_repeated || one.amount <= Money(0) => {}
            (_, true) => list.push(one),
            (Way::In, false) => {
                return Err(format!("the file exceeds the limit of {LISTED_MAX} incoming transfers"));
            }
            (_, false) => *unread_debits += 1,
        }
        Ok(())
    }

    pub(super) fn end_part(&mut self) {
        self.part += 1;
    }

    /// Ends the period that has the transactions since the last one.
    pub(super) fn end_period(
        &mut self,
        (account, currency): (&str, &str),
        [opening, closing]: [Option<Balance>; 2],
    ) -> Result<(), String> {
        let (account, currency) = (account_number(account), currency.to_ascii_uppercase());
        let movement = std::mem::take(&mut self.movement);
        self.result.periods.push(Period { account, currency, opening, closing, movement });
        match self.result.periods.len() > LISTED_MAX {
            true => Err(format!("the file exceeds the limit of {LISTED_MAX} statements")),
            false => Ok(()),
        }
    }

    /// The statement, with notes on what makes it incomplete.
    pub(super) fn finish(self) -> Statement {
        let (mut statement, mut gaps) = (self.result, Examples::default());
        for Period { opening, closing, movement, currency, .. } in &statement.periods {
            let Some((opening, closing)) = opening.as_ref().zip(closing.as_ref()) else { continue };
            let gap = closing.amount.minus(opening.amount).minus(*movement);
            if !gap.is_zero() {
                gaps.add(|| format!("{gap} {currency} ({})", closing.date));
            }
        }
        let gaps = gaps.after(message!(balances_disagree, "the transactions miss the closing balance by"));
        let unread = (statement.unread_debits > 0).then(|| {
            message!(
                unread_debits(count = statement.unread_debits),
                "outgoing transactions that cannot be read: {count}"
            )
        });
        statement.report.notes.extend(gaps.into_iter().chain(unread));
        statement
    }
}
