//! Bank statements as tables.

use tandem_sheets::bank;
use tandem_state::commerce::bank::BankCredit;

use super::{Read, assert_all_read, codes, mapping, proposal, refusal};

fn read(file: &str, map: &str) -> Read {
    let statement = bank::read(file.as_bytes(), &mapping(map), "EUR")?;
    let credit = |one: &BankCredit| {
        let invoice = one.text.split(' ').find(|word| word.starts_with("R-")).unwrap_or_default();
        format!("{} {} {} {invoice}", one.date, one.amount, one.currency)
    };
    let debits = statement.outgoing.iter().map(|one| format!("{} -{}", one.date, one.amount));
    Ok((statement.credits.iter().map(credit).chain(debits).collect(), statement.report))
}

const BOTH: [&str; 2] = ["2027-01-14 76.30 EUR R-17", "2027-01-15 -40.00"];

#[test]
fn dates_amounts_and_texts_are_found_under_any_header() {
    let files = [
        "Päivä;Määrä;Viesti\n14.01.2027;76,30;Lasku R-17\n15.01.2027;-40,00;Vuokra\n",
        "Xa;Xb;Xc;Xd\n2027-01-14;Lasku R-17;1076,30;76,30\n2027-01-15;Vuokra;1036,30;-40,00\n",
        "Xa;Xb;Xc;Xd\n2027-01-15;Vuokra;-40,00;1036,30\n2027-01-14;Lasku R-17;76,30;1076,30\n",
        "Datum;Xb;Valuta;Belopp\n2027-01-14;Faktura R-17;EUR;76,30\n2027-01-15;Hyra;EUR;-40,00\n",
        "Tili;FI00 1\nAika;01.01.2027;31.01.2027\n\nXa;Xb;Xc;Xd\n\
         14.01.2027;76,30;Lasku R-17;\n15.01.2027;-40,00;Vuokra;\n",
        "Xa;Xb;Xc\n14 janv. 2027;76,30;Facture R-17\n15 janv. 2027;-40,00;Loyer\n",
        "Date,Memo,Amount,Credit,Xa\n2027-01-14,R-17,76.30,76.30,\n2027-01-15,Rent,-40.00,,-40.00\n",
        "2027-01-14;Faktura R-17;76,30;2000,00\n2027-01-15;Hyra;-40,00;1500,00\n",
        "\"Date,Memo,Amount\"\n\"2027-01-14,\"\"Oak, R-17\"\",76.30\"\n2027-01-15,Rent,-40\n",
        "CREDIT,20270114120000[0:GMT],Invoice R-17,76.30\nDEBIT,20270115120000[0:GMT],Rent,-40.00\n",
        "Xa,Xb,Xc,Xd,Xe\n2027-01-01,Likutis,100.00,K,\n2027-01-14,R-17,76.30,K,71\n2027-01-15,Nuoma,40.00,D,72\n\
         2027-01-31,Likutis,136.30,K,\n",
        "Dag;Belopp;Avsändare;Mottagare;Rubrik\n2027-01-14;76,30;;123456789;R-17\n2027-01-15;-40,00;123456789;;Hyra\n",
        "Date,Description,Narrative,Amount\n2027-01-14,Transfer,R-17,76.30\n2027-01-15,Card,Rent,-40\n",
    ];
    assert_all_read(read, &files, &BOTH);
}

