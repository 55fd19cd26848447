//! Port orders, which move numbers from or to another provider. Each number has its own state and FOC date, because
//! the losing carriers can differ.

mod edit;
mod fees;
pub(super) mod progress;
pub(super) mod requirements;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

pub use self::edit::check_portable;
use self::requirements::PortRequirement;
use crate::billing::address::PostalAddress;
use crate::commerce::Commerce;
use crate::config::{NumberTarget, Secret};
use crate::ids::{ClusterTime, FileHash, TenantId};

/// The direction of a port: `in` to this provider, or `out` to another.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PortDirection {
    #[default]
    #[n(1)]
    In,
    #[n(2)]
    Out,
}

/// The state of a number in a port order.
///
/// - `draft`: not submitted yet.
/// - `action_required`: the losing carrier objects. Correct the order and submit it again.
/// - `submitted`: waiting for the losing carrier.
/// - `scheduled`: the FOC date is confirmed, and the routing is ready.
/// - `completed`: the number has moved.
/// - `rejected`: the number cannot be ported.
/// - `cancelled`: the port was withdrawn.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PortState {
    #[n(1)]
    Draft,
    #[n(2)]
    ActionRequired,
    #[n(3)]
    Submitted,
    #[n(4)]
    Scheduled,
    #[n(5)]
    Completed,
    #[n(6)]
    Rejected,
    #[n(7)]
    Cancelled,
}

impl PortState {
    /// Whether the number is submitted, and its port has not ended.
    pub fn is_in_progress(self) -> bool {
        (PortState::ActionRequired..=PortState::Scheduled).contains(&self)
    }
}

/// The holder of the numbers, exactly as the losing carrier knows it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PortHolder {
    /// Address. The holder's name and service address. Required to submit a port-in.
    #[n(1)]
    pub address: Option<PostalAddress>,
    /// Authorised person. The person who signs the LOA. Required to submit a port-in. Example: `"Ann Baker"`.
    #[n(2)]
    pub contact: String,
    /// E-mail address. It gets a mail on each change. If omitted, the account's billing address does.
    /// Example: `"ann@example.com"`.
    #[n(3)]
    pub email: String,
    /// Other carrier. The losing carrier of a port-in, or the gaining carrier of a port-out. Example: `"Old Telecom"`.
    #[n(4)]
    pub carrier: String,
    /// Account number. The holder's account at the losing carrier. Example: `"A-100234"`.
    #[n(5)]
    pub account_number: String,
    /// Port-out PIN. The PIN or PAC from the losing carrier. If omitted, the stored one stays.
    #[n(6)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub pin: Secret,
    /// Billing number. The main number of the account at the losing carrier. If omitted, it is the first ported number.
    /// Example: `"+442079460200"`.
    #[n(86, since = 5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub billing_number: String,
    /// Remaining numbers. The fate of the account's numbers that are not ported. If omitted, the port is taken to
    /// have all of them.
    #[n(87, since = 5)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remaining_numbers: Option<RemainingNumbers>,
    /// New billing number. The remaining number that replaces a ported billing number. Required in that case if the
    /// remaining numbers are kept. Example: `"+442079460299"`.
    #[n(88, since = 5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub new_billing_number: String,
    /// Answers. The answers to the port order's `requirements`, by ID. The answer for a document is the name of an
    /// uploaded file. Example: `{"tax-id": "DE123456789"}`.
    #[n(89, since = 5)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub answers: BTreeMap<String, String>,
}

/// The numbers of the holder's account that are not ported.
///
/// - `none`: there are none, so the port is a full one.
/// - `keep`: they stay with the losing carrier.
/// - `disconnect`: the losing carrier ends their service.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RemainingNumbers {
    #[n(1)]
    #[serde(rename = "none")]
    Nothing,
    #[n(2)]
    Keep,
    #[n(3)]
    Disconnect,
}

/// The kind of a port order's document: the signed `loa`, a recent `bill`, or `other`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PortDocumentKind {
    #[n(1)]
    Loa,
    #[n(2)]
    Bill,
    #[n(3)]
    Other,
}

/// An uploaded document. A new LOA or bill replaces the previous one.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PortDocument {
    #[n(1)]
    pub kind: PortDocumentKind,
    /// The file's name.
    #[n(2)]
    pub name: String,
    #[n(3)]
    pub media_type: String,
    #[n(4)]
    pub bytes: u64,
    #[n(5)]
    pub file: FileHash,
}

/// The author of a comment: the `customer`, the provider's `staff`, or the `supplier`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PortParty {
    #[n(1)]
    Customer,
    #[n(2)]
    Staff,
    #[n(3)]
    Supplier,
}

