//! Linphone's console client `linphonec` as a [softphone](super::softphone), with files as its sound card.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::Path;

use super::demo::Account;

/// The codecs that Linphone enables unless its configuration lists them, with clock rate and channels.
const CODECS: [(&str, u32, u8); 6] = [
    ("opus", 48_000, 2),
    ("speex", 16_000, 1),
    ("speex", 8_000, 1),
    ("PCMU", 8_000, 1),
    ("PCMA", 8_000, 1),
    ("G729", 8_000, 1),
];

/// The commands that make Linphone play and record files in its working directory.
pub(super) const USE_FILES: [&str; 3] = ["soundcard use files", "play tone.wav", "record heard.wav"];

/// Configures a phone with one codec in `dir`, which must be its `HOME`. Returns its command line.
pub(super) fn prepare(dir: &Path, account: &Account, server: &str, codec: &str) -> Vec<String> {
    // Linphone does not create the folder of its database.
    std::fs::create_dir_all(dir.join(".local/share/linphone")).expect("a folder");
    let file = dir.join("linphonerc");
    std::fs::write(&file, config(account, server, codec)).expect("Linphone's config");
    vec!["linphonec".into(), "-c".into(), file.display().to_string()]
}

fn config(account: &Account, server: &str, codec: &str) -> String {
    let Account { number, domain, password, .. } = account;
    let tls_port = if server.ends_with("=tls") { 5061 } else { 0 };
    let mut text = format!(
        "[sip]\nsip_port=5060\nsip_tcp_port=0\nsip_tls_port={tls_port}\nuse_ipv6=0\nipv6_migration_done=1\n\
         default_proxy=0\nverify_server_certs=0\nverify_server_cn=0\n\
         [sound]\nechocancellation=0\n\
         [proxy_0]\nreg_proxy=<sip:{server}>\nreg_route=<sip:{server};lr>\nreg_identity=sip:{number}@{domain}\n\
         reg_sendregister=1\n\
         [auth_info_0]\nusername={number}\npasswd={password}\ndomain={domain}\n"
    );
    for (index, (name, rate, channels)) in CODECS.into_iter().enumerate() {
        let enabled = u8::from(name == codec);
        let _ = writeln!(
            text,
            "[audio_codec_{index}]\nmime={name}\nrate={rate}\nchannels={channels}\nenabled={enabled}"
        );
    }
    text
}

/// The command for an attended transfer between the two latest calls in Linphone's output.
pub(super) fn join_command(output: &str) -> String {
    let id = |rest: &str| rest.split(' ').next()?.parse::<u32>().ok();
    let mut ids: BTreeSet<u32> = output.split("Call ").filter_map(id).collect();
    let (consultation, held) = ids.pop_last().zip(ids.pop_last()).expect("two calls");
    format!("transfer {held} --to-call {consultation}")
}
