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
fn a_camt_line_keeps_the_reference_of_a_direct_debit_beside_the_banks_text() {
    let text = "<RmtInf><Ustrd>Debit</Ustrd></RmtInf>";
    let with = |tag: &str, id: &str| format!("<TxDtls><Refs><{tag}>{id}</{tag}></Refs>{text}</TxDtls>");
    for (details, expected) in [
        (with("EndToEndId", "DD1798313115126"), "DD1798313115126 Debit"),
        (with("PmtInfId", "DC1798313115125"), "DC1798313115125 Debit"),
        (
            format!("<Btch><MsgId>DC1798313115125</MsgId></Btch><TxDtls>{text}</TxDtls>"),
            "DC1798313115125 Debit",
        ),
        (with("EndToEndId", "DD17"), "Debit"),
    ] {
        let statement = try_read(&camt(&[&entry("5", "CRDT", "BOOK", &details)]), "").unwrap();
        assert_eq!(statement.credits[0].text, expected);
    }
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

const PAID: &str = "2027-01-14|2027-01-14|28.45 USD|||R-17";

/// Each file has the one receipt [`PAID`]. It is refused with the question, if there is one, until it has the mapping.
fn assert_one_receipt(cases: &[(&str, &str, &str)]) {
    for (file, question, map) in cases {
        if !question.is_empty() {
            let refusal = try_read(file, "").map(|statement| lines(&statement));
            assert!(refusal.as_ref().is_err_and(|why| why.contains(question)), "{file}: {refusal:?}");
        }
        assert_eq!(
            try_read(file, map).map(|statement| lines(&statement)),
            Ok(vec![PAID.to_owned()]),
            "{file}"
        );
    }
}

#[test]
fn an_unsigned_debit_never_becomes_a_receipt() {
    let with = |header: &str, [incoming, outgoing]: [&str; 2]| {
        format!(
            "Date,Memo,Amount,{header}\n2027-01-14,R-17,28.45,{incoming}\n2027-01-15,Rent,9.00,{outgoing}\n"
        )
    };
    let sums = with("D/K", ["K", "D"]) + "2027-01-31,Turnover,28.45,K\n";
    assert_one_receipt(&[
        (&sums, "", ""),
        (&with("Type", ["Deposit", "Withdrawal"]), "", ""),
        (&with("Category", ["Income", "Expense"]), "", ""),
        (
            &with("Rodzaj", ["Ma", "Wn"]),
            "--map direction=\"Rodzaj\"",
            "direction=Rodzaj,incoming=Ma,outgoing=Wn",
        ),
        (&with("Type", ["Transfer", "Card"]), "an amount's sign", "incoming=Transfer,outgoing=Card"),
        (&with("Dr/Cr", ["CR", "XX"]), "--map outgoing=\"XX\"", "outgoing=XX"),
        (&with("Dr/Cr", ["CR", ""]), "", ""),
        (&(with("Dr/Cr", ["CR", ""]) + "2027-01-16,Fee,1.00,DR\n"), "is empty", "outgoing=\"\""),
        (&with("Balance", ["128.45", "119.45"]), "contradicts the sign", "skip=Memo:Rent"),
    ]);
}

#[test]
fn a_status_that_is_not_known_as_booked_books_nothing() {
    let with = |header: &str, status: &str| {
        format!("Date,Memo,Amount,{header}\n2027-01-14,R-17,28.45,Completed\n2027-01-15,R-18,9.00,{status}\n")
    };
    assert_one_receipt(&[
        (&with("Status", "Rejected"), "", ""),
        (&with("Status", "Returned"), "", ""),
        (&with("Status", "In review"), "--map unbooked=\"In review\"", "unbooked=In review"),
        (&with("Outcome", "Failed"), "", ""),
        (&with("Result", "Bounced"), "", ""),
        (&with("Result", "Unclear"), "whether a transfer is booked", "status=Result,unbooked=Unclear"),
        (&with("Is pending", "TRUE").replace("Completed", "FALSE"), "--map skip=", "skip=Is pending:TRUE"),
        (&with("Cleared", "no").replace("Completed", "yes"), "--map skip=", "skip=Cleared:no"),
        ("Date,Memo,Amount\n2027-01-14,R-17,28.45\nPending transactions,,\n2027-01-15,R-18,9.00\n", "", ""),
    ]);
}

#[test]
fn a_debit_whose_text_says_so_is_a_reversal() {
    let file = "Datum;Name;Text;Betrag\n14.01.2027;Fern;R-17;5,00\n15.01.2027;Fern;Rückbuchung;-5,00\n\
        16.01.2027;Oak;Miete;-5,00\n";
    let Statement { reversals, outgoing, .. } = try_read(file, "").unwrap();
    assert_eq!([reversals, outgoing].map(|all| all[0].payer.clone()), ["Fern", "Oak"]);
}

#[test]
fn the_currency_is_the_files_and_an_unclear_one_is_asked_for() {
    let read = |header: &str, amount: &str, given: &str| {
        let file = format!("Date;Memo;{header}\n2027-01-14;R-17;{amount}\n");
        let statement =
            bank::read(file.as_bytes(), &Mapping::default(), given).map_err(|error| error.to_string())?;
        Ok::<_, String>(statement.credits[0].currency.clone())
    };
    for (header, amount, given, currency) in [
        ("Amount (SEK)", "28.45", "EUR", "SEK"),
        ("Amount (GEL)", "28.45", "EUR", "GEL"),
        ("Crédit euros", "28,45", "GBP", "EUR"),
        ("Betrag in CHF", "28.45", "EUR", "CHF"),
        ("Amount;Unit", "28.45;PLN", "EUR", "PLN"),
        ("Amount", "$28.45", "CAD", "CAD"),
        ("Amount", "C$28.45", "USD", "CAD"),
        ("Amount", "28,45 kr", "NOK", "NOK"),
    ] {
        assert_eq!(read(header, amount, given).as_deref(), Ok(currency), "{header} {amount}");
    }
    for (header, amount, question) in [
        ("Amount", "$28.45", "--currency USD"),
        ("Amount;Memo 2;Unit;Other", "28.45;x;PLN;CZK", "could change the currency"),
        ("Amount (EUR);Currency", "28.45;USD", "differs from the currency"),
        ("Amount (cents)", "2845", "--map unit=cents"),
        ("Amount", "#VALUE!", "line 2, column Amount"),
        ("Amount", "see note 3", "is not an amount"),
    ] {
        let refusal = read(header, amount, "EUR");
        assert!(refusal.as_ref().is_err_and(|why| why.contains(question)), "{header} {amount}: {refusal:?}");
    }
}

#[test]
fn a_text_may_be_in_numbered_columns_and_a_file_may_lack_its_header() {
    assert_one_receipt(&[
        ("Buchungstag;VWZ1;VWZ2;Betrag\n14.01.2027;;R-17;28,45\n", "", ""),
        ("Date,Note,Amount (cents)\n2027-01-14,R-17,2845\n", "unit=cents", "unit=cents,more_text=Note"),
    ]);
    let statement = try_read("01/14/2027,28.45,*,ACME R-17\n01/15/2027,-9.00,*,RENT\n", "").unwrap();
    assert_eq!(lines(&statement), ["2027-01-14|2027-01-14|28.45 USD|||ACME R-17"]);
}

#[test]
fn an_archive_of_daily_statements_is_one_statement_with_its_reversals() {
    let first = entry("28.45", "CRDT", "BOOK", "");
    let reversal = entry("28.45", "DBIT", "BOOK", "").replace("<Sts>", "<RvslInd>true</RvslInd><Sts>");
    let second = first.clone() + &entry("5", "CRDT", "BOOK", "") + &reversal;
    let mut zip = zip::ZipWriter::new(std::io::Cursor::new(Vec::new()));
    for (name, entries) in [("2.xml", &second), ("1.xml", &first)] {
        zip.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
        std::io::Write::write_all(&mut zip, camt(&[entries]).as_bytes()).unwrap();
    }
    let statement = bank::read(&zip.finish().unwrap().into_inner(), &Mapping::default(), "").unwrap();
    assert_eq!((statement.credits.len(), statement.reversals.len(), statement.debits), (2, 1, 1));
}

#[test]
fn the_statements_of_one_bank_have_one_layout_name() {
    let name = |file: &str| bank::layout_name(file.as_bytes());
    let january = name("Account 1;January\nTag;Text;Summe\n14.01.2027;R-17;28,45\n");
    assert_eq!(january.as_deref(), Some("tag|text|summe"));
    assert_eq!(name("Account 1;February\nTag;Text;Summe\n02.02.2027;R-18;9,00\n"), january);
    assert_eq!(name("01/14/2027,28.45,R-17\n").as_deref(), Some("3 columns"));
    assert_eq!(name(&camt(&[""])), None);
}
