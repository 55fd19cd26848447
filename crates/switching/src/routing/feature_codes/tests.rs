use tandem_state::Command;
use tandem_state::config::{
    CodePreset, ConfigChange, DialRules, FeatureCodes, Number, NumberTarget, Tenant, Trunk,
};

use super::*;
use crate::features::settings;
use crate::fixture::{self, Node};
use crate::routing::caller_id::Caller;
use crate::routing::trunks::route_for_caller;

const ACME: TenantId = TenantId(1);
const MAIN: &str = "+442079460100";
const SALES: &str = "+442079460200";

/// acme has a trunk and two DIDs, and its 101 has 999 as speed dial 9.
fn state(preset: CodePreset) -> State {
    let mut state = fixture::state().at_version(5);
    let acme = Tenant {
        dial_rules: Some(DialRules { country: "44".into(), national: "0".into(), ..DialRules::default() }),
        feature_codes: Some(Box::new(FeatureCodes { preset, ..FeatureCodes::default() })),
        caller_ids: Some([("1".into(), SALES.into()), ("2".into(), "+4930123".into())].into()),
        ..state.tenant(ACME).unwrap().clone()
    };
    let did = |number: &str, to: &str| {
        let to = NumberTarget::Extension(to.into());
        ConfigChange::put("acme", Number { number: number.into(), to, ..Number::default() })
    };
    let speed_dials = [("9".into(), "999".into())].into();
    let ann = Extension { speed_dials, ..state.extension(ACME, "101").unwrap().clone() };
    let trunk = Trunk {
        name: "a".into(),
        proxy: "203.0.113.1".into(),
        prefixes: vec!["+".into()],
        ..Trunk::default()
    };
    let changes = vec![
        ConfigChange::tenant(acme),
        ConfigChange::put("acme", ann),
        ConfigChange::put("", trunk),
        did(MAIN, "101"),
        did(SALES, "102"),
    ];
    fixture::apply(&mut state, 2_000, Command::Configure { changes });
    state
}

/// The callee, the user in `From` and the account code of an outbound call of 101.
fn dial(state: &State, dialled: &str) -> Result<String, Cause> {
    let (node, from) = (Node::default(), Party { number: "101".into(), name: String::new() });
    let caller = Caller { own: Some(&from), ..Caller::default() };
    let route =
        route_for_caller(&node.context(state, 3_000), ACME, caller, dialled).map_err(|no| no.cause)?;
    let line = route.targets[0].trunk_line.as_ref().unwrap();
    let shown = line.caller_id.caller.uri.trim_start_matches("sip:").split('@').next().unwrap();
    Ok(format!("{} {shown} {}", route.to.number, line.account_code).trim().to_owned())
}

#[test]
fn the_default_codes_keep_their_meaning() {
    let state = fixture::state();
    let forward =
        |to: &str| FeatureCode::Set(Setting::Forward { when: ForwardCondition::Busy, to: to.into() });
    let wake_up = |at: &str| FeatureCode::Set(Setting::WakeUp(at.into()));
    for (dialled, code) in [
        ("*97", FeatureCode::Voicemail),
        ("*99102", FeatureCode::LeaveVoicemail("102")),
        ("*8", FeatureCode::PickUp(None)),
        ("**102", FeatureCode::PickUp(Some("102"))),
        ("*45", FeatureCode::Set(Setting::Pause)),
        ("*0101", FeatureCode::HotDesk("101")),
        ("*0", FeatureCode::HotDesk("")),
        ("*40", FeatureCode::CallPull),
        ("*80102", FeatureCode::Intercom("102")),
        ("*32", FeatureCode::Monitor("2")),
        ("*43102", forward("102")),
        ("*43", forward("")),
        ("*43*97", forward("voicemail")),
        ("*60730", wake_up("07:30")),
        ("*6", wake_up("")),
        ("*71*102", FeatureCode::Set(Setting::SpeedDial { key: "1".into(), to: "102".into() })),
        ("*51", FeatureCode::Park("1")),
        ("*512", FeatureCode::Park("12")),
    ] {
        assert_eq!(parse(&state, ACME, dialled), Some(code), "{dialled}");
    }
    let others =
        ["101", "*", "**", "**x", "*5", "*5123", "*9", "*80", "*71", "8", "+44", "*62400", "*6073", "*61260"];
    assert_eq!(others.map(|other| parse(&state, ACME, other).is_some()), [false; 14]);
}

