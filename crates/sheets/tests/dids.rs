//! Lists of DIDs.

use tandem_sheets::Mapping;
use tandem_sheets::dids::{self, Block};

fn read(file: &str, map: &str) -> Result<String, String> {
    let list = dids::read(file.as_bytes(), &Mapping::parse(map)?, "").map_err(|error| error.to_string())?;
    let line = |Block { first, last, locality, monthly_cost, currency, .. }: &Block| {
        let cost = if monthly_cost.is_zero() { String::new() } else { format!("{monthly_cost} {currency}") };
        format!("{first}+{} {locality} {cost}", last - first).trim().to_owned()
    };
    Ok(list.blocks.iter().map(line).collect::<Vec<_>>().join(", "))
}

#[test]
fn single_numbers_and_blocks_become_the_same_block() {
    for (file, map) in [
        ("+442079460102\n+44 (0)20 7946 0100\n00442079460101\n442079460101\n", ""),
        ("Order 17\n\nRef;Numer;Status\n90210001;+442079460100..+442079460102;active\n", ""),
        ("Range start,Range end\n442079460100,442079460102\n", ""),
        ("DDI,Country\n020 7946 0100 - 02,GB\n", ""),
        ("Number,Block size\n02079460100,3\n", "country=44"),
        ("Country code,Number,Forward to\n44,2079460100-2079460102,447700900123\n", ""),
        ("DID,Status\n+442079460100..102,Active\n+442079460103,Released\n", "skip=Status:Released"),
    ] {
        assert_eq!(read(file, map).as_deref(), Ok("442079460100+2"), "{file}");
    }
}

#[test]
fn a_block_ends_where_the_details_change() {
    let file = "TN,Country,Rate Center,Setup,MRC (USD)\n(312) 555-0100,US,Chicago,1.00,0.35\n\
        312-555-0101,US,Chicago,1.00,0.35\n3125550102,US,Chicago,1.00,0.50\n3125550104,US,Chicago,1.00,0.50\n";
    let expected =
        "13125550100+1 Chicago 0.35 USD, 13125550102+0 Chicago 0.50 USD, 13125550104+0 Chicago 0.50 USD";
    assert_eq!(read(file, "").as_deref(), Ok(expected));
}

#[test]
fn an_unclear_or_invalid_list_is_refused() {
    for (file, why) in [
        ("Number\n02079460100\n", "--map country="),
        ("Number\n0113 496 0900\n", "--map country="),
        ("Number\n3125550100\n", "--map country="),
        ("Number\n4.42079E+11\n", "is not a phone number"),
        ("Number,Status\n+442079460100,Ported out\n", "--map skip=\"Status:Ported out\""),
        ("First,Last\n+442079460199,+442079460100\n", "does not end a block"),
        ("First,Last\n+442079460100,+492079460100\n", "does not end a block"),
        ("Number,Monthly\n+442079460100,$1.00\n", "--currency"),
        ("DID,Country\n535345345,India\n", "is not a number of the row's country"),
        ("Name\nFern\n", "cannot find the number column"),
    ] {
        let outcome = read(file, "");
        assert!(outcome.as_ref().is_err_and(|error| error.contains(why)), "{file}: {outcome:?}");
    }
}
