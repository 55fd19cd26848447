//! Simulated phones of the sample customers, which keep a few calls going.

use std::net::SocketAddrV4;
use std::time::Duration;

use anyhow::Context;
use tandem_test_phones::voice_phone::{VoicePhone, VoicePhoneHandle};

use crate::demo::credentials::Credentials;
use crate::demo::layout::Layout;
use crate::demo::voice_phone::voice;

/// The last octet of the phones' address.
const HOST: u8 = 203;
/// The interval at which an idle phone dials.
const TURN: Duration = Duration::from_secs(5);

/// A phone's domain and extension, the number that it dials, and the number of turns after which it hangs up.
type Script = (&'static str, &'static str, Option<(&'static str, u64)>);

/// The first phone only answers: it is the agent of the queue that the second one calls.
const PHONES: [Script; 4] = [
    ("city-cabs.example", "201", None),
    ("city-cabs.example", "204", Some(("620", 23))),
    ("city-cabs.example", "205", Some(("+12125550142", 41))),
    ("oak-legal.example", "402", Some(("+442079460150", 59))),
];

/// Places calls until this future is dropped. Returns at once if the demo has no sample data.
pub(in crate::demo) async fn keep_calling(layout: &Layout, credentials: &Credentials) -> anyhow::Result<()> {
    let Some(password) = &credentials.sample_password else { return Ok(()) };
    let phones = start_phones(layout, password)?;
    let mut turn = 0_u64;
    loop {
        for (phone, (_, _, dials)) in phones.iter().zip(PHONES) {
            match dials {
                Some((_, turns)) if turn % turns == turns - 1 => phone.hang_up(),
                Some((number, _)) => phone.call(number),
                None => {}
            }
        }
        turn += 1;
        tokio::time::sleep(TURN).await;
    }
}

/// Each phone prefers another node, so that all nodes have calls.
fn start_phones(layout: &Layout, password: &str) -> anyhow::Result<Vec<VoicePhoneHandle>> {
    let mut servers: Vec<SocketAddrV4> =
        layout.full_nodes().filter_map(|node| node.sip().parse().ok()).collect();
    let (host, voice, mut phones) = (layout.host(HOST)?, voice()?, Vec::new());
    for (domain, number, _) in PHONES {
        let phone = VoicePhone {
            number: number.to_owned(),
            domain: domain.to_owned(),
            password: password.to_owned(),
            host,
            servers: servers.clone(),
            voice: voice.clone(),
        };
        phones.push(phone.start().context("cannot start a phone")?);
        servers.rotate_left(1);
    }
    Ok(phones)
}
