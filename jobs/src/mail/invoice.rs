//! The e-mail with an invoice or a credit note.

use tandem_billing::invoice::{Document, Statement, StoredDocument};
use tandem_cluster::Cluster;
use tandem_state::config::Invoice;
use tandem_transport::smtp::Attachment;

use super::{Content, read};

/// Reads the invoice's files, and writes its mail. `domain` is the tenant's.
pub(super) async fn compose(cluster: &Cluster, invoice: &Invoice, domain: &str) -> Result<Content, String> {
    let (number, id) = (invoice.number.clone(), format!("<invoice-{}@{domain}>", invoice.number));
    let stored = StoredDocument::from_bytes(&read(cluster, invoice.document).await?);
    let content = match (stored, invoice.pdf) {
        (Some(StoredDocument::Rounded(statement)), Some(pdf)) => {
            let view = cluster.view();
            let card =
                view.commerce.collecting_card(&view.common, invoice.tenant).map(|card| card.last4.clone());
            Some(rounded(id, &number, &statement, read(cluster, pdf).await?, card.as_deref()))
        }
        (Some(StoredDocument::Unrounded(document)), _) => {
            let render = move || unrounded(id, &number, &document);
            tokio::task::spawn_blocking(render).await.map_err(|error| error.to_string())?
        }
        _ => None,
    };
    content.ok_or_else(|| format!("cannot read invoice {}", invoice.number))
}

/// `card` has the last digits of the saved card from which invoices are collected.
fn rounded(id: String, number: &str, statement: &Statement, pdf: Vec<u8>, card: Option<&str>) -> Content {
    let Statement { from, until, currency, total, .. } = statement;
    let subject = format!("{} {number}", statement.title());
    let file = subject.to_lowercase().replace(' ', "-");
    let mut attachments: Vec<Attachment> = vec![(format!("{file}.pdf"), "application/pdf", pdf)];
    attachments.extend(
        statement.ubl(number).map(|xml| (format!("{file}.xml"), "application/xml", xml.into_bytes())),
    );
    let collection = card.and_then(|last4| statement.collection_notice(last4));
    let transfer = statement.transfer_details(number).filter(|_| collection.is_none());
    let transfer = transfer.map(|text| text + "\n").unwrap_or_default();
    let terms = collection.unwrap_or_else(|| statement.payment_terms());
    let text =
        format!("{subject} for {from} to {until} is attached: {currency} {total}.\n\n{terms}\n{transfer}");
    Content { id, sender: statement.issuer.first().cloned().unwrap_or_default(), subject, text, attachments }
}

fn unrounded(id: String, number: &str, document: &Document) -> Option<Content> {
    let Document { from, until, currency, total, .. } = document;
    Some(Content {
        id,
        sender: document.issuer.first().cloned().unwrap_or_default(),
        subject: format!("Invoice {number}"),
        text: format!("Invoice {number} for {from} to {until} is attached: {currency} {total}.\n"),
        attachments: vec![(format!("invoice-{number}.pdf"), "application/pdf", document.pdf(number)?)],
    })
}
