//! Reads the CSV export of extensions.

use super::extensions::{device, full_name, logins};
use crate::error::{Error, Result};
use crate::model::{Did, Extension, Mailbox, Pbx, Target, is_on};
use crate::report::Report;
use crate::table::{self, Row};

pub(super) fn read(file: &str, text: &str, pbx: &mut Pbx, report: &Report) -> Result<()> {
    let rows = table::csv(report, file, "extension", text)?;
    if !rows.first().is_some_and(|row| row.columns().has("number") && row.columns().has("firstname")) {
        return Err(Error::at(
            file,
            1,
            "is no export of extensions: it needs rows with `Number` and `FirstName`",
        ));
    }
    report.approximate(
        pbx.item,
        "The CSV file has no forwards, ring groups, queues, IVRs or trunks. A backup has them.",
    );
    if rows.first().is_some_and(|row| !row.columns().has("authid")) {
        pbx.warnings.push(format!("{file} has no column `AuthID`, so it brings no logins; import a backup"));
    }
    rows.iter().for_each(|row| user(row, pbx, report));
    Ok(())
}

fn user(row: &Row, pbx: &mut Pbx, report: &Report) {
    let (item, number) = (row.item, row.text("number"));
    let name = full_name(row.get("firstname"), row.get("lastname"));
    report.describe(item, "extension", &number);
    row.report_unused(
        report,
        &[
            "callscreening",
            "emailmissedcalls",
            "pinprotect",
            "allowlanonly",
            "recordexternalcallsonly",
            "sipid",
        ],
    );
    if is_on(row.first(&["enablevoicemail", "vmenable"])) {
        let sends = !["", "0"].contains(&row.get("vmemailoptions"));
        let emails =
            Some(row.text("emailaddress")).filter(|email| sends && !email.is_empty()).into_iter().collect();
        let (item, pin) = (report.add("mailbox", number.as_str()), row.first(&["pin", "vmpin"]).to_owned());
        pbx.mailboxes.push(Mailbox { item, number: number.clone(), pin, emails, ..Mailbox::default() });
    }
    let mac = row.first(&["mac_0", "mac"]);
    if !mac.is_empty() {
        let (template, model) =
            (row.first(&["phonetemplate14", "template"]), row.first(&["phonemodel14", "model"]));
        pbx.devices.push(device(report.add("device", mac), mac, template, model, &number));
    }
    for did in row.get("did").split([':', ';', ',']).map(str::trim).filter(|did| !did.is_empty()) {
        let (item, to) =
            (report.add("DID", format!("{did} of extension {number}")), Target::Number(number.clone()));
        pbx.dids.push(Did { item, number: did.trim_start_matches('*').to_owned(), to, ..Did::default() });
    }
    pbx.extensions.push(Extension {
        item,
        name,
        logins: logins(item, row.get("authid"), row.get("authpassword"), row.is_on("disabled"), report),
        caller_id: row.text("outboundcallerid"),
        mobile: row.text("mobilenumber"),
        do_not_disturb: row.is_on("dnd"),
        record: row.is_on("recordcalls"),
        srtp: row.is_on("enablesrtp"),
        unlisted: row.is_on("dontshowextinphbk"),
        no_pstn: row.is_on("disableexternalcalls"),
        number,
        ..Extension::default()
    });
}
