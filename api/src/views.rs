//! The API's JSON response types, and their conversion from the state's records. Field names are part of the public
//! API.

mod account;
mod alert;
mod audit;
mod ban;
mod call;
pub mod catalog;
pub mod chat;
mod cluster;
pub mod cluster_time;
pub(crate) mod crm;
pub mod emergency;
pub mod erasure;
mod event;
mod explain;
mod import_column;
pub mod inventory;
mod invoice;
pub mod line_test;
mod object;
pub mod order;
mod parking;
pub mod payment;
mod phone_model;
pub mod port;
mod quality_report;
mod rates;
mod recording;
mod registration;
mod search;
mod session;
pub mod signup;
pub mod sms;
pub mod speech;
pub mod sso;
pub mod standing;
pub(crate) mod stream;
pub mod task;
mod token;
mod trace;
pub(crate) mod traffic;
pub mod transcript;
mod voicemail;
pub mod webhook;

pub use account::{AccountView, BalanceView, FraudBlockView, LedgerEntryView, NewLedgerEntryView};
pub use alert::{AlertKind, AlertSeverity, AlertView, render_alert};
pub use audit::AuditView;
pub use ban::{AuthFailureView, BanView};
pub use call::{BusyView, CallView, LegView, MoveView, OriginatedCallView};
pub use cluster::{
    ClusterCaView, ClusterKeyView, DoctorView, DrainView, FaultToleranceView, FindingView, HashView,
    JoinTokenView, MemberView, NodeHashView, PeerView, SalvageView, StatusView,
};
pub use event::{EventCallView, EventView, ResetView, catalogue as event_catalogue};
pub use explain::{DecisionView, ExplanationView, SimulationView, StepView};
pub use import_column::ImportColumnView;
pub use invoice::*;
pub use object::ObjectView;
pub use parking::ParkedCallView;
pub use phone_model::{DeviceImportView, ImportedDeviceView, PhoneModelView};
pub use quality_report::{PhoneReportView, QualityRowView, RegisteredPhoneView};
pub use rates::{
    LaterVersionView, PriceChangeView, RateImportView, RateListView, RateVersionView, RerateView,
    RerateViewItem,
};
pub use recording::{RecordedLegView, RecordingView};
pub use registration::RegistrationView;
pub(crate) use registration::bound_or_asleep;
pub use search::{SearchKind, SearchResultView};
pub use session::{PhoneView, SecondFactorView, SessionView};
pub use tandem_billing::cdr::{CdrView, QualityView, TariffView};
pub use token::{NewTokenView, TokenView};
pub use trace::SipMessageView;
pub use traffic::TrafficView;
pub use voicemail::VoicemailView;

pub(crate) use tandem_billing::cdr::variant_name;
use tandem_state::{NodeId, Principal, State, TenantId};

/// A tenant's name, or its numeric ID if it was deleted.
pub(crate) fn tenant_name(state: &State, id: TenantId) -> String {
    state.tenant_name(id)
}

/// A node's name, also after the node was removed.
pub(crate) fn node_name(state: &State, id: NodeId) -> String {
    state.nodes.node_name(id)
}

/// Formats a principal as `node:<name>`, `token:<id>` or `user:<email>`.
pub(crate) fn principal(state: &State, principal: &Principal) -> String {
    match principal {
        Principal::Node(id) => format!("node:{}", node_name(state, *id)),
        // A user's principal is the e-mail address.
        Principal::Token(email) if email.contains('@') => format!("user:{email}"),
        Principal::Token(id) => format!("token:{id}"),
    }
}

/// `None` for an empty text.
fn non_empty(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}
