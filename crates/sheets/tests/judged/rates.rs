//! Rate sheets, and whether their prefixes and prices are plausible.

use tandem_sheets::rates::{self, Target};
use tandem_state::ClusterTime;
use tandem_state::billing::rates::Rates;

use super::{Read, assert_all_read, codes, mapping, proposal, refusal};

fn target(previous: &Rates) -> Target<'_> {
    Target { currency: "EUR", since: ClusterTime(1_800_000_000_000), previous }
}

fn read_over(previous: &Rates, file: &str, map: &str) -> Read {
    let (sheet, none) = (rates::read(file.as_bytes(), &mapping(map), target(previous))?, Rates::default());
    let rows =
        sheet.first.rates.changes(&none).filter_map(|change| change.after).map(|rate| match rate.barred {
            true => format!("{} barred", rate.prefix),
            false => format!("{} {} {}", rate.prefix, rate.per_minute, rate.increments),
        });
    Ok((rows.collect(), sheet.report))
}

fn read(file: &str, map: &str) -> Read {
    read_over(&Rates::default(), file, map)
}

#[test]
fn prefixes_prices_and_increments_are_found_under_any_header() {
    let files = [
        "Dst Code,Dst Code Name,Rate,Effective Date,Billing Increment\n\
         43,AUSTRIA,0.013,2026-12-21 00:00:00+0000,60/1\n43664,AUSTRIA MOBILE,0.04,2026-12-21 00:00:00+0000,60/1\n",
        "Xa;Xb;Xc;Xd\nItävalta;43;0,013;60/1\nItävalta mobiili;43664;0,04;60/1\n",
        "Row,Xa,Xb,Xc\n1,43,0.013,60/1\n2,43664,0.04,60/1\n",
        "Code,Numbers,ppm,Initial Interval Sec,Next Incr\nAT,43,0.013,60,1\nAT,43664,0.04,60,1\n",
        "Country Code,Dial Pattern,Tariff,Sell Price,Pulse\nAT,43,Gold,0.013,60/1\nAT,43664,Gold,0.04,60/1\n",
        "prefix,rate_cost,rate_increment,rate_minimum\n43,0.013,1,60\n43664,0.04,1,60\n",
        "Prefix,Rate,Minimum,Increment\n43,0.013,60,1\n43664,0.04,60,1\n",
        "Match Prefix,Rate,Billable Unit(s),Initial Time(s)\n43,0.013,1,60\n43664,0.04,1,60\n",
        "Prefix,Call Rate,Pulse\n43,0.013,60/1\n43664,0.04,60/1\n",
        "Austria,43,0.013,60/1\nAustria mobile,43664,0.04,60/1\n",
    ];
    assert_all_read(read, &files, &["+43 0.013 60/1", "+43664 0.04 60/1"]);
    assert!(read("Prefix,Cost per Call,Fee per Call\n43,0.10,0.2\n", "").is_err());
    let barred = "Prefix,Rate,Reject calls\n34,0.016,0\n34902,0.45,1\n";
    assert_all_read(read, &[barred], &["+34 0.016 1/1", "+34902 barred"]);
}

#[test]
fn a_few_odd_rows_do_not_make_whole_prefixes_doubtful() {
    let rows: String = (10..40).map(|area| format!("49,49{area},0.01,60\n")).collect();
    let (rows, _) =
        read(&format!("Country Code,Prefix,Rate,Unit in Seconds\n1809,1829,0.1,60\n{rows}"), "").unwrap();
    assert_eq!(rows[..2], ["+1829 0.10 60/60", "+4910 0.01 60/60"]);
}

#[test]
fn an_unread_column_is_offered_to_the_fields_that_its_cells_fit() {
    let question = refusal(read("code,rate,Xa\n31,1,2030-01-01\n", "")).to_string();
    assert!(question.contains(r#"--map since="Xa""#) && !question.contains("FIELD"), "{question}");
}

#[test]
fn national_codes_get_their_country_or_a_question() {
    let expected = ["+4420 0.009 1/1", "+4477 0.04 1/1", "+44161 0.009 1/1"];
    let named =
        "Prefix,Description,Rate\n020,UK London,0.009\n0161,UK Manchester,0.009\n077,UK Mobile,0.04\n";
    assert_all_read(read, &[named], &expected);
    let saved = named.replace("\n0", "\n");
    assert_eq!(read(&saved, &proposal(&refusal(read(&saved, "")))).unwrap().0, expected);
    assert_eq!(proposal(&refusal(read(saved.split_once('\n').unwrap().1, ""))), r#"country="44""#);
    let unnamed = named.replace("UK ", "");
    assert!(refusal(read(&unnamed, "")).to_string().contains("--map country="));
    assert_eq!(read(&unnamed, "country=44").unwrap().0, expected);
    let impossible = "Prefix,Rate\n113,0.01\n114,0.01\n20,0.01\n28,0.01\n330,0.01\n";
    assert_eq!(codes(&read(impossible, "").unwrap().1.notes), ["national_codes", "impossible_numbers"]);
}

#[test]
fn a_given_mapping_turns_a_doubt_about_plausibility_into_a_note() {
    let file = "Prefix,Description,Rate\n20,UK London,0.009\n161,UK Manchester,0.009\n";
    let (rows, report) = read(file, "per_minute=Rate").unwrap();
    assert_eq!((rows[0].as_str(), codes(&report.notes)), ("+20 0.009 1/1", vec!["national_codes"]));
}

#[test]
fn a_prefix_outside_the_numbering_plans_gets_a_note() {
    let (_, report) = read("Prefix,Rate\n31,0.01\n32,0.01\n33,0.01\n4402,0.01\n8816,2.00\n", "").unwrap();
    assert_eq!(codes(&report.notes), ["impossible_numbers"]);
    assert!(report.notes[0].ends_with(": +4402 (line 5)"), "{report:?}");
}

#[test]
fn prices_are_compared_with_those_of_the_deck() {
    let sheet = |price: &str| {
        (30..=34).fold("Prefix,Rate\n".to_owned(), |all, code| format!("{all}{code},{price}\n"))
    };
    let deck =
        rates::read(sheet("0.012").as_bytes(), &mapping(""), target(&Rates::default())).unwrap().first.rates;
    let in_cents = sheet("1.3");
    let answer = proposal(&refusal(read_over(&deck, &in_cents, "")));
    assert_eq!(read_over(&deck, &in_cents, &answer).unwrap().0[0], "+30 0.013 1/1");
    assert_eq!(read_over(&deck, &in_cents, "unit=whole").unwrap().0[0], "+30 1.30 1/1");
    let (_, report) = read_over(&deck, &sheet("0.013").replace("33,0.013", "33,0.13"), "").unwrap();
    assert_eq!(codes(&report.notes), ["price_jumps"]);
    assert!(report.notes[0].ends_with(": +33 from 0.012 to 0.13 (line 5)"), "{report:?}");
}

#[test]
fn a_harmless_column_stays_unread() {
    let file = "Prefix,Rate,Evening,Blocks,Tier\n31,0.01,0,1,0\n32,0.01,0,1,1\n33,0.01,0,1,0\n";
    let (_, report) = read(file, "").unwrap();
    let fields: Vec<&str> = report.columns.iter().filter_map(|column| column.field).collect();
    assert!(!fields.contains(&"off_peak") && !fields.contains(&"barred"), "{fields:?}");
    assert!(report.notes.iter().any(|note| note.contains(r#"--map barred="Tier""#)), "{report:?}");
}
