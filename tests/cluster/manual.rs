//! The manual's examples work as printed.

use std::process::Command;

use crate::support::demo::Demo;
use crate::support::markdown::{self, Page};
use crate::support::namespace::isolated;
use crate::support::scratch;

/// The tenant that the guide's examples change. The quick start's demo has it.
const ACME: &str = r#"
tenants:
  - name: acme
    domain: acme.example
    extensions:
      - {number: "101", password: long-enough-101}
      - {number: "102", password: long-enough-102}
      - {number: "103", password: long-enough-103}
      - {number: "104", password: long-enough-104}
      - {number: "105", password: long-enough-105}
"#;

fn manual() -> Vec<Page> {
    let is_manual = |page: &Page| {
        let path = page.path.strip_prefix(markdown::ROOT).expect("below the root");
        path.as_os_str() == "README.md" || (path.starts_with("docs") && !path.starts_with("docs/internals"))
    };
    markdown::pages().into_iter().filter(is_manual).collect()
}

/// Each page gets a new cluster, so that its examples can build only on earlier ones of the same page.
#[test]
fn every_yaml_example_applies() {
    let (mut applied, mut failures) = (0, Vec::new());
    for page in manual().iter().filter(|page| page.blocks_in("yaml").next().is_some()) {
        let demo = Demo::start_with(ACME);
        let file = demo.dir.join("example.yaml");
        for example in page.blocks_in("yaml") {
            std::fs::write(&file, example).expect("the example's file");
            match demo.cli(1, &["apply", "-f", &file.to_string_lossy()]) {
                (0, ..) => applied += 1,
                (_, _, error) => failures.push(format!("{}:\n{example}{error}", page.path.display())),
            }
        }
        demo.stop();
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(applied >= 30, "only {applied} examples were found");
}

#[test]
fn the_firewall_ruleset_loads() {
    isolated(|| {
        let pages = manual();
        let ruleset = pages.iter().find_map(|page| page.blocks_in("nft").next()).expect("a ruleset");
        let file = scratch("nftables").join("tandem.nft");
        std::fs::write(&file, ruleset).expect("the ruleset's file");
        let loaded = Command::new("nft").arg("-f").arg(&file).output().expect("nft is installed");
        assert!(loaded.status.success(), "{}", String::from_utf8_lossy(&loaded.stderr));
        let listed = Command::new("nft").args(["list", "ruleset"]).output().expect("nft is installed");
        let listed = String::from_utf8_lossy(&listed.stdout);
        assert!(listed.contains("policy drop") && listed.contains("20000-29999"), "{listed}");
    });
}
