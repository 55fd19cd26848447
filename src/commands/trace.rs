//! `tandem sip trace`: prints SIP messages as a ladder diagram, or writes them to a pcap file.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::net::{IpAddr, SocketAddr};

use anyhow::Context;
use tandem_actors::TRACE_MESSAGES_MAX;
use tandem_api::List;
use tandem_api::time::parse_rfc3339;
use tandem_api::views::SipMessageView;

use crate::cli::TraceArgs;
use crate::client::Client;
use crate::output::{escape_controls, escape_controls_multiline, progress, show};

/// The width of a column of the diagram.
const RUNG: usize = 26;

pub(super) async fn trace(client: Client, args: &TraceArgs) -> anyhow::Result<()> {
    let given = [("call", &args.call), ("number", &args.number), ("ip", &args.ip)];
    let query: Vec<(&str, &str)> =
        given.into_iter().filter_map(|(name, value)| Some((name, value.as_deref()?))).collect();
    let found: List<SipMessageView> = client.get("/v1/sip/trace", &query).await?;
    if let Some(path) = &args.pcap {
        std::fs::write(path, capture(&found.items)).with_context(|| path.display().to_string())?;
        progress(&format!("{}: {} messages", path.display(), found.items.len()));
    } else {
        show(args.remote.format(), &found, |found| match found.items.is_empty() {
            true => no_messages(args.call.is_some()),
            false => ladder(&found.items, args.full),
        })?;
    }
    limit_notes(&found.items).iter().for_each(|note| progress(note));
    Ok(())
}

fn no_messages(is_by_call: bool) -> String {
    let advice = if is_by_call { "; for a call that was refused at once, use --number" } else { "" };
    format!("no matching messages: each node keeps only its last 8 MB, and an erasure clears them{advice}\n")
}

/// A note for each node that returned as many messages as it may.
fn limit_notes(messages: &[SipMessageView]) -> Vec<String> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    messages.iter().for_each(|message| *counts.entry(&message.node).or_default() += 1);
    let at_limit = counts.into_iter().filter(|(_, count)| *count >= TRACE_MESSAGES_MAX);
    at_limit
        .map(|(node, count)| {
            format!(
                "note: {node} returned only its newest {count} matching messages; --call selects one call"
            )
        })
        .collect()
}

/// Draws one column for each remote address, in order of appearance. The cluster is the second column.
pub(super) fn ladder(messages: &[SipMessageView], full: bool) -> String {
    let mut ends: Vec<&str> = Vec::new();
    for message in messages {
        if !ends.contains(&message.remote.as_str()) {
            ends.push(&message.remote);
        }
    }
    let column_of = |end: &str| match ends.iter().position(|other| *other == end).unwrap_or(0) {
        0 => 0,
        other => other + 1,
    };
    let mut heads: Vec<&str> = ends.clone();
    heads.insert(1.min(heads.len()), "Tandem");
    let mut text = format!("{:13}{:6}", "", "");
    text.extend(heads.iter().map(|head| format!("{head:RUNG$}")));
    text = text.trim_end().to_owned() + "\n";
    for message in messages {
        let (from, to) = match message.direction.as_str() {
            "in" => (column_of(&message.remote), 1),
            _ => (1, column_of(&message.remote)),
        };
        let time = message.at.get(11..23).unwrap_or(&message.at);
        let _ = writeln!(text, "{time} {:6}{}", message.node, rung(from, to, &sip_text(&message.text)));
    }
    if full {
        for message in messages {
            let SipMessageView { at, node, direction, transport, local, remote, text: whole } = message;
            let arrow = if direction == "in" { "<" } else { ">" };
            let _ = write!(
                text,
                "\n{at} {node} {transport} {local} {arrow} {remote}\n{}",
                escape_controls_multiline(&whole.replace('\r', ""))
            );
        }
    }
    text
}

/// A short label for a message: its method, or its status such as `200 OK`.
fn sip_text(message: &str) -> String {
    let first = message.lines().next().unwrap_or_default();
    let words = first.strip_prefix("SIP/2.0 ").unwrap_or_else(|| first.split(' ').next().unwrap_or_default());
    escape_controls(words).chars().take(RUNG - 6).collect()
}

fn rung(from: usize, to: usize, sip_text: &str) -> String {
    let (left, right) = (from.min(to), from.max(to));
    let inner = ((right - left) * RUNG).saturating_sub(2);
    let line = format!("{sip_text:-^inner$}");
    let line = if from < to {
        format!("|{}>", line.get(1..).unwrap_or_default())
    } else {
        format!("<{}|", line.get(1..).unwrap_or_default())
    };
    format!("{:1$}{line}", "", left * RUNG)
}