#[test]
fn options_change_the_caller_id_and_add_an_account_code() {
    let state = state(CodePreset::Tandem);
    assert_eq!(dial(&state, "01134960000"), Ok(format!("+441134960000 {MAIN}")));
    assert_eq!(dial(&state, "*6701134960000"), Ok("+441134960000 anonymous".to_owned()));
    assert_eq!(dial(&state, "*651*01134960000*6347"), Ok(format!("+441134960000 {SALES} 47")));
    for key in ["2", "3"] {
        assert_eq!(
            dial(&state, &format!("*65{key}*01134960000")),
            Err(Cause::Forbidden),
            "not the tenant's DID"
        );
    }
    assert_eq!(dial(&state, "*67*41"), Err(Cause::UnknownNumber));
}

#[test]
fn an_account_code_is_refused_until_a_cdr_can_store_it() {
    let state = state(CodePreset::Tandem).at_version(4);
    assert_eq!(dial(&state, "01134960000*6347"), Err(Cause::UnknownNumber));
}

#[test]
fn explain_shows_the_options_and_the_entry_that_blocks_a_caller() {
    use crate::routing::explain::{Outcome, explain};
    let (mut state, node) = (state(CodePreset::Tandem), Node::default());
    let acme = Tenant { blocklist: Some(vec!["+44870*".into()]), ..state.tenant(ACME).unwrap().clone() };
    fixture::apply(&mut state, 2_000, Command::Configure { changes: vec![ConfigChange::tenant(acme)] });
    let ctx = node.context(&state, 3_000);
    let steps = explain(&ctx, ACME, "101", "*67*651*01134960000*6347").steps;
    let steps: Vec<(&str, String)> = steps.into_iter().map(|(step, found)| (step, found.text)).collect();
    assert!(steps.contains(&("caller_id", format!("{SALES}, withheld from the callee"))), "{steps:?}");
    assert!(steps.contains(&("account_code", "47".to_owned())), "{steps:?}");
    assert_eq!(
        explain(&ctx, ACME, "+448701234567", MAIN).outcome,
        Outcome::Refused(Cause::CallerBlocked, 603)
    );
}

#[test]
fn an_emergency_call_has_no_options() {
    let state = state(CodePreset::Tandem);
    for dialled in ["*67999", "*67*79", "*653*999", "999*6347"] {
        assert_eq!(expand(&state, ACME, "101", dialled), "999");
        assert_eq!(dial(&state, dialled), Ok(format!("999 {MAIN}")), "{dialled}");
    }
}

#[test]
fn the_last_caller_is_called_back_or_blocked() {
    let mut state = state(CodePreset::Freepbx);
    assert_eq!(expand(&state, ACME, "101", "*69"), "*69");
    let block = |state: &State| {
        settings::set(&Node::default().context(state, 3_000), ACME, "101", &Setting::BlockLastCaller).unwrap()
    };
    state.calls.edit().last_callers.insert((ACME, "101".into()), "102".into());
    assert_eq!(block(&state).0, "no-call", "a colleague is not blocked");
    state.calls.edit().last_callers.insert((ACME, "101".into()), "+441134960000".into());
    state.calls.edit().last_parties.insert((ACME, "101".into()), "+441134960000".into());
    assert_eq!(dial(&state, "*67*69"), Ok("+441134960000 anonymous".to_owned()));
    let (_, command) = block(&state);
    fixture::apply(&mut state, 3_000, command);
    assert_eq!(state.tenant(ACME).unwrap().blocklist, Some(vec!["+441134960000".to_owned()]));
}

#[test]
fn a_code_that_turns_a_setting_on_does_not_toggle_it() {
    let state = state(CodePreset::Freepbx);
    let flow = |code| crate::routing::route(&state, &fixture::here(), ACME, "101", code).unwrap().position;
    assert_eq!(flow("*78"), FlowPosition::change_setting(Setting::DoNotDisturb));
    assert_eq!(flow("*79"), FlowPosition::announcement("switched-off"));
    assert_eq!(flow("*70"), FlowPosition::announcement("switched-on"));
    assert_eq!(flow("*71"), FlowPosition::change_setting(Setting::CallWaiting));
    let lit = ["*78", "*79", "71", "*32"].map(|code| settings::blf_state(&state, ACME, "101", code));
    assert_eq!(lit, [Some(false), Some(true), Some(false), None]);
}

#[test]
fn the_directory_says_that_it_is_not_possible_before_version_5() {
    let flow = |version: u16| {
        let state = state(CodePreset::Tandem).at_version(version);
        crate::routing::route(&state, &fixture::here(), ACME, "101", "*411").unwrap().position
    };
    assert_eq!(flow(4), FlowPosition::announcement("not-possible"));
    assert_eq!(flow(5), FlowPosition::directory());
}

#[test]
fn explain_shows_that_a_forwarding_code_alone_cancels() {
    let (state, node) = (state(CodePreset::Freepbx), Node::default());
    let steps = crate::routing::explain::explain(&node.context(&state, 3_000), ACME, "101", "*90").steps;
    assert!(steps.iter().any(|(_, found)| found.contains("switched-off")), "{steps:?}");
}
