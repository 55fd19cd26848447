//! Sends the e-mails about orders, ports, prices, changed terms, maintenance, payments and dunning.
//!
//! The outbox holds only a mail's topic. The text is written from the state when the mail is sent, and a repeated mail
//! has the same `Message-ID`.

mod announcements;
mod changes;
mod debits;
mod orders;
mod payments;
mod ports;
mod prices;
mod reader;
mod termination;

use std::time::Duration;

use tandem_billing::texts::Locale;
use tandem_cluster::Cluster;
use tandem_integrations::{Egress, RemoteError};
use tandem_state::commerce::{PortDocument, Topic, Work, recipients};
use tandem_state::config::{Announcement, Issuer, NumberSupplier};
use tandem_state::{State, TenantId};
use tandem_transport::smtp::Attachment;

use self::reader::{Notice, Reader};
use crate::TextMail;
use crate::outbox::Worker;

/// The timeout for each relay.
const TIMEOUT: Duration = Duration::from_secs(40);
const MEDIA_TYPES: [&str; 4] = ["application/pdf", "image/png", "image/jpeg", "image/tiff"];

#[derive(Default)]
pub(crate) struct Notices {}

impl Worker for Notices {
    const NAME: &'static str = "notices";
    const ADVICE: &'static str =
        "check the relays under `mail_relays`, and the `email` of suppliers; no mail is lost";

    fn destination(&self, _view: &State, work: &Work) -> Option<String> {
        matches!(work, Work::Mail(..)).then(|| "mail relays".to_owned())
    }

    async fn perform(&self, egress: &Egress, work: &Work) -> Result<(), RemoteError> {
        let Work::Mail(id, tenant, topic) = work else { return Ok(()) };
        let (cluster, view) = (egress.cluster(), egress.cluster().view());
        let mail =
            Reader::new(&view, *tenant, cluster.public_url()).and_then(|reader| compose(&reader, *id, topic));
        let Some(mail) = mail else { return Ok(()) };
        let attachments = attachments(cluster, documents(&view, *tenant, topic)).await?;
        let Err(error) = mail.send_with(egress, &attachments, TIMEOUT).await else { return Ok(()) };
        metrics::counter!("tandem_mails_refused_total").increment(1);
        if Notices::drops(work, &error) {
            tracing::warn!(alert = "message_lost", %tenant, ?topic, why = error.text, "a notice was rejected, and is dropped");
        }
        Err(error)
    }

    /// A supplier's mail stays in the outbox, because the customer would otherwise wait for a lost order.
    fn drops(work: &Work, error: &RemoteError) -> bool {
        error.is_rejected() && matches!(work, Work::Mail(_, _, topic) if !is_for_supplier(topic))
    }
}

fn is_for_supplier(topic: &Topic) -> bool {
    matches!(topic, Topic::PortRequest(_) | Topic::PortCancellation(_))
}

/// `None` if the mail has no recipient, or no longer applies.
fn compose(reader: &Reader<'_>, id: u64, topic: &Topic) -> Option<TextMail> {
    let to = recipient(reader, topic)?;
    let t = match is_for_supplier(topic) {
        true => Locale::default(),
        false => Locale::of_recipient(reader.view, reader.id, to),
    };
    let Notice { subject, paragraphs } = notice(&reader.with_locale(t), topic)?;
    let sender = if is_for_supplier(topic) { provider_name(reader) } else { reader.brand().to_owned() };
    let text = format!("{}\n\n{}\n\n{sender}\n", t.tr("Hello,"), paragraphs.join("\n\n"));
    let seller = reader.view.reseller(reader.id).filter(|_| !is_for_supplier(topic));
    let from = seller.and_then(|seller| tandem_state::tenants::branded_sender(reader.view, seller));
    Some(TextMail { id: format!("notice-{id}"), sender, from, to: to.to_owned(), subject, text })
}

