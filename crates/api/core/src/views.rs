//! The API's JSON response types, and their conversion from the state's records. Field names are part of the public
//! API.

pub mod audio;
pub mod billing;
pub mod calls;
pub mod changes;
pub mod commerce;
pub mod compliance;
pub mod erasure;
mod event;
mod impact;
mod import_column;
pub mod integrations;
pub mod messaging;
pub mod migration;
pub mod moves;
pub mod nodes;
pub mod numbers;
pub mod phones;
pub mod queue_call;
pub mod reporting;
mod search;
pub mod tenants;
pub mod trash;
mod trunk_test;

pub use audio::object::ObjectView;
pub use audio::recording::{RecordedLegView, RecordingView};
pub use billing::account::{AccountView, BalanceView, FraudBlockView, LedgerEntryView, NewLedgerEntryView};
pub use billing::invoice::*;
pub use billing::rates::{
    LaterVersionView, PriceChangeView, RateImportView, RateListView, RateVersionView, RerateAccountView,
    RerateView, RerateViewItem,
};
pub use calls::call::{BusyView, CallView, LegView, MoveView, OriginatedCallView};
pub use calls::explain::{DecisionView, ExplainedMemberView, ExplanationView, SimulationView, StepView};
pub use calls::parking::ParkedCallView;
pub use event::{EventCallView, EventView, ResetView, catalogue as event_catalogue};
pub use impact::{AffectedCallView, BelowCostView, CallEffect, CallFateView, ImpactView, TenantImpactView};
pub use import_column::ImportColumnView;
pub use messaging::voicemail::{GreetingView, GreetingsView, VoicemailView};
pub use nodes::alert::{AlertKind, AlertSeverity, AlertView, render_alert};
pub use nodes::audit::AuditView;
pub use nodes::cluster::{
    ClusterCaView, ClusterKeyView, DoctorView, DrainView, FaultToleranceView, FindingView, HashView,
    JoinTokenView, MemberView, NodeHashView, PeerView, SalvageView, StatusView,
};
pub use nodes::trace::SipMessageView;
pub use phones::ban::{AuthFailureView, BanView};
pub use phones::phone_model::{DeviceImportView, ImportedDeviceView, PhoneConfigurationView, PhoneModelView};
pub use phones::registration::RegistrationView;
pub use phones::registration::bound_or_asleep;
pub use reporting::interaction::{
    CallOutcomesView, CallbackView, InteractionDetailView, InteractionOutcome, InteractionView,
    MissedCallsView,
};
pub use reporting::quality_report::{PhoneReportView, QualityRowView, RegisteredPhoneView};
pub use reporting::reconciliation::{CallDifferenceView, ReconciledSumsView, ReconciliationView};
pub use reporting::timeline::TimelineEntryView;
pub use reporting::traffic::TrafficView;
pub use search::{SearchKind, SearchResultView};
pub use tandem_billing::cdr::{CdrView, QualityView, TariffView};
pub use tenants::session::{PhoneView, RecoveryCodesView, SecondFactorView, SessionView};
pub use tenants::token::{NewTokenView, TokenView};
pub use trunk_test::{CheckResult, NewTrunkTestView, TrunkCheckView, TrunkTestState, TrunkTestView};

pub use tandem_billing::cdr::variant_name;
use tandem_state::{NodeId, Principal, State, TenantId};

/// A tenant's name, or its numeric ID if it was deleted.
pub fn tenant_name(state: &State, id: TenantId) -> String {
    state.owner_name(id)
}

/// A node's name, also after the node was removed.
pub fn node_name(state: &State, id: NodeId) -> String {
    state.nodes.node_name(id)
}

/// Formats a principal as `node:<name>`, `token:<id>` or `user:<email>`.
pub fn principal(state: &State, principal: &Principal) -> String {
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
