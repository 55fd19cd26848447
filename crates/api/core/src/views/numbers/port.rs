//! JSON types for port orders.

use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
use tandem_state::commerce::{
    PortComment, PortDirection, PortDocument, PortDocumentKind, PortHolder, PortNumber, PortOrder, PortParty,
    PortRequirement, PortState, order_reference,
};
use tandem_state::config::{NumberTarget, Secret};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::commerce::catalog::price_text;
use crate::views::non_empty;

/// The form of a port order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PortOrderBody {
    /// Direction. If omitted, it is `in`. Only an operator can create a port-out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub direction: Option<PortDirection>,
    /// Numbers. The numbers to port, in E.164 or national form. A range is its first and its last number, with `..` or
    /// a dash between them. Example: `["+442079460200", "+442079460210..+442079460219"]`.
    pub numbers: Vec<String>,
    /// Destination. For a port-in: the destination of all numbers that are not in `destinations`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<NumberTarget>,
    /// Destinations. For a port-in: the destinations of single numbers.
    /// Example: `{"+442079460201": {"extension": "102"}}`.
    #[serde(default, skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub destinations: std::collections::BTreeMap<String, NumberTarget>,
    /// Holder. The holder of the numbers, exactly as the losing carrier knows it.
    #[serde(default)]
    pub holder: PortHolder,
    /// Requested date. The preferred cut-over, as a date or an RFC 3339 time. If omitted, it is the earliest possible.
    /// Example: `"2027-01-15T09:00:00Z"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requested: Option<String>,
    /// Supplier. Only an operator can choose it. If omitted, it is the first supplier whose prefixes match.
    /// Example: `"telnyx"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub supplier: Option<String>,
}

/// A new comment on a port order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PortCommentBody {
    /// Text. Up to 2,000 bytes. The customer, the staff and the supplier can read it.
    /// Example: `"The account number is on page 2 of the bill."`.
    pub text: String,
}

/// News from the other carrier about the numbers of a port order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PortProgressBody {
    /// State. Any state but `draft`. Steps can be skipped. Example: `"scheduled"`.
    pub state: PortState,
    /// Numbers. The numbers that the news is about. If omitted, it is about all whose port has not ended.
    /// Example: `["+442079460200"]`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub numbers: Vec<String>,
    /// FOC date. The confirmed cut-over, as a date or an RFC 3339 time. Required for `scheduled`.
    /// Example: `"2027-01-15T09:00:00Z"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub foc: Option<String>,
    /// Reason. The explanation for the customer. Required for `action_required` and `rejected`.
    /// Example: `"The postcode does not match the account"`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
}

/// A port order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PortOrderView {
    /// Port order ID. The port order's unique ID. Example: `"1795353382000"`.
    pub id: String,
    /// Order number. The last six digits of the ID, which people quote and search for. It need not be unique.
    /// Example: `"382000"`.
    #[serde(default)]
    #[schema(required = true)]
    pub reference: String,
    /// Tenant. The tenant that gets or loses the numbers. Example: `"acme"`.
    pub tenant: String,
    /// Direction. Whether the numbers come in or go out.
    pub direction: PortDirection,
    /// State. The state of the number that is furthest behind.
    pub state: PortState,
    /// Numbers. Each number has its own state and FOC date.
    pub numbers: Vec<PortNumberView>,
    /// Holder. The holder of the numbers, without the PIN.
    pub holder: PortHolder,
    /// Has a PIN. A port-out PIN is stored. It is deleted when the port ends.
    pub has_pin: bool,
    /// Requested date. The preferred cut-over, or null for the earliest.
    #[schema(format = DateTime)]
    pub requested: Option<String>,
    /// FOC date. The next confirmed cut-over of a number, or else the last.
    #[schema(format = DateTime)]
    pub foc: Option<String>,
    /// Porting fees. The sum for all numbers at today's prices. Each is charged when its number has moved.
    /// Example: `"20.00"`.
    pub fee: String,
    /// Currency. The ISO 4217 code of the fees. Example: `"GBP"`.
    pub currency: String,
    /// Missing. The parts that a port-in needs before it can be submitted: `address`, `contact`, `loa` and `bill`.
    /// Example: `["loa"]`.
    pub missing: Vec<String>,
    /// Requirements. The carrier's demands besides the LOA and the bill. Answer in the holder's `answers`.
    #[serde(default)]
    #[schema(required = true)]
    pub requirements: Vec<PortRequirement>,
    /// Cancelling. A cancellation waits for the supplier's confirmation.
    pub cancelling: bool,
    /// Documents. The uploaded files.
    pub documents: Vec<PortDocumentView>,
    /// Comments. The conversation, oldest first.
    pub comments: Vec<PortCommentView>,
    /// Supplier. The supplier that handles the port. Only operators get it. Example: `"telnyx"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub supplier: Option<String>,
    /// Created. When the draft was created.
    #[schema(format = DateTime)]
    pub created: String,
    /// Changed. When the port order last changed.
    #[schema(format = DateTime)]
    pub changed: String,
}

