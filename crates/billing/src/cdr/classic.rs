//! The classic CDR layout: tab separated, one row per CDR, times in the tenant's time zone.

use std::collections::BTreeMap;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use tandem_state::escape::{escape_controls, escape_formula};

use super::CdrView;

const HEADER: &str = "From\tTo\tDate/Time\tDuration\tBilling\tCost\tStatus\n";

/// Formats the CDRs in the given order, each in its tenant's time zone (UTC if that is unknown).
pub fn layout(cdrs: &[CdrView], zones: &BTreeMap<String, TimeZone>) -> String {
    let rows = cdrs.iter().map(|cdr| row(cdr, zones.get(&cdr.tenant).unwrap_or(&TimeZone::UTC)));
    HEADER.to_owned() + &rows.collect::<String>()
}

fn row(cdr: &CdrView, zone: &TimeZone) -> String {
    let answered = cdr.answer.is_some();
    let columns = [
        party(&cdr.from_name, &cdr.from),
        party(&cdr.to_name, &cdr.to),
        local_time(&cdr.start, zone),
        format_duration(cdr.duration_s),
        if answered { format_duration(cdr.billed_s) } else { "0".to_owned() },
        cdr.cost.clone().unwrap_or_default(),
        if answered { "Answered" } else { "Not Answered" }.to_owned(),
    ];
    columns.join("\t") + "\n"
}

/// `John Doe (101)`, or only the number. A tab would break the row, and becomes a space. A spreadsheet
/// reads the result as one cell of text: a formula is escaped, and text that starts with a quote is quoted.
fn party(name: &str, number: &str) -> String {
    let text = if name.is_empty() { number.to_owned() } else { format!("{name} ({number})") };
    let text = escape_formula(&escape_controls(&text.replace('\t', " ")));
    if text.trim_start().starts_with('"') { format!("\"{}\"", text.replace('"', "\"\"")) } else { text }
}

/// `21 Sep 2014 13:16:22`.
fn local_time(start: &str, zone: &TimeZone) -> String {
    let stamp = start.parse::<Timestamp>();
    stamp.map_or_else(
        |_| start.to_owned(),
        |stamp| stamp.to_zoned(zone.clone()).strftime("%d %b %Y %H:%M:%S").to_string(),
    )
}

/// `HH:MM:SS`. The hours can exceed 99.
fn format_duration(seconds: u32) -> String {
    format!("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60)
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub(crate) fn cdr() -> CdrView {
        CdrView {
            id: "0-1".into(),
            interaction: "0".into(),
            call: "0".into(),
            attempt: 1,
            tenant: "acme".into(),
            direction: "internal".into(),
            from: "101".into(),
            from_name: "John Doe".into(),
            to: "102".into(),
            to_name: String::new(),
            start: "2014-09-21T12:16:22.000Z".into(),
            answer: Some("2014-09-21T12:16:27.000Z".into()),
            end: "2014-09-21T13:17:32.000Z".into(),
            duration_s: 3670,
            billed_s: 3665,
            cost: None,
            currency: "GBP".into(),
            status: "answered".into(),
            cause: "normal_clearing".into(),
            trunk: String::new(),
            node: "n1".into(),
            epoch: 1,
            quality: None,
            ..CdrView::default()
        }
    }

    #[test]
    fn rows_have_the_classic_layout_in_the_tenants_time_zone() {
        let missed = CdrView {
            from: "+442075866660".into(),
            from_name: String::new(),
            to: "101".into(),
            to_name: "John\tDoe".into(),
            start: "2014-12-01T09:00:00.000Z".into(),
            answer: None,
            duration_s: 7,
            billed_s: 0,
            cost: Some("0.012".into()),
            ..cdr()
        };
        let elsewhere = CdrView { tenant: "#7".into(), ..cdr() };
        let zones = BTreeMap::from([("acme".to_owned(), TimeZone::get("Europe/London").unwrap())]);
        let golden = "From\tTo\tDate/Time\tDuration\tBilling\tCost\tStatus\n\
            John Doe (101)\t102\t21 Sep 2014 13:16:22\t01:01:10\t01:01:05\t\tAnswered\n\
            +442075866660\tJohn Doe (101)\t01 Dec 2014 09:00:00\t00:00:07\t0\t0.012\tNot Answered\n\
            John Doe (101)\t102\t21 Sep 2014 12:16:22\t01:01:10\t01:01:05\t\tAnswered\n";
        assert_eq!(layout(&[cdr(), missed, elsewhere], &zones), golden);
    }

    #[test]
    fn a_name_stays_text_in_a_spreadsheet() {
        assert_eq!(party("=1+1", "201"), "'=1+1 (201)");
        assert_eq!(party("\t@SUM(A1)", "201"), "' @SUM(A1) (201)");
        assert_eq!(party("", "=2*3"), "'=2*3");
        assert_eq!(party("\"Bud", "205"), "\"\"\"Bud (205)\"");
        assert_eq!(party("Al \"Bud\" Day", "205"), "Al \"Bud\" Day (205)");
    }
}
