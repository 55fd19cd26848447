//! The rows of a bundle's index.

use std::sync::Arc;

use tandem_encoding::Record;

use super::{BundleErasures, BundleKey, FileRef};
use crate::commerce::Payment;
use crate::config::{DynResource, Invoice, Kind, Recording, VoicemailMessage};
use crate::ids::{ClusterTime, FileHash, TenantId};
use crate::privacy::Person;
use crate::shares::Share;
use crate::speech::{AudioKey, AudioKind, Transcript};
use crate::tables::State;

/// The kind of a bundle. Each mailbox has bundles of its own, and faxes have another retention time than voicemail.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum BundleKind {
    #[default]
    #[n(1)]
    Recordings,
    #[n(2)]
    Voicemail(#[n(1)] String),
    #[n(3)]
    Faxes(#[n(1)] String),
    /// Also payments.
    #[n(4)]
    Invoices,
}

impl BundleKind {
    pub fn of_message(message: &VoicemailMessage) -> BundleKind {
        let mailbox = message.extension.clone();
        if message.pages > 0 { BundleKind::Faxes(mailbox) } else { BundleKind::Voicemail(mailbox) }
    }

    pub fn mailbox(&self) -> Option<&str> {
        match self {
            BundleKind::Recordings | BundleKind::Invoices => None,
            BundleKind::Voicemail(mailbox) | BundleKind::Faxes(mailbox) => Some(mailbox),
        }
    }

    pub fn has_audio_of(&self, kind: AudioKind) -> bool {
        *self != BundleKind::Invoices && self.audio_kind() == kind
    }

    /// Only for a kind that has audio.
    pub(super) fn audio_kind(&self) -> AudioKind {
        if self.mailbox().is_some() { AudioKind::Voicemail } else { AudioKind::Recording }
    }

    pub(super) fn resource_kind(&self) -> Kind {
        if self.mailbox().is_some() { Kind::VoicemailMessage } else { Kind::Recording }
    }

    pub(super) fn share(&self) -> Option<Share> {
        match self {
            BundleKind::Recordings => Some(Share::Recordings),
            BundleKind::Voicemail(_) | BundleKind::Faxes(_) => Some(Share::Voicemail),
            BundleKind::Invoices => None,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum BundledItem {
    #[n(1)]
    Recording(#[n(1)] Recording),
    #[n(2)]
    Message(#[n(1)] VoicemailMessage),
    #[n(3)]
    Invoice(#[n(1)] Box<Invoice>),
    /// With its [`payment_row_id`].
    #[n(4)]
    Payment(#[n(1)] String, #[n(2)] Arc<Payment>),
}

/// No invoice number has a space.
pub(super) const PAYMENT_PREFIX: &str = "p ";

/// The ID that a payment has in a bundle.
pub fn payment_row_id(id: u64) -> String {
    format!("{PAYMENT_PREFIX}{id}")
}

impl From<Arc<Payment>> for BundleRow {
    /// No deletion reaches into a bundle of invoices, so a debit's bank account stays out of it.
    fn from(mut payment: Arc<Payment>) -> BundleRow {
        Payment::forget_account(&mut payment);
        BundledItem::Payment(payment_row_id(payment.id), payment).into()
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct BundleRow {
    #[n(1)]
    pub item: BundledItem,
    #[n(2)]
    pub transcript: Option<Transcript>,
    /// The bundle's revision at the upload. It is part of the objects' names, so that a late deletion cannot hit a
    /// later upload of the same content.
    #[n(3)]
    pub serial: u64,
    /// The size of the objects.
    #[n(4)]
    pub bytes: u64,
}

impl From<BundledItem> for BundleRow {
    fn from(item: BundledItem) -> BundleRow {
        BundleRow { item, transcript: None, serial: 0, bytes: 0 }
    }
}

impl BundleRow {
    /// The row for audio that is in the state.
    pub fn of(state: &State, key: &AudioKey) -> Option<BundleRow> {
        let audio = match key.kind {
            AudioKind::Recording => {
                BundledItem::Recording(state.find::<Recording>(key.tenant, &key.id)?.clone())
            }
            AudioKind::Voicemail => {
                BundledItem::Message(state.find::<VoicemailMessage>(key.tenant, &key.id)?.clone())
            }
        };
        Some(BundleRow { transcript: state.speech.transcripts().get(key).cloned(), ..audio.into() })
    }

    /// `None` for a payment.
    pub fn resource(&self) -> Option<&DynResource> {
        match &self.item {
            BundledItem::Recording(recording) => Some(recording),
            BundledItem::Message(message) => Some(message),
            BundledItem::Invoice(invoice) => Some(&**invoice),
            BundledItem::Payment(..) => None,
        }
    }

    pub fn recording(&self) -> Option<&Recording> {
        self.resource()?.downcast()
    }

    pub fn message(&self) -> Option<&VoicemailMessage> {
        self.resource()?.downcast()
    }

    pub fn invoice(&self) -> Option<&Invoice> {
        self.resource()?.downcast()
    }

    pub fn kind(&self) -> BundleKind {
        match &self.item {
            BundledItem::Recording(_) => BundleKind::Recordings,
            BundledItem::Message(message) => BundleKind::of_message(message),
            BundledItem::Invoice(_) | BundledItem::Payment(..) => BundleKind::Invoices,
        }
    }

    pub fn id(&self) -> &str {
        match &self.item {
            BundledItem::Payment(id, _) => id,
            _ => self.resource().map_or("", DynResource::key),
        }
    }

    /// Only for a recording or a message.
    pub fn key(&self, tenant: TenantId) -> AudioKey {
        AudioKey::new(tenant, self.kind().audio_kind(), self.id())
    }

    pub fn start(&self) -> ClusterTime {
        match &self.item {
            BundledItem::Recording(recording) => recording.start,
            BundledItem::Message(message) => message.time,
            BundledItem::Invoice(invoice) => invoice.made,
            BundledItem::Payment(_, payment) => payment.latest_time(),
        }
    }

    /// The audio, or an invoice's document.
    pub fn main_file(&self) -> Option<FileHash> {
        match &self.item {
            BundledItem::Recording(recording) => Some(recording.sound),
            BundledItem::Message(message) => Some(message.sound),
            BundledItem::Invoice(invoice) => Some(invoice.document),
            BundledItem::Payment(..) => None,
        }
    }

    /// The main file, a transcript's file, and an invoice as PDF and UBL.
    pub fn files(&self) -> impl Iterator<Item = FileHash> + use<> {
        let [pdf, ubl] = self.invoice().map_or([None; 2], |invoice| [invoice.pdf, invoice.ubl]);
        [self.main_file(), self.transcript.as_ref().and_then(|one| one.file), pdf, ubl].into_iter().flatten()
    }

    /// Locates one of its files, if it is in this bundle.
    pub fn file_in(&self, bundle: BundleKey, hash: FileHash) -> FileRef {
        FileRef { hash, bundle: Some((bundle, self.serial)) }
    }

    /// Whether the erasure of the person removes it.
    pub fn names(&self, person: &Person) -> bool {
        match &self.item {
            BundledItem::Recording(recording) => person.is_recorded_in(recording),
            BundledItem::Message(message) => person.has_message(message),
            BundledItem::Invoice(_) | BundledItem::Payment(..) => false,
        }
    }

    /// Whether readers must skip it: it is erased, or an import has brought its invoice or payment back to the state.
    pub fn is_hidden(&self, state: &State, key: BundleKey) -> bool {
        match &self.item {
            BundledItem::Invoice(invoice) => state.billing.owner_of_sealed(&invoice.number) != Some(key.0),
            BundledItem::Payment(_, payment) => state.commerce.payment(key.0, payment.id).is_some(),
            _ => BundleErasures::of(state).covers(key, self),
        }
    }

    pub(super) fn put_into(&self, state: &mut State, tenant: TenantId) {
        let audio: &DynResource = match &self.item {
            BundledItem::Recording(recording) => recording,
            BundledItem::Message(message) => message,
            BundledItem::Invoice(invoice) => return state.billing.unseal(&mut state.common, invoice),
            BundledItem::Payment(_, payment) => return state.commerce.unseal_payment(tenant, payment),
        };
        state.common.put_row(tenant, audio.boxed().into());
        state.speech.set_transcript(self.key(tenant), self.transcript.clone());
    }
}

/// A copy of the state that also has these rows of bundles, for code that looks rows up in the state. It must only be
/// read.
pub fn view_with<'a>(
    state: &State,
    tenant: TenantId,
    rows: impl IntoIterator<Item = &'a BundleRow>,
) -> State {
    let mut copy = state.clone();
    rows.into_iter().for_each(|row| row.put_into(&mut copy, tenant));
    copy
}