#[test]
fn a_balance_or_a_sign_tells_the_column_of_credits_from_that_of_debits() {
    let files = [
        "2027-01-14,Invoice R-17,,76.30,1076.30\n2027-01-15,Rent,40.00,,1036.30\n",
        "Xa,Xb,Xc,Xd,Xe\n2027-01-14,Invoice R-17,76.30,0.00,1076.30\n2027-01-15,Rent,0.00,40.00,1036.30\n",
        "Xa,Xb,Xc,Xd\n2027-01-14,Invoice R-17,,76.30\n2027-01-15,Rent,-40.00,\n",
        "Xa;Xb;Xc;Xd;Xe\n2027-01-14;Invoice R-17;0;76,30;1076,30\n2027-01-15;Rent;40;0;1036,30\n",
        "2027-01-14,0,Invoice R-17,0,76.30,1076.30\n2027-01-15,101,Check,40.00,0,1036.30\n",
        "Date,Memo,Amount In,Amount Out\n2027-01-14,R-17,76.30,\n2027-01-15,Rent,,40.00\n",
        "Txn Date,Narration,Withdrawal Amt.,Deposit Amt.\n2027-01-14,R-17,,76.30\n2027-01-15,Rent,40.00,\n",
    ];
    assert_all_read(read, &files, &BOTH);
    let equal = "2027-01-14,0,500.00,500.00\n2027-01-15,100.00,0,400.00\n2027-01-16,100.00,0,300.00\n\
        2027-01-17,100.00,0,200.00\n";
    assert_eq!(read(equal, "").unwrap().0[0], "2027-01-14 500.00 EUR ");
    assert_all_read(read, &["Date,Memo,Amt In,Amt Out\n2027-01-15,Rent,,40.00\n"], &BOTH[1..]);
    let open = "Xa,Xb,Xc,Xd\n2027-01-14,Invoice R-17,76.30,\n2027-01-15,Rent,,40.00\n";
    assert!(refusal(read(open, "")).to_string().contains(r#"--map credit="Xc" --map debit="Xd""#));
    let unsigned = "Xa,Xb,Xc\n2027-01-14,Invoice R-17,76.30\n2027-01-15,Rent,40.00\n";
    assert!(refusal(read(unsigned, "")).to_string().contains(r#"--map debit="Xc""#));
}

#[test]
fn the_payers_message_is_read_from_whichever_column_has_it() {
    let files = [
        "Date;Description;Amount;Xa\n2027-01-14;Credit;76.30;Invoice R-17\n2027-01-15;Debit;-40.00;\n",
        "Fecha;Concepto;Importe;Observaciones\n2027-01-14;Recibida;76,30;R-17\n2027-01-15;Pago;-40,00;Madrid\n",
        "Date,Description,Amount\n2027-01-14,TRANSFER,76.30\n,FERN AND OAK\n,R-17,\n2027-01-15,CARD,-40\n,RENT\n",
        "Date,Amount,Memo\n2027-01-14,76.30,FERN, OAK & CO R-17\n2027-01-15,-40,Rent\n",
        "Date,Amount,Memo\n2027-01-14,76.30,FERN,OAK R-17\n2027-01-15,-40,Rent\n",
    ];
    assert_all_read(read, &files, &BOTH);
    assert!(read("Date,Amount,Memo\n2027-01-14,76,30,R-17\n", "").is_err());
    assert!(read("Date,Bank,Memo,Amount\n2027-01-14,R-17,76.30\n", "").is_err());
    let (_, report) = read("Date,Amount\n2027-01-14,76.30\n", "").unwrap();
    assert!(codes(&report.notes).contains(&"no_texts"), "{report:?}");
}

#[test]
fn a_transfer_has_the_same_text_whatever_else_its_file_has() {
    let text = |rows: &str| {
        let file = format!("Date,Memo,Amount,Xa\n2027-01-14,R-17,5.00,Thank you\n{rows}");
        bank::read(file.as_bytes(), &mapping(""), "EUR").unwrap().credits.remove(0).text
    };
    assert_eq!([text(""), text("2027-01-15,Credit,6.00,Invoice R-18\n")], ["R-17", "R-17"]);
}

#[test]
fn nothing_is_asked_that_the_file_answers() {
    let files = [
        "Date,Memo,Amount (EUR),Original Amount,Original Currency\n2027-01-14,R-17,76.30,,\n2027-01-15,x,-40,44,USD\n",
        "Date,Memo,Amount,Xa\n2027-01-14,R-17,76.30,Completed\n2027-01-15,x,-40,Completed\n2027-01-15,x,9,Failed\n",
        "Date,Memo,Amount,Xa\n2027-01-14,R-17,76.30,EUR\n2027-01-15,x,-40,EUR\n",
    ];
    assert_all_read(read, &files, &BOTH);
    for file in [
        "From 01/02/2027 to 28/02/2027\nDate,Memo,Amount\n03/02/2027,R-17,5.00\n",
        "Date,Memo,Amount\n03/02/2027,R-17,5.00\n11/02/2027,R-18,5.00\n01/03/2027,R-19,5.00\n02/03/2027,R-20,5.00\n",
        "Date;Memo;Amount\n03/02/2027;R-17;5,00\n",
    ] {
        assert_eq!(read(file, "").unwrap().0[0], "2027-02-03 5.00 EUR R-17", "{file}");
    }
}

#[test]
fn all_doubts_come_in_one_refusal_whose_proposal_reads_the_file() {
    let file = "Date,Memo,Amount,Pending\n03/02/2027,R-17,\"1,000\",no\n04/02/2027,R-18,5,yes\n";
    let refusal = refusal(read(file, ""));
    assert_eq!(
        codes(&refusal.0),
        ["unread_column", "unclear_decimal_mark", "unclear_date", "proposed_mapping"]
    );
    let shown = &refusal.0[3].text;
    assert!(
        shown.contains(r#"amount="Amount""#) && shown.contains(r#"line 2: date "03/02/2027""#),
        "{shown}"
    );
    assert_eq!(read(file, &proposal(&refusal)).unwrap().0, ["2027-02-03 1000.00 EUR R-17"]);
}

#[test]
fn a_column_of_currencies_can_have_any_code() {
    let file = "Date,Memo,Amount,Valiuta\n2027-01-14,R-17,76.30,GEL\n";
    assert_all_read(read, &[file], &["2027-01-14 76.30 GEL R-17"]);
}

#[test]
fn the_payer_is_not_the_accounts_own_name() {
    let payer = |header: &str| {
        let file = format!("Date,Memo,Amount,{header}\n2027-01-14,R-17,5.00,Fern Ltd\n");
        bank::read(file.as_bytes(), &mapping(""), "EUR").unwrap().credits.remove(0).payer
    };
    assert_eq!(["Kontoname", "Name Gegenkonto", "Naam"].map(payer), ["", "Fern Ltd", "Fern Ltd"]);
}

#[test]
fn each_missing_column_is_named_at_once() {
    let refusal = refusal(read("Who,What\nFern,17\n", "")).to_string();
    assert!(refusal.contains("the amount column") && refusal.contains("the date column"), "{refusal}");
}
