//! One resource in the trash.

use std::sync::Arc;

use tandem_encoding::Record;

use crate::commerce::HeldNumber;
use crate::config::*;
use crate::ids::{ClusterTime, FileHash, TenantId};
use crate::privacy::{Person, RetainedData};
use crate::queues::ReportMail;
use crate::speech::{AudioKey, AudioKind, Transcript};
use crate::tables::State;

/// A deleted resource, with the rows that belong to it alone.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct TrashItem {
    #[n(1)]
    pub resource: DeletedResource,
    #[n(2)]
    pub(crate) transcript: Option<Box<Transcript>>,
    /// A DID's row in the number inventory, before the deletion.
    #[n(3)]
    pub(crate) inventory: Option<Box<HeldNumber>>,
    /// The time at which its tenant's retention ends a recording.
    #[n(4)]
    pub(crate) expires: Option<ClusterTime>,
    /// The log position at which a DID was added. The oldest DID is the default caller ID.
    #[n(5)]
    pub(crate) added_at: Option<u64>,
    /// Since when an extension has had its number's calls.
    #[n(6, since = 6)]
    pub(crate) tenure: Option<ClusterTime>,
    /// A user's mailed queue report.
    #[n(7, since = 7)]
    pub(crate) report_mail: Option<ReportMail>,
}

macro_rules! by_kind {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        /// A resource of any kind. It takes only its own size, unlike [`AnyResource`].
        #[derive(Debug, Clone, PartialEq, Eq, Record)]
        pub enum DeletedResource {
            $(#[n($number)] $type(#[n(1)] Arc<$type>),)*
        }

        impl DeletedResource {
            pub(crate) fn find(common: &Common, owner: TenantId, kind: Kind, key: &str) -> Option<Self> {
                let row = (owner, key.to_owned());
                match kind {
                    $(Kind::$type => common.config().$list.get_shared(&row).map(Self::$type),)*
                }
            }

            pub(crate) fn erased(&self) -> &DynResource {
                match self {
                    $(Self::$type(one) => &**one,)*
                }
            }
        }
    };
}

crate::for_each_resource!(by_kind);

impl DeletedResource {
    /// A tenant, and then its resources.
    pub(crate) fn all_of(common: &Common, tenant: TenantId) -> Vec<Self> {
        Self::of_kinds(common, tenant, Kind::ALL)
    }

    /// An owner's resources of these types, in their order.
    pub(crate) fn of_kinds(common: &Common, owner: TenantId, kinds: &[Kind]) -> Vec<Self> {
        let all = kinds.iter().flat_map(|kind| common.config().owned_by(*kind, owner));
        all.filter_map(|one| Self::find(common, owner, one.kind(), one.key())).collect()
    }

    pub fn kind(&self) -> Kind {
        self.erased().kind()
    }

    pub fn key(&self) -> &str {
        self.erased().key()
    }

    /// Whether only an operator may create the resource.
    pub fn needs_operator(&self) -> bool {
        (self.kind().info().is_operator_managed)(self.key()) || self.erased().needs_operator(None)
    }

    /// A feature that the resource uses, and that the tenant does not pay for.
    pub fn missing_paid_feature(&self, state: &State, tenant: TenantId) -> Option<&'static str> {
        state.missing_paid_feature(tenant, self.erased())
    }

    /// The resources that it refers to, and that do not exist.
    pub(crate) fn unresolved(&self, common: &Common, owner: TenantId) -> Vec<Reference> {
        let one = self.erased();
        one.refers_to().into_iter().filter(|to| !common.resolves(owner, one, to)).collect()
    }

    pub fn to_any(&self) -> AnyResource {
        self.erased().to_any()
    }

    /// Stores the resource without any check.
    pub(crate) fn force_into(&self, draft: &mut Common, owner: TenantId) {
        draft.put_row(owner, self.erased().boxed().into());
    }

    /// The file and the start of a voicemail message, fax or recording.
    pub fn audio(&self) -> Option<(FileHash, ClusterTime)> {
        match self {
            Self::VoicemailMessage(message) => Some((message.sound, message.time)),
            Self::Recording(recording) => Some((recording.sound, recording.start)),
            _ => None,
        }
    }

    /// The mailbox whose greeting this is.
    pub(super) fn greeting_of(&self) -> Option<&str> {
        let Self::Object(file) = self else { return None };
        Object::mailbox_in(&file.name)
    }

    pub(crate) fn audio_key(&self, tenant: TenantId) -> Option<AudioKey> {
        match self {
            Self::VoicemailMessage(message) => Some(AudioKey::new(tenant, AudioKind::Voicemail, &message.id)),
            Self::Recording(recording) => Some(AudioKey::new(tenant, AudioKind::Recording, &recording.id)),
            _ => None,
        }
    }

    /// Recordings are in the trash only with their tenant, and an erasure needs a tenant in service.
    pub(super) fn names(&self, person: &Person) -> bool {
        match self {
            Self::Extension(extension) => person.is_in(&extension.number),
            Self::User(user) => user.extension.as_deref().is_some_and(|number| person.is_in(number)),
            Self::Contact(contact) => contact.numbers.iter().any(|one| person.is_in(&one.number)),
            Self::VoicemailMessage(message) => person.has_message(message),
            Self::Object(file) => person.has_greeting(file),
            Self::ScheduledCall(call) => person.is_scheduled_in(call),
            _ => false,
        }
    }
}

impl TrashItem {
    pub(super) fn new(state: &State, owner: TenantId, resource: DeletedResource) -> TrashItem {
        let transcript =
            resource.audio_key(owner).and_then(|key| state.speech.transcripts().get(&key).cloned());
        let (inventory, expires) = match &resource {
            DeletedResource::Number(did) => (state.numbers.held().get(&did.number).cloned(), None),
            DeletedResource::Recording(recording) => {
                let keep = state.recording_quota(owner).and_then(|quota| quota.keep);
                (None, keep.map(|keep| recording.start.plus_ms(keep.0)))
            }
            _ => (None, None),
        };
        let added_at = match &resource {
            DeletedResource::Number(did) => state.numbers.added_at().get(&did.number).copied(),
            _ => None,
        };
        let is_extension = matches!(resource, DeletedResource::Extension(_));
        let report_mail = match &resource {
            DeletedResource::User(user) if !super::legacy::drops_report_mails(state) => {
                state.queues.report_mails().get(&(owner, user.email.clone())).copied()
            }
            _ => None,
        };
        TrashItem {
            report_mail,
            tenure: state.calls.tenure_of(owner, resource.key()).filter(|_| is_extension),
            added_at,
            resource,
            transcript: transcript.map(Box::new),
            inventory: inventory.map(Box::new),
            expires,
        }
    }

    pub(super) fn unmovable_files(&self) -> impl Iterator<Item = FileHash> {
        let transcript = self.transcript.as_ref().and_then(|transcript| transcript.file);
        self.resource.erased().files().into_iter().chain(transcript)
    }

    /// The retention rule of a message and the time from which it counts, or the deadline of a recording.
    pub(super) fn age(&self) -> Option<(Option<RetainedData>, ClusterTime)> {
        match &self.resource {
            DeletedResource::VoicemailMessage(fax) if fax.pages > 0 => {
                Some((Some(RetainedData::Faxes), fax.time))
            }
            DeletedResource::VoicemailMessage(message) => Some((Some(RetainedData::Voicemail), message.time)),
            _ => self.expires.map(|deadline| (None, deadline)),
        }
    }
}
