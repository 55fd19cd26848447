//! OFX and MT940 statements, and the balances of each format.

use tandem_sheets::Mapping;
use tandem_sheets::bank::{self, Balance, Period, Statement};
use tandem_state::commerce::bank::BankCredit;

fn read(file: impl AsRef<[u8]>) -> Result<Statement, String> {
    bank::read(file.as_ref(), &Mapping::default(), "EUR").map_err(|error| error.to_string())
}

fn lines(all: &[BankCredit]) -> Vec<String> {
    let line = |one: &BankCredit| {
        let BankCredit { date, value_date, amount, currency, reference, payer, text, .. } = one;
        format!("{date}|{value_date}|{amount} {currency}|{reference}|{payer}|{text}")
    };
    all.iter().map(line).collect()
}

fn periods(statement: &Statement) -> Vec<String> {
    let balance = |one: &Option<Balance>| one.as_ref().map(|one| format!("{} {}", one.date, one.amount));
    let line = |Period { account, currency, opening, closing, movement }: &Period| {
        let [opening, closing] = [opening, closing].map(|one| balance(one).unwrap_or_default());
        format!("{account}|{currency}|{opening}|{movement}|{closing}")
    };
    statement.periods.iter().map(line).collect()
}

const SGML: &str = "OFXHEADER:100\nDATA:OFXSGML\nVERSION:102\n\n<OFX><BANKMSGSRSV1><STMTTRNRS><STMTRS><CURDEF>USD\n\
    <BANKACCTFROM><BANKID>021000000<ACCTID>12345678<ACCTTYPE>CHECKING</BANKACCTFROM>\n<BANKTRANLIST>\n\
    <STMTTRN><TRNTYPE>CREDIT<DTPOSTED>20270114233000.000[-5:EST]<TRNAMT>76,30<FITID>F2<NAME>Fern &amp; Oak\n\
    <BANKACCTTO><ACCTID>999</BANKACCTTO><MEMO>R-17</STMTTRN>\n\
    <STMTTRN><TRNTYPE>DEBIT<DTPOSTED>20270115<TRNAMT>-40.000<FITID>F1<NAME>AT&T</STMTTRN>\n\
    </BANKTRANLIST><LEDGERBAL><BALAMT>-1036.30<DTASOF>20270131</LEDGERBAL>\n\
    <AVAILBAL><BALAMT>5<DTASOF>20270201</AVAILBAL></STMTRS></STMTTRNRS></BANKMSGSRSV1></OFX>\n";

#[test]
fn an_ofx_balance_from_after_the_last_day_is_not_the_closing_balance() {
    for (end, has_balance) in [("20270131", true), ("20270120", false)] {
        let statement = read(SGML.replace("<BANKTRANLIST>", &format!("<BANKTRANLIST><DTEND>{end}"))).unwrap();
        assert_eq!(statement.periods[0].closing.is_some(), has_balance, "{end}");
    }
}

#[test]
fn ofx_is_read_as_sgml_and_as_xml() {
    let xml = SGML
        .replace(
            "OFXHEADER:100\nDATA:OFXSGML\nVERSION:102",
            "<?xml version=\"1.0\"?><?OFX OFXHEADER=\"200\"?>",
        )
        .replace("F2<NAME>", "F2</FITID><!-- <MEMO>x --><NAME>")
        .replace("<MEMO>R-17", "<CHECKNUM/><MEMO><![CDATA[R-17]]></MEMO>");
    let unsigned = SGML.replace("-40.000", "40.00");
    for file in [SGML, &xml, &unsigned] {
        let statement = read(file).unwrap();
        assert_eq!(
            lines(&statement.credits),
            ["2027-01-14|2027-01-14|76.30 USD|F2|Fern & Oak|R-17"],
            "{file}"
        );
        assert_eq!(lines(&statement.outgoing), ["2027-01-15|2027-01-15|40.00 USD|F1|AT&T|AT&T"], "{file}");
        assert_eq!(periods(&statement), ["12345678|USD||36.30|2027-01-31 -1036.30"], "{file}");
    }
}

