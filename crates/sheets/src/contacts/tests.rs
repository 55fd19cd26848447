use super::*;

fn show(contact: &Contact) -> String {
    let numbers: Vec<String> =
        contact.numbers.iter().map(|one| format!("{:?} {}", one.label, one.number)).collect();
    format!("{}|{}|{}|{}", contact.name, contact.company, contact.email, numbers.join(", "))
}

fn shown(file: impl AsRef<[u8]>) -> Vec<String> {
    read(file.as_ref()).unwrap().contacts.iter().map(show).collect()
}

#[test]
fn the_tables_of_outlook_google_and_thunderbird_are_read() {
    let dana = ["Dana Reyes|Northwind|d@n.example|Work +442079460321, Mobile 07700900123"];
    let outlook = "\"Title\",\"First Name\",\"Middle Name\",\"Last Name\",\"Company\",\"Business Fax\",\"Business Phone\",\
        \"Mobile Phone\",\"E-mail Address\",\"E-mail Display Name\",\"Notes\"\r\n\
        \"Dr\",\"Dana\",\"\",\"Reyes\",\"Northwind\",,\"+44 (0)20 7946 0321\",\"07700 900123\",\"d@n.example\",\"D\",\"a\r\nb\"\r\n";
    assert_eq!(shown(outlook), dana);
    let google = "First Name,Last Name,Phonetic First Name,Organization Name,E-mail 1 - Label,E-mail 1 - Value,\
        Phone 1 - Label,Phone 1 - Value,Phone 2 - Label,Phone 2 - Value\n\
        Dana,Reyes,Day-na,Northwind,* Work,d@n.example ::: x@n.example,Work,+44 20 7946 0321 ::: +442079460321,Mobile,07700 900123\n";
    assert_eq!(shown(google), dana);
    let thunderbird = "First Name,Last Name,Display Name,Primary Email,Work Phone,Home Phone,Mobile Number,Organization\n\
        Dana,Reyes,Dana Reyes,d@n.example,+442079460321,,07700900123,Northwind\n";
    assert_eq!(shown(thunderbird), dana);
    let german = b"Vorname;Name;Firma;Telefon gesch\xe4ftlich;Telefon (privat)\nJ\xfcrgen;M\xfcller;;030/123456;'030 99\n";
    assert_eq!(shown(german), ["Jürgen Müller|||Work 030123456, Home 03099"]);
}

#[test]
fn the_vcards_of_android_apple_and_version_4_are_read() {
    let cards = "BEGIN:VCARD\r\nVERSION:2.1\r\n\
        N;CHARSET=UTF-8;ENCODING=QUOTED-PRINTABLE:=4D=C3=BC=6C=6C=\r\n=65=72;J=C3=BCrgen;;;\r\n\
        TEL;CELL;PREF:0170-123456\r\nPHOTO;ENCODING=BASE64;JPEG:/9j/4A\r\n AQSk=\r\n\r\nEND:VCARD\r\n\
        BEGIN:VCARD\nVERSION:3.0\nN:;;;;\nFN:Smith\\, Jones \n & Co\nORG:Smith\\, Jones & Co;Sales\n\
        item1.TEL;type=WORK;type=FAX:(212) 555-0100\nitem1.X-ABLabel:Fax\nEND:VCARD\n\
        begin:vcard\nversion:4.0\nfn:Dana\nEMAIL;TYPE=work:d@n.example\n\
        TEL;VALUE=uri;TYPE=\"voice,home\":tel:+1-555-555-5555;ext=5\nend:vcard\n";
    let expected = [
        "Jürgen Müller|||Mobile 0170123456",
        "|Smith, Jones & Co||Fax 2125550100",
        "Dana||d@n.example|Home +15555555555",
    ];
    assert_eq!(shown(cards), expected);
}

