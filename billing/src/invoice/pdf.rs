//! Renders an invoice as an A4 PDF.

use krilla::geom::{PathBuilder, Point, Size};
use krilla::page::PageSettings;
use krilla::paint::{Fill, Stroke};
use krilla::surface::Surface;
use krilla::text::{Font, GlyphId, KrillaGlyph};
use krilla::{Document as Pdf, color::rgb};
use rustybuzz::{Face, Feature, UnicodeBuffer};
use tandem_state::billing::money::Money;

use super::{Document, Had, Usage};

const REGULAR: &[u8] = include_bytes!("../../fonts/Inter-Regular.otf");
const BOLD: &[u8] = include_bytes!("../../fonts/Inter-SemiBold.otf");

/// All lengths are in points.
const WIDTH: f32 = 595.0;
const HEIGHT: f32 = 842.0;
const MARGIN: f32 = 56.0;
const TEXT: f32 = 10.0;
const LINE: f32 = 16.0;
/// The top of the table on the first page and on later pages, and its bottom.
const FIRST: f32 = 300.0;
const NEXT: f32 = 90.0;
const LAST: f32 = 700.0;
/// The right edges of the numeric columns.
const COLUMNS: [f32; 3] = [370.0, 450.0, WIDTH - MARGIN];

/// A font, loaded both for text shaping and for embedding in the PDF.
struct Letters<'a> {
    face: Face<'a>,
    font: Font,
}

impl Letters<'_> {
    fn of(bytes: &'static [u8]) -> Option<Letters<'static>> {
        Some(Letters { face: Face::from_slice(bytes, 0)?, font: Font::new(bytes.to_vec().into(), 0)? })
    }

    /// Returns the glyphs of a text and its width at size 1. Uses tabular digits, so that columns of numbers line up.
    fn shape(&self, text: &str) -> (Vec<KrillaGlyph>, f32) {
        let mut buffer = UnicodeBuffer::new();
        buffer.push_str(text);
        let tabular = Feature::new(rustybuzz::ttf_parser::Tag::from_bytes(b"tnum"), 1, ..);
        let shaped = rustybuzz::shape(&self.face, &[tabular], buffer);
        #[expect(clippy::cast_precision_loss, reason = "font units are small")]
        let em = |units: i32| units as f32 / self.face.units_per_em() as f32;
        let ends = shaped.glyph_infos().iter().skip(1).map(|info| info.cluster as usize).chain([text.len()]);
        let glyphs = shaped.glyph_infos().iter().zip(shaped.glyph_positions()).zip(ends);
        let glyphs: Vec<KrillaGlyph> = glyphs
            .map(|((info, at), end)| {
                let start = info.cluster as usize;
                let (x, y) = (em(at.x_offset), em(at.y_offset));
                let range = start..end.max(start);
                KrillaGlyph::new(
                    GlyphId::new(info.glyph_id),
                    em(at.x_advance),
                    x,
                    y,
                    em(at.y_advance),
                    range,
                    None,
                )
            })
            .collect();
        let width = glyphs.iter().map(|glyph| glyph.x_advance).sum();
        (glyphs, width)
    }
}

/// Draws text and lines on one page.
struct Pen<'a, 'b> {
    surface: Surface<'b>,
    regular: &'a Letters<'a>,
    bold: &'a Letters<'a>,
}

impl Pen<'_, '_> {
    fn write(&mut self, x: f32, y: f32, size: f32, is_bold: bool, text: &str) {
        let letters = if is_bold { self.bold } else { self.regular };
        let (glyphs, _) = letters.shape(text);
        self.surface.draw_glyphs(Point::from_xy(x, y), &glyphs, letters.font.clone(), text, size, false);
    }

    /// Writes right-aligned text.
    fn write_to(&mut self, right: f32, y: f32, size: f32, is_bold: bool, text: &str) {
        let (_, width) = if is_bold { self.bold } else { self.regular }.shape(text);
        self.write(right - width * size, y, size, is_bold, text);
    }

    fn rule(&mut self, y: f32) {
        let mut path = PathBuilder::new();
        path.move_to(MARGIN, y);
        path.line_to(WIDTH - MARGIN, y);
        let Some(path) = path.finish() else { return };
        self.surface.set_stroke(Some(Stroke { width: 0.5, ..Stroke::default() }));
        self.surface.set_fill(None);
        self.surface.draw_path(&path);
        self.ink();
    }

    fn ink(&mut self) {
        self.surface.set_stroke(None);
        self.surface.set_fill(Some(Fill { paint: rgb::Color::new(20, 20, 20).into(), ..Fill::default() }));
    }
}

