//! A deleted tenant returns with its voicemail and its CDRs, also after a failover.

use std::thread::sleep;
use std::time::Duration;

use crate::calls::voicemail::{TONE, audio, message, start_message};
use crate::support::demo::Demo;
use crate::support::{SOON, eventually, ivr};

const CDRS: &str = "/v1/tenants/acme/cdrs";

#[test]
fn a_deleted_tenant_is_restored_with_its_voicemail_after_the_leader_is_lost() {
    let demo = Demo::start();
    let (desk, a) = (demo.account(), demo.account());
    ivr::apply_menu(&demo, &desk.number);
    let caller = start_message(&demo, &a, 1);
    sleep(Duration::from_secs(4));
    caller.hang_up();
    let left = message(&demo, 1);
    let cdr = eventually(SOON, "the CDR", || demo.items(1, CDRS).into_iter().next());
    for node in 1..=3 {
        audio(&demo, node, &left);
    }
    let (status, text) = demo.request(1, "DELETE", "/v1/tenants/acme", "").expect("the node answers");
    assert_eq!(status, 204, "{text}");

    let leader = demo.leader(1).expect("a leader");
    let other = leader % 3 + 1;
    demo.kill(leader);
    eventually(SOON * 3, "a new leader", || demo.leader(other).filter(|new| *new != leader));
    let entry = demo.json(other, &["trash", "list"])[0].clone();
    assert!(entry["kind"] == "tenant" && entry["key"] == "acme" && entry["audio_files"] == 1, "{entry}");
    let id = entry["id"].to_string();
    let (code, printed, errors) = demo.cli(other, &["trash", "restore", &id, "9999"]);
    assert_eq!(code, 0, "{errors}");
    assert!(printed.contains("skipped entry 9999"), "{printed}");
    assert!(printed.contains(&format!("restored entry {id}: tenant acme")), "{printed}");
    assert_eq!(demo.cli(other, &["trash", "restore", &id]).0, 1);

    assert_eq!(message(&demo, other), left);
    assert!(audio(&demo, other, &left).energy_share(TONE) > 0.8);
    assert!(demo.items(other, CDRS).iter().any(|one| one["id"] == cdr["id"]));
}