/// One number of a port order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PortNumberView {
    /// Number. The DID in E.164 form. Example: `"+442079460200"`.
    pub number: String,
    /// Destination. For a port-in: the destination of the number's calls.
    pub to: Option<NumberTarget>,
    /// State. The progress of this number.
    pub state: PortState,
    /// FOC date. The confirmed time of the cut-over.
    #[schema(format = DateTime)]
    pub foc: Option<String>,
    /// Reason. The other carrier's objection. Example: `"The postcode does not match the account"`.
    pub reason: Option<String>,
    /// Supplier's reference. The supplier's ID of the order. Only operators get it. Example: `"sr_123abc"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub supplier_ref: Option<String>,
}

/// A document of a port order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PortDocumentView {
    /// Index. The document's position, for its download. An upload can change it. Example: `0`.
    pub index: usize,
    /// Kind. The LOA, a bill or another document.
    pub kind: PortDocumentKind,
    /// File name. The name given with the upload. Example: `"loa.pdf"`.
    pub name: String,
    /// Media type. PDF, PNG or JPEG. Example: `"application/pdf"`.
    pub media_type: String,
    /// Size. The file's size in bytes. Example: `48213`.
    pub bytes: u64,
}

/// A comment on a port order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PortCommentView {
    /// Party. The side that wrote the comment.
    pub party: PortParty,
    /// Author. The author's name. Null for the supplier. Example: `"Ann Baker"`.
    pub author: Option<String>,
    /// Text. The comment as plain text. Example: `"The account number is on page 2 of the bill."`.
    pub text: String,
    /// Time. When the comment was added.
    #[schema(format = DateTime)]
    pub time: String,
}

impl PortOrderView {
    pub fn of(state: &State, tenant: TenantId, port: &PortOrder, for_operator: bool) -> PortOrderView {
        let currency = state.tenant(tenant).map(|config| config.currency.clone()).unwrap_or_default();
        let dates =
            |wanted| port.numbers.iter().filter(move |one| one.state == wanted).filter_map(|one| one.foc);
        PortOrderView {
            id: port.id.to_string(),
            reference: order_reference(port.id),
            tenant: state.tenant_name(tenant),
            direction: port.direction,
            state: port.state(),
            numbers: port.numbers.iter().map(|one| PortNumberView::of(one, for_operator)).collect(),
            holder: PortHolder { pin: Secret::default(), ..port.holder.clone() },
            has_pin: !port.holder.pin.is_none(),
            requested: port.requested.map(rfc3339),
            foc: dates(PortState::Scheduled).min().or_else(|| dates(PortState::Completed).max()).map(rfc3339),
            fee: price_text(porting_fees(state, tenant, port, &currency), &currency),
            currency,
            missing: missing_parts(port),
            requirements: port.requirements.clone(),
            cancelling: port.is_cancelling,
            documents: port.documents.iter().enumerate().map(PortDocumentView::of).collect(),
            comments: port.comments.iter().map(PortCommentView::of).collect(),
            supplier: non_empty(&port.supplier).filter(|_| for_operator),
            created: rfc3339(port.created),
            changed: rfc3339(port.changed),
        }
    }
}

fn porting_fees(state: &State, tenant: TenantId, port: &PortOrder, currency: &str) -> Money {
    let is_charged =
        |one: &&PortNumber| port.direction == PortDirection::In && one.state <= PortState::Completed;
    let products =
        port.numbers.iter().filter(is_charged).filter_map(|one| state.number_product(currency, &one.number));
    products.map(|product| state.price(tenant, product).porting).sum()
}

fn missing_parts(port: &PortOrder) -> Vec<String> {
    let parts = [
        ("address", port.holder.address.is_none()),
        ("contact", port.holder.contact.trim().is_empty()),
        ("loa", port.document(PortDocumentKind::Loa).is_none()),
        ("bill", port.document(PortDocumentKind::Bill).is_none()),
    ];
    let is_needed = port.direction == PortDirection::In && port.state() <= PortState::ActionRequired;
    parts
        .into_iter()
        .filter(|(_, is_missing)| is_needed && *is_missing)
        .map(|(part, _)| part.to_owned())
        .collect()
}

impl PortNumberView {
    fn of(one: &PortNumber, for_operator: bool) -> PortNumberView {
        PortNumberView {
            number: one.number.clone(),
            to: one.to.clone(),
            state: one.state,
            foc: one.foc.map(rfc3339),
            reason: non_empty(&one.reason),
            supplier_ref: non_empty(&one.supplier_ref).filter(|_| for_operator),
        }
    }
}

impl PortDocumentView {
    fn of((index, document): (usize, &PortDocument)) -> PortDocumentView {
        let (name, media_type) = (document.name.clone(), document.media_type.clone());
        PortDocumentView { index, kind: document.kind, name, media_type, bytes: document.bytes }
    }
}

impl PortCommentView {
    fn of(comment: &PortComment) -> PortCommentView {
        let author = non_empty(&comment.author).filter(|_| comment.party != PortParty::Supplier);
        PortCommentView {
            party: comment.party,
            author,
            text: comment.text.clone(),
            time: rfc3339(comment.at),
        }
    }
}