fn notice(reader: &Reader<'_>, topic: &Topic) -> Option<Notice> {
    let (view, tenant) = (reader.view, reader.id);
    Some(match *topic {
        Topic::OrderCompleted(id) => orders::completed(reader, view.commerce.order(tenant, id)?),
        Topic::OrderFailed(id) => orders::failed(reader, view.commerce.order(tenant, id)?),
        Topic::OrderShipped(id) => orders::shipped(reader, view.commerce.order(tenant, id)?)?,
        Topic::PortChanged(id, state) => ports::changed(reader, view.commerce.port_order(tenant, id)?, state),
        Topic::PortComment(id, index) => {
            let port = view.commerce.port_order(tenant, id)?;
            ports::commented(reader, port, port.comments.get(index as usize)?)
        }
        Topic::PortRequest(id) => ports::request(reader, view.commerce.port_order(tenant, id)?)?,
        Topic::PortCancellation(id) => ports::cancellation(view.commerce.port_order(tenant, id)?),
        Topic::PaymentReceived(id) => payments::received(reader, view.commerce.payment(tenant, id)?),
        Topic::PaymentCancelled(id) => match view.commerce.payment(tenant, id)? {
            debit if debit.debit.is_some() => debits::cancelled(reader, debit)?,
            transfer => payments::cancelled(reader, transfer),
        },
        Topic::PaymentFailed(id) => payments::failed(reader, view.commerce.payment(tenant, id)?),
        Topic::DebitNotice(id) => debits::announced(reader, view.commerce.payment(tenant, id)?)?,
        Topic::DebitReturned(id) => debits::returned(reader, view.commerce.payment(tenant, id)?)?,
        Topic::Dunning(action) => payments::dunning(reader, action)?,
        Topic::ComingPrices => prices::coming(reader)?,
        Topic::CustomerChange(id) => changes::made(reader, id)?,
        Topic::CustomerChangeUndone(id) => changes::undone(reader, id)?,
        Topic::Announcement(ref name) => announcements::announced(reader, name)?,
        Topic::Notice => termination::confirmed(reader)?,
        Topic::ServiceRestored => payments::restored(reader)?,
    })
}

fn recipient<'a>(reader: &Reader<'a>, topic: &Topic) -> Option<&'a str> {
    let view = reader.view;
    let given = |email: &'a String| Some(email.as_str()).filter(|email| !email.is_empty());
    match *topic {
        Topic::PortRequest(id) | Topic::PortCancellation(id) => {
            let supplier = &view.commerce.port_order(reader.id, id)?.supplier;
            given(&view.find::<NumberSupplier>(TenantId::PROVIDER, supplier)?.email)
        }
        Topic::PortChanged(id, _) | Topic::PortComment(id, _) => {
            given(&view.commerce.port_order(reader.id, id)?.holder.email)
                .filter(|to| recipients::is_allowed(view, reader.id, to))
                .or_else(|| reader.address())
        }
        Topic::Announcement(_) => Announcement::recipient(view, reader.id),
        _ => reader.address(),
    }
}

/// A supplier knows the provider, not its resellers. The name is that of the issuer that bills the tenant, or its
/// reseller.
fn provider_name(reader: &Reader<'_>) -> String {
    let view = reader.view;
    let billed = view.tenant(view.reseller(reader.id).unwrap_or(reader.id));
    let settings = billed.and_then(|tenant| tenant.account.as_ref()?.invoices.as_ref());
    let issuer = settings.and_then(|settings| view.find::<Issuer>(TenantId::PROVIDER, &settings.issuer));
    let name = issuer.and_then(|issuer| {
        issuer.postal_address.as_ref().map(|address| &address.name).or(issuer.address.first())
    });
    name.map_or("Number porting", String::as_str).to_owned()
}

fn documents<'a>(view: &'a State, tenant: TenantId, topic: &Topic) -> &'a [PortDocument] {
    let Topic::PortRequest(id) = *topic else { return &[] };
    view.commerce.port_order(tenant, id).map(|port| port.documents.as_slice()).unwrap_or_default()
}

async fn attachments(cluster: &Cluster, documents: &[PortDocument]) -> Result<Vec<Attachment>, RemoteError> {
    let mut attachments = Vec::new();
    for PortDocument { name, media_type, file, .. } in documents {
        let bytes = cluster.file(*file).await.map_err(|error| error.to_string())?;
        let bytes = bytes.ok_or_else(|| format!("the document {name} is not on any reachable node"))?;
        let known = MEDIA_TYPES.into_iter().find(|known| *known == media_type.as_str());
        attachments.push((name.clone(), known.unwrap_or("application/octet-stream"), bytes));
    }
    Ok(attachments)
}
