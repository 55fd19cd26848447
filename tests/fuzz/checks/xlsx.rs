//! Reads the input as the XML parts of a workbook, separated by `~`. The check packs them, so that mutations are not
//! stopped by the archive's checksums.

use std::io::{Cursor, Write};

use tandem_sheets::rates::{self, Target};
use tandem_sheets::{Mapping, contacts, phones};
use tandem_state::ClusterTime;
use tandem_state::billing::rates::Rates;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

const PARTS: [&str; 6] = [
    "xl/workbook.xml",
    "xl/_rels/workbook.xml.rels",
    "xl/styles.xml",
    "xl/sharedStrings.xml",
    "xl/worksheets/a.xml",
    "xl/worksheets/b.xml",
];

/// Returns whether one of the imports accepts the workbook. A refusal must have a reason.
pub(crate) fn check(input: &[u8]) -> bool {
    let (bytes, mapping) = (pack(input), Mapping::parse("struck=skip").expect("a mapping"));
    let target = Target { currency: "EUR", since: ClusterTime(1_000), previous: &Rates::default() };
    let refusals = [
        rates::read(&bytes, &mapping, target).err(),
        phones::read(&bytes, &mapping, tandem_sheets::Limits::OPERATOR).err(),
        contacts::read(&bytes).err(),
    ];
    assert!(refusals.iter().flatten().all(|why| !why.0.is_empty()));
    refusals.iter().any(Option::is_none)
}

fn pack(input: &[u8]) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, xml) in PARTS.into_iter().zip(input.split(|byte| *byte == b'~')) {
        zip.start_file(name, SimpleFileOptions::default().compression_method(CompressionMethod::Stored))
            .expect("a new name");
        zip.write_all(xml).expect("memory");
    }
    zip.finish().expect("memory").into_inner()
}
