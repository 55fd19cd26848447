//! The rest of an invoice's lines after credit notes and refunds, and the credit note that names some of them.

use tandem_state::billing::money::Money;
use tandem_state::billing::{
    ChargeKind, InvoicePart, LedgerSource, Returned, ReversedLine, ReversedSubject, UsageRest,
};
use tandem_state::config::{Invoice, Pricing};
use tandem_state::{EntryKind, LedgerEntry, State};

use super::amount::{Amount, WHOLE};
use super::line::{Line, LineKind, LineSurcharge};
use super::{Statement, TaxLine, parts};

/// The entries in one read.
const PAGE: usize = 1_000;

/// An invoice without what has been returned of it.
#[derive(Debug, Clone)]
pub struct Remainder<'a> {
    state: &'a State,
    invoice: &'a Invoice,
    original: Statement,
    /// By line, in the amounts that the invoice prints.
    lines: Vec<Money>,
    /// By row of the invoice's taxes.
    taxes: Vec<Money>,
    parts: Vec<InvoicePart>,
    total: Money,
}

/// A line that a credit note is to reverse.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NamedLine {
    /// The position on the invoice, from 1.
    pub line: usize,
    /// `None` for all that is left of it.
    pub amount: Option<Money>,
}

fn subject_of(line: &Line) -> ReversedSubject {
    match line.kind {
        LineKind::Calls => ReversedSubject::Calls(line.class),
        LineKind::Advance => ReversedSubject::Advance,
        LineKind::Sms => ReversedSubject::Sms,
        LineKind::OneTime => ReversedSubject::Fee(line.description.clone()),
        _ => ReversedSubject::Other,
    }
}

/// The credits for unused time of an invoice's fees in advance.
fn returned<'a>(state: &'a State, invoice: &Invoice) -> &'a [Returned] {
    state.billing.accounts().get(&invoice.tenant).map_or(&[], |one| one.contracts.returned(&invoice.number))
}

/// The refunds of an invoice's charges, oldest first, each with the number of credit notes that have followed it. It
/// reads the ledger only back to the first.
fn refunds_of(
    state: &State,
    source: &dyn LedgerSource,
    invoice: &Invoice,
) -> Result<Vec<(usize, LedgerEntry)>, String> {
    let unused: Money = returned(state, invoice).iter().map(|one| one.gross).sum();
    let (mut unfound, mut before) = (state.billing.refunded(invoice).minus(unused), u64::MAX);
    let (mut later_notes, mut refunds) = (0, Vec::new());
    let last = invoice.coverage.as_ref().map_or(0, |coverage| coverage.last);
    let books = state.billing.accounts().get(&invoice.tenant).map(|account| &account.books);
    let is_reversed = |one: &LedgerEntry| books.is_some_and(|books| books.is_reversed(one));
    while unfound > Money(0) && before > last.saturating_add(1) {
        let page = source.entries_before(invoice.tenant, before, PAGE)?;
        before = page.last().map_or(0, |entry| entry.number);
        for one in page.into_iter().filter(|one| one.number > last && !is_reversed(one)) {
            let (Some(booking), price) = (one.booking.as_deref(), one.entry.amount) else { continue };
            let corrected =
                booking.corrects.as_ref().and_then(|charge| state.invoice_with(one.tenant, charge));
            if one.entry.kind == EntryKind::CreditNote {
                later_notes += state
                    .credit_notes_of(&invoice.number)
                    .filter(|note| note.number == booking.invoice)
                    .count();
            } else if let Some((product, _)) = booking
                .product
                .zip(corrected)
                .filter(|(_, of)| of.number == invoice.number && price > Money(0))
            {
                unfound = unfound.minus(price.plus(booking.treatment.added_tax(product, price)));
                refunds.push((later_notes, one));
            }
        }
    }
    refunds.reverse();
    Ok(refunds)
}

