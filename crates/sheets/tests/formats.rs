//! Tests the table reader: the same table gives the same rates in every format, and no input makes it panic.

use std::io::{Cursor, Write};

use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{Config, RngSeed};
use tandem_sheets::rates::{self, RateSheet, Target};
use tandem_sheets::{Mapping, phones};
use tandem_state::ClusterTime;
use tandem_state::billing::money::Money;
use tandem_state::billing::rates::Rates;
use tandem_state::config::Rate;

fn read(bytes: &[u8], map: &str) -> Result<RateSheet, String> {
    let target = Target { currency: "EUR", since: ClusterTime(1_000), previous: &Rates::default() };
    rates::read(bytes, &Mapping::parse(map)?, target).map_err(|error| error.to_string())
}

fn price(sheet: &RateSheet) -> String {
    sheet.first.rates.rate("+31").unwrap().per_minute.to_string()
}

fn zip<N: AsRef<str>, B: AsRef<[u8]>>(files: &[(N, B)]) -> Vec<u8> {
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in files {
        zip.start_file(name.as_ref(), zip::write::SimpleFileOptions::default()).unwrap();
        zip.write_all(bytes.as_ref()).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

/// A cell whose text starts with `<` is XML.
fn sheet_xml<S: AsRef<str>>(rows: &[Vec<S>]) -> String {
    let cell = |text: &S| match text.as_ref() {
        xml if xml.starts_with('<') => xml.to_owned(),
        number if number.parse::<f64>().is_ok() => format!("<c><v>{number}</v></c>"),
        text => format!(r#"<c t="inlineStr"><is><t>{text}</t></is></c>"#),
    };
    let rows = rows.iter().map(|row| format!("<row>{}</row>", row.iter().map(cell).collect::<String>()));
    format!("<worksheet><sheetData>{}</sheetData></worksheet>", rows.collect::<String>())
}

/// A workbook whose styles 1 to 6 are a date, dollars, euros, cents, thousands and struck-out text.
fn workbook(sheets: &[(&str, String)]) -> Vec<u8> {
    const TYPES: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    const STYLES: &str = r#"<styleSheet><numFmts><numFmt numFmtId="164" formatCode="&quot;$&quot;0.00"/>
        <numFmt numFmtId="165" formatCode="0.00 [$€-407]"/><numFmt numFmtId="166" formatCode="0.0&quot;c&quot;"/>
        </numFmts><fonts><font/><font><strike/></font></fonts><cellXfs><xf numFmtId="0"/><xf numFmtId="14"/>
        <xf numFmtId="164"/><xf numFmtId="165"/><xf numFmtId="166"/><xf numFmtId="3"/><xf fontId="1"/>
        </cellXfs></styleSheet>"#;
    let link = |id: &str, kind: &str, to: &str| {
        format!(r#"<Relationship Id="{id}" Type="{TYPES}/{kind}" Target="{to}"/>"#)
    };
    let (mut files, mut names, mut links) = (Vec::new(), String::new(), String::new());
    for (name, xml) in sheets {
        files.push((format!("xl/worksheets/{name}.xml"), xml.clone()));
        names += &format!(r#"<sheet name="{name}" r:id="{name}"/>"#);
        links += &link(name, "worksheet", &format!("worksheets/{name}.xml"));
    }
    let root = link("root", "officeDocument", "xl/workbook.xml");
    files.extend([
        ("_rels/.rels".into(), format!("<Relationships>{root}</Relationships>")),
        (
            "xl/workbook.xml".into(),
            format!(r#"<workbook xmlns:r="{TYPES}"><sheets>{names}</sheets></workbook>"#),
        ),
        ("xl/_rels/workbook.xml.rels".into(), format!("<Relationships>{links}</Relationships>")),
        ("xl/styles.xml".into(), STYLES.into()),
    ]);
    zip(&files)
}

fn csv(rows: &[Vec<String>], separator: u8, line_end: &str) -> String {
    let separator = char::from(separator);
    let field = |text: &String| match text.contains([separator, '"', '\n']) {
        true => format!("\"{}\"", text.replace('"', "\"\"")),
        false => text.clone(),
    };
    rows.iter()
        .map(|row| row.iter().map(field).collect::<Vec<_>>().join(&separator.to_string()) + line_end)
        .collect()
}

/// The table in one of seven formats.
fn file(rows: &[Vec<String>], format: usize, separator: u8, line_end: &str) -> Vec<u8> {
    let text = csv(rows, separator, line_end);
    match format {
        0 => text.into_bytes(),
        1 => format!("\u{feff}sep={}{line_end}{text}", char::from(separator)).into_bytes(),
        2 => encoding_rs::WINDOWS_1252.encode(&text).0.into_owned(),
        3 => format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect(),
        4 => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        5 => zip(&[("a/rates.csv", text.as_str()), ("readme.txt", "Dear customer")]),
        _ => workbook(&[("Rates", sheet_xml(rows))]),
    }
}

fn config() -> Config {
    Config { cases: 100, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn every_format_gives_the_same_rates(
        rows in btree_map(1..99_999_999_u64, (0..900_000_000_i64, "N[a-zäé,;|\" \n]{0,12}z"), 1..12),
        (format, separator, line_end) in (0..7_usize, select(&b",;|\t"[..]), select(&["\n", "\r\n", "\r"][..])),
        (has_remarks, has_comma, sign, turn) in (any::<bool>(), any::<bool>(), select(&["", " €"][..]), 0..3_usize),
    ) {
        let amount = |micros: i64| {
            format!("{}{}{:06}{sign}", micros / 1_000_000, if has_comma { ',' } else { '.' }, micros % 1_000_000)
        };
        let mut table = vec![["Name", "Präfix", "Rate"].map(String::from).to_vec()];
        table.extend(rows.iter().map(|(prefix, (price, name))| vec![name.clone(), prefix.to_string(), amount(*price)]));
        table.iter_mut().for_each(|row| row.rotate_left(turn));
        if has_remarks {
            table.insert(0, vec!["Carrier, Inc; list of 2027".into()]);
            table.push(vec!["Taxes, if any, are extra".into()]);
        }
        let rate = |(prefix, (price, name)): (&u64, &(i64, String))| {
            let name = name.replace('\n', " ");
            Rate { prefix: format!("+{prefix}"), name, per_minute: Money(*price), ..Rate::default() }
        };
        let rates = read(&file(&table, format, separator, line_end), "").map(|sheet| sheet.first.rates);
        prop_assert_eq!(rates, Ok(rows.iter().map(rate).collect()));
    }

    #[test]
    fn a_damaged_file_is_read_or_refused_with_a_reason(
        cells in vec("[-0-9+.,:/ eET€(\"]{0,10}", 6),
        format in 0..7_usize,
        damage in vec((any::<Index>(), any::<u8>()), 0..3),
    ) {
        let header = ["cc", "area code", "rate", "date", "increment", "mac"].map(String::from).to_vec();
        let valid = ["31", "20", "0.1", "2027-01-01", "60/1", "aabbccddeeff"].map(String::from).to_vec();
        let mut table = vec![header];
        for (at, cell) in cells.into_iter().enumerate() {
            table.push(valid.clone());
            table[at + 1][at] = cell;
        }
        let mut bytes = file(&table, format, b';', "\n");
        damage.iter().for_each(|(at, byte)| *at.get_mut(&mut bytes) = *byte);
        prop_assert!(read(&bytes, "").map_or_else(|why| !why.is_empty(), |sheet| !sheet.report.columns.is_empty()));
        let list = phones::read(&bytes, &Mapping::default(), tandem_sheets::Limits::OPERATOR);
        let has_macs = |list: phones::PhoneList| list.phones.iter().all(|phone| phone.mac.len() == 12);
        prop_assert!(list.map_or_else(|why| !why.0.is_empty(), has_macs));
    }
}

#[test]
fn the_only_sheet_or_file_with_rates_is_read_and_otherwise_the_user_chooses() {
    let rates = |price| sheet_xml(&[vec!["Code", "Rate"], vec!["31", price]]);
    let one =
        workbook(&[("Terms", sheet_xml(&[vec!["Dear customer"]])), ("Gold", rates("0.30000000000000004"))]);
    let sheet = read(&zip(&[("list.xlsx", one)]), "").unwrap();
    assert_eq!(price(&sheet), "0.30");
    assert_eq!(sheet.report.notes, ["only the sheet \"Gold\" is read, not: Terms"]);
    let two = workbook(&[("Gold", rates("2")), ("Silver", rates("1"))]);
    assert!(read(&two, "").unwrap_err().ends_with("--map sheet=NAME; found: Gold, Silver"));
    assert_eq!(price(&read(&two, "sheet=silver").unwrap()), "1.00");
    let two = zip(&[("a.csv", "code,rate\n31,2\n"), ("b.csv", "code,rate\n31,1\n")]);
    assert!(read(&two, "").unwrap_err().contains("--map file=NAME"));
    assert_eq!(price(&read(&two, "file=b.csv").unwrap()), "1.00");
}

#[test]
fn the_format_of_a_workbook_cell_gives_its_date_or_currency() {
    let with = |price: &str| {
        let rows = [vec!["Code", "Rate", "Date"], vec!["31", price, r#"<c s="1"><v>46388</v></c>"#]];
        read(&workbook(&[("Rates", sheet_xml(&rows))]), "")
    };
    let sheet = with(r#"<c s="3"><v>0.5</v></c>"#).unwrap();
    assert_eq!((sheet.first.since, price(&sheet).as_str()), (ClusterTime(1_798_761_600_000), "0.50"));
    assert!(with(r#"<c s="2"><v>0.5</v></c>"#).unwrap_err().contains("differs from the deck's currency"));
}

fn one_rate(prefix: &str, price: &str) -> String {
    sheet_xml(&[vec!["Code", "Rate"], vec![prefix, price]])
}

/// Asserts that a file is refused, and that the mapping which the refusal names gives this price for +31.
fn assert_lifted(bytes: &[u8], map: &str, expected: &str) {
    let why = read(bytes, "").map(|sheet| sheet.report).unwrap_err();
    assert!(why.contains(&format!("--map {map}")), "{why}");
    assert_eq!(price(&read(bytes, map).unwrap()), expected);
}

#[test]
fn what_a_workbook_shows_beyond_its_values_is_refused_or_named() {
    let with = |prefix, price| workbook(&[("A", one_rate(prefix, price))]);
    assert_lifted(&with("31", r#"<c s="4"><v>2</v></c>"#), "unit=cents", "0.02");
    let rows = |second| sheet_xml(&[vec!["Code", "Rate"], vec!["31", "1"], vec![second, "2"]]);
    assert_lifted(&workbook(&[("A", rows(r#"<c s="5"><v>316317</v></c>"#))]), "thousands=ignore", "1.00");
    assert_lifted(&workbook(&[("A", rows(r#"<c s="6"><v>31</v></c>"#))]), "struck=skip", "1.00");
    assert!(read(&with(r#"<c s="5"><v>3120</v></c>"#, "1"), "").is_ok());
    let hidden = one_rate("31", "1")
        .replace("</row><row>", r#"</row><row hidden="1">"#)
        .replace("<sheetData>", r#"<cols><col min="2" max="9" hidden="1"/></cols><sheetData>"#);
    let notes = read(&workbook(&[("A", hidden)]), "").unwrap().report.notes;
    assert!(notes[0].ends_with(": column 2") && notes[1].ends_with(": line 2"), "{notes:?}");
}

#[test]
fn names_covers_and_other_sheets_count() {
    assert_lifted(&workbook(&[("Rates USD", one_rate("31", "1"))]), "ignore=\"sheet name\"", "1.00");
    assert_lifted(&zip(&[("az_usd.csv", "code,rate\n31,1\n")]), "ignore=\"file name\"", "1.00");
    let beside = |rows: &[Vec<&str>]| workbook(&[("Other", sheet_xml(rows)), ("Main", one_rate("31", "1"))]);
    assert_lifted(&beside(&[vec!["Currency", "USD"]]), "ignore=\"Other line 1\"", "1.00");
    assert_lifted(&beside(&[vec!["From", "Surcharge"], vec!["Asia", "0.2"]]), "sheet=\"Main\"", "1.00");
    let cover = beside(&[vec!["Currency", "EUR"], vec!["Version", "1.2"], vec!["Increments", "60/1"]]);
    assert_eq!(read(&cover, "").unwrap().first.rates.rate("+31").unwrap().increments.to_string(), "60/1");
}

#[test]
fn a_mapping_names_another_encoding() {
    let bytes = encoding_rs::WINDOWS_1251.encode("Код;Цена\n31;1\n").0;
    assert_eq!(price(&read(&bytes, "encoding=windows-1251,prefix=код,per_minute=Цена").unwrap()), "1.00");
}

#[test]
fn other_formats_and_files_beyond_the_limits_are_refused() {
    let mut bomb = zip(&[("a.csv", "1".repeat(54_321))]);
    while let Some(at) = bomb.windows(4).position(|size| size == 54_321_u32.to_le_bytes()) {
        bomb[at..at + 4].copy_from_slice(&(300_u32 << 20).to_le_bytes());
    }
    for (bytes, expected) in [
        (b"%PDF-1.7".to_vec(), "a PDF document"),
        (vec![0xd0, 0xcf, 0x11, 0xe0], "an XLS workbook"),
        (vec![0; 64], "not a table"),
        (zip(&[("a.pdf", "")]), "contains no CSV or XLSX"),
        (bomb[..40].to_vec(), "may be truncated"),
        (bomb, "limit of 256 MiB"),
        (format!("code,rate{}\n", ",x".repeat(300)).into_bytes(), "limit of 256 columns"),
        (workbook(&[("Far", sheet_xml(&[vec![r#"<c r="XFD1"><v>1</v></c>"#]]))]), "limit of 256 columns"),
    ] {
        let why = read(&bytes, "").unwrap_err();
        assert!(why.contains(expected), "{why}");
    }
}

#[test]
fn a_workbook_is_read_as_other_programs_write_it() {
    let relationships = r#"<Relationships><Relationship Id="a" Type="x/worksheet" Target="/xl/worksheets/old.xml"/>
        <Relationship Id="b" Type="x/worksheet" Target="/xl/Worksheets/new.xml"/></Relationships>"#;
    let sheets = r#"<x:workbook><x:sheets><x:sheet name="Old" state="hidden" r:id="a"/>
        <x:sheet name="A&amp;B" r:id="b"/>
        </x:sheets></x:workbook>"#;
    let strings =
        "<sst><si><r><t>Co</t></r><r><t>de</t></r><rPh><t>hint</t></rPh></si><si><t>R&#97;te</t></si></sst>";
    let cells = r#"<x:worksheet><x:sheetData><x:row r="3"><x:c r="B3" t="s"><x:v>0</x:v></x:c><x:c r="AA3" t="s">
        <x:v>1</x:v></x:c></x:row><x:row r="5"><x:c r="A5"/><x:c><x:v>31</x:v></x:c><x:c r="AA5"><x:f>1/4</x:f>
        <x:v>2.5E-1</x:v></x:c></x:row></x:sheetData></x:worksheet>"#;
    let with = |cells: &str| {
        let parts = [
            ("xl/workbook.xml", sheets),
            ("xl/_rels/workbook.xml.rels", relationships),
            ("xl/sharedStrings.xml", strings),
            ("xl/worksheets/new.xml", cells),
        ];
        read(&zip(&parts), "")
    };
    assert_eq!(price(&with(cells).unwrap()), "0.25");
    assert!(with(&cells.replace("</x:sheetData></x:worksheet>", "")).unwrap_err().contains("truncated"));
}

#[test]
fn a_row_may_follow_the_highest_row_number() {
    let sheet = one_rate("31", "0.5").replacen("<row>", &format!(r#"<row r="{}">"#, usize::MAX), 1);
    assert_eq!(price(&read(&workbook(&[("Rates", sheet)]), "").unwrap()), "0.50");
}

#[test]
fn a_workbook_cannot_multiply_its_parts_or_formats() {
    let refusal = |second_sheet: &str, styles: &str| {
        let link = |id| format!(r#"<Relationship Id="{id}" Type="x/worksheet" Target="a.xml"/>"#);
        let parts = [
            ("xl/workbook.xml", format!(r#"<sheets><sheet name="A" id="a"/>{second_sheet}</sheets>"#)),
            ("xl/_rels/workbook.xml.rels", link("a") + &link("b")),
            ("xl/styles.xml", styles.to_owned()),
            ("xl/a.xml", one_rate("31", "0.5")),
        ];
        read(&zip(&parts), "").unwrap_err()
    };
    assert!(refusal(r#"<sheet name="B" id="b"/>"#, "").contains("a sheet twice"));
    let code = format!(r#"<numFmt numFmtId="164" formatCode="[${}]0"/>"#, "a".repeat(2_000));
    assert!(refusal("", &code).contains("1024 bytes for a number format"));
    assert!(
        refusal("", &format!("<cellXfs>{}</cellXfs>", "<xf/>".repeat(100_001)))
            .contains("100000 cell styles")
    );
}
