//! Lists of people, phones and contacts, and the CDRs of a former PBX.

use tandem_sheets::{Limits, contacts, old_cdrs, people, phones};

use super::{Read, assert_all_read, mapping, refusal};

fn read(file: &str, map: &str) -> Read {
    let (people, report) = people::read(file.as_bytes(), &mapping(map), Limits::OPERATOR)?;
    Ok((people.iter().map(|one| format!("{} {}", one.extension, one.name)).collect(), report))
}

#[test]
fn extensions_and_names_are_found_under_any_header() {
    let files = [
        "Nome;Setor;Ramal\nAnn Lee;Vendas;311\nBob Ray;Vendas;312\n",
        "Xa,Xb,Xc\n311,Ann Lee,Sales\n312,Bob Ray,Support\n",
        "Xa,Xb,Xc,Xd,Xe\nSales,Ann,Lee,ann.lee@a.example,311\nSupport,Bob,Ray,bob.ray@a.example,312\n",
        "Staff ID,Voornaam,Achternaam,Toestel\n1001,Ann,Lee,311\n1002,Bob,Ray,312\n",
        "User,First name,Last name,Extension\nalee,Ann,Lee,311\nbray,Bob,Ray,312\n",
    ];
    assert_all_read(read, &files, &["311 Ann Lee", "312 Bob Ray"]);
    assert!(read("Destination,Increment\nSpain,60\nFrance,60\n", "").is_err());
}

#[test]
fn a_row_of_another_length_than_the_header_is_never_read_shifted() {
    let comma = "Extension,Name,Department\n311,Lee, Ann,Sales\n312,Bob Ray,Support\n";
    assert_all_read(read, &[comma], &["311 Lee, Ann", "312 Bob Ray"]);
    let unnamed_last = "Extension,Name,Email\n311,Ann Lee,a@a.example,Sales\n";
    assert_all_read(read, &[unnamed_last], &["311 Ann Lee"]);
    for file in [
        "Extension,PIN,First name,Last name,Email\n311,1234,Xk29d-a,Ann,Lee,a@a.example\n",
        "Extension,Name,Department\n311,Lee,Ann,Sales\n",
        "Extension,First name,Last name,Email\n311,Ann,a@a.example\n312,Bob,Ray,b@a.example\n313,Cy,Oak,c@a.example\n",
    ] {
        assert!(refusal(read(file, "")).to_string().starts_with("line 2: "), "{file}");
    }
}

#[test]
fn a_mac_address_shows_its_column_unless_it_could_be_a_serial_number() {
    let read = |file: &str| {
        let list = phones::read(file.as_bytes(), &mapping(""), Limits::OPERATOR).ok()?;
        Some(format!("{} {}", list.phones[0].mac, list.phones[0].extension))
    };
    assert_eq!(read("Serial,Xa,Toestel\n201234567890,00:15:65:aa:bb:cc,311\n").unwrap(), "001565aabbcc 311");
    assert_eq!(read("MAC\n001565aabbcc,T54W\n").unwrap(), "001565aabbcc ");
    assert_eq!(read("Xa,Toestel\n201234567890,311\n"), None);
}

#[test]
fn a_phone_book_needs_no_known_header() {
    for file in ["Nimi;Puhelin\nAnn Lee;+358 9 1234567\n", "Ann Lee,+358 9 1234567,a@a.example\n"] {
        let contact = contacts::read(file.as_bytes()).unwrap().contacts.remove(0);
        assert_eq!((contact.name.as_str(), contact.numbers[0].number.as_str()), ("Ann Lee", "+35891234567"));
    }
}

#[test]
fn the_parties_of_a_former_pbx_are_found_under_other_headers() {
    let file = b"When,Calling Party,Called Party\n2026-11-02 09:00,101,02079460000\n";
    let (call, _) = old_cdrs::read(file, &mapping("")).unwrap().calls.pop_first().unwrap();
    assert_eq!((call.callers.concat(), call.dialled.concat()), ("101".to_owned(), "02079460000".to_owned()));
}
