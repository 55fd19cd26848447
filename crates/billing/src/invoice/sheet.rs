//! A4 pages with wrapped text, rules and a logo. All lengths are in points.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use krilla::Document as Pdf;
use krilla::color::rgb;
use krilla::geom::{PathBuilder, Point, Rect, Size, Transform};
use krilla::image::Image;
use krilla::page::PageSettings;
use krilla::paint::Fill;
use krilla::surface::Surface;
use krilla::text::{Font, KrillaGlyph};

use super::pdf::{BOLD, LoadedFont, REGULAR};
use super::printable::{printable, unprintable};

const WIDTH: f32 = 595.0;
pub(super) const HEIGHT: f32 = 842.0;
pub(super) const LEFT: f32 = 56.0;
pub(super) const RIGHT: f32 = WIDTH - LEFT;
pub(super) const TOP: f32 = 50.0;
/// The width and height of the logo's box, in the top left corner of the first page.
const LOGO_BOX: (f32, f32) = (170.0, 56.0);
/// A PNG is decoded in memory, and a small file can have very many pixels.
pub(super) const LOGO_PIXELS_MAX: u64 = 4_000_000;
/// A text with more line breaks is printed as one paragraph.
const PARAGRAPHS_MAX: usize = 6;

#[derive(Debug, Clone, Copy)]
pub(super) struct Style {
    pub(super) size: f32,
    pub(super) is_bold: bool,
    /// 0 is black.
    pub(super) grey: u8,
}

impl Style {
    pub(super) fn line_height(self) -> f32 {
        self.size * 1.4
    }
}

/// The horizontal extent and the alignment of a text.
#[derive(Debug, Clone, Copy)]
pub(super) enum Column {
    Left(f32, f32),
    Right(f32, f32),
}

pub(super) struct Fonts {
    regular: LoadedFont<'static>,
    bold: LoadedFont<'static>,
}

impl Fonts {
    pub(super) fn load() -> Option<Fonts> {
        Some(Fonts { regular: LoadedFont::of(REGULAR)?, bold: LoadedFont::of(BOLD)? })
    }
}

/// One shaped line of text.
#[derive(Clone)]
struct Run {
    text: String,
    glyphs: Vec<KrillaGlyph>,
    font: Font,
    style: Style,
    x: f32,
}

/// Wrapped text that has no vertical position yet.
#[derive(Clone)]
pub(super) struct Block(Vec<Run>);

impl Block {
    pub(super) fn height(&self) -> f32 {
        self.0.iter().map(|run| run.style.line_height()).sum()
    }

    /// Appends the lines of another block.
    pub(super) fn above(mut self, other: Block) -> Block {
        self.0.extend(other.0);
        self
    }
}

/// The content of a page, each part with its distance from the top.
#[derive(Default)]
pub(super) struct Page {
    runs: Vec<(f32, Run)>,
    rules: Vec<f32>,
}

impl Page {
    pub(super) fn place(&mut self, mut top: f32, block: Block) {
        for run in block.0 {
            let (baseline, height) = (top + run.style.size, run.style.line_height());
            self.runs.push((baseline, run));
            top += height;
        }
    }

    pub(super) fn rule(&mut self, y: f32) {
        self.rules.push(y);
    }

    /// Each line of text with its right edge and its baseline.
    #[cfg(test)]
    pub(super) fn texts(&self) -> impl Iterator<Item = (&str, f32, f32)> {
        let width = |run: &Run| run.glyphs.iter().map(|glyph| glyph.x_advance).sum::<f32>() * run.style.size;
        self.runs.iter().map(move |(y, run)| (run.text.as_str(), run.x + width(run), *y))
    }

    fn draw(&self, surface: &mut Surface<'_>) {
        let fill = |grey| Some(Fill { paint: rgb::Color::new(grey, grey, grey).into(), ..Fill::default() });
        for (y, Run { text, glyphs, font, style, x }) in &self.runs {
            surface.set_fill(fill(style.grey));
            surface.draw_glyphs(Point::from_xy(*x, *y), glyphs, font.clone(), text, style.size, false);
        }
        let mut path = PathBuilder::new();
        let rules = self.rules.iter().filter_map(|y| Rect::from_xywh(LEFT, *y, RIGHT - LEFT, 0.5));
        rules.for_each(|rule| path.push_rect(rule));
        if let Some(path) = path.finish() {
            surface.set_fill(fill(180));
            surface.draw_path(&path);
        }
    }
}

