//! The interface that every supplier with an API implements.

use std::collections::BTreeMap;

use serde_json::Value;
use tandem_billing::offers::{NumberOffer, NumberSearch, Requirement};
use tandem_state::ClusterTime;
use tandem_state::commerce::{OrderLine, PortDocument, PortNumber, PortOrder, PortRequirement, PortState};
use tandem_state::config::PostalAddress;

use super::error::Result;

/// A supplier's number API. Any method may be repeated, except for [`Supplier::order`].
#[allow(
    async_fn_in_trait,
    reason = "each caller names the supplier's type, which shows that its futures are Send"
)]
pub trait Supplier: Sync {
    async fn search(&self, search: &NumberSearch) -> Result<Vec<NumberOffer>>;

    async fn requirements(&self, number: &str) -> Result<Vec<Requirement>>;

    /// Finds or creates the connection that leads to the nodes, and returns its ID.
    async fn connect(&self, destination: &Destination) -> Result<String>;

    /// Reserves the number if the supplier can, files the regulatory information, and returns the order's parameters.
    /// It buys nothing.
    async fn prepare(&self, request: &NumberRequest, connection: &str) -> Result<Value>;

    /// Buys a number.
    async fn order(&self, request: &NumberRequest, prepared: &Value) -> Result<Purchase>;

    /// Finds an order by Tandem's reference.
    async fn look_up(&self, request: &NumberRequest) -> Result<Option<Purchase>>;

    /// Asks the supplier to stop a pending order.
    async fn withdraw(&self, request: &NumberRequest) -> Result<()>;

    /// Finds a number in the provider's account.
    async fn owned(&self, number: &str) -> Result<Option<OwnedNumber>>;

    async fn route(&self, id: &str, connection: &str) -> Result<()>;

    /// Stores an address for emergency calls, and returns its ID.
    async fn file_emergency_address(&self, address: &PostalAddress) -> Result<String>;

    /// Starts the registration of a filed address. Returns `false` if the former one has to be unregistered first.
    async fn assign_emergency_address(&self, number: &OwnedNumber, address: &str) -> Result<bool>;

    async fn release(&self, id: &str) -> Result<()>;
}

/// A supplier's porting API. Any method may be repeated.
#[allow(
    async_fn_in_trait,
    reason = "each caller names the supplier's type, which shows that its futures are Send"
)]
pub trait Porting: Supplier {
    /// The supplier's orders for a port-in.
    async fn find_ports(&self, port: &PortOrder) -> Result<Vec<RemotePort>>;

    /// Submits the numbers that the supplier lacks or has objected to, and records the result in `found`. Returns the
    /// supplier's new questions.
    async fn submit_port(
        &self,
        submission: &Submission,
        found: &mut Vec<RemotePort>,
    ) -> Result<Vec<PortRequirement>>;

    async fn cancel_port(&self, remote: &RemotePort) -> Result<()>;

    /// Whether a port order carries its routing. Otherwise each number is routed when it appears in the account.
    const ROUTES_PORTS: bool;

    /// The comments on one of the supplier's orders, or `None` if its API has no comments.
    async fn comments(&self, id: &str) -> Result<Option<Vec<RemoteComment>>>;

    async fn add_comment(&self, id: &str, text: &str) -> Result<()>;
}

/// The cluster as a supplier sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Destination {
    /// The name of the connection.
    pub name: String,
    /// `udp`, `tcp` or `tls`.
    pub transport: &'static str,
    /// The hosts and SIP ports of the nodes.
    pub nodes: Vec<(String, u16)>,
}

/// One number of an order.
pub struct NumberRequest {
    /// Tandem's reference, which the supplier stores with the order.
    pub reference: String,
    pub line: OrderLine,
    /// The name of the tenant that orders.
    pub tenant: String,
}

/// The state of an order at the supplier, from the least to the most advanced.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Purchase {
    /// With the reason for the customer.
    Failed(&'static str),
    /// The supplier delivered this number instead of the ordered one.
    Substituted(String),
    /// With a remark for the customer, which can be empty.
    Pending(&'static str),
    Bought,
}

/// A number in the provider's account.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OwnedNumber {
    pub id: String,
    pub is_active: bool,
    pub reference: String,
    pub connection: String,
    pub has_emergency_address: bool,
    /// The supplier's ID of the emergency address.
    pub emergency_address: String,
    pub emergency: EmergencyStatus,
}