#[test]
fn each_omission_is_named_and_a_useless_file_is_refused() {
    let list = read(b"Name;Phone;Email\nAnn;101 x5;nope\nBob;4,42E+11;\n;102;\n").unwrap();
    let notes = [
        "entries without a name or a company are skipped: 102",
        "contacts without a phone number are skipped: Bob",
        "numbers that cannot be dialled are left out: Bob (4,42E+11)",
        "the extension after a number is left out: Ann (101 x5)",
        "invalid e-mail addresses are left out: Ann",
    ];
    assert_eq!(
        (list.contacts.len(), list.skipped, tandem_state::Message::texts(&list.notes)),
        (1, 2, notes.map(str::to_owned).to_vec())
    );
    assert!(read(b"Ann,101\n").unwrap_err().to_string().contains("no header row"));
    assert!(read(b"BEGIN:VCARD\nFN:Ann\nEND:VCARD\n").unwrap_err().to_string().contains("no contact"));
}

#[test]
fn an_export_is_read_back_unchanged() {
    let long = "é".repeat(60);
    let file =
        format!("Name,Company,Phone,Phone 2,Fax,Pager\n\"=A \"\"B\"\"; C\\\",,1,2,3,4\n,{long},+44,,,\n");
    let contacts = read(file.as_bytes()).unwrap().contacts;
    let all: Vec<&Contact> = contacts.iter().collect();
    let (csv, cards) = (to_csv(&all), to_vcards(&all));
    assert!(csv.contains("\"'=A") && cards.lines().all(|line| line.len() <= 75), "{csv}{cards}");
    assert_eq!(read(csv.as_bytes()).unwrap().contacts, contacts);
    assert_eq!(read(cards.as_bytes()).unwrap().contacts, contacts);
}