/// Builds a pcap file of raw IP packets (link type 101). Each message becomes one UDP datagram, whatever its transport.
fn capture(messages: &[SipMessageView]) -> Vec<u8> {
    let mut file: Vec<u8> = Vec::new();
    for word in [0xa1b2_c3d4_u32, 0x0004_0002, 0, 0, 0x0004_0000, 101] {
        file.extend(word.to_le_bytes());
    }
    for message in messages {
        let ends = (message.local.parse(), message.remote.parse());
        let (Ok(local), Ok(remote)) = ends else { continue };
        let (from, to) = if message.direction == "in" { (remote, local) } else { (local, remote) };
        let Some(packet) = packet(from, to, message.text.as_bytes()) else { continue };
        let at_ms = parse_rfc3339(&message.at).map_or(0, |at| at.0);
        let length = u32::try_from(packet.len()).unwrap_or(0);
        let (seconds, micros) = (at_ms / 1_000, at_ms % 1_000 * 1_000);
        for word in [u32::try_from(seconds).unwrap_or(0), u32::try_from(micros).unwrap_or(0), length, length]
        {
            file.extend(word.to_le_bytes());
        }
        file.extend(packet);
    }
    file
}

fn packet(from: SocketAddr, to: SocketAddr, sip_text: &[u8]) -> Option<Vec<u8>> {
    let length = u16::try_from(sip_text.len() + 8).ok()?;
    let udp = [from.port().to_be_bytes(), to.port().to_be_bytes(), length.to_be_bytes(), [0, 0]].concat();
    let mut packet = match (from.ip(), to.ip()) {
        (IpAddr::V4(from), IpAddr::V4(to)) => {
            let [high, low] = length.checked_add(20)?.to_be_bytes();
            [&[0x45, 0, high, low, 0, 0, 0x40, 0, 64, 17, 0, 0][..], &from.octets(), &to.octets()].concat()
        }
        (IpAddr::V6(from), IpAddr::V6(to)) => {
            let [high, low] = length.to_be_bytes();
            [&[0x60, 0, 0, 0, high, low, 17, 64][..], &from.octets(), &to.octets()].concat()
        }
        _ => return None,
    };
    packet.extend(udp);
    packet.extend(sip_text);
    Some(packet)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(direction: &str, remote: &str, text: &str) -> SipMessageView {
        SipMessageView {
            at: "2026-12-18T17:20:33.120Z".into(),
            node: "n1".into(),
            direction: direction.into(),
            transport: "udp".into(),
            local: "192.0.2.1:5060".into(),
            remote: remote.into(),
            text: text.into(),
        }
    }

    #[test]
    fn a_trace_that_reaches_the_limit_of_a_node_says_so() {
        let mut messages = vec![message("in", "192.0.2.7:5060", ""); TRACE_MESSAGES_MAX];
        let notes = limit_notes(&messages);
        assert!(
            matches!(&notes[..], [note] if note.contains("n1 returned only its newest 400")),
            "{notes:?}"
        );
        messages[0].node = "n2".into();
        assert!(limit_notes(&messages).is_empty());
    }

    #[test]
    fn an_empty_trace_names_erasure_and_advises_only_another_filter() {
        assert!(no_messages(false).contains("erasure") && !no_messages(false).contains("--number"));
        assert!(no_messages(true).contains("--number"));
    }

    #[test]
    fn a_call_is_a_ladder_with_the_switch_in_the_middle() {
        let call = [
            message("in", "192.0.2.7:5060", "INVITE sip:102@a SIP/2.0\r\n\r\n"),
            message("out", "192.0.2.8:5060", "INVITE sip:102@b SIP/2.0\r\n\r\n"),
            message("in", "192.0.2.8:5060", "SIP/2.0 200 OK\r\n\r\n"),
        ];
        let shown = ladder(&call, false);
        let lines: Vec<&str> = shown.lines().collect();
        assert_eq!(
            lines[0].split_whitespace().collect::<Vec<_>>(),
            ["192.0.2.7:5060", "Tandem", "192.0.2.8:5060"]
        );
        assert!(lines[1].starts_with("17:20:33.120 n1    |") && lines[1].ends_with('>'), "{shown}");
        assert!(lines[1].contains("-INVITE-") && lines[3].contains("-200 OK-"), "{shown}");
        assert!(lines[3].contains('<') && lines[3].ends_with('|'), "{shown}");
        let file = capture(&call);
        assert_eq!(file.len(), 24 + call.iter().map(|message| 16 + 28 + message.text.len()).sum::<usize>());
    }
}
