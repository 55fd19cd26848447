//! Sample records for the tests of the suppliers.

use tandem_state::commerce::{PortDocument, PortDocumentKind, PortHolder, PortNumber, PortOrder, PortState};
use tandem_state::config::{PostalAddress, Secret};
use tandem_state::{ClusterTime, FileHash};

use super::api::Submission;

pub(super) const FIRST: &str = "+442079460001";
pub(super) const SECOND: &str = "+442079460002";
/// 2027-01-15T08:00:00Z.
pub(super) const FOC: ClusterTime = ClusterTime(1_800_000_000_000);

pub(super) fn address() -> PostalAddress {
    let [name, street, postcode, city, country] =
        ["Acme Ltd", "2 Main Street", "EC1A 1BB", "London", "GB"].map(str::to_owned);
    PostalAddress { name, street, postcode, city, country, ..PostalAddress::default() }
}

/// A port-in of two numbers that the supplier has.
pub(super) fn port() -> PortOrder {
    let number = |number: &str| PortNumber {
        number: number.to_owned(),
        to: None,
        state: PortState::Submitted,
        foc: None,
        supplier_ref: "a".to_owned(),
        reason: String::new(),
    };
    let holder = PortHolder {
        address: Some(address()),
        contact: "Ann Baker".into(),
        pin: Secret("1234".into()),
        ..Default::default()
    };
    let numbers = vec![number(FIRST), number(SECOND)];
    PortOrder {
        id: 7,
        numbers,
        holder,
        requested: Some(FOC),
        revision: 1,
        sent_revision: 1,
        ..PortOrder::default()
    }
}

pub(super) fn submission() -> Submission {
    let document = |kind| {
        let (name, media_type) = ("scan.pdf".into(), "application/pdf".into());
        (PortDocument { kind, name, media_type, bytes: 4, file: FileHash([0; 32]) }, b"%PDF".to_vec())
    };
    let (loa, bill) = (document(PortDocumentKind::Loa), document(PortDocumentKind::Bill));
    let (connection, email, files) = ("12".into(), "ann@acme.example".into(), Default::default());
    Submission {
        tenant: "acme".into(),
        port: port(),
        connection,
        email,
        loa,
        bill,
        files,
        can_ask: true,
        now: ClusterTime(0),
    }
}