#[test]
fn a_damaged_ofx_file_is_refused_with_its_cause() {
    for (file, cause) in [
        (SGML.split("</BANKTRANLIST>").next().unwrap().to_owned(), "truncated"),
        (SGML.replace("76,30", "much"), "transaction 1: it has no valid amount"),
        (SGML.replace("20270115", "2027"), "transaction 2: it has no booking date"),
        ("<OFX><SIGNONMSGSRSV1></SIGNONMSGSRSV1></OFX>".to_owned(), "has no statement"),
    ] {
        let outcome = read(&file).map(|statement| lines(&statement.credits));
        assert!(outcome.as_ref().is_err_and(|why| why.contains(cause)), "{file}: {outcome:?}");
    }
}

fn mt940(entries: &str, closing: &str) -> String {
    format!(
        ":20:STARTUMS\r\n:25:DE02120300000000202051\r\n:28C:1/1\r\n:60F:C261230EUR1000,\r\n{entries}{closing}-\r\n"
    )
}

#[test]
fn mt940_gives_the_payer_and_the_text_in_each_dialect() {
    for details in [
        "166?00GUTSCHRIFT?20EREF+NOTPROVIDED?21SVWZ+Invoice R-\r\n1?227?30BYLADEM1001?32Fern and?33 Oak",
        "/TRTP/SEPA OVERBOEKING/IBAN/NL00BANK0123456789/NAME/Fern and Oak/RE\r\nMI/Invoice R-17/EREF/NOTPROVIDED",
        "/CNTP/NL00BANK0123456789/BANKNL2A/Fern and Oak///REMI/USTD//Invoice R-17/",
        "020~00TRANSFER~20Invoice R-17~32Fern and Oak",
    ] {
        let entry = format!(":61:2612310102CR76,3NTRFNONREF//B1\r\n:86:{details}\r\n");
        let statement = read(mt940(&entry, ":62F:C270102EUR1076,30\r\n:86:Thank you\r\n")).unwrap();
        let expected = "2027-01-02|2026-12-31|76.30 EUR|B1|Fern and Oak|Invoice R-17";
        assert_eq!(lines(&statement.credits), [expected], "{details}");
        assert_eq!(
            periods(&statement),
            ["DE02120300000000202051|EUR|2026-12-30 1000.00|76.30|2027-01-02 1076.30"]
        );
        assert!(statement.report.notes.is_empty());
    }
}

#[test]
fn mt940_has_debits_reversals_and_several_statements() {
    let entries = ":61:270114D40,00NMSCNONREF\r\n:86:Rent\r\nJanuary\r\n:61:270114RC5,00NTRFR-17\r\n\
        :61:270230C1,00NINTNONREF\r\n";
    let file = format!("{{1:F01BANK}}{{4:\r\n{}}}", mt940(entries, ":62M:C270228EUR956,\r\n").repeat(2));
    let statement = read(file).unwrap();
    assert_eq!(lines(&statement.outgoing)[0], "2027-01-14|2027-01-14|40.00 EUR|||Rent January");
    assert_eq!(lines(&statement.reversals)[0], "2027-01-14|2027-01-14|5.00 EUR|||R-17");
    assert_eq!(
        (statement.credits[0].date.as_str(), statement.debits, statement.periods.len()),
        ("2027-02-28", 4, 2)
    );
}

#[test]
fn a_damaged_mt940_file_is_refused_and_a_wrong_balance_is_noted() {
    let entry = ":61:270114C5,00NTRFNONREF\r\n";
    assert!(read(mt940(entry, "")).unwrap_err().contains("truncated"));
    assert!(read(mt940(":61:270114X5\r\n", "")).unwrap_err().starts_with("line 5: "));
    let statement = read(mt940(entry, ":62F:C270114EUR1006,\r\n")).unwrap();
    assert_eq!(statement.report.notes[0].code, "balances_disagree");
}