impl<'a> Remainder<'a> {
    pub(super) fn new(
        state: &'a State,
        source: &dyn LedgerSource,
        invoice: &'a Invoice,
        mut original: Statement,
    ) -> Result<Remainder<'a>, String> {
        // An older document has one rate for all lines.
        if original.taxes.is_empty() {
            original.lines.iter_mut().for_each(|line| line.taxes = vec![0]);
        }
        let lines = original.lines.iter().map(|line| line.amount.value()).collect();
        let taxes = original.tax_lines().iter().map(|row| row.tax.value()).collect();
        let (parts, total) = (invoice.parts.clone(), original.total.value());
        let mut rest = Remainder { state, invoice, original, lines, taxes, parts, total };
        let notes = Vec::from_iter(state.credit_notes_of(&invoice.number));
        let mut refunds = refunds_of(state, source, invoice)?.into_iter().peekable();
        for (done, note) in notes.iter().enumerate() {
            while let Some((_, refund)) = refunds.next_if(|(later, _)| *later >= notes.len() - done) {
                rest.take_refund(&refund);
            }
            rest.take_note(note);
        }
        refunds.for_each(|(_, refund)| rest.take_refund(&refund));
        for one in returned(state, invoice) {
            let percent = rest.percent_in_advance(one.product);
            rest.take(&ReversedSubject::Advance, one.product, one.price, WHOLE.plus(percent));
        }
        Ok(rest)
    }

    fn take_note(&mut self, note: &Invoice) {
        let rest = self.total.plus(note.total);
        let taken: Vec<Money> = if note.reversed.is_empty() {
            let tax = if self.original.pricing == Pricing::Net { note.tax() } else { Money(0) };
            let exact =
                Vec::from_iter(self.lines.iter().map(|left| left.share(note.total.negated(), self.total)));
            self.rounded(tax.minus(note.total)).apportion(&exact).into_iter().map(Amount::value).collect()
        } else {
            let named =
                |at: u32| note.reversed.iter().filter(|one| one.line == at).map(|one| one.amount).sum();
            (0..).zip(&self.lines).map(|(at, _)| named(at)).collect()
        };
        self.lines.iter_mut().zip(taken).for_each(|(left, taken)| *left = left.minus(taken));
        for (left, row) in self.taxes.iter_mut().zip(self.original.tax_lines()) {
            let own = note
                .taxes
                .iter()
                .filter(|one| (&one.name, one.percent, &one.place) == (&row.name, row.percent, &row.place));
            *left = left.plus(own.map(|one| one.tax).sum());
        }
        self.parts.extend(note.parts.iter().cloned());
        self.total = rest;
    }

    /// The calls and SMS that a further credit note leaves.
    pub(super) fn usage_after(&self, note: &Invoice) -> Vec<UsageRest> {
        let (mut rest, rows) = (self.clone(), self.original.tax_lines());
        rest.take_note(note);
        let with_tax = |(line, left): (&Line, Money)| {
            let added = line.taxes.iter().filter(|_| self.original.pricing == Pricing::Net);
            let percent = added.filter_map(|row| rows.get(*row)).map(|row| row.percent).sum();
            UsageRest { subject: subject_of(line), gross: left.share(WHOLE.plus(percent), WHOLE) }
        };
        let is_usage =
            |line: &Line| matches!(line.kind, LineKind::Calls | LineKind::Sms) && line.corrects.is_none();
        self.original.lines.iter().zip(rest.lines).filter(|(line, _)| is_usage(line)).map(with_tax).collect()
    }

    /// The refund's own invoice returns its tax. Staff can refund more than a call has cost. Its line is then negative,
    /// so that the last credit note brings each account to zero.
    fn take_refund(&mut self, one: &LedgerEntry) {
        let Some((booking, product)) =
            one.booking.as_deref().and_then(|booking| Some((booking, booking.product?)))
        else {
            return;
        };
        let Some(charge) = &booking.corrects else { return };
        let subject = ReversedSubject::of_refund(&one.entry, charge);
        let gross = WHOLE.plus(booking.treatment.percent_on(product));
        let is_printed_net = self.original.pricing == Pricing::Net;
        let amount = match (is_printed_net, booking.treatment.pricing) {
            (true, Pricing::Gross) => one.entry.amount.share(WHOLE, gross),
            _ => one.entry.amount,
        };
        self.take(&subject, product, amount, gross);
    }

    /// The sum of the tax rates on the lines in advance of one kind.
    fn percent_in_advance(&self, product: ChargeKind) -> Money {
        let mut lines = self.original.lines.iter();
        let line = lines.find(|line| line.kind == LineKind::Advance && line.product == Some(product));
        let rows = self.original.tax_lines();
        line.into_iter()
            .flat_map(|line| &line.taxes)
            .filter_map(|row| rows.get(*row))
            .map(|row| row.percent)
            .sum()
    }

    /// Takes an amount, as the invoice prints it, from the lines of a subject. `gross` is 100 plus their tax rates.
    fn take(&mut self, subject: &ReversedSubject, product: ChargeKind, mut rest: Money, gross: Money) {
        let (rows, is_printed_net) = (self.original.tax_lines(), self.original.pricing == Pricing::Net);
        let own = self
            .original
            .lines
            .iter()
            .zip(&mut self.lines)
            .filter(|(line, _)| subject_of(line).covers(subject));
        let (exact, others): (Vec<_>, Vec<_>) = own.partition(|(line, _)| line.product == Some(product));
        let own = if exact.is_empty() { others } else { exact };
        let count = own.len();
        for (nth, (line, left)) in (1..).zip(own) {
            let taken = if nth == count { rest } else { rest.min(*left).max(Money(0)) };
            (*left, rest) = (left.minus(taken), rest.minus(taken));
            let net = if is_printed_net { taken } else { taken.share(WHOLE, gross) };
            self.total = self.total.minus(net);
            let taxes =
                self.taxes.iter_mut().zip(&rows).enumerate().filter(|(row, _)| line.taxes.contains(row));
            for (_, (left, row)) in taxes {
                let tax = net.share(row.percent, WHOLE);
                (*left, self.total) = (left.minus(tax), self.total.minus(tax));
            }
            let part = self.original.part_of(line).filter(|_| !self.invoice.parts.is_empty());
            self.parts.extend(part.map(|part| InvoicePart { net: net.negated(), ..part }));
        }
    }

    /// Whether all that was returned so far was the same share of each line.
    pub(super) fn is_proportional(&self) -> bool {
        self.state.billing.refunded(self.invoice).is_zero()
            && self.state.credit_notes_of(&self.invoice.number).all(|note| note.reversed.is_empty())
    }

    /// Whether a credit note with this total returns all that is left.
    pub(super) fn ends_with(&self, total: Amount) -> bool {
        self.rounded(self.total) == total.negated()
    }

    fn rounded(&self, amount: Money) -> Amount {
        Amount::rounded(amount, self.original.total.places())
    }

    /// The amount that a credit note can still reverse of each line.
    pub fn lines(&self) -> impl Iterator<Item = Amount> {
        self.lines.iter().map(|left| self.rounded(*left))
    }

    /// The invoice as if it had only what is left.
    pub(super) fn statement(&self) -> Statement {
        let scaled = |(line, left): (&Line, Amount)| Line {
            amount: left,
            net: self.net_of(line, left),
            ..line.clone()
        };
        let lines = self.original.lines.iter().zip(self.lines()).map(scaled).collect();
        let rows = self.original.tax_lines().into_iter().zip(&self.taxes);
        let taxes = rows.map(|(row, left)| TaxLine { tax: self.rounded(*left), ..row }).collect();
        Statement { lines, taxes, total: self.rounded(self.total), ..self.original.clone() }
    }

    /// The net part of an amount of a line.
    fn net_of(&self, line: &Line, amount: Amount) -> Amount {
        let size = |amount: Amount| amount.value().max(amount.value().negated());
        Amount::share(amount.value(), (size(line.net), size(line.amount)), amount.places())
    }

    /// Divides the net amount of a credit note that names no line among the invoice's parts.
    pub(super) fn parts_of(&self, net: Amount) -> Vec<InvoicePart> {
        let left = parts::sum(self.parts.clone());
        let whole: Money = left.iter().map(|part| part.net).sum();
        // The last note clears each part, also where the cents of earlier ones add up to nothing.
        let (taken, whole) =
            if net.value() == whole.negated() { (Money(-1), Money(1)) } else { (net.value(), whole) };
        let exact: Vec<Money> = left.iter().map(|part| part.net.share(taken, whole)).collect();
        let reversed = |(part, own): (InvoicePart, Amount)| InvoicePart {
            net: own.value(),
            lines: Amount::share(part.lines, (taken, whole), 2).value(),
            ..part
        };
        parts::sum(left.into_iter().zip(net.apportion(&exact)).map(reversed).collect())
    }

    /// The positions from 0 and the amounts of the named lines. An error says which one is wrong.
    fn amounts(&self, named: &[NamedLine]) -> Result<Vec<(usize, &Line, Amount)>, String> {
        let (left, mut chosen) = (Vec::from_iter(self.lines()), Vec::<(usize, &Line, Amount)>::new());
        for &NamedLine { line: nth, amount } in named {
            let at = nth.wrapping_sub(1);
            let unknown = || format!("the invoice has {} lines, and no line {nth}", left.len());
            let (line, left) = self.original.lines.get(at).zip(left.get(at)).ok_or_else(unknown)?;
            let (amount, zero) = (amount.unwrap_or(left.value()), Money(0));
            if chosen.iter().any(|(known, ..)| *known == at) {
                return Err(format!("line {nth} is named twice"));
            } else if left.value().is_zero() {
                return Err(format!("nothing is left of line {nth}"));
            } else if amount != self.rounded(amount).value() {
                return Err(format!(
                    "the amount of line {nth} has more than {} decimal places",
                    left.places()
                ));
            } else if amount.is_zero() || !(left.value().min(zero)..=left.value().max(zero)).contains(&amount)
            {
                return Err(format!("line {nth} needs an amount within the {left} that are left of it"));
            }
            chosen.push((at, line, self.rounded(amount)));
        }
        Ok(chosen)
    }

    /// The tax that each row returns with these lines. The last line of a row takes all that is left of its tax, and
    /// rounding takes no more than that.
    fn taxes_of(&self, chosen: &[(usize, &Line, Amount)]) -> Vec<Amount> {
        let rows = self.original.tax_lines();
        let on_row = |row: usize| chosen.iter().filter(move |(_, line, _)| line.taxes.contains(&row));
        let exact = |(row, tax): (usize, &TaxLine)| {
            let net: Money = on_row(row).map(|(_, line, amount)| self.net_of(line, *amount).value()).sum();
            net.share(tax.percent, WHOLE)
        };
        let exact: Vec<Money> = rows.iter().enumerate().map(exact).collect();
        let mut taxes: Vec<Amount> = exact.iter().map(|tax| self.rounded(*tax)).collect();
        if self.original.pricing == Pricing::Gross {
            // Each line gives back the net amount that it has had.
            let included =
                chosen.iter().map(|(_, line, amount)| amount.minus(self.net_of(line, *amount)).value());
            let taxed: Vec<Money> = exact.iter().copied().filter(|tax| !tax.is_zero()).collect();
            let own = taxes.iter_mut().zip(&exact).filter(|(_, exact)| !exact.is_zero());
            own.zip(self.rounded(included.sum()).apportion(&taxed))
                .for_each(|((tax, _), share)| *tax = share);
        }
        for (row, (tax, left)) in taxes.iter_mut().zip(&self.taxes).enumerate() {
            let lines = self.original.lines.iter().zip(self.lines()).enumerate();
            let taken = |at| chosen.iter().filter(|one| one.0 == at).map(|one| one.2.value()).sum();
            let own = lines.filter(|(_, (line, _))| line.taxes.contains(&row));
            let rests = Vec::from_iter(own.map(|(at, (_, rest))| rest.value().minus(taken(at))));
            let is_last = rests.iter().all(|rest| rest.is_zero());
            let is_beyond = tax.value() > *left && rests.iter().all(|rest| *rest >= Money(0));
            if on_row(row).next().is_some() && (is_last || is_beyond) {
                *tax = self.rounded(*left);
            }
        }
        taxes
    }

    /// The credit note for some lines, and what the state keeps of them.
    pub(super) fn reverse(
        &self,
        named: &[NamedLine],
        reason: &str,
    ) -> Result<(Statement, Vec<ReversedLine>), String> {
        let (chosen, number) = (self.amounts(named)?, &self.invoice.number);
        let taxes = self.taxes_of(&chosen);
        let mut nets: Vec<Amount> =
            chosen.iter().map(|(_, line, amount)| self.net_of(line, *amount)).collect();
        if self.original.pricing == Pricing::Gross {
            let gross: Money = chosen.iter().map(|(.., amount)| amount.value()).sum();
            let net = self.rounded(gross.minus(taxes.iter().map(|tax| tax.value()).sum()));
            nets = net.apportion(&nets.iter().map(|net| net.value()).collect::<Vec<_>>());
        }
        let corrects = self.original.locale().tr_with("Corrects invoice {number}", &[("number", number)]);
        let mirrored = |(&(_, line, amount), net): (&(usize, &Line, Amount), Amount)| Line {
            detail: format!("{}. {corrects}", reason.trim().trim_end_matches('.')),
            quantity: if amount == line.amount { line.quantity.clone() } else { "1".to_owned() },
            amount: amount.negated(),
            net: net.negated(),
            corrects: Some(number.clone()),
            surcharge: line.surcharge.clone().map(|one| LineSurcharge {
                lines: Amount::share(one.lines, (amount.value().negated(), line.amount.value()), 2).value(),
                ..one
            }),
            ..line.clone()
        };
        let rows = self.original.tax_lines().into_iter().zip(taxes);
        let rows =
            rows.map(|(row, tax)| TaxLine { tax: tax.negated(), included: tax.negated(), ..row }).collect();
        let note =
            self.original.clone().correction(number, chosen.iter().zip(nets).map(mirrored).collect(), rows);
        if note.total.value() >= Money(0) {
            return Err("the lines together are no charge; name a charge with the discount".to_owned());
        }
        Ok((note, chosen.iter().map(|one| self.record(one, &chosen)).collect()))
    }

    fn record(
        &self,
        &(at, line, amount): &(usize, &Line, Amount),
        chosen: &[(usize, &Line, Amount)],
    ) -> ReversedLine {
        let subject = subject_of(line);
        let alike =
            || self.original.lines.iter().zip(self.lines()).filter(|(other, _)| subject_of(other) == subject);
        let taken = chosen.iter().filter(|(_, other, _)| subject_of(other) == subject);
        let left: Money = alike().map(|(_, left)| left.value()).sum();
        ReversedLine {
            line: u32::try_from(at).unwrap_or(u32::MAX),
            amount: amount.value(),
            whole: alike().map(|(other, _)| other.amount.value()).sum(),
            left: left.minus(taken.map(|(.., amount)| amount.value()).sum()),
            subject: subject.clone(),
        }
    }

    pub(super) fn subject(&self) -> (&'a State, &'a Invoice, &Statement) {
        (self.state, self.invoice, &self.original)
    }
}
