//! The e-mail with an invoice or a credit note.

use tandem_billing::invoice::{Document, Statement, StoredDocument};
use tandem_billing::texts::Locale;
use tandem_cluster::Cluster;
use tandem_integrations::RemoteError;
use tandem_state::FileHash;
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
            statement.follow_mandate(&view, invoice.tenant);
            let card = view.commerce.collecting_card(&view.common, invoice.tenant);
            let card = card.filter(|_| statement.debited_account.is_none());
            let collection = card.and_then(|card| statement.collection_notice(&card.last4));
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

/// `collection` says that a saved card is charged.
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
