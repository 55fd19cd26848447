//! Tests rate sheets: each case is a file, a mapping, and the rates or the refusal that result.

use tandem_sheets::Mapping;
use tandem_sheets::rates::{self, RateSheet, Target};
use tandem_state::ClusterTime;
use tandem_state::billing::money::{Increments, Money};
use tandem_state::billing::rates::Rates;

fn time(text: &str) -> ClusterTime {
    ClusterTime(text.parse::<jiff::Timestamp>().unwrap().as_millisecond().try_into().unwrap())
}

fn read_over(previous: &Rates, text: &str, map: &str) -> Result<RateSheet, String> {
    let target = Target { currency: "GBP", since: time("2027-01-01T00:00:00Z"), previous };
    rates::read(text.as_bytes(), &Mapping::parse(map)?, target).map_err(|error| error.to_string())
}

fn read(text: &str, map: &str) -> Result<RateSheet, String> {
    read_over(&Rates::default(), text, map)
}

fn list(rates: &Rates) -> String {
    let none = Rates::default();
    let all = rates.changes(&none).filter_map(|change| change.after).map(|rate| {
        let increments = (rate.increments != Increments::default()).then(|| rate.increments.to_string());
        let connect = (rate.connect > Money(0)).then(|| format!("+{}", rate.connect));
        let conditions = rate.has_conditions().then(|| format!("({})", rate.conditions()));
        let price = if rate.barred { "barred".to_owned() } else { rate.per_minute.to_string() };
        let parts = [rate.prefix, price].into_iter().chain(increments).chain(connect).chain(conditions);
        parts.collect::<Vec<_>>().join(" ")
    });
    all.collect::<Vec<_>>().join(", ")
}

fn assert_rates(cases: &[(&str, &str, &str)]) {
    for (text, map, expected) in cases {
        assert_eq!(read(text, map).map(|sheet| list(&sheet.first.rates)).as_deref(), Ok(*expected), "{text}");
    }
}

fn assert_refused(cases: &[(&str, &str, &str)]) {
    for (text, map, expected) in cases {
        let outcome = read(text, map).map(|sheet| list(&sheet.first.rates));
        assert!(outcome.as_ref().is_err_and(|why| why.contains(expected)), "{text}: {outcome:?}");
    }
}

/// Each version as its time and its rates.
fn versions(sheet: &RateSheet) -> Vec<(ClusterTime, String)> {
    [&sheet.first]
        .into_iter()
        .chain(&sheet.later)
        .map(|version| (version.since, list(&version.rates)))
        .collect()
}

#[test]
fn columns_are_found_by_header_mapping_or_content() {
    assert_rates(&[
        ("\u{feff}Price / min;Dial Code\r\n0.012;0044\r\n\r\n0.20;+1 234\r\n", "", "+44 0.012, +1234 0.20"),
        ("Dial Codes,Rate per min (GBP),Pulse\n31,0.1,60/1\n", "", "+31 0.10 60/1"),
        ("code,rate,Init Duration,Increment,Price Per Call\n31,1,30,6,0.05\n", "", "+31 1.00 30/6 +0.05"),
        (
            "code,rate,First increment,Next increment\n31,1,60,30\n32,1,,6\n",
            "",
            "+31 1.00 60/30, +32 1.00 6/6",
        ),
        ("A,\"B, net\"\n44,0.5\n", "per_minute=b, net,prefix=A", "+44 0.50"),
        ("Netherlands,31,0.1\nBelgium,32,0.2\n", "", "+31 0.10, +32 0.20"),
        ("31;0,1\n32;0,2\n", "", "+31 0.10, +32 0.20"),
        ("NL,31,1,60\nCC,61,2,1\n", "prefix=2,per_minute=3,increments=4", "+31 1.00 60/60, +61 2.00"),
        ("code,rate,New Rate,Change\n31,1,2,Increase\n32,1,,\n", "", "+31 2.00, +32 1.00"),
        ("code,rate,New Rate\n31,1,2\n", "per_minute=rate", "+31 1.00"),
        ("prefix rate\n31 0.1\n", "", "+31 0.10"),
    ]);
    assert_refused(&[
        ("a,b\n1,2\n", "", "cannot find the per_minute column"),
        ("", "", "the file has no rows"),
        ("code,rate\n", "", "the file has no rows"),
        ("code,rate,price\n1,2,3\n", "", "both match per_minute"),
        ("a,b\n1,2\n", "prefix=c", "found: a, b"),
        ("a,b\n1,2\n", "prize=a", "cannot map a column to prize"),
        ("Belgium,32,0.2\nSpain,34,0.3\n", "prefix=32,per_minute=0.2", "give column numbers"),
        ("31,0.1,0.2\n", "", "both match per_minute"),
    ]);
}