#[test]
fn camt_gives_its_booked_balances_and_each_debit_once() {
    let balance = |kind: &str, amount: &str, side: &str, date: &str| {
        format!(
            "<Bal><Tp><CdOrPrtry><Cd>{kind}</Cd></CdOrPrtry></Tp><Amt Ccy=\"EUR\">{amount}</Amt>\
             <CdtDbtInd>{side}</CdtDbtInd><Dt><Dt>{date}</Dt></Dt></Bal>"
        )
    };
    let statement = format!(
        "<Stmt><Acct><Id><IBAN>DE02 1203</IBAN></Id></Acct>{}{}{}<Ntry><Amt Ccy=\"EUR\">15</Amt>\
         <CdtDbtInd>DBIT</CdtDbtInd><BookgDt><Dt>2027-01-14</Dt></BookgDt><AcctSvcrRef>B1</AcctSvcrRef></Ntry></Stmt>",
        balance("PRCD", "10", "CRDT", "2027-01-13"),
        balance("CLAV", "99", "CRDT", "2027-01-14"),
        balance("CLBD", "5", "DBIT", "2027-01-14"),
    );
    let statement = read(format!("<Document>{}</Document>", statement.repeat(2))).unwrap();
    assert_eq!(periods(&statement), ["DE021203|EUR|2027-01-13 10.00|-15.00|2027-01-14 -5.00"; 2]);
    assert_eq!(lines(&statement.outgoing), ["2027-01-14|2027-01-14|15.00 EUR|B1||"]);
}

#[test]
fn a_running_balance_gives_the_balances_of_a_table_in_either_order() {
    let mut rows =
        ["2027-01-14,Fern,76.30,1076.30\n", "2027-01-15,Rent,-40.00,\n", "2027-01-15,Fee,-1.00,1035.30\n"];
    for _ in 0..2 {
        let file =
            format!("Account:,DE02 1203 0000 0000 2020 51\nDate,Memo,Amount,Balance\n{}", rows.concat());
        let expected = "DE02120300000000202051|EUR|2027-01-14 1000.00|35.30|2027-01-15 1035.30";
        assert_eq!(periods(&read(file).unwrap()), [expected]);
        rows.reverse();
    }
}

#[test]
fn a_balance_can_be_the_one_before_its_row() {
    let file = "Date,Xa,Amount\n2027-01-14,100.00,5.00\n2027-01-15,105.00,-7.00\n2027-01-16,98.00,1.00\n";
    assert_eq!(periods(&read(file).unwrap()), ["|EUR|2027-01-14 100.00|-1.00|2027-01-16 99.00"]);
}

#[test]
fn an_iban_that_each_row_has_is_the_accounts() {
    let rows = "DE02120300000000202051,2027-01-14,5.00\n".repeat(3);
    assert_eq!(
        periods(&read(format!("Xa,Date,Amount\n{rows}")).unwrap()),
        ["DE02120300000000202051|EUR||15.00|"]
    );
}

#[test]
fn a_debit_that_cannot_be_read_is_counted_and_noted() {
    let statement = read("Date,Memo,Amount\n2027-01-14,R-17,5.00\n2027-01-32,Rent,-4.00\n").unwrap();
    assert_eq!((statement.debits, statement.unread_debits, statement.outgoing.len()), (1, 1, 0));
    assert!(statement.report.notes.iter().any(|note| note.code == "unread_debits"));
    let notes = read("Date,Memo,Amount\n02/03/2027,Rent,-4.00\n").unwrap().report.notes;
    assert!(
        notes.iter().any(|note| note.contains("line 2") && note.contains("--map date_order=")),
        "{notes:?}"
    );
}

#[test]
fn no_cut_or_changed_byte_makes_a_reader_panic() {
    let swift = mt940(":61:2612310102RDR76,3NTRFä//B1\r\n:86:166?20ä?32ö\r\n", ":62F:D270102EUR1,\r\n");
    for file in [SGML.as_bytes(), swift.as_bytes()] {
        for at in 0..file.len() {
            let (before, after) = file.split_at(at);
            let changed =
                ["", "<", "é", "\n:", "?", "/"].map(|text| [before, text.as_bytes(), &after[1..]].concat());
            let mut read =
                changed.iter().map(Vec::as_slice).chain([before]).filter_map(|file| read(file).ok());
            assert!(read.all(|statement| statement.credits.iter().all(|one| one.amount.0 > 0)));
        }
    }
}
