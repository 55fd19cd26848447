use super::*;

fn rows(text: &str) -> Result<String, String> {
    let found = read(text.as_bytes(), &Mapping::default(), Limits::OPERATOR);
    let row = |one: &Person| format!("{}/{}/{}", one.extension, one.name, one.email);
    Ok(found.map_err(|error| error.to_string())?.0.iter().map(row).collect::<Vec<_>>().join(" "))
}

#[test]
fn a_list_is_read_as_people_save_it() {
    for text in [
        "extension,name,e-mail\n201,Jörg Müller,j@a.example\n",
        "\u{feff}Staff list\r\n\r\nE-Mail Address;Full Name;Ext.\r\nj@a.example;Jörg  Müller;x201\r\n",
        "Durchwahl\tName\tVorname\tE-Mail\n201,00\tMüller\tJörg\tmailto:j@a.example\n",
        "Poste;Prénom;Nom;Courriel\n'201;Jörg;Müller;Jörg <j@a.example>\n",
        "Extensión,Nombre,Apellidos,Contacto\n201.0,Jörg,Müller,j@a.example\n",
        "First name,Last name,Display name,Extension,Email\nGeorg,Müller,Jörg Müller,201,j@a.example\n",
        "Jörg Müller,201,j@a.example\n",
    ] {
        assert_eq!(rows(text).as_deref(), Ok("201/Jörg Müller/j@a.example"), "{text}");
    }
}

#[test]
fn a_header_is_believed_only_if_its_cells_fit() {
    for (text, expected) in [
        ("extension,name,mailbox,voicemail_email\n201,Ann Lee,201@default,\n", "201/Ann Lee/"),
        ("Ext,Name,Mail\n201,Ann Lee,201@default\n", "201/Ann Lee/"),
        ("Employee #,First name,Last name,Ext\nE1042,Ann,Lee,201\n", "201/Ann Lee/"),
        (
            "Name [Required],Email [Required],Recovery Email,Ext\nAnn Lee,a@a.example,a@b.example,201\n",
            "201/Ann Lee/a@a.example",
        ),
    ] {
        assert_eq!(rows(text).as_deref(), Ok(expected), "{text}");
    }
}

#[test]
fn an_unread_column_that_could_change_who_is_imported_is_asked_about() {
    for (text, question) in [
        ("Ext,Name,Manager\n201,Ann,boss@a.example\n", "who gets a login"),
        ("Number,Name,Desk\n1042,Ann,201\n", "--map extension=\"Desk\""),
        ("Ext,Name,Status\n201,Ann,Active\n202,Bob,Left\n", "--map skip=\"Status:Left\""),
        ("Ext,Name,Status\n201,Ann,Active\n202,Bob,Alumni\n", "--map skip=\"Status:Alumni\""),
        ("Ext,Name,Leaving date\n201,Ann,\n202,Bob,2025-01-31\n", "who is imported (line 3"),
        ("Ext,Name,Enabled\n201,Ann,TRUE\n202,Bob,FALSE\n", "--map skip=\"Enabled:FALSE\""),
        ("Ext,Name\n201,#REF!\n202,Bob\n", "a spreadsheet's error"),
    ] {
        assert!(rows(text).is_err_and(|why| why.contains(question)), "{text}: {:?}", rows(text));
    }
    let (file, map) =
        (b"Ext,Name,Status\n201,Ann,Active\n202,Bob,Left\n", Mapping::parse("skip=Status:Left"));
    assert_eq!(read(file, &map.unwrap(), Limits::OPERATOR).unwrap().0.len(), 1);
}

#[test]
fn a_missing_column_is_named() {
    let error = rows("Name,E-mail,Room\nAnn,a@a.example,12\n").unwrap_err();
    assert!(error.starts_with("cannot find the extension column"), "{error}");
}

#[test]
fn a_model_names_its_vendor() {
    for (vendor, model, expected) in [
        ("", "Yealink T54W", "yealink t54w"),
        ("", "SIP-T54W", "yealink sip-t54w"),
        ("", "Polycom VVX 450", "poly vvx-450"),
        ("Snom Technology", "D785", "snom d785"),
        ("", "8851", " 8851"),
    ] {
        let (vendor, model) = vendor_and_model(vendor, model);
        assert_eq!(format!("{vendor} {model}"), expected);
    }
}
