//! `tandem invoices` and `tandem invoice`.

use std::path::{Path, PathBuf};

use anyhow::Context;
use tandem_api::List;
use tandem_api::views::billing::reissue::{ReissueBody, ReissuePreviewView};
use tandem_api::views::{
    CreditNoteBody, InvoiceDocumentView, InvoiceKind, InvoicePreviewView, InvoiceStatus, InvoiceView,
};
use tandem_billing::invoice::{Document, Line, Statement, StoredDocument, TaxLine};
use tandem_state::billing::NumberSeries;

use crate::cli::{Format, InvoiceFilter};
use crate::client::{Client, segment};
use crate::output::{print, show, table};

pub(super) async fn list(client: Client, filter: InvoiceFilter, format: Format) -> anyhow::Result<()> {
    let InvoiceFilter { tenant, since, until, faulty } = filter;
    let bounds = [("since", since.as_deref()), ("until", until.as_deref())];
    let query: Vec<(&str, &str)> =
        bounds.into_iter().filter_map(|(name, time)| Some((name, time?))).collect();
    let mut invoices: List<InvoiceView> =
        client.list(&super::scoped(tenant.as_deref(), "invoices"), &query, usize::MAX).await?;
    invoices.items.retain(|one| !faulty || one.fault.is_some());
    show(format, &invoices, |invoices| {
        let all = invoices.items.iter().cloned();
        match invoices.items.is_empty() {
            true if faulty || !query.is_empty() => "no invoice matches\n".to_owned(),
            true => "no invoices have been issued\n".to_owned(),
            false if faulty => table(
                ["NUMBER", "TENANT", "FAULT"],
                all.map(|one| [one.number, one.tenant, one.fault.unwrap_or_default()]),
            ),
            false => table(
                [
                    "NUMBER", "TENANT", "FROM", "UNTIL", "TOTAL", "CURRENCY", "NET", "TAX", "RATE", "ISSUER",
                    "DATE", "STATUS",
                ],
                all.map(list_row),
            ),
        }
    })
}

fn list_row(one: InvoiceView) -> [String; 12] {
    let status = status(&one);
    let [net, tax, rate, issuer] =
        [one.net, one.tax, one.tax_percent, one.issuer].map(Option::unwrap_or_default);
    [
        one.number,
        one.tenant,
        one.from,
        one.until,
        one.total,
        one.currency,
        net,
        tax,
        rate,
        issuer,
        one.date,
        status,
    ]
}

pub(super) async fn acknowledge(client: Client, number: String) -> anyhow::Result<()> {
    let (number, _) = find(&client, &number).await?;
    client.post_action(&format!("/v1/invoices/{}/acknowledge-fault", segment(&number))).await?;
    print(&format!("invoice {number} has no open fault\n"))
}

fn status(invoice: &InvoiceView) -> String {
    match (invoice.status, &invoice.corrects) {
        (_, Some(corrected)) => format!("credit note for {corrected}"),
        (InvoiceStatus::Issued, _) if invoice.kind == InvoiceKind::CreditNote => "credit note".to_owned(),
        (InvoiceStatus::Issued, _) => "issued".to_owned(),
        (InvoiceStatus::Open, _) => format!("{} open", invoice.open),
        (InvoiceStatus::Overdue, _) => format!("{} overdue", invoice.open),
        (InvoiceStatus::Paid, _) => "paid".to_owned(),
        (InvoiceStatus::Credited, _) => "credited".to_owned(),
        (InvoiceStatus::WrittenOff, _) => "written off".to_owned(),
    }
}

/// Shows an invoice, or writes its PDF, its UBL and its calls to those of the files that are given.
pub(super) async fn one(
    client: Client,
    number: String,
    files: [Option<PathBuf>; 3],
    format: Format,
) -> anyhow::Result<()> {
    let (number, path) = find(&client, &number).await?;
    if files.iter().all(Option::is_none) {
        let invoice: InvoiceDocumentView = client.get(&path, &[]).await?;
        return show(format, &invoice, |invoice| match &invoice.document {
            StoredDocument::Rounded(statement) => rounded(statement, &invoice.invoice),
            StoredDocument::Unrounded(document) => unrounded(document),
        });
    }
    let forms = [("pdf", "invoice"), ("ubl", "e-invoice"), ("calls", "the calls of invoice")];
    for ((form, noun), file) in forms.into_iter().zip(files) {
        let Some(file) = file else { continue };
        save(&client, &format!("{path}/{form}"), &format!("{noun} {number}"), &file).await?;
    }
    Ok(())
}

pub(super) async fn credit(
    client: Client,
    number: String,
    body: CreditNoteBody,
    format: Format,
) -> anyhow::Result<()> {
    let (number, path) = find(&client, &number).await?;
    let note: InvoiceView = client.once()?.post(&format!("{path}/credit-notes"), &[], &body).await?;
    show(format, &note, |note| {
        format!("issued credit note {} for invoice {number}: {} {}\n", note.number, note.currency, note.total)
    })
}

pub(super) async fn issue(client: Client, tenant: String, format: Format) -> anyhow::Result<()> {
    let path = format!("/v1/tenants/{}/invoices", segment(&tenant));
    let invoice: InvoiceView = client.once()?.post(&path, &[], &serde_json::json!({})).await?;
    show(format, &invoice, |one| {
        format!("issued {} to {tenant}: {} {}\n", one.number, one.currency, one.total)
    })
}

