//! Lays out a [`Statement`] and renders it as PDF. Issued PDFs are stored, so this layout may change.

mod account;

use std::collections::BTreeMap;

use krilla::image::Image;
use tandem_state::billing::GENERAL_TAX;
use tandem_state::billing::money::Money;
use tandem_state::config::{Pricing, ValidationError};
use tandem_state::reason;

use super::amount::trimmed;
use super::sheet::{
    Block, Column, Fonts, HEIGHT, LEFT, LOGO_PIXELS_MAX, Page, RIGHT, Style, TOP, Typesetter, load_logo,
    render,
};
use super::tax::category_title;
use super::{Amount, ConvertedTax, CorrectedInvoice, Line, Party, Statement, TaxLine};

const TEXT: Style = Style { size: 9.5, is_bold: false, grey: 20 };
const STRONG: Style = Style { is_bold: true, ..TEXT };
const SMALL: Style = Style { size: 8.0, is_bold: false, grey: 90 };
const TITLE: Style = Style { size: 18.0, ..STRONG };

const FULL_WIDTH: Column = Column::Left(LEFT, RIGHT);
const RECIPIENT: Column = Column::Left(LEFT, 300.0);
const SENDER: Column = Column::Right(320.0, RIGHT);
const DESCRIPTION: Column = Column::Left(LEFT, 375.0);
const QUANTITY: Column = Column::Right(380.0, 435.0);
const AMOUNT: Column = Column::Right(440.0, RIGHT);
/// The recipient's address starts in the window of an envelope.
const RECIPIENT_TOP: f32 = 140.0;
const PAGE_NUMBER_TOP: f32 = HEIGHT - 44.0;
const GAP: f32 = 6.0;

/// Renders PDFs. It keeps the fonts and the decoded logos, so one printer should serve many invoices.
pub struct Printer {
    fonts: Fonts,
    logos: BTreeMap<String, Option<Image>>,
}

/// A rendered statement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Printed {
    pub pdf: Vec<u8>,
    /// False if the logo is left out or a character is replaced with its code point.
    pub is_faithful: bool,
}

impl Printer {
    /// Returns `None` only if the font library fails.
    pub fn load() -> Option<Printer> {
        Some(Printer { fonts: Fonts::load()?, logos: BTreeMap::new() })
    }

    /// Renders a statement, as a preview if it has no number. `logo` is a data URL or empty. Returns `None` only if the
    /// PDF library fails.
    pub fn print(&mut self, statement: &Statement, number: Option<&str>, logo: &str) -> Option<Printed> {
        self.render(lay_out(&self.fonts, statement, number), logo)
    }

    fn render(&mut self, (pages, has_replaced): (Vec<Page>, bool), logo: &str) -> Option<Printed> {
        let image = self.logos.entry(logo.to_owned()).or_insert_with(|| load_logo(logo));
        let with_logo = image.as_ref().and_then(|image| render(&pages, Some(image)));
        let is_faithful = !has_replaced && (logo.is_empty() || with_logo.is_some());
        Some(Printed { pdf: with_logo.or_else(|| render(&pages, None))?, is_faithful })
    }
}

/// Refuses a logo that cannot be printed. It decodes the image.
pub fn check_logo(url: &str) -> Result<(), ValidationError> {
    let why = reason!(
        BadFormat,
        "must be an intact PNG or JPEG image of at most {LOGO_PIXELS_MAX} pixels, as a data URL"
    );
    let printed = load_logo(url).and_then(|image| render(&[Page::default()], Some(&image)));
    printed.map(drop).ok_or(ValidationError { field: "logo", why })
}

/// Returns the pages, and whether a character was replaced.
pub(super) fn lay_out(fonts: &Fonts, statement: &Statement, number: Option<&str>) -> (Vec<Page>, bool) {
    let preview = || statement.locale().tr("Invoice preview").to_owned();
    let title = number.map_or_else(preview, |number| statement.heading(number));
    Layout::fill(fonts, statement, &title, |layout| {
        layout.table();
        layout.totals();
        layout.notes(number.unwrap_or_default());
    })
}