/// The state of a number's emergency address at the supplier. An unknown state counts as absent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum EmergencyStatus {
    #[default]
    Absent,
    /// An address is being registered or unregistered.
    Changing,
    Registered,
    Failed,
}

/// A port-in with everything that its submission needs.
pub struct Submission {
    /// The name of the tenant that gets the numbers.
    pub tenant: String,
    pub port: PortOrder,
    pub connection: String,
    /// The holder's e-mail address, or else the account's.
    pub email: String,
    pub loa: (PortDocument, Vec<u8>),
    pub bill: (PortDocument, Vec<u8>),
    /// The files that answer requirements, by the requirement's ID.
    pub files: BTreeMap<String, (PortDocument, Vec<u8>)>,
    /// Whether the state machine version can store the supplier's questions.
    pub can_ask: bool,
    pub now: ClusterTime,
}

impl Submission {
    /// The holder's billing number for an order with these numbers. One that another order ports is of another account.
    pub(super) fn billing_number(&self, numbers: &[String]) -> Option<&str> {
        let given = &self.port.holder.billing_number;
        let is_elsewhere =
            !numbers.contains(given) && self.port.numbers.iter().any(|one| one.number == *given);
        (!given.is_empty() && !is_elsewhere).then_some(given.as_str())
    }
}

/// The stage of a supplier's port order, from the least to the most relevant for a number that is in several.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// The order is cancelled, or its cancellation is under way.
    Cancelled,
    /// The supplier refused to create the order, which therefore has no ID.
    Refused,
    Draft,
    Open,
    Completed,
}

/// One of the supplier's orders. A port order has several if its numbers have different losing carriers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemotePort {
    pub id: String,
    pub stage: Stage,
    pub numbers: Vec<RemoteNumber>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RemoteNumber {
    pub number: String,
    /// The supplier's ID of the number within its order, if it has one.
    pub id: String,
    /// `None` if the supplier's state is unknown or changes nothing.
    pub state: Option<PortState>,
    pub foc: Option<ClusterTime>,
    pub reason: String,
}

pub struct RemoteComment {
    pub id: String,
    pub text: String,
    /// The comment was written from the provider's account.
    pub is_own: bool,
}

impl RemotePort {
    /// Stands for numbers for which the supplier did not create an order.
    pub fn refused(numbers: &[String], state: PortState, reason: &str) -> RemotePort {
        let numbers =
            numbers.iter().map(|number| RemoteNumber { number: number.clone(), ..Default::default() });
        let mut remote = RemotePort { id: String::new(), stage: Stage::Refused, numbers: numbers.collect() };
        remote.object(state, reason);
        remote
    }

    /// Records the supplier's objection for all numbers of the order.
    pub fn object(&mut self, state: PortState, reason: &str) {
        for one in &mut self.numbers {
            (one.state, one.reason) = (Some(state), reason.to_owned());
        }
    }
}

/// The supplier's order that counts for a number, and the number's entry in it.
pub fn locate<'a>(found: &'a [RemotePort], number: &str) -> Option<(&'a RemotePort, &'a RemoteNumber)> {
    let entries = found
        .iter()
        .filter_map(|remote| Some((remote, remote.numbers.iter().find(|one| one.number == number)?)));
    entries.max_by_key(|(remote, _)| remote.stage)
}

/// The numbers whose port has not ended.
pub fn open_numbers(port: &PortOrder) -> impl Iterator<Item = &PortNumber> {
    port.numbers.iter().filter(|one| one.state.is_in_progress())
}

/// The numbers in progress that none of the supplier's orders has.
pub fn unsent_numbers(port: &PortOrder, found: &[RemotePort]) -> Vec<String> {
    open_numbers(port)
        .filter(|one| locate(found, &one.number).is_none())
        .map(|one| one.number.clone())
        .collect()
}
