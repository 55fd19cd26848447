//! Each kind of call-flow step is in the console's lists that its type check cannot compare with the API.

use std::path::Path;

use tandem_state::callflows::Step;

fn console_file(path: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("console").join(path);
    std::fs::read_to_string(path).expect("a readable file")
}

#[test]
fn the_palette_offers_each_kind_of_step() {
    let catalogue = console_file("src/flows/model/catalogue.ts");
    let lists = catalogue.split("kinds: [").skip(1).filter_map(|rest| rest.split(']').next());
    let offered: Vec<&str> = lists.flat_map(|list| list.split(',')).map(str::trim).collect();
    let missing: Vec<_> = Step::KINDS.iter().copied().filter(|kind| !offered.contains(kind)).collect();
    assert!(missing.is_empty(), "add {missing:?} to GROUPS in console/src/flows/model/catalogue.ts");
}

#[test]
fn the_browser_test_edits_each_kind_of_step() {
    let flow: String = console_file("tests/support/everyStep.ts").split_whitespace().collect();
    let missing: Vec<_> = Step::KINDS.iter().filter(|kind| !flow.contains(&format!(":{{{kind}:"))).collect();
    assert!(missing.is_empty(), "add {missing:?} to console/tests/support/everyStep.ts");
}
