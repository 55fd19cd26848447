//! Tests a tenant's rule for account codes.

use tandem_state::Party;
use tandem_state::config::AccountCodes;

use super::*;
use crate::call::{EndId, ResolveRequest};
use crate::routing::{explain, resolve_targets};

const ACME: TenantId = TenantId(1);
const CLIENT: &str = "+441134960000";

/// acme requires the code 47.
fn law_firm() -> Harness {
    let mut harness = Harness::with_a_carrier();
    harness.state.common.apply_version = 5;
    let account_codes = AccountCodes { required: true, allowed: vec!["47".into()] }.normalized();
    let acme = Tenant { account_codes, ..harness.state.tenant(ACME).unwrap().clone() };
    apply(&mut harness.state, 2_000, Command::Configure { changes: vec![ConfigChange::tenant(acme)] });
    harness
}

#[test]
fn a_user_needs_a_listed_code_for_every_outbound_call_but_an_emergency_call() {
    for (dialled, is_placed) in [
        ("+441134960000", false),
        ("*6348*+441134960000", false),
        ("*6347*+441134960000", true),
        ("999", true),
        ("*6348*999", true),
        ("*97", true),
    ] {
        let mut harness = law_firm();
        let explained = explain::explain(&harness.node.context(&harness.state, 2_000), ACME, "101", dialled);
        let refusal = explain::Outcome::Refused(Cause::AccountCodeRequired, 403);
        assert_eq!(explained.outcome == refusal, !is_placed, "{dialled}: {explained:?}");
        let outputs = harness.calls(dialled);
        assert_eq!(outputs.iter().any(|one| matches!(one, Output::Begin(_))), is_placed, "{dialled}");
        assert_eq!(status(&outputs) == Some(403), !is_placed, "{dialled}");
    }
}

#[test]
fn a_blind_transfer_needs_a_code_and_a_forward_does_not() {
    let harness = law_firm();
    let ctx = harness.node.context(&harness.state, 2_000);
    let rings = |to: &str, is_dialled| {
        let from = Party { number: "101".into(), name: String::new() };
        let request = ResolveRequest { from, to: vec![to.to_owned()], is_dialled, ..Default::default() };
        let open = || Some((EndId(1), std::net::SocketAddr::from(([127, 0, 0, 1], 4000))));
        !resolve_targets(&ctx, ACME, &request, open)[0].phones.is_empty()
    };
    let with_code = format!("{CLIENT}*6347");
    assert_eq!([rings(CLIENT, true), rings(&with_code, true), rings(CLIENT, false)], [false, true, true]);
}
