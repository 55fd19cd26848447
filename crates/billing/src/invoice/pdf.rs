//! Renders an unrounded invoice as an A4 PDF. Such PDFs are not stored, so the output must never change.

use krilla::geom::{PathBuilder, Point, Size};
use krilla::page::PageSettings;
use krilla::paint::{Fill, Stroke};
use krilla::surface::Surface;
use krilla::text::{Font, GlyphId, KrillaGlyph};
use krilla::{Document as Pdf, color::rgb};
use rustybuzz::{Face, Feature, UnicodeBuffer};
use tandem_state::billing::money::Money;

use super::{Document, PlanLine, Usage};

pub(super) const REGULAR: &[u8] = include_bytes!("../../fonts/Inter-Regular.otf");
pub(super) const BOLD: &[u8] = include_bytes!("../../fonts/Inter-SemiBold.otf");

/// All lengths are in points.
const WIDTH: f32 = 595.0;
const HEIGHT: f32 = 842.0;
const MARGIN: f32 = 56.0;
const FONT_SIZE: f32 = 10.0;
const LINE_HEIGHT: f32 = 16.0;
/// The top of the table on the first page and on later pages, and its bottom.
const FIRST_TABLE_TOP: f32 = 300.0;
const NEXT_TABLE_TOP: f32 = 90.0;
const TABLE_BOTTOM: f32 = 700.0;
/// The right edges of the numeric columns.
const COLUMNS: [f32; 3] = [370.0, 450.0, WIDTH - MARGIN];

/// A font, loaded both for text shaping and for embedding in the PDF.
pub(super) struct LoadedFont<'a> {
    face: Face<'a>,
    pub(super) font: Font,
}