#[test]
fn all_fields_of_a_rate_are_read() {
    let text = "code,rate,connect,increments,minimum,off_peak,class\n49,0.02,0.05,30/6,0.1,0.01,Mobile\n";
    let rate = serde_json::to_string(&read(text, "").unwrap().first.rates.rate("+49")).unwrap();
    let start = r#"{"prefix":"+49","per_minute":"0.02","connect":"0.05","increments":"30/6","#;
    assert_eq!(rate, format!(r#"{start}"minimum":"0.10","class":"mobile","off_peak":"0.01"}}"#));
}

#[test]
fn prefixes_are_joined_split_and_expanded() {
    assert_rates(&[
        ("Country Code,Code,Rate\n31,,1\n31,20,2\n32,4,3\n", "", "+31 1.00, +324 3.00, +3120 2.00"),
        ("Country Code,Code,Rate\n31,31,1\n31,3120,2\n", "", "+31 1.00, +3120 2.00"),
        ("Country Code,Area Code,Rate\n31,020,1\n39,06,2\n", "", "+3120 1.00, +3906 2.00"),
        ("Country Code;Area Code;Rate\n34;6, 71-72;1\n", "", "+346 1.00, +3471 1.00, +3472 1.00"),
        ("NPA,NXX,Interstate,Intrastate\n303,555,1,2\n", "per_minute=Intrastate", "+1303555 2.00"),
        ("NPANXX,Rate\n303555,1\n1304555,2\n", "", "+1303555 1.00, +1304555 2.00"),
        ("code,rate\n\"316, 3197\",1\n3248-3249,2\n", "", "+316 1.00, +3197 1.00, +3248 2.00, +3249 2.00"),
        (
            "code,rate\n1-242,1\n(+31) 20,2\n01132,3\n44-20,4\n",
            "",
            "+32 3.00, +1242 1.00, +3120 2.00, +4420 4.00",
        ),
        ("code,rate\n7,1\n7,1\n", "", "+7 1.00"),
    ]);
    assert_refused(&[
        ("code,rate\n4420 4421,1\n", "", "may be several prefixes"),
        ("code,rate\n+447 448,1\n", "", "may be several prefixes"),
        ("code,rate\n\"4915, 16\",1\n", "", "may be several prefixes"),
        ("code,rate\n\"1,204\",1\n", "", "may be several prefixes"),
        ("cc,area code,rate\n34,6 7,1\n", "", "may be several prefixes"),
        ("code,rate\n447400-03,1\n", "", "may be a range"),
        ("code,rate\n351-353,1\n", "", "may be a range"),
        ("code,rate\n4400000000-4499999999,1\n", "", "more than 100000"),
        ("code,rate\n4.474E+11,1\n", "", "is not a prefix"),
        ("cc,area code,rate\n44,,1\n,20,2\n", "", "line 3, column cc: is empty"),
        ("cc,code,rate\n31,3120,1\n32,4,2\n", "", "whether \"code\" includes \"cc\""),
        ("cc,area code,rate\n31,3120,1\n32,324,2\n", "", "whether \"area code\" includes \"cc\""),
        ("Country,code,rate\n31,20,1\n", "", "\"Country\" is not read"),
        ("NPA,NXX,Rate\n303,555,1\n", "country_code=NPA,area_code=NXX", "not a country code"),
        ("code,rate\n7,1\n7,2\n", "", "line 3: +7 is already on line 2"),
    ]);
}

#[test]
fn amounts_are_read_exactly_and_only_in_the_currency_of_the_deck() {
    assert_rates(&[
        ("code;rate\n31;0,5\n32;1,250\n33;1.000,50\n", "", "+31 0.50, +32 1.25, +33 1000.50"),
        ("code,rate\n31,£ .5\n32,2E-03 GBP\n33,0.0000015\n", "", "+31 0.50, +32 0.002, +33 0.000002"),
        ("code,Rate (pence)\n31,1.5\n", "unit=pence", "+31 0.015"),
        ("code,rate,connect\n31,1.5p,£0.05\n", "unit=pence", "+31 0.015 +0.05"),
        ("code,Rate p/min\n31,1.5\n", "unit=whole", "+31 1.50"),
        ("We also sell in USD\ncode,rate\n31,1\n", "ignore=line 1", "+31 1.00"),
    ]);
    assert_refused(&[
        ("code;rate\n31;1,250\n", "", "thousands separator"),
        ("code,rate\n31,0,5\n", "", "check for a decimal comma"),
        ("code,rate,note\n31,0,5,\n", "", "check for a decimal comma"),
        ("code,rate\n31,$0.5\n", "", "differs from the deck's currency, GBP"),
        ("code,rate\n31,1.5p\n", "", "unit=cents"),
        ("code,rate,currency\n31,1,USD\n", "", "differs from the deck's currency, GBP"),
        ("code,Net (XOF)\n31,1\n", "per_minute=Net (XOF)", "is in XOF"),
        ("Currency:,EUR\ncode,rate\n31,1\n", "", "line 1 (\"Currency: EUR\") is in EUR"),
        ("code,rate\n31,1\nAll prices in pence\n", "", "unit=cents"),
        ("code,Rate (¢)\n31,1\n", "", "unit=cents"),
        ("code,Rate/sec\n31,1\n", "", "not a price per minute"),
    ]);
}

#[test]
fn a_column_that_could_change_a_price_needs_a_decision() {
    assert_refused(&[
        (
            "code,rate,Surcharge\n31,1,0\n32,1,2\n",
            "",
            "\"Surcharge\" is not read but could change a price (line 3",
        ),
        ("code,rate,X\n31,1,0.02\n", "", "\"X\" is not read"),
        ("code,rate,X\n31,1,60\n", "", "\"X\" is not read"),
        ("code,rate,X\n31,1,2030-01-01\n", "", "\"X\" is not read"),
        ("code,rate,Comment\n31,1,Blocked\n", "", "\"Comment\" is not read"),
        ("code,rate,Comment\n31,1,per call\n", "", "\"Comment\" is not read"),
        ("code,rate,Notes\n31,1,do not route\n", "", "\"Notes\" is not read"),
        ("code,rate,Comment\n31,1,price in USD\n", "", "\"Comment\" is not read"),
        ("code,rate,Cur\n31,1,GBP\n32,1,EUR\n", "", "\"Cur\" is not read but could change a price (line 3"),
        ("code,rate,Active\n31,1,no\n", "", "\"Active\" is not read"),
        ("code,rate,Unit\n31,1,second\n", "", "\"Unit\" is not read"),
        ("code,rate,Status\n31,1,D\n", "", "\"D\" is not a status"),
        ("code,rate,Minimum\n31,1,5\n", "", "line 2, column Minimum: may be seconds or money"),
        ("code,rate,Min Charge\n31,1,60\n", "", "may be seconds or money"),
    ]);
    assert_rates(&[
        ("code,rate,Surcharge\n31,1,2\n", "ignore=surcharge", "+31 1.00"),
        ("code,rate,Surcharge,Zone,Rate ID,Unit\n31,1,0.00,4,77,minute\n", "", "+31 1.00"),
        ("code,rate,Minimum,Increment\n31,1,30,6\n", "first_s=Minimum", "+31 1.00 30/6"),
    ]);
}

#[test]
fn the_report_shows_each_column_and_every_row_that_is_left_out() {
    let text =
        "Carrier Ltd\nName,Code,Rate,Status\nEurope\nNL,31,1,New\nBE,32,0,Blocked\nSat,870,N/A,\nTotal:,3\n";
    let sheet = read(text, "").unwrap();
    assert_eq!(list(&sheet.first.rates), "+31 1.00, +32 barred");
    assert_eq!(sheet.first.rates.rate("+31").unwrap().name, "NL");
    let fields: Vec<_> = sheet.report.columns.iter().map(|column| column.field).collect();
    assert_eq!(fields, [Some("name"), Some("prefix"), Some("per_minute"), Some("status")]);
    let notes = sheet.report.notes;
    assert!(
        notes[0].ends_with(r#"line 1 ("Carrier Ltd"), line 3 ("Europe"), line 7 ("Total: 3")"#),
        "{notes:?}"
    );
    assert_eq!(notes[1], "blocked rows bar their prefixes: +32 (line 5)");
    assert!(notes[2].ends_with("+870 (line 6)"), "{notes:?}");
}

#[test]
fn prices_by_origin_follow_the_callers_of_the_deck() {
    let text = "Origin;Code;Rate\n;31;3\n32, 44;31;1\n49;32;4\n44;32;2\n";
    assert_rates(&[
        (text, "", "+31 3.00, +31 1.00 (from +32, +44), +32 2.00 (from +44), +32 4.00 (from +49)"),
        (text, "callers=44", "+31 1.00, +32 2.00"),
        (text, "callers=1", "+31 3.00"),
    ]);
    let zones = "Origin;Code;Rate\nNon-EEA;31;3\nZone 1;31;1\n";
    assert!(read(zones, "").unwrap().report.notes.iter().any(|note| note.contains("+31 (line 3)")));
    assert_rates(&[
        (zones, "group=Zone 1: 33 49", "+31 3.00, +31 1.00 (from +33, +49)"),
        ("Code,Rate EEA,Rate non-EEA\n31,1,3\n", "", "+31 3.00, +31 1.00 (from +262, +30, +31 and 31 more)"),
        ("Code,Rate EEA,Rate non-EEA\n31,1,3\n", "per_minute=Rate EEA", "+31 1.00"),
    ]);
    let later = "Origin;Code;Rate;Date\n32 44;31;1;2020-01-01\n44;31;2;2027-02-01\n";
    assert_refused(&[(later, "", "an origin that is also on line 2")]);
    assert_refused(&[("Origin;Code;Rate\n32 44;31;1\n44;31;2\n", "", "an origin that is also on line 2")]);
}

#[test]
fn each_jurisdiction_keeps_its_price() {
    let all = "+1303555 1.00 (interstate), +1303555 2.00 (intrastate), +1303555 2.00 (indeterminate)";
    let twice = "prefix,rate (inter),intrastate,intrastate\n1303555,1,2,3\n";
    assert_rates(&[
        ("NPA,NXX,Interstate,Intrastate\n303,555,1,2\n", "", all),
        ("NPANXX,Inter,Intra,IJ Rate\n303555,1,2,2\n", "", all),
        ("code,jurisdiction,rate\n1303555,inter,1\n1303555,intra,2\n1303555,IJ,2\n", "", all),
        ("NPANXX,Interstate\n303555,1\n", "", "+1303555 1.00"),
        (twice, "interstate=2,intrastate=3", all),
        (twice, "per_minute=2", "+1303555 1.00"),
    ]);
    assert_refused(&[(
        twice,
        "",
        r#"2 ("rate (inter)") and 3 ("intrastate") and 4 ("intrastate") all match"#,
    )]);
}

#[test]
fn a_blocked_row_bars_its_prefix_and_a_deleted_one_does_not() {
    assert_rates(&[
        ("code,rate\n31,1\n319,Blocked\n", "", "+31 1.00, +319 barred"),
        ("code,rate,Blocked\n31,1,no\n319,,yes\n", "", "+31 1.00, +319 barred"),
        ("code,rate,status\n31,1,\n318,1,Deleted\n319,1,Code blocked\n", "", "+31 1.00, +319 barred"),
    ]);
}

#[test]
fn totals_and_notes_are_not_taken_for_rates_or_the_header() {
    let text = "Destination,Prefix,Rate\nFrance,33,0.014\nTotal Telecom,49,0.013\nTotal,82,0.027\n";
    assert_rates(&[(text, "", "+33 0.014, +49 0.013")]);
    assert!(
        read(text, "").unwrap().report.notes.iter().any(|note| note.contains("totals are left out: line 4"))
    );
    let notes = "Service,Pattern,Set-up,Weekdays\nNOTE,A note,,\nNOTE,Another,,\"0,008\"\n\
        Time,12151,\"0,10\",\"0,20\"\n";
    assert_refused(&[(notes, "", "found: Service, Pattern, Set-up, Weekdays")]);
}

#[test]
fn each_later_date_becomes_a_version() {
    let text = "code,rate,Effective Date,End Date\n31,1,2020-03-01,9999-12-31\n31,2,1-Feb-27,\n\
        32,3,,2027-02-28\n33,4,,2026-12-31\n";
    let expected = [
        (time("2027-01-01T00:00:00Z"), "+31 1.00, +32 3.00".to_owned()),
        (time("2027-02-01T00:00:00Z"), "+31 2.00, +32 3.00".to_owned()),
        (time("2027-03-01T00:00:00Z"), "+31 2.00".to_owned()),
    ];
    assert_eq!(versions(&read(text, "").unwrap()), expected);
    let days =
        (1..=28).flat_map(|day| [2, 3].map(|month| format!("3{month}{day},1,2027-0{month}-{day:02}\n")));
    assert_refused(&[(
        &format!("code,rate,date\n{}", days.collect::<String>()),
        "",
        "the limit is 50 versions",
    )]);
}

#[test]
fn a_prefix_keeps_its_price_until_its_row_starts() {
    let previous = read("code,rate\n31,9\n33,9\n", "").unwrap().first.rates;
    let first = |text| versions(&read_over(&previous, text, "").unwrap()).remove(0);
    assert_eq!(first("code,rate,date\n31,1,2027-02-01\n32,2,2020-01-01\n").1, "+31 9.00, +32 2.00");
    assert_eq!(first("code,rate,new rate,date\n31,5,1,2027-02-01\n").1, "+31 5.00");
    assert_eq!(
        first("code,rate,date\n31,1,2027-02-01\n"),
        (time("2027-02-01T00:00:00Z"), "+31 1.00".to_owned())
    );
}

#[test]
fn dates_are_read_only_if_they_are_unambiguous() {
    for (date, map, expected) in [
        ("13/02/2027", "", "2027-02-13T00:00:00Z"),
        ("2/13/2027 2:30 PM", "", "2027-02-13T14:30:00Z"),
        ("01.02.2027", "", "2027-02-01T00:00:00Z"),
        ("01/02/2027", "dates=mdy", "2027-01-02T00:00:00Z"),
        ("June 3, 2027", "", "2027-06-03T00:00:00Z"),
        ("2027-02-01T00:00:00+02:00", "", "2027-01-31T22:00:00Z"),
        ("01/02/2020", "", "2027-01-01T00:00:00Z"),
    ] {
        let sheet = read(&format!("code;rate;valid from\n31;1;{date}\n"), map).unwrap();
        assert_eq!(sheet.first.since, time(expected), "{date}");
    }
    assert_refused(&[
        ("code,rate,date\n31,1,01/02/2027\n", "", "dates=dmy"),
        ("code,rate,date\n31,1,01/02/2020\n31,2,02/01/2020\n", "", "dates=dmy"),
        ("code,rate,date\n31,1,soon\n", "", "is not a date"),
        ("code,rate,end date\n31,1,2020-01-01\n", "", "no row has a price"),
    ]);
}

#[test]
fn a_term_outside_the_table_is_applied_or_refused() {
    let under = |title: &str| format!("\"{title}\"\ncode,rate\n31,1\n");
    for (title, map, expected) in [
        ("Billing increment: 60/60", "", "+31 1.00 60/60"),
        ("Connection fee: £0.05 per call", "", "+31 1.00 +0.05"),
        ("Billed in 30 second steps", "default_increments=30/30", "+31 1.00 30/30"),
        ("Mexico is billed 60/60", "ignore=\"line 1\"", "+31 1.00"),
        ("Prices per minute, billed per second, no connection fee", "", "+31 1.00"),
        ("Support 24/7 on +44 20 7946 0000, page 1/1", "", "+31 1.00"),
        ("Effective 1 March 2020; prices exclude 20% VAT", "", "+31 1.00"),
        ("Valid from 2020-01-01 to 2030-01-01", "", "+31 1.00"),
        ("Valid until 2030-01-01", "", "+31 1.00"),
    ] {
        assert_rates(&[(&under(title), map, expected)]);
    }
    for (title, expected) in [
        ("Mexico is billed 60/60", "default_increments="),
        ("Billed in 30 second steps", "default_increments="),
        ("Connection fee 0.05 for mobiles", "default_connect="),
        ("Minimum charge 0.02", "default_minimum="),
        ("Increases are effective 2027-02-01", "default_since="),
        ("Issued 2026-12-01, effective 2027-02-01, expires 2028-01-01", "default_since="),
        ("Effective 01/02/2027", "dates=dmy"),
        ("Prices per 30 seconds", "not per minute"),
        ("Surcharge of 10% from outside the EEA", "surcharge"),
        ("Valid until 2020-01-01", "expired"),
    ] {
        assert_refused(&[(&under(title), "", expected)]);
    }
    let sheet = read(&under("Effective date: 13 February 2027"), "").unwrap();
    assert_eq!(sheet.first.since, time("2027-02-13T00:00:00Z"));
    assert!(sheet.report.notes.iter().any(|note| note.contains("sets since to 13 February 2027")));
    assert_rates(&[(
        "Billing 60/60\ncode,rate,pulse\n31,1,30/6\n32,1,\n",
        "",
        "+31 1.00 30/6, +32 1.00 60/60",
    )]);
    assert_refused(&[
        ("code,rate\n31,1\nPremium (per call)\n319,2\n", "", "line 3 (\"Premium (per call)\") gives"),
        ("code,rate\n31,1\nBilling increment 60/60\n32,2\n", "", "default_increments="),
        ("Connection fee 0.05\ncode,rate\n31,1\n", "unit=pence", "default_connect="),
        ("Billing 60/60\nBilling 30/6\ncode,rate\n31,1\n", "", "line 2"),
    ]);
}

#[test]
fn row_numbers_and_ids_are_not_taken_as_prefixes() {
    let ids = "Code,Breakout,Rate\n507,31,1\n203,32,2\n";
    assert_refused(&[
        ("1,Peru,0.1\n2,Chile,0.2\n", "", "like row numbers"),
        (ids, "", "--map prefix=\"Breakout\""),
        ("Code,Numbers,Rate\n507,51,1\n508,31,2\n", "", "may both hold the prefixes"),
    ]);
    assert_rates(&[(ids, "prefix=\"Breakout\"", "+31 1.00, +32 2.00")]);
}

#[test]
fn a_mapping_may_quote_its_values() {
    let mapping = Mapping::parse(r#"ignore="a,b=c",prefix='Dial code', per_minute="5\" net""#).unwrap();
    assert_eq!(mapping.to_pairs(), ["ignore=a,b=c", "prefix=Dial code", "per_minute=5\" net"]);
}

#[test]
fn errors_are_grouped_by_cause() {
    let many: String = (0..30).map(|row| format!("31{row},x{row}\n")).collect();
    let message = read(&format!("code,rate\n\n04,1\n49,-1\n33,\n{many}"), "").unwrap_err();
    let expected = [
        "line 3, column code: \"04\" is not a prefix such as 4420",
        "line 4, column rate: \"-1\" is negative",
        "line 5, column rate: is empty",
        "line 6, column rate: \"x0\" is not an amount such as 0.012 (also lines 7, 8, 9, 10, 11, 12, 13, 14, 15, 16 \
         and 19 more)",
    ];
    assert_eq!(message, expected.join("; "));
    assert_refused(&[
        ("code,rate,name\n44,1,\"UK\n447,9,mobile\n", "", "line 2: a quote is not closed"),
        ("code,rate,name\n44,1,\"UK\n447,9,mobile\"\n", "", "line 2: a quote is not closed"),
        ("code,rate,increment,connect\n44,1,60,\n33,0.1", "", "line 3, column increment: is missing"),
    ]);
}

#[test]
fn us_codes_a_ban_and_local_callers_are_understood_or_asked_about() {
    assert_rates(&[
        ("Prefix,Rate,Forbidden\n34,0.01,N\n34803,0.9,Y\n", "", "+34 0.01, +34803 barred"),
        ("Prefix,Rate,Mobile\n34,0.01,N\n346,0.02,Y\n", "", "+34 0.01, +346 0.02"),
    ]);
    let listed = |text: &str, map: &str| list(&read(text, map).unwrap().first.rates);
    let us = listed("Code,Inter,Intra\n415555,0.004,0.006\n1202555,0.003,0.005\n", "");
    assert!(us.contains("+1415555 0.004") && us.contains("+1202555 0.003") && !us.contains("+415"), "{us}");
    let by_origin = |group: &str| format!("Prefix,Origin,Rate\n3531,,0.03\n3531,{group},0.01\n");
    let expected = listed(&by_origin("353"), "");
    assert_eq!(listed(&by_origin("Local"), ""), expected);
    assert_eq!(listed(&by_origin("Inland"), "group=Inland: local"), expected);

    let codes: String = (301..=330).map(|area| format!("{area}555,0.01\n")).collect();
    assert_refused(&[
        (
            "Prefix,Rate,Interdit\n34,0.01,N\n34803,0.9,Y\n",
            "",
            "\"Interdit\" is not read but could change a price",
        ),
        (&format!("Prefix,Rate\n{codes}"), "", "--map npa=\"Prefix\""),
    ]);
}
