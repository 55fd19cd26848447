//! Carriers' CDRs.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use tandem_sheets::carrier_cdrs::{self, BilledCall, Context};

use super::{Read, assert_all_read, codes, mapping, refusal};

fn read_at(country: &str, file: &str, map: &str) -> Read {
    let context = Context { currency: "EUR", zone: &TimeZone::UTC, country, is_inbound: Some(false) };
    let bill = carrier_cdrs::read(file.into(), &mapping(map), context, &|| false)?;
    let row = |call: &BilledCall| {
        let time = Timestamp::from_millisecond(call.time.0.try_into().unwrap()).unwrap();
        let price = call.price.map_or("-".to_owned(), |price| price.to_string());
        format!("{time} {} {} {price}", call.to, call.seconds)
    };
    Ok((bill.calls.iter().map(row).collect(), bill.report))
}

fn read(file: &str, map: &str) -> Read {
    read_at("", file, map)
}

const CALL: [&str; 1] = ["2026-12-17T08:15:20Z +493023125000 42 0.007"];

#[test]
fn numbers_times_lengths_and_prices_are_found_under_any_header() {
    let files = [
        "Xa,Xb,Xc,Cost\n+493023125000,2026-12-17 08:15:20,42,0.007\n",
        "Date,Time,Destination,Called No,Duration,Cost\n2026-12-17,08:15:20,Berlin,+493023125000,0:00:42,0.007\n",
        "Giorno;Ora;Chiamante;Chiamato;Durata;Costo\n17.12.2026;08:15:20;+390212345678;+493023125000;42s;0,007\n",
        "Called number,Answer time,End time,Cost\n+493023125000,2026-12-17 08:15:20,2026-12-17 08:16:02,0.007\n\
         +493023125001,,2026-12-17 09:00:00,0\n",
        "DESTINATION,STARTDATE,ENDDATE,COSTPERMINUTE,TOTALCOST\n+493023125000,1797495320,1797495362,0.01,0.007\n",
        "To,Start,Seconds,Call Rate,Rated Amount\n+493023125000,2026-12-17 08:15:20,42,0.01,0.007\n",
        "A Party,B Party,Connected,Length (min),Rate,Charged (EUR)\n\
         442079460100,493023125000,2026-12-17T08:15:20Z,0.7,0.01,0.007\n",
        "Xa,Xb,Xc,Xd,Xe,Xf\n+493023125000,2026-12-17 08:15:20,2026-12-17 08:16:02,16,42,€0.007\n",
    ];
    assert_all_read(read, &files, &CALL);
    let rows: String =
        (1..5).map(|nth| format!("6434,2026-12-17 08:15:20,{nth},49302312500{nth}\n")).collect();
    assert_eq!(read(&rows, "").unwrap().0[0], "2026-12-17T08:15:20Z +493023125001 1 -");
}

#[test]
fn a_time_zone_is_taken_from_the_header_the_cell_or_a_column() {
    let files = [
        "Start time (UTC+1),To,Seconds,Cost\n2026-12-17 09:15:20,+493023125000,42,0.007\n",
        "Call time (CET),To,Seconds,Cost\n2026-12-17 09:15:20,+493023125000,42,0.007\n",
        "Start,To,Seconds,Cost\n2026-12-17 09:15:20 CET,+493023125000,42,0.007\n",
        "Start,To,Seconds,Cost\n00:15:20 PST 2026-12-17,+493023125000,42,0.007\n",
        "Date, Time, Time Zone, Number Called, Seconds, Cost\n\
         2026-12-17, 03:15:20, America/New_York, +493023125000, 42, 0.007\n",
    ];
    assert_all_read(read, &files, &CALL);
}

#[test]
fn the_trunks_country_tells_the_order_of_a_date() {
    let file = "Start,To,Seconds\n04/12/2026 08:15,+493023125000,42\n";
    assert!(read_at("351", file, "").unwrap().0[0].starts_with("2026-12-04"));
    assert_eq!(codes(&refusal(read_at("1", file, "")).0), ["unclear_date", "proposed_mapping"]);
}

#[test]
fn calls_of_the_other_direction_are_left_out() {
    let header = "Start,Xa,To,Seconds,Cost\n2026-12-17 08:15:20";
    let mixed = format!(
        "{header},outbound,+493023125000,42,0.007\n2026-12-17 09:00:00,inbound,+442079460100,9,0.1\n"
    );
    // A carrier may name the direction from its own side.
    let all_inbound = format!("{header},inbound,+493023125000,42,0.007\n");
    let coded = mixed.replace("outbound", "V").replace("inbound", "I");
    assert_all_read(read, &[&mixed, &coded, &all_inbound], &CALL);
    assert!(codes(&read(&mixed, "").unwrap().1.notes).contains(&"other_direction"));
}

#[test]
fn a_national_number_gets_its_country_from_the_trunk_or_the_file() {
    let called = |country: &str, header: &str, cells: &[&str]| {
        let rows = cells.iter().map(|cell| format!("2026-12-17 08:15:20,42,{cell}\n"));
        let (rows, _) =
            read_at(country, &format!("Start,Seconds,{header}\n{}", rows.collect::<String>()), "")?;
        Ok(rows.iter().map(|row| row.split(' ').nth(1).unwrap()).collect::<Vec<_>>().join(" "))
    };
    for (country, header, cells, expected) in [
        ("", "To", &["011493023125000", "3125550123"][..], "+493023125000 +13125550123"),
        (
            "44",
            "To",
            &["02079460000", "011493023125000", "01134960000"],
            "+442079460000 +493023125000 +441134960000",
        ),
        ("34", "To", &["912345678", "33199001234"], "+34912345678 +33199001234"),
        ("1", "To", &["4532123456", "493023125000"], "+4532123456 +493023125000"),
        ("", "From,To", &["+442079460100,01614960000"], "+441614960000"),
    ] {
        assert_eq!(called(country, header, cells), Ok(expected.to_owned()));
    }
    let asked: Result<String, tandem_sheets::ImportError> = called("", "To", &["912345678"]);
    assert!(asked.unwrap_err().to_string().contains("--map country="));
}

#[test]
fn an_empty_price_is_unknown_and_an_unread_column_of_money_is_asked_about() {
    let (rows, report) = read("Start,To,Seconds,Cost\n2026-12-17 08:15:20,+493023125000,42,\n", "").unwrap();
    assert_eq!((rows[0].rsplit(' ').next(), codes(&report.notes)), (Some("-"), vec!["unpriced_calls"]));
    let file = "Start,To,Seconds,Xa,Xb\n2026-12-17 08:15:20,+493023125000,42,0.01,0.007\n";
    assert!(refusal(read(file, "")).to_string().contains("--map price="));
    assert!(read(file, "to=To").is_ok());
}

#[test]
fn a_column_that_only_resembles_a_field_changes_nothing() {
    let files = [
        "Start,To,Seconds,Cost,Region\n2026-12-17 08:15:20,+493023125000,42,0.007,WEST\n",
        "Start (UTC),To,Seconds,Cost,Time zone\n2026-12-17 08:15:20,+493023125000,42,0.007,Europe/Berlin\n",
        "Start,To,Seconds,Cost,Status\n2026-12-17 08:15:20,+493023125000,42,0.007,OK,surplus\n",
    ];
    assert_all_read(read, &files, &CALL);
    let internal = "2026-12-17 08:15:20,112,42,1.5\n".repeat(9);
    assert!(
        read(&format!("Start,To,Seconds,PDD\n{internal}2026-12-17 08:15:20,300010001,42,1.5\n"), "").is_ok()
    );
}