/// Names a line's taxes, unless all lines have the same.
fn line_taxes(statement: &Statement, taxes: &[usize]) -> String {
    if statement.lines.iter().all(|line| line.taxes == taxes) {
        return String::new();
    }
    let t = statement.locale();
    let name = |one: &TaxLine| {
        if one.percent.is_zero() {
            category_title(t, one.category).to_owned()
        } else {
            statement.label_of(one)
        }
    };
    taxes.iter().filter_map(|row| statement.taxes.get(*row)).map(name).collect::<Vec<_>>().join("; ")
}

/// One row for each tax, with its base unless that is the whole net amount.
fn tax_rows(statement: &Statement) -> Vec<(String, Style, Amount)> {
    let t = statement.locale();
    let row = |one: TaxLine| {
        let label = match statement.pricing {
            Pricing::Gross if statement.is_vat(&one) => {
                t.tr_with("Included VAT, {percent} %", &[("percent", &t.number(&trimmed(one.percent)))])
            }
            Pricing::Gross if one.name == GENERAL_TAX => {
                t.tr_with("Included tax, {percent} %", &[("percent", &t.number(&trimmed(one.percent)))])
            }
            Pricing::Gross => t.tr_with("Included {tax}", &[("tax", &one.label_in(t))]),
            Pricing::Net => statement.label_of(&one),
        };
        let with_base = t.tr_with("{tax} of {base}", &[("tax", &label), ("base", &t.number(&one.net))]);
        (if one.net == statement.net { label } else { with_base }, TEXT, one.tax)
    };
    statement.tax_lines().into_iter().filter(|one| !one.percent.is_zero()).map(row).collect()
}

/// The rows below the table.
fn sum_rows(statement: &Statement) -> Vec<(String, Style, Amount)> {
    let Statement { currency, net, total, prepaid, brought_forward, .. } = statement;
    let t = statement.locale();
    let total = vec![(t.tr_with("Total {currency}", &[("currency", currency)]), STRONG, *total)];
    let (net, taxes) = (vec![(t.tr("Net amount").to_owned(), TEXT, *net)], tax_rows(statement));
    let mut rows = match statement.pricing {
        _ if taxes.is_empty() => total,
        Pricing::Gross => [total, taxes, net].concat(),
        Pricing::Net => [net, taxes, total].concat(),
    };
    let prepaid = Some(*prepaid).filter(|amount| !amount.value().is_zero());
    rows.extend(prepaid.map(|amount| (t.tr("Paid in advance").to_owned(), TEXT, amount)));
    rows.extend(brought_forward.map(|amount| (t.tr("Balance brought forward").to_owned(), TEXT, amount)));
    if prepaid.is_some() || brought_forward.is_some() {
        rows.push((
            t.tr_with("Amount due {currency}", &[("currency", currency)]),
            STRONG,
            statement.balance_due(),
        ));
    }
    rows
}

/// Says why lines have no tax, and states the tax in the issuer's currency.
fn tax_notes(statement: &Statement) -> Vec<String> {
    let (rows, currency) = (statement.tax_lines(), &statement.currency);
    let t = statement.locale();
    let exemption = |one: &TaxLine| {
        let text = one.exemption_in(t)?;
        let scope = t.tr_with("This applies to {amount}.", &[("amount", &t.money(currency, &one.net))]);
        Some(if rows.len() == 1 { text } else { format!("{text} {scope}") })
    };
    let converted = statement.converted_tax.as_ref().map(|ConvertedTax { currency: own, tax, rate }| {
        t.tr_with(
            "The tax is {tax}, at the exchange rate of {rate} for {unit}.",
            &[("tax", &t.money(own, tax)), ("rate", &t.money(own, rate)), ("unit", &t.money(currency, &1))],
        )
    });
    rows.iter().filter_map(exemption).chain(converted).collect()
}