pub(super) async fn reissue(
    client: Client,
    number: String,
    (reason, is_dry_run): (String, bool),
    format: Format,
) -> anyhow::Result<()> {
    let (number, path) = find(&client, &number).await?;
    let path = format!("{path}/reissue");
    if is_dry_run {
        return show(format, &client.get(&path, &[]).await?, |new: &ReissuePreviewView| {
            let ReissuePreviewView { address, taxes, currency, total, amount_due, .. } = new;
            format!(
                "to {}\n{}total {currency} {total}, of which {amount_due} are due\n",
                address.join(", "),
                tax_notes(taxes)
            )
        });
    }
    let new: InvoiceView = client.once()?.post(&path, &[], &ReissueBody { reason }).await?;
    show(format, &new, |new| {
        format!(
            "credited invoice {number}, and issued {} in its place: {} {}\n",
            new.number, new.currency, new.total
        )
    })
}

/// Shows the running month, or writes its PDF to a file.
pub(super) async fn preview(
    client: Client,
    tenant: String,
    pdf: Option<PathBuf>,
    format: Format,
) -> anyhow::Result<()> {
    let path = format!("/v1/tenants/{}/invoice-preview", segment(&tenant));
    if let Some(file) = pdf {
        return save(&client, &format!("{path}/pdf"), "the preview", &file).await;
    }
    let preview: InvoicePreviewView = client.get(&path, &[]).await?;
    show(
        format,
        &preview,
        |InvoicePreviewView { lines, currency, total, tax, taxes, net, missing_for_peppol, .. }| {
            let lacks = match missing_for_peppol.is_empty() {
                true => String::new(),
                false => format!("for Peppol, the e-invoice lacks {}\n", missing_for_peppol.join(", ")),
            };
            format!(
                "{}total {currency} {total}, of which {tax} are tax\nnet {net}\n{}{lacks}",
                line_table(lines),
                tax_notes(taxes)
            )
        },
    )
}

/// The padded number of an invoice, and its API path.
async fn find(client: &Client, number: &str) -> anyhow::Result<(String, String)> {
    let number = NumberSeries::padded(number);
    let found: InvoiceView = client.get(&format!("/v1/invoices/{}", segment(&number)), &[]).await?;
    let path = format!("/v1/tenants/{}/invoices/{number}", segment(&found.tenant));
    Ok((number, path))
}

/// Downloads first, so that a refusal leaves an existing file as it is.
pub(super) async fn save(client: &Client, path: &str, subject: &str, file: &Path) -> anyhow::Result<()> {
    let mut bytes = Vec::new();
    client.read_file(path, &mut bytes).await?;
    std::fs::write(file, bytes).with_context(|| file.display().to_string())?;
    print(&format!("wrote {subject} to {}\n", file.display()))
}

fn line_table(lines: &[Line]) -> String {
    let row = |(line, nth): (Line, u32)| {
        [line.description, line.detail, line.quantity, line.amount.to_string(), nth.to_string()]
    };
    table(["DESCRIPTION", "DETAIL", "QUANTITY", "AMOUNT", "LINE"], lines.iter().cloned().zip(1..).map(row))
}

/// A line for each tax and each exemption.
fn tax_notes(taxes: &[TaxLine]) -> String {
    let taxed = taxes.iter().filter(|one| !one.percent.is_zero());
    let taxed = taxed.map(|one| format!("{} of {}: {}", one.label(), one.net, one.tax));
    taxed.chain(taxes.iter().filter_map(|one| one.exemption())).map(|text| text + "\n").collect()
}

fn rounded(statement: &Statement, invoice: &InvoiceView) -> String {
    let Statement { lines, currency, total, tax, net, issued, due, .. } = statement;
    let (rows, due) = (line_table(lines), due.as_ref().map(|day| format!(", due {day}")).unwrap_or_default());
    let status = status(invoice);
    let taxes = tax_notes(&statement.taxes);
    let earlier = statement.brought_forward.map(|amount| format!("balance brought forward {amount}"));
    let fault = invoice.fault.as_ref().map(|fault| format!("this invoice is wrong: {fault}"));
    let notes: String = earlier.into_iter().chain(fault).map(|text| text + "\n").collect();
    format!(
        "{rows}total {currency} {total}, of which {tax} are tax\nnet {net}, issued {issued}{due}, {status}\n\
         {taxes}{notes}"
    )
}

fn unrounded(document: &Document) -> String {
    let calls = document.usage.iter().map(|one| {
        let minutes = format!("{}:{:02}", one.seconds / 60, one.seconds % 60);
        [format!("calls, {}", one.class), one.calls.to_string(), minutes, one.cost.to_string()]
    });
    let plans = document.plans.iter().map(|one| {
        let what = format!("plan {}, {} to {}", one.plan, one.from, one.until);
        [what, String::new(), String::new(), one.cost.to_string()]
    });
    let corrections = document
        .corrections()
        .map(|(what, amount)| [what.to_lowercase(), String::new(), String::new(), amount.to_string()]);
    let rows = table(["WHAT", "CALLS", "MINUTES", "AMOUNT"], calls.chain(plans).chain(corrections));
    let Document { currency, total, tax, issued, .. } = document;
    format!(
        "{rows}total {currency} {total}, of which {tax} are tax\nnet {}, issued {issued}\n",
        document.net()
    )
}
