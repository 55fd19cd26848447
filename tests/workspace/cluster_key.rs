//! A tenant archive copies stored secrets as they are. One that depended on the cluster key would not work after it.

use std::path::Path;

/// The files that derive a secret from the cluster key, each with what becomes of it when a tenant moves.
const USERS: [(&str, &str); 8] = [
    ("crates/api/core/src/login.rs", "a browser counts as unknown at its next login"),
    ("crates/api/core/src/password_link.rs", "a link whose e-mail is still to be sent stays behind"),
    ("crates/api/money/src/commerce/signup/link.rs", "the link is for a tenant that does not exist yet"),
    ("crates/api/tenants/src/phones/provision/old_path/http_auth.rs", "a phone gets a new nonce"),
    ("crates/api/calls/src/queues/wallboard.rs", "a display link's hash travels, and is never derived again"),
    ("crates/api/core/src/session.rs", "entity tags change"),
    ("crates/integrations/src/oidc.rs", "a login that is under way starts again"),
    ("src/node/switch.rs", "phones get a new nonce, and browsers a new certificate"),
];

fn find_users(root: &Path, path: &Path, found: &mut Vec<String>) {
    match std::fs::read_dir(path) {
        Ok(entries) => {
            entries.for_each(|entry| find_users(root, &entry.expect("a readable folder").path(), found))
        }
        Err(_) if std::fs::read_to_string(path).is_ok_and(|text| text.contains(".derived_key(")) => {
            found.push(path.strip_prefix(root).expect("a path in the repository").display().to_string());
        }
        Err(_) => {}
    }
}

#[test]
fn each_secret_from_the_cluster_key_says_what_becomes_of_it_in_another_cluster() {
    let (root, mut found) = (Path::new(env!("CARGO_MANIFEST_DIR")), Vec::new());
    for folder in ["actors/src", "crates/api", "crates/integrations/src", "crates/jobs/src", "src"] {
        find_users(root, &root.join(folder), &mut found);
    }
    found.retain(|file| USERS.iter().all(|(known, _)| known != file));
    assert!(
        found.is_empty(),
        "if {found:?} stores what it derives, make the tenant archive carry it; then list it"
    );
}
