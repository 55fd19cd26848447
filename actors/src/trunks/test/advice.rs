//! The remedies that follow from a trunk's settings and its carrier's messages.

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::NodeId;
use tandem_state::config::{DialogHosts, FromUser, NumberFormat, Trunk, TrunkPreset};

use super::line::{Line, Pair};

/// A response's status line, with its `Reason`.
pub(super) fn status_line(response: &Message) -> String {
    let reason = response.header(Header::Reason).map(|reason| format!(" ({reason})")).unwrap_or_default();
    format!("{} {}{reason}", response.status().unwrap_or_default(), response.reason())
}

/// How to make all SIP leave from one address, which `node` is known to be admitted at.
pub(super) fn source(line: &Line, node: NodeId) -> String {
    let view = line.calls.node.cluster.view();
    let address = view.nodes.records().get(&node).and_then(|node| node.sip_addresses().next());
    match (line.trunk.source(), address) {
        (Some(_), _) => "The trunk has a `source` already. Send the ladder to the carrier.".to_owned(),
        (None, _) if line.trunk.registers() => "Set `source: registered`.".to_owned(),
        (None, Some(address)) => {
            format!("Set `source: {address}`, or a service address that the carrier admits.")
        }
        (None, None) => "Set `source` to the address that the carrier admits.".to_owned(),
    }
}

/// The remedy for a request in a dialog that has failed, if the carrier's route set is the likely cause.
pub(super) fn dialog_hosts(line: &Line, pair: &Pair) -> Option<String> {
    let answer =
        line.messages(&pair.out).find(|seen| matches!(seen.status(&Method::Invite), Some(200..300)))?;
    let hop = answer
        .message
        .routes(Header::RecordRoute)
        .last()
        .or(answer.message.routes(Header::Contact).next())?;
    let host = hop.parse_uri().ok()?.ip().filter(|host| *host != answer.entry.flow.remote.ip())?;
    Some(match line.trunk.dialog_hosts.unwrap_or_default() {
        DialogHosts::From if !line.trunk.allows_source(host) => {
            format!(
                "The carrier leaves the dialog to {host}. Add that host to `from`, or set `dialog_hosts: any`."
            )
        }
        DialogHosts::Proxy => {
            format!("The carrier leaves the dialog to {host}. Set `dialog_hosts: from` or `any`.")
        }
        DialogHosts::From | DialogHosts::Any => {
            format!(
                "The carrier names {host} for the dialog. If that host is out of reach, set `dialog_hosts: proxy`."
            )
        }
    })
}

/// The settings that may get a refused INVITE accepted, the likeliest first, each as an operator would write it.
pub(super) fn candidates(trunk: &Trunk) -> Vec<(String, Trunk)> {
    let (dialect, mut all) = (trunk.dialect(), Vec::new());
    if !dialect.user_phone {
        all.push(("`user_phone: true`".to_owned(), Trunk { user_phone: Some(true), ..trunk.clone() }));
    }
    let formats = [
        ("e164", NumberFormat::E164, TrunkPreset::E164),
        ("digits", NumberFormat::Digits, TrunkPreset::Digits),
        ("international", NumberFormat::International, TrunkPreset::International),
        ("national", NumberFormat::National, TrunkPreset::National),
    ];
    let has_own_format =
        trunk.preset.is_some() || trunk.called_format.is_some() || trunk.caller_format.is_some();
    for (name, format, preset) in formats {
        let is_possible = format != NumberFormat::National || !trunk.country.is_empty();
        if !is_possible || format == dialect.called.unwrap_or_default() {
            continue;
        }
        all.push(match has_own_format {
            false => (format!("`preset: {name}`"), Trunk { preset: Some(preset), ..trunk.clone() }),
            true => (
                format!("`called_format: {name}` and `caller_format: {name}`"),
                Trunk { called_format: Some(format), caller_format: Some(format), ..trunk.clone() },
            ),
        });
    }
    if trunk.auth.is_some() && dialect.from_user != FromUser::Username {
        all.push((
            "`from_user: username`".to_owned(),
            Trunk { from_user: Some(FromUser::Username), ..trunk.clone() },
        ));
    }
    all
}

/// The settings to check after a refusal that no candidate has cured.
pub(super) fn refusal(status: Option<u16>) -> &'static str {
    match status {
        None | Some(408) => {
            "Check `proxy`, and that the firewall lets the carrier's responses in. If the carrier admits one address, \
             set `source` to it."
        }
        Some(..300) => {
            "Another party has taken the call. Check that the carrier routes the number to this cluster."
        }
        Some(401 | 407) => "Check `auth`.",
        Some(402) => "Check the balance of the account at the carrier.",
        Some(415 | 488 | 606) => "Check `codecs` and `srtp`.",
        Some(404 | 480 | 484 | 604) => {
            "Check `number_prefix`, and that the carrier routes the number to this cluster. If its INVITE arrives \
             (`tandem sip trace --ip`), check `from`, `inbound_format` and `dialled_in`."
        }
        Some(_) => {
            "Compare `from_domain`, `domain`, `source` and `number_prefix` with the carrier's guide, and check that the \
             account may present this DID. If the carrier's INVITE arrives (`tandem sip trace --ip`), check `from`."
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_candidate_repeats_a_setting_or_drops_a_preset() {
        let advice = |trunk: &str| {
            let all = candidates(&serde_json::from_str(trunk).unwrap());
            all.into_iter().map(|(advice, _)| advice).collect::<Vec<_>>()
        };
        assert_eq!(advice("{}"), ["`user_phone: true`", "`preset: digits`", "`preset: international`"]);
        let uk = advice(r#"{"preset": "uk", "country": "44"}"#);
        assert!(uk.len() == 3 && uk.iter().all(|one| one.starts_with("`called_format")), "{uk:?}");
    }
}