/// A comment on a port order.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PortComment {
    #[n(1)]
    pub party: PortParty,
    /// The author's name, or the supplier's ID of its comment, which is added only once.
    #[n(2)]
    pub author: String,
    #[n(3)]
    pub text: String,
    /// Set by `apply`.
    #[n(4)]
    pub at: ClusterTime,
}

/// The part of a port order that its author fills in.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct PortForm {
    #[n(1)]
    pub direction: PortDirection,
    /// The numbers in E.164 form, and for a port-in their destinations.
    #[n(2)]
    pub numbers: Vec<(String, Option<NumberTarget>)>,
    #[n(3)]
    pub holder: PortHolder,
    /// The requested cut-over; `None` for the earliest.
    #[n(4)]
    pub requested: Option<ClusterTime>,
    /// The supplier. If empty, the first one that serves the numbers is chosen. Without one, staff handle the port.
    #[n(5)]
    pub supplier: String,
    /// For a port-out that a supplier announced: its ID, which is used only once.
    #[n(6)]
    pub supplier_ref: String,
}

/// One number of a port order.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PortNumber {
    #[n(1)]
    pub number: String,
    #[n(2)]
    pub to: Option<NumberTarget>,
    #[n(3)]
    pub state: PortState,
    /// The firm order commitment: the confirmed time of the cut-over.
    #[n(4)]
    pub foc: Option<ClusterTime>,
    /// The supplier's ID of the order that holds this number.
    #[n(5)]
    pub supplier_ref: String,
    /// The reason for `ActionRequired` or `Rejected`.
    #[n(6)]
    pub reason: String,
}

/// News about one number, from staff or from the supplier. Empty fields keep their values, except for `reason`.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PortUpdate {
    #[n(1)]
    pub number: String,
    /// Any state but `Draft`. Steps can be skipped. A number whose port has ended does not change any more.
    #[n(2)]
    pub state: PortState,
    #[n(3)]
    pub foc: Option<ClusterTime>,
    #[n(4)]
    pub supplier_ref: String,
    #[n(5)]
    pub reason: String,
}

/// A tenant's port order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct PortOrder {
    #[n(1)]
    pub id: u64,
    #[n(2)]
    pub direction: PortDirection,
    #[n(3)]
    pub numbers: Vec<PortNumber>,
    #[n(4)]
    pub holder: PortHolder,
    #[n(5)]
    pub requested: Option<ClusterTime>,
    #[n(6)]
    pub supplier: String,
    #[n(7)]
    pub documents: Vec<PortDocument>,
    #[n(8)]
    pub comments: Vec<PortComment>,
    #[n(9)]
    pub created: ClusterTime,
    #[n(10)]
    pub changed: ClusterTime,
    /// The number of submissions.
    #[n(11)]
    pub revision: u32,
    /// The last submission that the supplier's API has accepted or answered.
    #[n(12)]
    pub sent_revision: u32,
    /// A cancellation waits for the supplier.
    #[n(13)]
    pub is_cancelling: bool,
    /// The credit that is reserved for the porting fees, by payer.
    #[n(79, since = 5)]
    pub held: Vec<(TenantId, crate::billing::money::Money)>,
    /// The supplier's demands besides the LOA and the bill.
    #[n(86, since = 5)]
    pub requirements: Vec<PortRequirement>,
    /// The numbers whose status staff have set, as the supplier last reported them.
    #[n(87, since = 5)]
    pub overruled: Vec<PortNumber>,
}

impl PortOrder {
    /// The state of the number that is furthest behind.
    pub fn state(&self) -> PortState {
        self.numbers.iter().map(|one| one.state).min().unwrap_or(PortState::Draft)
    }

    pub fn is_in_progress(&self) -> bool {
        self.numbers.iter().any(|one| one.state.is_in_progress())
    }

    /// A number of this order as the supplier last reported it. Only a change from that is news.
    pub fn as_reported<'a>(&'a self, one: &'a PortNumber) -> &'a PortNumber {
        self.overruled.iter().find(|reported| reported.number == one.number).unwrap_or(one)
    }

    pub fn document(&self, kind: PortDocumentKind) -> Option<&PortDocument> {
        self.documents.iter().find(|document| document.kind == kind)
    }
}

impl Commerce {
    pub fn port_order(&self, tenant: TenantId, id: u64) -> Option<&PortOrder> {
        self.ports.get(&(tenant, id)).map(|port| &**port)
    }

    /// A tenant's port orders, oldest first.
    pub fn port_orders(&self, tenant: TenantId) -> impl DoubleEndedIterator<Item = &PortOrder> {
        super::rows_of(&self.ports, tenant)
    }
}
