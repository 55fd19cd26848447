//! Parses the input as a voice quality report (RFC 6035). An accepted report names a call, and has possible values.
#![no_main]

use libfuzzer_sys::fuzz_target;
use tandem_sip::quality_report::QualityReport;

fuzz_target!(|input: &[u8]| receive(input));

fn receive(body: &[u8]) {
    let body = String::from_utf8_lossy(body);
    let Some(report) = QualityReport::parse(&body) else { return };
    assert!(!report.call_id.is_empty());
    assert!(report.mos_lq_x100.is_none_or(|mos| (100..=500).contains(&mos)));
    assert!(report.loss_x100.is_none_or(|loss| loss <= 10_000));
}
