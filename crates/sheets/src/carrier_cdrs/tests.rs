use jiff::tz::Offset;
use tandem_state::CallId;

use super::*;

/// 2026-11-22T13:00:00Z.
const NOON: ClusterTime = ClusterTime(1_795_352_400_000);
const LONDON: &str = "+442079460000";

fn in_zone(zone: &TimeZone) -> Context<'_> {
    Context { currency: "GBP", zone, country: "", is_inbound: Some(false) }
}

fn bill(file: &str, map: &str) -> Result<Bill, ImportError> {
    let zone = TimeZone::fixed(Offset::constant(1));
    read(file.as_bytes().to_vec(), &Mapping::parse(map).unwrap(), in_zone(&zone), &|| false)
}

#[test]
fn an_abandoned_file_is_not_read_to_its_end() {
    let file = b"to,start,seconds\n+442079460000,2026-11-22T13:00:00Z,65\n";
    for is_abandoned in [false, true] {
        let bill = read(file.to_vec(), &Mapping::default(), in_zone(&TimeZone::UTC), &|| is_abandoned);
        assert_eq!(bill.is_err(), is_abandoned);
    }
}

#[test]
fn one_call_is_read_in_the_forms_that_carriers_write() {
    let files = [
        ("to,start,seconds,cost\n+442079460000,2026-11-22T13:00:00Z,65,0.013\n", ""),
        ("Datum;Uhrzeit;Zielrufnummer;Dauer;Betrag\n22.11.2026;14:00:00;00442079460000;0:01:05;0,013\n", ""),
        (
            "Call Date,Dialled Number,Duration,Cost (GBP)\n22/11/2026 14:00,020 7946 0000,1:05,£0.013\n",
            "country=44",
        ),
        ("To,Start Time,Duration,Price\nsip:011442079460000@example.com,1795352400,64.6,-0.013\n", ""),
        (
            "B,When,Length,Pence\n99#442079460000,2026-11-22 08:00:00 -05:00,1.083,1.3\n",
            "to=B,start=When,minutes=Length,price=Pence,unit=cents,strip=99#",
        ),
        (
            "to,start,seconds,cost\n442079460000,2026-11-22 14:00:00,65,0.013\n442079460001,2026-11-22 14:00:00,0,0\nTotal,,65,0.013\n",
            "",
        ),
        ("To,Start,Duration,Price,Total\n442079460000,20261122140000,65,0.012,0.013\n", ""),
        (
            "To,Start,Duration (ms),Cost\n442079460000,\"Sun, 22 Nov 2026 13:00:00 +0000\",\"65,020\",0.013\n",
            "",
        ),
        ("To,Start Timestamp (UTC),Billable time,Cost\n442079460000,2026-11-22 13:00:00,65,0.013\n", ""),
        (
            "To,Start,Status,Seconds,Cost\n442079460000,1795352400,x,65,0.013\n\
             442079460000,1795352500,No answer,25,0\n",
            "",
        ),
    ];
    for (file, map) in files {
        let (to, price) = (Number::of(LONDON), Some(Money(13_000)));
        let expected =
            BilledCall { line: 2, to, time: NOON, repeat_min: 0, seconds: 65, price, call_id: None };
        assert_eq!(bill(file, map).unwrap().calls, [expected], "{file}");
    }
}

#[test]
fn a_file_that_could_be_misread_is_refused() {
    let cases = [
        ("02079460000,2026-11-22 14:00:00,65,0.01", "--map country=44"),
        ("4.42079E+11,2026-11-22 14:00:00,65,0.01", "is not a phone number"),
        ("442079460000,03/11/2026 14:00:00,65,0.01", "--map dates=dmy"),
        ("442079460000,2026-11-22,65,0.01", "is not a date and time"),
        ("442079460000,2026-11-22 14:00:00,long,0.01", "is not a duration"),
        ("442079460000,2026-11-22 14:00:00,65,$0.01", "currency"),
        ("442079460000,2026-11-22 14:00:00,0,0", "no answered calls"),
    ];
    for (row, expected) in cases {
        let error = bill(&format!("to,start,seconds,cost\n{row}\n"), "").unwrap_err().to_string();
        assert!(error.contains(expected), "{row}: {error}");
    }
    let dollars = bill("to,start,seconds,Cost USD\n442079460000,1795352400,65,0.01\n", "").unwrap_err();
    assert!(dollars.to_string().contains("the prices are in USD"), "{dollars}");
}

#[test]
fn a_column_or_a_word_that_could_change_a_call_is_asked_about() {
    for (columns, cells, question, answer, seconds) in [
        ("Seconds", "\"1,860\"", "--map decimal=point", "decimal=point", 1_860),
        ("Seconds,Price,Debit", "65,0.012,0.013", "--map price=\"Debit\"", "price=Debit", 65),
        ("Seconds,Cost,Unit", "65,0.013,EUR", "could change the currency", "ignore=Unit", 65),
        ("Duration,Unit", "1.5,min", "could change a call's length", "minutes=Duration", 90),
        ("Seconds,Result", "65,BUSY", "--map status=\"Result\"", "status=Result,answered=busy", 65),
        ("Seconds,Status", "65,Verbunden", "--map answered=\"Verbunden\"", "answered=Verbunden", 65),
    ] {
        let file = format!("To,Start,{columns}\n442079460000,1795352400,{cells}\n");
        let refusal = bill(&file, "").unwrap_err().to_string();
        assert!(refusal.contains(question), "{file}: {refusal}");
        assert_eq!(bill(&file, answer).unwrap().calls[0].seconds, seconds, "{file}");
    }
}

