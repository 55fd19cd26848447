//! Tests lists of phones.

use tandem_sheets::{Mapping, phones};

fn read(text: &str, map: &str) -> Result<String, String> {
    let list = phones::read(text.as_bytes(), &Mapping::parse(map)?, tandem_sheets::Limits::OPERATOR)
        .map_err(|error| error.to_string())?;
    list.errors.check().map_err(|error| error.to_string())?;
    let rows = list.phones.iter().map(|phone| format!("{}/{}/{}", phone.mac, phone.model, phone.extension));
    Ok(rows.collect::<Vec<_>>().join(" "))
}

#[test]
fn the_most_specific_header_wins_and_a_mapping_overrides_it() {
    for (text, map, expected) in [
        ("Type;MAC address;Ext.\nT33G;00:15:65:AA:BB:CC;101\n", "", "001565aabbcc/T33G/101"),
        ("Number,Type,MAC ID,Model,Extension No\n1,Desk,0015.65aa.bbcc,T33G,7\n", "", "001565aabbcc/T33G/7"),
        ("Number,MAC,Extension\n1,00 15 65 aa bb cc,7\n", "extension=Number", "001565aabbcc//1"),
        ("Order 12\n\nMAC\n001565aabbcc\nThank you\n", "", "001565aabbcc//"),
        ("001565AABBCC\nAABBCCDDEEFF\n", "", "001565aabbcc// aabbccddeeff//"),
        ("MAC,Line 1,Line 2\n001565aabbcc,7,8\n", "", "001565aabbcc//7"),
        ("001565aabbcc,Yealink,T33G,101\n", "", "001565aabbcc/T33G/101"),
        ("T33G,001565aabbcc\n", "model=1", "001565aabbcc/T33G/"),
    ] {
        assert_eq!(read(text, map).as_deref(), Ok(expected), "{text}");
    }
}

#[test]
fn an_unclear_or_invalid_list_is_refused() {
    for (text, expected) in [
        ("serial\n1\n", "cannot find the mac column"),
        ("001565aabbcc,101\n", "--map extension=\"2\""),
        ("mac\n", "the file has no rows"),
        ("mac,number,user\n001565aabbcc,1,2\n", "\"number\" and \"user\" both match extension"),
        ("mac,Desk ext,Old ext\n001565aabbcc,101,102\n", "\"Desk ext\" may hold extensions"),
        ("mac,ext\n001565aabbcc,101\n,103\n", "line 3: the MAC address is missing"),
        ("mac\n001565aabbcc\n00-15-65-aa-bb-cc\n", "line 3, column mac: \"001565aabbcc\" is listed twice"),
        ("mac\n0015\n0016\n", "such as 00:15:65:aa:bb:cc (also line 3)"),
        ("001565aabbc\n001565aabbcd\n", "line 1, column 1: \"001565aabbc\" is not 12"),
    ] {
        let outcome = read(text, "");
        assert!(outcome.as_ref().is_err_and(|why| why.contains(expected)), "{text}: {outcome:?}");
    }
}

#[test]
fn a_part_number_loses_its_spare_sign() {
    assert_eq!(phones::slug("CP-7841-3PCC-K9="), "cp-7841-3pcc-k9");
}

#[test]
fn a_company_name_stands_for_its_vendor() {
    let vendors = ["Yealink Network Technology", "Polycom, Inc.", "Some Maker"];
    assert_eq!(
        vendors.map(|name| phones::vendor(name, &["poly", "yealink"])),
        ["yealink", "poly", "some-maker"]
    );
}