pub(crate) fn print(document: &Document, number: &str) -> Option<Vec<u8>> {
    let (regular, bold) = (Letters::of(REGULAR)?, Letters::of(BOLD)?);
    let rows: Vec<[String; 4]> = document
        .usage
        .iter()
        .map(of_calls)
        .chain(document.plans.iter().map(of_plan))
        .chain(document.corrections().map(of_correction))
        .collect();
    let (mut pdf, mut rest, mut nth) = (Pdf::new(), rows.as_slice(), 1);
    loop {
        let top = if nth == 1 { FIRST } else { NEXT };
        let (here, later) = rest.split_at(rest.len().min(rows_from(top)));
        let mut page = pdf.start_page_with(PageSettings::new(Size::from_wh(WIDTH, HEIGHT)?));
        {
            let mut pen = Pen { surface: page.surface(), regular: &regular, bold: &bold };
            pen.ink();
            if nth == 1 {
                head(&mut pen, document, number);
            }
            let end = table(&mut pen, top, here);
            if later.is_empty() {
                sum(&mut pen, end, document);
            }
            let foot = format!("Invoice {number}, page {nth}");
            pen.write(MARGIN, HEIGHT - 40.0, 8.0, false, &document.foot);
            pen.write_to(WIDTH - MARGIN, HEIGHT - 40.0, 8.0, false, &foot);
            pen.surface.finish();
        }
        page.finish();
        if later.is_empty() {
            return pdf.finish().ok();
        }
        (rest, nth) = (later, nth + 1);
    }
}

/// The number of table rows that fit below `top`.
fn rows_from(top: f32) -> usize {
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a page has few lines")]
    let rows = ((LAST - top) / LINE) as usize;
    rows
}

fn head(pen: &mut Pen<'_, '_>, document: &Document, number: &str) {
    for (line, y) in document.issuer.iter().zip(lines(MARGIN)) {
        pen.write_to(WIDTH - MARGIN, y, TEXT, y <= MARGIN, line);
    }
    for (line, y) in document.address.iter().zip(lines(130.0)) {
        pen.write(MARGIN, y, TEXT, false, line);
    }
    pen.write(MARGIN, 240.0, 18.0, true, &format!("Invoice {number}"));
    pen.write(MARGIN, 258.0, TEXT, false, &format!("{} to {}", document.from, document.until));
    pen.write_to(WIDTH - MARGIN, 258.0, TEXT, false, &format!("Issued {}", document.issued));
}

fn lines(top: f32) -> impl Iterator<Item = f32> {
    std::iter::successors(Some(top), |y| Some(y + 14.0))
}

/// Draws the table and returns its bottom edge.
fn table(pen: &mut Pen<'_, '_>, top: f32, rows: &[[String; 4]]) -> f32 {
    pen.write(MARGIN, top, TEXT, true, "What");
    for (name, right) in ["Calls", "Minutes", "Amount"].into_iter().zip(COLUMNS) {
        pen.write_to(right, top, TEXT, true, name);
    }
    pen.rule(top + 5.0);
    let mut y = top + 5.0;
    for [what, figures @ ..] in rows {
        y += LINE;
        pen.write(MARGIN, y, TEXT, false, what);
        for (figure, right) in figures.iter().zip(COLUMNS) {
            pen.write_to(right, y, TEXT, false, figure);
        }
    }
    pen.rule(y + 6.0);
    y + 6.0
}

fn sum(pen: &mut Pen<'_, '_>, top: f32, document: &Document) {
    let Document { currency, total, tax, tax_percent, .. } = document;
    let [.., left, right] = COLUMNS;
    pen.write_to(left, top + LINE, TEXT, true, &format!("Total {currency}"));
    pen.write_to(right, top + LINE, TEXT, true, &total.to_string());
    if *tax_percent > Money(0) {
        let percent = tax_percent.to_string();
        let percent = percent.trim_end_matches('0').trim_end_matches('.');
        pen.write_to(left, top + 2.0 * LINE, TEXT, false, &format!("of which {percent} % tax"));
        pen.write_to(right, top + 2.0 * LINE, TEXT, false, &tax.to_string());
        pen.write_to(left, top + 3.0 * LINE, TEXT, false, "net");
        pen.write_to(right, top + 3.0 * LINE, TEXT, false, &document.net().to_string());
    }
}

fn of_calls(usage: &Usage) -> [String; 4] {
    let minutes = format!("{}:{:02}", usage.seconds / 60, usage.seconds % 60);
    let class = usage.class.to_string().replace('_', " ");
    [format!("Calls, {class}"), usage.calls.to_string(), minutes, usage.cost.to_string()]
}

fn of_correction((what, amount): (&str, Money)) -> [String; 4] {
    [what.to_owned(), String::new(), String::new(), amount.to_string()]
}

fn of_plan(had: &Had) -> [String; 4] {
    let what = format!("Plan {}, {} to {}", had.plan, had.from, had.until);
    [what, String::new(), String::new(), had.cost.to_string()]
}
