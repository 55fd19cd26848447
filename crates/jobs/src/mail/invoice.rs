//! The e-mail with an invoice or a credit note.

use tandem_billing::invoice::{Document, Statement, StoredDocument};
use tandem_billing::texts::Locale;
use tandem_cluster::Cluster;
use tandem_integrations::RemoteError;
use tandem_state::FileHash;
use tandem_state::billing::money::Money;
use tandem_state::commerce::debit::Debits;
use tandem_state::config::Invoice;
use tandem_transport::smtp::Attachment;

use super::{Content, read};

/// Reads the invoice's files, and writes its mail. `domain` is the tenant's, and `t` the recipient's.
pub(super) async fn compose(
    cluster: &Cluster,
    invoice: &Invoice,
    domain: &str,
    t: Locale,
) -> Result<Content, RemoteError> {
    let (number, id) = (invoice.number.clone(), format!("<invoice-{}@{domain}>", invoice.number));
    let stored = StoredDocument::from_bytes(&read(cluster, invoice.document).await?);
    let (pdf, ubl) = (read_if_some(cluster, invoice.pdf).await?, read_if_some(cluster, invoice.ubl).await?);
    let content = match (stored, pdf) {
        (Some(StoredDocument::Rounded(mut statement)), Some(pdf)) => {
            let view = cluster.view();
            let ubl = ubl.or_else(|| statement.ubl(&number).ok().map(String::into_bytes));
            // The attachments stay in the language of their issue.
            statement.language = t.language();
            let collection = match Debits::of(&view).collecting_mandate(invoice.tenant) {
                Some(mandate) => debit_notice(&statement, &mandate.last4),
                None => (view.commerce.collecting_card(&view.common, invoice.tenant))
                    .and_then(|card| statement.collection_notice(&card.last4)),
            };
            Some(rounded(id, &number, &statement, (pdf, ubl), collection))
        }
        (Some(StoredDocument::Unrounded(document)), pdf) => {
            let render =
                move || Some(unrounded(id, &number, &document, pdf.or_else(|| document.pdf(&number))?));
            tokio::task::spawn_blocking(render).await?
        }
        _ => None,
    };
    content.ok_or_else(|| format!("cannot read invoice {}", invoice.number).into())
}

async fn read_if_some(cluster: &Cluster, file: Option<FileHash>) -> Result<Option<Vec<u8>>, RemoteError> {
    let Some(file) = file else { return Ok(None) };
    read(cluster, file).await.map(Some)
}

/// The terms of an invoice that is collected by direct debit, if an amount is due. A debit is for one invoice.
fn debit_notice(statement: &Statement, last4: &str) -> Option<String> {
    let (t, own, all) = (statement.locale(), statement.amount_due, statement.balance_due());
    let amount = if all.value() < own.value() { all } else { own };
    statement.due.as_ref().filter(|_| amount.value() > Money(0))?;
    let notice = t.tr_with(
        "We will collect {amount} by direct debit from your bank account ending in {digits}, and will tell you the \
         date beforehand. Please do not transfer it.",
        &[("amount", &t.money(&statement.currency, &amount)), ("digits", &last4)],
    );
    let Some(earlier) = statement.brought_forward.filter(|earlier| earlier.value() > Money(0)) else {
        return Some(notice);
    };
    let request = t.tr_with(
        "{amount} is still open from earlier. Please pay it, unless we have announced a direct debit for it.",
        &[("amount", &t.money(&statement.currency, &earlier))],
    );
    Some(format!("{notice} {request}"))
}

/// `collection` says how the amount is collected, unless the customer must pay it.
fn rounded(
    id: String,
    number: &str,
    statement: &Statement,
    (pdf, ubl): (Vec<u8>, Option<Vec<u8>>),
    collection: Option<String>,
) -> Content {
    let Statement { from, until, currency, total, .. } = statement;
    let (t, subject) = (statement.locale(), statement.heading(number));
    let file = format!("{} {number}", statement.title()).to_lowercase().replace(' ', "-");
    let mut attachments: Vec<Attachment> = vec![(format!("{file}.pdf"), "application/pdf", pdf)];
    attachments.extend(ubl.map(|xml| (format!("{file}.xml"), "application/xml", xml)));
    let transfer = statement.transfer_details(number).filter(|_| collection.is_none());
    let transfer = transfer.map(|text| text + "\n").unwrap_or_default();
    let terms = collection.unwrap_or_else(|| statement.payment_terms());
    let (first, last, total) = (t.day(from), t.day(until), t.money(currency, total));
    let opening = t.tr_with(
        "{document} for {first} to {last} is attached: {total}.",
        &[("document", &subject), ("first", &first), ("last", &last), ("total", &total)],
    );
    let text = format!("{opening}\n\n{terms}\n{transfer}");
    Content { id, sender: statement.issuer.first().cloned().unwrap_or_default(), subject, text, attachments }
}

fn unrounded(id: String, number: &str, document: &Document, pdf: Vec<u8>) -> Content {
    let Document { from, until, currency, total, .. } = document;
    Content {
        id,
        sender: document.issuer.first().cloned().unwrap_or_default(),
        subject: format!("Invoice {number}"),
        text: format!("Invoice {number} for {from} to {until} is attached: {currency} {total}.\n"),
        attachments: vec![(format!("invoice-{number}.pdf"), "application/pdf", pdf)],
    }
}