impl LoadedFont<'_> {
    pub(super) fn of(bytes: &'static [u8]) -> Option<LoadedFont<'static>> {
        Some(LoadedFont { face: Face::from_slice(bytes, 0)?, font: Font::new(bytes.to_vec().into(), 0)? })
    }

    /// Returns the glyphs of a text and its width at size 1. Uses tabular digits, so that columns of numbers line up.
    pub(super) fn shape(&self, text: &str) -> (Vec<KrillaGlyph>, f32) {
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
    regular: &'a LoadedFont<'a>,
    bold: &'a LoadedFont<'a>,
}

impl Pen<'_, '_> {
    fn write(&mut self, x: f32, y: f32, size: f32, is_bold: bool, text: &str) {
        let font = if is_bold { self.bold } else { self.regular };
        let (glyphs, _) = font.shape(text);
        self.surface.draw_glyphs(Point::from_xy(x, y), &glyphs, font.font.clone(), text, size, false);
    }

    /// Writes right-aligned text.
    fn write_right(&mut self, right: f32, y: f32, size: f32, is_bold: bool, text: &str) {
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
        self.set_fill();
    }

    fn set_fill(&mut self) {
        self.surface.set_stroke(None);
        self.surface.set_fill(Some(Fill { paint: rgb::Color::new(20, 20, 20).into(), ..Fill::default() }));
    }
}

pub(crate) fn print(document: &Document, number: &str) -> Option<Vec<u8>> {
    let (regular, bold) = (LoadedFont::of(REGULAR)?, LoadedFont::of(BOLD)?);
    let rows: Vec<[String; 4]> = document
        .usage
        .iter()
        .map(usage_row)
        .chain(document.plans.iter().map(plan_row))
        .chain(document.corrections().map(correction_row))
        .collect();
    let (mut pdf, mut rest, mut nth) = (Pdf::new(), rows.as_slice(), 1);
    loop {
        let top = if nth == 1 { FIRST_TABLE_TOP } else { NEXT_TABLE_TOP };
        let (here, later) = rest.split_at(rest.len().min(rows_from(top)));
        let mut page = pdf.start_page_with(PageSettings::new(Size::from_wh(WIDTH, HEIGHT)?));
        {
            let mut pen = Pen { surface: page.surface(), regular: &regular, bold: &bold };
            pen.set_fill();
            if nth == 1 {
                draw_header(&mut pen, document, number);
            }
            let end = draw_table(&mut pen, top, here);
            if later.is_empty() {
                draw_totals(&mut pen, end, document);
            }
            let foot = format!("Invoice {number}, page {nth}");
            pen.write(MARGIN, HEIGHT - 40.0, 8.0, false, &document.foot);
            pen.write_right(WIDTH - MARGIN, HEIGHT - 40.0, 8.0, false, &foot);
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
    let rows = ((TABLE_BOTTOM - top) / LINE_HEIGHT) as usize;
    rows
}

fn draw_header(pen: &mut Pen<'_, '_>, document: &Document, number: &str) {
    for (line, y) in document.issuer.iter().zip(lines(MARGIN)) {
        pen.write_right(WIDTH - MARGIN, y, FONT_SIZE, y <= MARGIN, line);
    }
    for (line, y) in document.address.iter().zip(lines(130.0)) {
        pen.write(MARGIN, y, FONT_SIZE, false, line);
    }
    pen.write(MARGIN, 240.0, 18.0, true, &format!("Invoice {number}"));
    pen.write(MARGIN, 258.0, FONT_SIZE, false, &format!("{} to {}", document.from, document.until));
    pen.write_right(WIDTH - MARGIN, 258.0, FONT_SIZE, false, &format!("Issued {}", document.issued));
}

fn lines(top: f32) -> impl Iterator<Item = f32> {
    std::iter::successors(Some(top), |y| Some(y + 14.0))
}

/// Draws the table and returns its bottom edge.
fn draw_table(pen: &mut Pen<'_, '_>, top: f32, rows: &[[String; 4]]) -> f32 {
    pen.write(MARGIN, top, FONT_SIZE, true, "What");
    for (name, right) in ["Calls", "Minutes", "Amount"].into_iter().zip(COLUMNS) {
        pen.write_right(right, top, FONT_SIZE, true, name);
    }
    pen.rule(top + 5.0);
    let mut y = top + 5.0;
    for [what, amounts @ ..] in rows {
        y += LINE_HEIGHT;
        pen.write(MARGIN, y, FONT_SIZE, false, what);
        for (amount, right) in amounts.iter().zip(COLUMNS) {
            pen.write_right(right, y, FONT_SIZE, false, amount);
        }
    }
    pen.rule(y + 6.0);
    y + 6.0
}

fn draw_totals(pen: &mut Pen<'_, '_>, top: f32, document: &Document) {
    let Document { currency, total, tax, tax_percent, .. } = document;
    let [.., left, right] = COLUMNS;
    pen.write_right(left, top + LINE_HEIGHT, FONT_SIZE, true, &format!("Total {currency}"));
    pen.write_right(right, top + LINE_HEIGHT, FONT_SIZE, true, &total.to_string());
    if *tax_percent > Money(0) {
        let percent = tax_percent.to_string();
        let percent = percent.trim_end_matches('0').trim_end_matches('.');
        pen.write_right(
            left,
            top + 2.0 * LINE_HEIGHT,
            FONT_SIZE,
            false,
            &format!("of which {percent} % tax"),
        );
        pen.write_right(right, top + 2.0 * LINE_HEIGHT, FONT_SIZE, false, &tax.to_string());
        pen.write_right(left, top + 3.0 * LINE_HEIGHT, FONT_SIZE, false, "net");
        pen.write_right(right, top + 3.0 * LINE_HEIGHT, FONT_SIZE, false, &document.net().to_string());
    }
}

fn usage_row(usage: &Usage) -> [String; 4] {
    let minutes = format!("{}:{:02}", usage.seconds / 60, usage.seconds % 60);
    let class = usage.class.to_string().replace('_', " ");
    [format!("Calls, {class}"), usage.calls.to_string(), minutes, usage.cost.to_string()]
}

fn correction_row((what, amount): (&str, Money)) -> [String; 4] {
    [what.to_owned(), String::new(), String::new(), amount.to_string()]
}

fn plan_row(line: &PlanLine) -> [String; 4] {
    let what = format!("Plan {}, {} to {}", line.plan, line.from, line.until);
    [what, String::new(), String::new(), line.cost.to_string()]
}