/// A call at 60/60 and 0.012 a minute, which rings for five seconds.
fn own(nth: u64, to: &str, after_s: u64, talk_s: u32) -> OwnCall {
    let (start, charged_s) = (NOON.plus_ms(after_s * 1_000), talk_s.div_ceil(60) * 60);
    OwnCall {
        call: CallId(nth.into()),
        attempt: 1,
        to: Number::of(to),
        start,
        answer: start.plus_ms(5_000),
        talk_s,
        charged_s,
        cost: Some(Money(i64::from(charged_s) * 200)),
        call_id: None,
    }
}

fn billed(line: usize, call: &OwnCall) -> BilledCall {
    let (to, time, seconds) = (call.to, call.answer, call.talk_s);
    BilledCall { line, to, time, repeat_min: 0, seconds, price: call.cost, call_id: None }
}

fn rules() -> Rules {
    Rules { period: NOON..NOON.plus_ms(86_400_000), tolerance_s: 1, has_prices: true }
}

fn listed(result: &Comparison<'_>) -> Vec<(Kind, Option<usize>, i64)> {
    let row = |one: &Difference<'_>| (one.kind, one.billed.map(|call| call.line), one.excess.unwrap().0);
    result.differences.iter().map(row).collect()
}

#[test]
fn each_kind_of_difference_is_listed_and_summed_by_destination() {
    let mut ours: Vec<OwnCall> = (0..4).map(|nth| own(nth, LONDON, nth * 300, 30)).collect();
    ours.extend([own(4, "+493012345678", 0, 100), own(5, LONDON, 90_000, 30)]);
    let mut theirs = [
        BilledCall { seconds: 31, ..billed(2, &ours[0]) },
        BilledCall { seconds: 130, price: Some(Money(48_000)), ..billed(3, &ours[1]) },
        BilledCall { price: Some(Money(13_000)), ..billed(4, &ours[2]) },
        billed(5, &ours[3]),
        billed(6, &ours[3]),
    ];
    let result = compare(&mut theirs, &mut ours, &rules());
    let expected = [
        (Kind::Seconds, Some(3), 36_000),
        (Kind::OnlyTandem, None, -24_000),
        (Kind::OnlyCarrier, Some(6), 12_000),
        (Kind::Price, Some(4), 1_000),
    ];
    assert_eq!(listed(&result), expected);
    assert_eq!((result.destinations["+44"].excess, result.destinations["+49"].only_own), (49_000, 1));
    assert_eq!(result.total.excess, result.total.carrier_price - result.total.own_cost);
}

#[test]
fn charged_seconds_and_rounded_prices_are_no_differences() {
    let mut ours = [own(0, LONDON, 0, 30), own(1, LONDON, 300, 61)];
    let mut theirs = [
        BilledCall { seconds: 60, price: Some(Money(20_000)), ..billed(2, &ours[0]) },
        BilledCall { seconds: 120, price: Some(Money(30_000)), ..billed(3, &ours[1]) },
    ];
    let result = compare(&mut theirs, &mut ours, &rules());
    assert_eq!((result.basis, result.differences.len(), result.total.excess), (Basis::Charged, 0, 14_000));
}

#[test]
fn calls_in_both_passes_of_the_repeated_hour_find_their_partners() {
    let file =
        format!("to,start,seconds\n{LONDON},2026-10-25 01:30:00,50\n{LONDON},2026-10-25 01:30:00,30\n");
    let zone = TimeZone::get("Europe/London").unwrap();
    let mut theirs = read(file.into_bytes(), &Mapping::default(), in_zone(&zone), &|| false).unwrap().calls;
    let mut ours = [(0, 30), (1, 50)].map(|(pass, talk_s)| {
        let start = theirs[0].time.plus_ms(pass * 3_600_000);
        OwnCall { start, answer: start, ..own(pass, LONDON, 0, talk_s) }
    });
    let result = compare(&mut theirs, &mut ours, &Rules { has_prices: false, ..rules() });
    assert_eq!((result.total.own_calls, result.differences.len()), (2, 0));
}

#[test]
fn a_call_id_pairs_calls_whose_times_disagree() {
    let call_id = CallKey::of("a84b4c76e66710");
    let mut ours = [OwnCall { call_id, ..own(0, LONDON, 0, 30) }];
    let mut theirs = [BilledCall { call_id, time: NOON.plus_ms(3_600_000), ..billed(2, &ours[0]) }];
    assert!(compare(&mut theirs, &mut ours, &rules()).differences.is_empty());
}

#[test]
fn one_extra_call_among_thousands_to_the_same_number_is_the_only_difference() {
    let talk_s = |nth: u64| 10 + u32::try_from(nth * 37 % 500).unwrap();
    let mut ours: Vec<OwnCall> = (0..3_000).map(|nth| own(nth, LONDON, nth / 3, talk_s(nth))).collect();
    let mut theirs: Vec<BilledCall> =
        ours.iter().enumerate().map(|(at, call)| billed(at + 3, call)).collect();
    theirs.push(billed(2, &own(0, LONDON, 500, 900)));
    assert_eq!(listed(&compare(&mut theirs, &mut ours, &rules())), [(Kind::OnlyCarrier, Some(2), 180_000)]);
}

#[test]
fn a_number_is_shown_with_its_leading_zeros() {
    for text in ["", "0", "000", "112", "118118", "+0012345", LONDON, "+999999999999999999"] {
        assert_eq!(Number::of(text).to_string(), text);
    }
}
