use super::RegistrationStage::{Failed, Filed, Registered, Sent};
use super::*;
use crate::Command;
use crate::commerce::NumberState;
use crate::config::{ConfigChange, NumberTarget, SupplierKind, Tenant};
use crate::fixture::{configure, propose, run_at, started, tenant};

const ACME: TenantId = TenantId(1);
const FIRST: &str = "+442079460100";
const SECOND: &str = "+442079460101";

struct Office(State);

fn address(city: &str) -> PostalAddress {
    let address = json!({"name": "Acme", "street": "1 High Street", "city": city, "country": "GB"});
    serde_json::from_value(address).unwrap()
}

fn did(number: &str, city: Option<&str>) -> ConfigChange {
    let (to, emergency_address) = (NumberTarget::Extension("101".into()), city.map(address));
    ConfigChange::put("acme", Number { number: number.into(), to, emergency_address, ..Number::default() })
}

fn location(name: &str) -> ConfigChange {
    let location =
        Location { name: name.into(), callback: FIRST.into(), address: address(name), ..Location::default() };
    ConfigChange::put("acme", location)
}

impl Office {
    /// A tenant whose DID [`FIRST`] has an address, and whose DID [`SECOND`] has none.
    fn new() -> Office {
        let mut office = Office(started().at_version(5));
        office.change(did(FIRST, Some("London")));
        office.change(did(SECOND, None));
        office
    }

    fn run(&mut self, command: Command) -> Outcome {
        let seq = self.0.position + 100;
        run_at(&mut self.0, 0, propose(1, seq, command)).outcomes[0].clone()
    }

    fn change(&mut self, change: ConfigChange) {
        self.run(configure(vec![change])).unwrap();
    }

    fn report(&mut self, number: &str, stage: RegistrationStage) {
        let report = DidAddress::of(&self.0, ACME, number).unwrap().report(stage);
        self.run(Command::RegisterAddress(Box::new(report))).unwrap();
    }

    fn status(&self, field: LiveField, key: &str) -> String {
        (field.value)(&self.0, ACME, key)["status"].as_str().unwrap_or("-").to_owned()
    }

    fn task(&self) -> String {
        alert(&self.0, ACME).map(|alert| alert.message).unwrap_or_default()
    }
}

#[test]
fn a_changed_address_is_an_operators_task_until_it_is_confirmed() {
    let mut office = Office::new();
    assert_eq!([FIRST, SECOND].map(|did| office.status(DID_FIELD, did)), ["not_registered", "-"]);
    assert!(office.task().contains(FIRST) && !office.task().contains(SECOND));
    office.report(FIRST, Registered);
    assert_eq!([office.status(DID_FIELD, FIRST), office.task()], ["registered", ""]);

    office.change(did(SECOND, Some("York")));
    office.report(SECOND, Registered);
    let stale = DidAddress::of(&office.0, ACME, FIRST).unwrap().report(Registered);
    office.change(did(FIRST, Some("Leeds")));
    assert!(office.run(Command::RegisterAddress(Box::new(stale))).is_err());
    assert_eq!(office.status(DID_FIELD, FIRST), "not_registered");
    assert!(office.task().contains(FIRST) && !office.task().contains(SECOND));
}

#[test]
fn a_callback_number_has_the_address_of_the_default_location_or_else_of_the_first() {
    let mut office = Office::new();
    let statuses = |office: &Office| ["leeds", "york"].map(|name| office.status(LOCATION_FIELD, name));
    office.report(FIRST, Registered);
    office.change(location("york"));
    office.change(location("leeds"));
    assert_eq!(office.status(DID_FIELD, FIRST), "not_registered");
    office.report(FIRST, Registered);
    assert_eq!(statuses(&office), ["registered", "not_registered"]);

    office.change(ConfigChange::tenant(Tenant { default_location: Some("york".into()), ..tenant("acme") }));
    assert!(office.task().contains(FIRST));
    office.report(FIRST, Registered);
    assert_eq!(statuses(&office), ["not_registered", "registered"]);
}

#[test]
fn a_suppliers_did_is_a_task_only_after_a_failure() {
    let mut office = Office::new();
    let supplier =
        NumberSupplier { name: "telnyx".into(), kind: SupplierKind::Telnyx, ..NumberSupplier::default() };
    office.0.common.put_resource(TenantId::PROVIDER, supplier);
    office.0.numbers.hold_number(&office.0.common, FIRST, NumberState::InService, ACME).supplier =
        "telnyx".into();
    for stage in [Filed, Sent] {
        office.report(FIRST, stage);
        assert_eq!([office.status(DID_FIELD, FIRST), office.task()], ["pending", ""]);
    }
    office.report(FIRST, Failed);
    assert_eq!(office.status(DID_FIELD, FIRST), "failed");
    assert!(office.task().contains(FIRST));

    office.report(FIRST, Registered);
    office.report(FIRST, Failed);
    assert_eq!(office.status(DID_FIELD, FIRST), "registered");
}

#[test]
fn a_registration_is_in_snapshots_and_goes_with_its_did_or_tenant() {
    for removal in
        [ConfigChange::remove::<Number>("acme", FIRST), ConfigChange::remove::<Tenant>("acme", "acme")]
    {
        let mut office = Office::new();
        office.report(FIRST, Registered);
        let read = State::decode_snapshot(&office.0.encode_snapshot(), tandem_encoding::ApplyVersion(5));
        assert_eq!(read.as_ref(), Ok(&office.0));
        office.change(removal);
        assert!(office.0.emergency.addresses.is_empty());
    }
}