#[test]
fn a_second_import_adds_only_what_is_new() {
    let rules = serde_json::from_str(r#"{"country": "44", "international": "00", "national": "0"}"#).unwrap();
    let import = |stored: &[Contact], file: &str| {
        merge(&stored.iter().collect::<Vec<_>>(), read(file.as_bytes()).unwrap().contacts, Some(&rules))
    };
    let first =
        import(&[], "Name,Company,Phone\nDana Reyes,A,+442079460321\nDana Reyes,B,102\n李,,103\n").added;
    assert_eq!(
        first.iter().map(|one| one.id.as_str()).collect::<Vec<_>>(),
        ["dana-reyes", "dana-reyes-2", "contact"]
    );
    let second = import(&first, "Name,Company,Phone\ndana reyes,a,020 7946 0321\nDana Reyes,B,104\n");
    assert!(second.added.is_empty());
    assert_eq!(second.updated.iter().map(show).collect::<Vec<_>>(), ["Dana Reyes|B||Work 102, Work 104"]);
}

#[test]
fn the_numbers_of_one_cell_are_split_where_that_is_clear() {
    for (cell, numbers) in [
        ("020 7946 0007 / 020 7946 0008", "02079460007, Work 02079460008"),
        ("020 7946 0013 020 7946 0014", "02079460013, Work 02079460014"),
        ("020 7946 0013, 07700 900123", "02079460013, Work 07700900123"),
        ("020 7946 0013 +44 7700 900123", "02079460013, Work +447700900123"),
        ("030/1234567 / 030/7654321", "0301234567, Work 0307654321"),
        ("030/1234567", "0301234567"),
        ("+49 (0)33203 / 1234567", "+49332031234567"),
        ("020 7946 0013,,12345678#", "02079460013"),
    ] {
        assert_eq!(
            shown(format!("Name,Phone\nAnn,\"{cell}\"\n")),
            [format!("Ann|||Work {numbers}")],
            "{cell}"
        );
    }
}

#[test]
fn numbers_that_cannot_be_told_apart_are_named_and_not_joined() {
    for cell in ["020 7946 0011/12", "020 7946 0013 7946 0014"] {
        let list = read(format!("Name,Phone,Mobile\nAnn,{cell},101\n").as_bytes()).unwrap();
        assert_eq!(list.contacts.iter().map(show).collect::<Vec<_>>(), ["Ann|||Mobile 101"]);
        assert_eq!(
            tandem_state::Message::texts(&list.notes),
            [format!("numbers that cannot be dialled are left out: Ann ({cell})")]
        );
    }
}

#[test]
fn a_nickname_names_an_entry_that_has_no_other_name() {
    let table = "First Name,Nickname,Organization Name,Phone 1 - Value\n,Sparky,,101\nAnn,Annie,,102\n";
    assert_eq!(shown(table), ["Sparky|||Work 101", "Ann|||Work 102"]);
    assert_eq!(shown("BEGIN:VCARD\nNICKNAME:Sparky\nTEL:101\nEND:VCARD\n"), ["Sparky|||Work 101"]);
}

#[test]
fn the_cards_of_a_file_and_the_numbers_of_a_card_are_bounded() {
    let why = read("BEGIN:VCARD\n".repeat(100_001).as_bytes()).unwrap_err().to_string();
    assert!(why.contains("limit of 30000 vCards"), "{why}");
    let numbers: Vec<String> = (1_000..20_000).map(|number| format!("TEL:{number}\n")).collect();
    let list = read(format!("BEGIN:VCARD\nFN:Ann\n{}", numbers.concat()).as_bytes()).unwrap();
    assert_eq!(list.contacts[0].numbers.len(), NUMBERS_PER_CONTACT_MAX);
    assert_eq!(list.notes, ["only the first ten numbers of a contact are kept: Ann"]);
}

/// The name and the count of numbers of a vCard with these lines and a work number.
fn card(lines: &str, line_end: &str) -> (String, usize) {
    let file = format!("BEGIN:VCARD\nVERSION:2.1\n{lines}\nTEL;WORK:+442079460321\nEND:VCARD\n");
    let book = read(file.replace('\n', line_end).as_bytes()).unwrap();
    (book.contacts[0].name.clone(), book.contacts[0].numbers.len())
}

#[test]
fn a_soft_break_at_the_end_of_a_value_does_not_swallow_the_next_property() {
    let name = "FN;CHARSET=UTF-8;ENCODING=QUOTED-PRINTABLE:=4A=C3=B6=\n=72=67=";
    for line_end in ["\n", "\r\n", "\r", "\r\r\n", "\n\n"] {
        for rest in
            ["\n\nTEL;CELL:+447700900123", "\nTEL;CELL:+447700900123", "\n\nNOTE:a\nTEL:+447700900123"]
        {
            assert_eq!(
                card(&format!("{name}{rest}"), line_end),
                ("Jörg".to_owned(), 2),
                "{rest:?} {line_end:?}"
            );
        }
    }
}

#[test]
fn quoted_printable_text_keeps_its_accents_whatever_its_charset_says() {
    let names = [
        "FN;ENCODING=QUOTED-PRINTABLE:J=F6rg Andr=E9",
        "FN;ENCODING=QUOTED-PRINTABLE:J=C3=B6rg Andr=C3=A9",
        "FN;CHARSET=UTF-8;ENCODING=QUOTED-PRINTABLE:J=F6rg Andr=E9",
        "FN;CHARSET=\"macintosh\";ENCODING=QUOTED-PRINTABLE:J=9Arg Andr=8E",
        "FN;CHARSET=ISO-8859-1;\n ENCODING=QUOTED-PRINTABLE:J=F6rg An=\ndr=E9",
    ];
    for name in names {
        assert_eq!(card(name, "\r\n"), ("Jörg André".to_owned(), 1), "{name}");
    }
    assert_eq!(card("FN;ENCODING=QUOTED-PRINTABLE:Andr=E9", "\r\n").0, "André");
}

#[test]
fn an_8_bit_value_is_read_in_its_charset() {
    for name in [&b"\xc8\xe2\xe0\xed"[..], "Иван".as_bytes()] {
        let file =
            [&b"BEGIN:VCARD\r\nFN;CHARSET=windows-1251:"[..], name, b"\r\nTEL:+74951234567\r\nEND:VCARD\r\n"];
        assert_eq!(read(&file.concat()).unwrap().contacts[0].name, "Иван");
    }
}
