use super::*;
use crate::config::{ConfigChange, DialRules, NightMode, Resource, Tenant};
use crate::fixture::{configure, put_extension, started, tenant};
use crate::tables::State;

const ACME: TenantId = TenantId(1);

fn acme(preset: CodePreset, codes: &[(&str, &str)]) -> Tenant {
    let codes = codes.iter().map(|(name, code)| ((*name).to_owned(), (*code).to_owned())).collect();
    let dial_rules = Some(DialRules { country: "44".into(), national: "0".into(), ..DialRules::default() });
    Tenant { feature_codes: Some(Box::new(FeatureCodes { preset, codes })), dial_rules, ..tenant("acme") }
}

fn state_with(preset: CodePreset, more: Vec<ConfigChange>) -> State {
    let mut state = started().at_version(5);
    let changes = [vec![ConfigChange::tenant(acme(preset, &[]))], more].concat();
    crate::calls::links::tests::commit(&mut state, configure(changes));
    state
}

#[test]
fn each_code_of_each_preset_dials_its_feature_and_nothing_collides() {
    for preset in CodePreset::ALL {
        assert_eq!(acme(preset, &[]).check(), Ok(()), "{preset:?}");
        let state = state_with(preset, Vec::new());
        let table = CodeTable::of(&state, ACME);
        for (row, code) in table.config.active() {
            let fits = |rest: &&str| row.takes.fits(code, rest);
            let rest = ["0730", "1*555", "", "1"].into_iter().find(fits).unwrap();
            assert_eq!(table.find(&format!("{code}{rest}")), Some((row.feature, rest)), "{preset:?} {code}");
        }
    }
}

#[test]
fn the_manual_has_the_presets() {
    let page = include_str!("../../../../../../docs/reference/feature-codes.md");
    for row in &ROWS {
        let line = page.lines().find(|line| line.starts_with(&format!("| `{}` |", row.name))).unwrap();
        let cells = line.split('|').skip(2).take(4).map(|cell| cell.split('`').nth(1).unwrap_or_default());
        assert_eq!(cells.collect::<Vec<_>>(), CodePreset::ALL.map(|preset| row.code_in(preset)), "{line}");
    }
}

#[test]
fn a_refusal_names_both_sides_of_a_collision() {
    for (name, code, named) in [
        ("forward_always", "*72", "speed_dial (*7) collides with forward_always (*72)"),
        ("dnd_on", "*41", "dnd (*41) collides with dnd_on (*41)"),
        ("dnd_on", "*3101", "monitor (*3) collides with dnd_on (*3101)"),
        ("voicemail", "999", "voicemail collides with the emergency number 999"),
        ("voicemail", "9112", "voicemail collides with the emergency number 9112"),
        ("park", "11", "park collides with the emergency number 112"),
        ("pickup", "88", "cannot have 88 for pickup"),
        ("dnd", "*", "cannot have * for dnd"),
        ("echo", "*43", "echo, which is not a feature"),
    ] {
        let error = acme(CodePreset::Tandem, &[(name, code)]).check().unwrap_err();
        assert!(error.why.contains(named), "{}", error.why);
    }
    assert_eq!(acme(CodePreset::Tandem, &[("forward_always", "*72"), ("speed_dial", "")]).check(), Ok(()));
    let state = state_with(CodePreset::Tandem, Vec::new());
    let error =
        acme(CodePreset::Tandem, &[("directory", "101")]).check_against_state(&state, ACME).unwrap_err();
    assert!(
        error.why.contains("directory collides with the extension or internal number 101"),
        "{}",
        error.why
    );
    let table = CodeTable::of(&state, ACME);
    assert_eq!(["*281", "*71"].map(|code| table.collision(code)), [None, Some(Feature::SpeedDial)]);
}

#[test]
fn a_table_cannot_take_the_code_of_a_night_mode() {
    let mut state = state_with(CodePreset::Tandem, Vec::new());
    state
        .common
        .put_resource(ACME, NightMode { name: "main".into(), code: "*22".into(), ..NightMode::default() });
    let error = acme(CodePreset::Fusionpbx, &[]).check_against_state(&state, ACME).unwrap_err();
    assert!(error.why.contains("queue_toggle collides with the night mode main (*22)"), "{}", error.why);
    assert_eq!(acme(CodePreset::Freepbx, &[]).check_against_state(&state, ACME), Ok(()));
}

#[test]
fn an_extension_comes_before_a_code_with_its_digits() {
    let state =
        state_with(CodePreset::Freepbx, vec![put_extension("acme", "72"), put_extension("acme", "7201")]);
    let table = CodeTable::of(&state, ACME);
    assert_eq!(
        [table.find("71"), table.find("72"), table.find("712")],
        [Some((Feature::Park, "1")), None, None]
    );
    assert_eq!(table.find("*7201"), Some((Feature::LeaveVoicemail, "7201")));
    assert_eq!(table.find("*72101"), Some((Feature::ForwardAlways, "101")));
    assert_eq!(table.find("*72"), Some((Feature::ForwardAlways, "")));
    assert_eq!(warnings(&state, ACME).len(), 1);
    assert_eq!(acme(CodePreset::Freepbx, &[]).check_against_state(&state, ACME), Ok(()));
}

#[test]
fn a_parking_slot_is_the_same_in_each_preset() {
    for (preset, code) in CodePreset::ALL.into_iter().zip(["*51", "71", "*5901", "*01"]) {
        let state = state_with(preset, Vec::new());
        let table = CodeTable::of(&state, ACME);
        assert_eq!(
            (table.stored_slot_code("*51").as_str(), table.find(code)),
            (code, Some((Feature::Park, "1")))
        );
    }
}

#[test]
fn options_come_in_any_order_and_an_account_code_can_follow_the_number() {
    let state = state_with(CodePreset::Tandem, Vec::new());
    let table = CodeTable::of(&state, ACME);
    let all = CallOptions { is_withheld: true, caller_id: Some("1"), account_code: Some("4711") };
    for dialled in ["*67*651**634711*+4930", "*67*651*+4930*634711", "*634711**651**67+4930"] {
        assert_eq!(table.call_options(dialled), (all, "+4930"), "{dialled}");
    }
    for plain in ["102", "*67", "*634711", "*44*97", "102*63"] {
        assert_eq!(table.call_options(plain), (CallOptions::default(), plain));
    }
}

#[test]
fn a_code_that_takes_digits_collides_without_them_too() {
    let state = state_with(CodePreset::Tandem, Vec::new());
    let found = ["*67", "*63", "*651", "*99"].map(|code| CodeTable::of(&state, ACME).collision(code));
    assert_eq!(
        found,
        [Feature::Withhold, Feature::AccountCode, Feature::CallerId, Feature::LeaveVoicemail].map(Some)
    );
    let state = state_with(CodePreset::Freepbx, vec![put_extension("acme", "21")]);
    let found = ["*21", "*281"].map(|code| CodeTable::of(&state, ACME).collision(code));
    assert_eq!(found, [Some(Feature::LeaveVoicemail), None]);
}