/// Fills pages from top to bottom.
struct Layout<'a> {
    statement: &'a Statement,
    setter: Typesetter<'a>,
    full: Vec<Page>,
    page: Page,
    y: f32,
    /// The lower end of the space above the footer.
    bottom: f32,
}

impl Layout<'_> {
    /// Lays out a body between the statement's heading and its footer.
    fn fill(
        fonts: &Fonts,
        statement: &Statement,
        title: &str,
        body: impl FnOnce(&mut Layout<'_>),
    ) -> (Vec<Page>, bool) {
        let mut setter = Typesetter { fonts, has_replaced: false };
        let footer = setter.block(FULL_WIDTH, SMALL, &statement.foot);
        let bottom = PAGE_NUMBER_TOP - footer.height() - 4.0 * GAP;
        let mut layout =
            Layout { statement, setter, full: Vec::new(), page: Page::default(), y: TOP, bottom };
        layout.addresses();
        layout.heading(title);
        body(&mut layout);
        layout.finish(title, &footer)
    }

    /// Starts a new page unless `height` fits on this one. Returns whether it did.
    fn make_room(&mut self, height: f32) -> bool {
        let is_full = self.y + height > self.bottom;
        if is_full {
            self.full.push(std::mem::take(&mut self.page));
            self.y = TOP;
        }
        is_full
    }

    /// Places blocks side by side.
    fn row<const N: usize>(&mut self, blocks: [Block; N]) {
        let height = blocks.iter().map(Block::height).fold(0.0, f32::max);
        self.make_room(height);
        blocks.into_iter().for_each(|block| self.page.place(self.y, block));
        self.y += height;
    }

    fn texts<const N: usize>(&mut self, cells: [(Column, Style, &str); N]) {
        let blocks = cells.map(|(column, style, text)| self.setter.block(column, style, text));
        self.row(blocks);
    }

    fn rule(&mut self) {
        self.page.rule(self.y + GAP / 2.0);
        self.y += 1.5 * GAP;
    }

    fn address(&mut self, column: Column, lines: &[String], party: &Party, email: &str) -> Block {
        let mut block = self.setter.block(column, STRONG, lines.first().map_or("", String::as_str));
        let t = self.statement.locale();
        let country = party.postal_address.as_ref().map(|address| &address.country);
        for line in lines.iter().skip(1) {
            let name = country.filter(|code| *code == line).and_then(|code| t.country(code));
            block = block.above(self.setter.block(column, TEXT, name.unwrap_or(line)));
        }
        let details = [
            (t.tr("VAT ID"), &*party.vat_id),
            (t.tr("Registration number"), &party.registration_number),
            ("", &party.telephone),
            ("", email),
        ];
        for (label, value) in details.into_iter().filter(|(_, value)| !value.is_empty()) {
            block = block.above(self.setter.block(column, SMALL, format!("{label} {value}").trim_start()));
        }
        block
    }

    fn addresses(&mut self) {
        let Statement { issuer, seller, address, buyer, .. } = self.statement;
        let sender = self.address(SENDER, issuer, seller, &seller.email);
        let recipient = self.address(RECIPIENT, address, buyer, "");
        self.y = (TOP + sender.height()).max(RECIPIENT_TOP + recipient.height()).max(230.0) + 4.0 * GAP;
        self.page.place(TOP, sender);
        self.page.place(RECIPIENT_TOP, recipient);
    }

    fn heading(&mut self, title: &str) {
        let Statement {
            issued, from, until, due, buyer_reference, corrects, replaces, customer_number, ..
        } = self.statement;
        self.texts([(FULL_WIDTH, TITLE, title)]);
        self.y += GAP;
        let t = self.statement.locale();
        let (first, last) = (t.day(from), t.day(until));
        let earlier = |one: &CorrectedInvoice| {
            t.tr_with("Invoice {number} of {day}", &[("number", &one.number), ("day", &t.day(&one.issued))])
        };
        let due = due.as_ref().filter(|_| self.statement.balance_due().value() > Money(0));
        let facts = [
            (t.tr("Date"), Some(t.day(issued))),
            (t.tr("Period"), Some(t.tr_with("{first} to {last}", &[("first", &first), ("last", &last)]))),
            (t.tr("Due date"), due.map(|due| t.day(due))),
            (t.tr("Corrects"), corrects.as_ref().map(earlier)),
            (t.tr("Replaces"), replaces.as_ref().map(earlier)),
            (t.tr("Customer number"), Some(customer_number.clone()).filter(|text| !text.is_empty())),
            (t.tr("Your reference"), Some(buyer_reference.clone()).filter(|text| !text.is_empty())),
        ];
        for (label, value) in facts.iter().filter_map(|(label, value)| Some((*label, value.as_deref()?))) {
            let muted = Style { grey: SMALL.grey, ..TEXT };
            self.texts([
                (Column::Left(LEFT, 140.0), muted, label),
                (Column::Left(145.0, RIGHT), TEXT, value),
            ]);
        }
        self.y += 4.0 * GAP;
    }

    fn table_head(&mut self) {
        let t = self.statement.locale();
        let amount = t.tr_with("Amount ({currency})", &[("currency", &self.statement.currency)]);
        self.texts([
            (DESCRIPTION, STRONG, t.tr("Description")),
            (QUANTITY, STRONG, t.tr("Quantity")),
            (AMOUNT, STRONG, &amount),
        ]);
        self.rule();
    }

    fn table(&mut self) {
        let t = self.statement.locale();
        self.table_head();
        for Line { description, detail, quantity, amount, taxes, .. } in &self.statement.lines {
            let subject = self.setter.block(DESCRIPTION, TEXT, description);
            let subject = subject.above(self.setter.block(DESCRIPTION, SMALL, detail));
            let subject =
                subject.above(self.setter.block(DESCRIPTION, SMALL, &line_taxes(self.statement, taxes)));
            if self.make_room(subject.height()) {
                self.table_head();
            }
            let quantity = self.setter.block(QUANTITY, TEXT, &t.number(quantity));
            let amount = self.setter.block(AMOUNT, TEXT, &t.number(amount));
            self.row([subject, quantity, amount]);
            self.y += GAP / 2.0;
        }
        self.rule();
    }

    fn totals(&mut self) {
        let t = self.statement.locale();
        let sums = sum_rows(self.statement);
        self.make_room(sums.iter().map(|(_, style, _)| style.line_height() + GAP / 2.0).sum());
        for (label, style, amount) in sums {
            self.texts([(Column::Right(LEFT, 435.0), style, &label), (AMOUNT, style, &t.number(&amount))]);
            self.y += GAP / 2.0;
        }
    }

    fn notes(&mut self, number: &str) {
        self.y += 3.0 * GAP;
        let payment = [Some(self.statement.payment_terms()), self.statement.transfer_details(number)];
        for note in tax_notes(self.statement).into_iter().chain(payment.into_iter().flatten()) {
            self.texts([(FULL_WIDTH, TEXT, &note)]);
            self.y += GAP / 2.0;
        }
        if self.setter.has_replaced {
            let t = self.statement.locale();
            let note = t.tr("Characters that this document's font lacks are shown as Unicode code points.");
            self.texts([(FULL_WIDTH, SMALL, note)]);
        }
    }

    fn finish(mut self, title: &str, footer: &Block) -> (Vec<Page>, bool) {
        self.full.push(self.page);
        let t = self.statement.locale();
        let count = self.full.len();
        for (nth, page) in (1_usize..).zip(&mut self.full) {
            page.place(PAGE_NUMBER_TOP - footer.height() - GAP, footer.clone());
            let text = t.tr_with(
                "{title}, page {page} of {pages}",
                &[("title", &title), ("page", &nth), ("pages", &count)],
            );
            page.place(PAGE_NUMBER_TOP, self.setter.block(Column::Right(LEFT, RIGHT), SMALL, &text));
        }
        (self.full, self.setter.has_replaced)
    }
}