/// Shapes and wraps text.
pub(super) struct Typesetter<'a> {
    pub(super) fonts: &'a Fonts,
    /// Whether a character had to be replaced with its code point.
    pub(super) has_replaced: bool,
}

impl Typesetter<'_> {
    /// Wraps a text to the column's width. An empty text has no lines.
    pub(super) fn block(&mut self, column: Column, style: Style, text: &str) -> Block {
        self.has_replaced |= unprintable(text).is_some();
        let font = if style.is_bold { &self.fonts.bold } else { &self.fonts.regular };
        let is_one = text.lines().count() > PARAGRAPHS_MAX;
        let paragraphs = if is_one { vec![printable(text)] } else { text.lines().map(printable).collect() };
        let (Column::Left(left, right) | Column::Right(left, right)) = column;
        let lines =
            paragraphs.iter().flat_map(|text| shape_lines(font, text.trim(), (right - left) / style.size));
        let runs = lines.filter(|(text, ..)| !text.is_empty()).map(|(text, glyphs, width)| {
            let x = if matches!(column, Column::Left(..)) { left } else { right - width * style.size };
            Run { text: text.to_owned(), glyphs, font: font.font.clone(), style, x }
        });
        Block(runs.collect())
    }
}

/// The text, glyphs and width of each line. Widths are at size 1.
fn shape_lines<'a>(
    font: &LoadedFont<'_>,
    text: &'a str,
    width_max: f32,
) -> Vec<(&'a str, Vec<KrillaGlyph>, f32)> {
    let (glyphs, width) = font.shape(text);
    if width <= width_max {
        return vec![(text, glyphs, width)];
    }
    let shape = |line: &'a str| {
        let (glyphs, width) = font.shape(line);
        (line, glyphs, width)
    };
    wrap(text, &glyphs, width_max).into_iter().map(str::trim).map(shape).collect()
}

/// Breaks a text at spaces, and a word that is wider than a line anywhere.
fn wrap<'a>(text: &'a str, glyphs: &[KrillaGlyph], width_max: f32) -> Vec<&'a str> {
    let (mut lines, mut start, mut used, mut last_space) = (Vec::new(), 0, 0.0, None);
    for glyph in glyphs {
        let at = glyph.text_range.start;
        while used + glyph.x_advance > width_max && at > start {
            let (end, width) = last_space.take().unwrap_or((at, used));
            lines.extend(text.get(start..end));
            (start, used) = (end, used - width);
        }
        used += glyph.x_advance;
        if text.as_bytes().get(at) == Some(&b' ') {
            last_space = Some((at + 1, used));
        }
    }
    lines.extend(text.get(start..));
    lines
}

/// Reads a PNG or JPEG image from a data URL. Damaged pixel data is found only by [`render`].
pub(super) fn load_logo(url: &str) -> Option<Image> {
    let (media_type, encoded) = url.split_once(";base64,")?;
    let bytes = STANDARD.decode(encoded).ok()?;
    if media_type == "data:image/jpeg" {
        return Image::from_jpeg(bytes.into(), true).ok();
    }
    // The header chunk comes first, so the width and the height have fixed offsets.
    let side = |at: usize| Some(u64::from(u32::from_be_bytes(*bytes.get(at..)?.first_chunk()?)));
    if side(16)? * side(20)? > LOGO_PIXELS_MAX {
        return None;
    }
    Image::from_png(bytes.into(), true).ok()
}

fn draw_logo(surface: &mut Surface<'_>, logo: &Image) {
    #[expect(clippy::cast_precision_loss, reason = "images are small")]
    let [width, height] = <[u32; 2]>::from(logo.size()).map(|pixels| pixels as f32);
    let scale = (LOGO_BOX.0 / width).min(LOGO_BOX.1 / height);
    let Some(size) = Size::from_wh(width * scale, height * scale) else { return };
    surface.push_transform(&Transform::from_translate(LEFT, TOP));
    surface.draw_image(logo.clone(), size);
    surface.pop();
}

pub(super) fn render(pages: &[Page], mut logo: Option<&Image>) -> Option<Vec<u8>> {
    let mut pdf = Pdf::new();
    for content in pages {
        let mut page = pdf.start_page_with(PageSettings::new(Size::from_wh(WIDTH, HEIGHT)?));
        let mut surface = page.surface();
        if let Some(logo) = logo.take() {
            draw_logo(&mut surface, logo);
        }
        content.draw(&mut surface);
        surface.finish();
        page.finish();
    }
    pdf.finish().ok()
}
