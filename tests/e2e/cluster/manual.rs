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

fn apply(demo: &Demo, yaml: &str, flags: &[&str]) -> Result<(), String> {
    let file = demo.dir.join("example.yaml");
    std::fs::write(&file, yaml).expect("the example's file");
    match demo.cli(1, &[&["apply", "-f", &file.to_string_lossy()], flags].concat()) {
        (0, ..) => Ok(()),
        (_, _, error) => Err(error),
    }
}

fn export(demo: &Demo) -> String {
    demo.get(1, "/v1/config").expect("the node answers").1
}

/// Returns a cluster that has only [`ACME`]: this one if pruning gets it there, which is faster than a new one.
fn reset(demo: Demo, pristine: &str) -> Demo {
    let pruned = apply(&demo, "tenants: []", &["--prune"]).and_then(|()| apply(&demo, ACME, &[]));
    if pruned.is_ok() && export(&demo) == pristine {
        return demo;
    }
    demo.stop();
    Demo::start_with(ACME)
}

/// Each page starts from the same configuration, so that its examples can build only on earlier ones of the same page.
#[test]
fn every_yaml_example_applies() {
    let (mut applied, mut failures) = (0, Vec::new());
    let mut demo = Demo::start_with(ACME);
    let pristine = export(&demo);
    for page in manual().iter().filter(|page| page.blocks_in("yaml").next().is_some()) {
        for example in page.blocks_in("yaml") {
            match apply(&demo, example, &[]) {
                Ok(()) => applied += 1,
                Err(error) => failures.push(format!(
                    "{}:
{example}{error}",
                    page.path.display()
                )),
            }
        }
        demo = reset(demo, &pristine);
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
