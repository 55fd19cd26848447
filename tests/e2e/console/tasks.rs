//! Runs the console's Playwright tests, `console/tests/tasks/*.spec.ts`. Each file gets a cluster of its own.

use crate::support::demo::Demo;
use crate::support::timing;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

fn console() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("console")
}

#[track_caller]
fn run_spec(demo: &Demo, name: &str, settings: &[(&str, &str)]) {
    let status = Command::new(console().join("node_modules/.bin/playwright"))
        .args(["test", "--config", "tests/playwright.config.ts", &format!("tasks/{name}.spec.ts")])
        .current_dir(console())
        .env("TANDEM_URL", format!("http://{}:8080", demo.sip(1).ip()))
        .env("TANDEM_TOKEN", demo.token())
        .env("CONSOLE_TEST_OUTPUT", demo.dir.join("playwright"))
        .envs(settings.iter().copied())
        .status()
        .expect("console/build.sh has installed Playwright");
    assert!(status.success(), "{name}.spec.ts failed; its screenshots are in {}", demo.dir.display());
}

macro_rules! specs {
    ($($test:ident: $file:literal in $start:ident,)*) => {
        $(
            #[test]
            fn $test() {
                run_spec(&Demo::$start(), $file, &[]);
            }
        )*

        const SPECS: &[&str] = &[$($file),*];
    };
}

specs! {
    alerts: "alerts" in start,
    bulk_change: "bulk-change" in start,
    call_centre: "call-centre" in start,
    call_control: "call-control" in start,
    call_route: "call-route" in start,
    caller_id: "caller-id" in start,
    calls: "calls" in start,
    carrier_bill: "carrier-bill" in start,
    carriers: "carriers" in start,
    cdr_feeds: "cdr-feeds" in start,
    certificates: "certificates" in start,
    changes: "changes" in start,
    chat: "chat" in start,
    commerce: "commerce" in start,
    contacts: "contacts" in start,
    crm: "crm" in start,
    customers: "customers" in start_with_sample_data,
    dashboard: "dashboard" in start,
    dental_practice: "dental-practice" in start,
    desk: "desk" in start,
    devices: "devices" in start,
    dial_targets: "dial-targets" in start,
    effect: "effect" in start,
    emergency: "emergency" in start,
    failures: "failures" in start,
    feature_codes: "feature-codes" in start,
    flows: "flows" in start,
    frame: "frame" in start,
    hep: "hep" in start,
    history: "history" in start_with_sample_data,
    hours: "hours" in start,
    ledger: "ledger" in start_with_sample_data,
    legal: "legal" in start,
    line_test: "line-test" in start,
    links: "links" in start_with_sample_data,
    mailboxes: "mailboxes" in start,
    many_customers: "many-customers" in start,
    media_faults: "media-faults" in start,
    menus: "menus" in start,
    migration: "migration" in start,
    mobile: "mobile" in start,
    networks: "networks" in start,
    object_stores: "object-stores" in start,
    office: "office" in start,
    pbx_settings: "pbx" in start,
    pbx_files: "pbx-files" in start,
    people: "people" in start,
    phone: "phone" in start,
    phone_tests: "phone-tests" in start,
    privacy: "privacy" in start,
    proxy: "proxy" in start,
    quality_reports: "quality-reports" in start_with_sample_data,
    reseller_language: "reseller-language" in start,
    rotas: "rotas" in start,
    server_messages: "server-messages" in start,
    shop: "shop" in start,
    sms: "sms" in start,
    speech: "speech" in start,
    staff_pages: "staff-pages" in start,
    staff_roles: "staff-roles" in start,
    stir: "stir" in start,
    streams: "streams" in start,
    system: "system" in start,
    tickets: "tickets" in start,
    timetables: "timetables" in start,
    trash: "trash" in start,
    trunk_test: "trunk-test" in start,
    webhooks: "webhooks" in start,
}

#[test]
fn signup() {
    let is_exact = if timing::is_exact() { "1" } else { "" };
    run_spec(&Demo::start_with_sample_data(), "signup", &[("TANDEM_EXACT_TIMING", is_exact)]);
}

#[test]
fn all_pages_of_an_operator() {
    run_spec(&Demo::start_with_sample_data(), "pages", &[("CONSOLE_ROLES", "operator")]);
}

#[test]
fn all_pages_of_a_reseller() {
    run_spec(&Demo::start_with_sample_data(), "pages", &[("CONSOLE_ROLES", "reseller")]);
}

#[test]
fn all_pages_of_a_tenants_users() {
    run_spec(&Demo::start_with_sample_data(), "pages", &[("CONSOLE_ROLES", "tenant_admin,supervisor,user")]);
}

#[test]
fn every_spec_file_is_run() {
    let files = std::fs::read_dir(console().join("tests/tasks")).expect("the folder");
    let names = files.filter_map(|file| file.ok()?.file_name().into_string().ok());
    let found: BTreeSet<String> =
        names.filter_map(|name| Some(name.strip_suffix(".spec.ts")?.to_owned())).collect();
    assert_eq!(found, SPECS.iter().chain(&["pages", "signup"]).map(ToString::to_string).collect());
}
