//! Connections to customers' and the provider's other systems: webhooks, CRMs, speech, push and single sign-on.
//!
//! Nothing here talks to those systems. The `integrations` crate has the clients, and reports results with an
//! [`crate::IntegrationAction`].

use imbl::OrdMap;

use crate::config::Kind;
use crate::ids::TenantId;
use crate::tables::State;
use crate::{
    Counterpart, CounterpartError, crm, identity, line_test, object_store, push, sms, speech, streams,
    webhook,
};

/// The replicated tables of the integrations.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct IntegrationTables {
    /// The counterparts whose last exchange failed.
    pub errors: OrdMap<Counterpart, CounterpartError>,
    /// The audio streams of active calls.
    pub streams: OrdMap<streams::StreamKey, std::sync::Arc<streams::CallStream>>,
    /// The transcripts of voicemail messages and recordings.
    pub transcripts: speech::Transcripts,
    /// The audio that waits for its transcript.
    pub pending_transcripts: OrdMap<speech::AudioKey, speech::PendingTranscript>,
    /// The phones that a push notification can wake, by the keys of their bindings.
    pub push_bindings: OrdMap<crate::registrations::BindingRow, push::PushBinding>,
    /// The events that wait for each webhook.
    pub webhook_backlogs: OrdMap<webhook::BacklogKey, webhook::Backlog>,
    /// Each webhook's last deliveries, by its owner and name.
    pub webhook_logs: OrdMap<(TenantId, String), std::sync::Arc<webhook::DeliveryLog>>,
    /// The links between users and their accounts at identity providers.
    pub identities: OrdMap<identity::IdentityKey, String>,
    /// The files that have an object in a bucket.
    pub moved_files: object_store::MovedFiles,
    /// The totals and backups of each object store, by its name.
    pub store_contents: OrdMap<String, std::sync::Arc<object_store::StoreContents>>,
    pub crm: crm::CrmTables,
    pub sms: sms::SmsTables,
    pub line_tests: line_test::LineTests,
    /// The log position of the first restore or forced quorum. The lost cluster may have used later positions, and
    /// later CDR sequence numbers, for other records.
    pub recovered_at: Option<u64>,
}

impl State {
    /// Updates the tables after a resource was created, changed or removed.
    pub(crate) fn follow_integration(&mut self, owner: TenantId, kind: Kind, key: &str) {
        self.forget_errors(owner, kind, key);
        self.follow_speech(owner, kind, key);
        self.follow_push_service(kind, key);
        match kind {
            Kind::Webhook => self.follow_webhook(owner, key),
            Kind::ObjectStore => self.follow_object_store(key),
            Kind::IdentityProvider => self.prune_links(owner),
            Kind::User => self.follow_user(owner, key),
            _ => {}
        }
        self.follow_crm(owner, kind, key);
        self.follow_chat(owner, kind, key);
    }

    /// Removes the rows of a tenant that is being removed.
    pub(crate) fn remove_integrations(&mut self, tenant: TenantId) {
        self.forget_tenant_errors(tenant);
        self.remove_transcripts(tenant);
        self.remove_webhook_rows(tenant);
        self.prune_links(tenant);
        self.prune_links(TenantId::PROVIDER);
        self.remove_crm_rows(tenant);
        self.remove_sms_of(tenant);
        self.remove_line_tests(&|link| link.owner == tenant);
        self.remove_chat(tenant);
    }
}
