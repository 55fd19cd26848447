//! Bank statements in the layouts that banks export.

use tandem_sheets::Mapping;
use tandem_sheets::bank::{self, Statement};

fn try_read(file: &str, map: &str) -> Result<Statement, String> {
    bank::read(file.as_bytes(), &Mapping::parse(map)?, "USD").map_err(|error| error.to_string())
}

/// The incoming transfers, as `date|value date|amount|reference|payer|text`.
fn lines(statement: &Statement) -> Vec<String> {
    let mut lines = Vec::new();
    for one in &statement.credits {
        let amount = format!("{} {}", one.amount, one.currency);
        let parts = [&one.date, &one.value_date, &amount, &one.reference, &one.payer, &one.text];
        lines.push(parts.map(String::as_str).join("|"));
    }
    lines
}

fn camt(statements: &[&str]) -> String {
    let statement =
        |entries: &&str| format!("<Stmt><Acct><Id><IBAN>DE02 1203</IBAN></Id></Acct>{entries}</Stmt>");
    let body: String = statements.iter().map(statement).collect();
    format!("<?xml version=\"1.0\"?>\n<Document><BkToCstmrStmt>{body}</BkToCstmrStmt></Document>")
}

fn entry(amount: &str, direction: &str, status: &str, details: &str) -> String {
    format!(
        "<Ntry><Amt Ccy=\"EUR\">{amount}</Amt><CdtDbtInd>{direction}</CdtDbtInd><Sts>{status}</Sts>\
         <BookgDt><DtTm>2027-01-04T00:30:00+01:00</DtTm></BookgDt><ValDt><Dt>2027-01-02</Dt></ValDt>\
         <AcctSvcrRef>B{amount}</AcctSvcrRef><NtryDtls>{details}</NtryDtls></Ntry>"
    )
}

#[test]
fn a_camt_statement_gives_its_booked_credits_and_splits_a_batch() {
    let single = "<TxDtls><RltdPties><Dbtr><Pty><Nm>M&#252;ller &amp; Co</Nm></Pty></Dbtr></RltdPties>\
        <RmtInf><Ustrd>Invoice</Ustrd><Ustrd>17</Ustrd></RmtInf></TxDtls>";
    let part = "<TxDtls><AmtDtls><TxAmt><Amt Ccy=\"EUR\">5</Amt></TxAmt></AmtDtls>\
        <RmtInf><Strd><RfrdDocInf><Nb>18</Nb></RfrdDocInf></Strd></RmtInf></TxDtls>";
    let first = entry("28.45", "CRDT", "<Cd>BOOK</Cd>", single);
    let others = [
        entry("10", "CRDT", "BOOK", &part.repeat(2)),
        entry("9", "CRDT", "BOOK", &part.repeat(2)),
        entry("3", "DBIT", "BOOK", ""),
        entry("4", "CRDT", "PDNG", ""),
    ];
    let statement = try_read(&camt(&[&first, &(first.clone() + &others.concat())]), "").unwrap();
    assert_eq!(
        lines(&statement),
        [
            "2027-01-04|2027-01-02|28.45 EUR|B28.45|Müller & Co|Invoice 17",
            "2027-01-04|2027-01-02|5.00 EUR|B10/1||18",
            "2027-01-04|2027-01-02|5.00 EUR|B10/2||18",
            "2027-01-04|2027-01-02|9.00 EUR|B9||18 18",
        ]
    );
    assert_eq!(
        (statement.debits, statement.pending, statement.credits[0].account.as_str()),
        (1, 1, "DE021203")
    );
}

#[test]
fn a_damaged_or_foreign_xml_file_is_refused() {
    let file = camt(&[&entry("1", "CRDT", "BOOK", "")]);
    assert!(try_read(file.trim_end_matches("</Document>"), "").unwrap_err().contains("not valid XML"));
    assert!(try_read("<Invoice/>", "").unwrap_err().contains("CAMT.053"));
    assert!(try_read(&camt(&[&entry("x", "CRDT", "BOOK", "")]), "").unwrap_err().starts_with("entry 1:"));
}

#[test]
fn a_german_export_has_titles_decimal_commas_and_pending_rows() {
    let file = "Konto:;DE02120300000000202051\n\n\
        Buchungstag;Valutadatum;Verwendungszweck;Beguenstigter/Zahlungspflichtiger;Betrag;Währung;Info\n\
        05.01.27;04.01.27;RE 00000017;Acme GmbH;1.028,45;EUR;Umsatz gebucht\n\
        05.01.27;05.01.27;Miete;Vermieter;-900,00;EUR;Umsatz gebucht\n\
        06.01.27;06.01.27;RE 00000018;Globex;10,00;EUR;Umsatz vorgemerkt\n";
    let statement = try_read(file, "").unwrap();
    assert_eq!(lines(&statement), ["2027-01-05|2027-01-04|1028.45 EUR||Acme GmbH|RE 00000017"]);
    assert_eq!((statement.debits, statement.pending), (1, 1));
}

#[test]
fn debits_are_told_apart_by_a_column_of_their_own_or_by_a_mark() {
    for file in [
        "Date,Description,Paid out,Paid in (GBP),Balance\n13/01/2027,Opening balance,,9.00,9.00\n\
         13/01/2027,Rent,5.00,,4.00\n13/01/2027,ACME 17,,5.00,9.00\n",
        "Date,Description,Amount,Type\n01/13/2027,Rent,£5.00,DEBIT\n01/13/2027,ACME 17,£5.00,CREDIT\n",
    ] {
        let statement = try_read(file, "").unwrap();
        assert_eq!(lines(&statement), ["2027-01-13|2027-01-13|5.00 GBP|||ACME 17"], "{file}");
        assert_eq!(statement.debits, 1, "{file}");
    }
}

#[test]
fn a_table_that_can_be_read_in_two_ways_needs_a_mapping() {
    let file = "Date,Memo,Amount\n01/02/2027,17,\"1,000\"\n";
    assert!(try_read(file, "").unwrap_err().contains("decimal=point"));
    assert!(try_read(file, "decimal=point").unwrap_err().contains("date_order=dmy"));
    let statement = try_read(file, "decimal=point,date_order=mdy").unwrap();
    assert_eq!(lines(&statement), ["2027-01-02|2027-01-02|1000.00 USD|||17"]);
    assert!(try_read("Date,Memo,Amount\n2027-01-02,17,28,45\n", "").unwrap_err().contains("more columns"));
}
