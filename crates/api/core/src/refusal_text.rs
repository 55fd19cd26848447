//! The texts of refusals for users.
//!
//! A check has its own text. The table here is only for a refusal that state machine versions 1 to 4 have stored in a
//! snapshot, which has nothing but its former text. It gets no new rows.

use tandem_callflow::Reason;
use tandem_state::{Message, Refusal, message};

/// For a retry whose refusal the state has kept without a text.
pub(crate) const REFUSED_EARLIER: &str = "an earlier attempt of this request was refused, and its cause may be gone; \
    send it again with a new Idempotency-Key";

pub fn render(why: &Reason) -> Message {
    why.message().cloned().unwrap_or_else(|| reword(why).into())
}

/// The message of a refusal that has parameters in place of a [`Reason`].
pub(crate) fn describe(refusal: &Refusal) -> Message {
    let text = refusal.to_string();
    match refusal {
        // The name is a plural. The refusal's own text cannot change, because failed orders store it.
        Refusal::LimitReached { name, limit: most @ 1 } => {
            message!(limit_reached(most), "the limit of {most} for {name} is reached")
        }
        Refusal::LimitReached { limit: most, .. } => message!(limit_reached(most), "{text}"),
        Refusal::Suspended => message!(ask_provider, "{text}"),
        Refusal::NoTenant(name) => message!(no_resource(kind = "tenant", name), "{text}"),
        Refusal::NoExtension(name) => {
            message!(no_resource(kind = "extension", name = key_in(name)), "{text}")
        }
        // The stored parameter is a noun and a name, which may be followed by the resource that refers to it.
        Refusal::NoSuch(named) => match named.split([',', ';']).next().and_then(|one| one.rsplit_once(' ')) {
            Some((kind, name)) => {
                let text = missing_prompt(&text).unwrap_or(text);
                message!(no_resource(kind, name = key_in(name)), "{text}")
            }
            None => text.into(),
        },
        _ => text.into(),
    }
}

/// A name such as `acme/101` without its tenant.
fn key_in(name: &str) -> &str {
    name.split_once('/').map_or(name, |(_, key)| key)
}

/// A fragment of a stored text, and what users see in its place.
const REWORDED: &[(&str, &str)] = &[
    ("is none of the steps", "is not a step of this flow"),
    (
        "a name has 1 to 63 of a-z, A-Z, 0-9, '-' and '_'",
        "a step name must be 1 to 63 of a-z, A-Z, 0-9, '-' and '_'",
    ),
    ("never ends with", "has no outcome"),
    ("; it ends with", "; its outcomes are"),
    ("no step gives the value", "no step sets the variable"),
    ("go round in a circle that takes no time", "form a loop that takes no time"),
    ("tries are 1 to 10", "`tries` must be 1 to 10"),
    ("the timeout is 1s to", "`timeout` must be 1s to"),
    ("`as` is 1 to 32", "`as` must be 1 to 32"),
    ("`least` and `most` are 1 to", "`least` and `most` must be 1 to"),
    ("`to` names 1 to", "`to` must list 1 to"),
    ("`ring` is 1s", "`ring` must be 1s"),
    ("`delay` is 1s", "`delay` must be 1s"),
    ("`for` is 1s", "`for` must be 1s"),
    ("`longest` is 5s", "`longest` must be 5s"),
    ("either `in_turn`, or a `delay`", "`in_turn` and `delay` cannot be combined"),
    ("`of` names the extension whose fax it is", "`of` must name the extension that receives the fax"),
    ("`of` names the extension whose voicemail it is", "`of` must name the mailbox's extension"),
    ("is no number to dial", "is not a dialable number"),
    ("`url` is nothing like", "`url` must be an HTTP URL of at most 500 characters, such as"),
    (
        "`url` has a password in it, which would be shown",
        "`url` must not contain a password, because the API shows it",
    ),
    ("a value's name is 1 to 32", "a variable name must be 1 to 32"),
    ("is no http:// or https:// address", "is not an http:// or https:// URL"),
    ("is not made yet", "does not exist yet"),
    ("is given by the switch", "is assigned by the switch"),
    ("is written by the switch itself: say", "is reserved for the switch: use"),
    ("is more than an account can have", "exceeds the largest possible balance"),
    ("in its account: put that to zero first", "in its account: bring the balance to zero first"),
    ("pays for calls that are up: wait until they have ended", "has active paid calls: wait until they end"),
    ("that are on no invoice yet", "that are not invoiced yet"),
    ("or take `invoices` away", "or remove `invoices`"),
    ("which is no step of callflows", "which is not a call flow step"),
    (
        "the deck has imported price lists; make another one",
        "the rate deck has imported versions; create another deck",
    ),
    ("is on a deck that has one too", "is based on a rate deck that has a markup itself"),
    ("is on a deck in another currency", "is based on a rate deck in another currency"),
    ("is no ISO 4217 code", "is not an ISO 4217 code"),
    ("is another than that of tenant", "differs from the currency of tenant"),
    (", who pays by it", ", which uses it"),
    (
        "has a guard that blocks who does nothing: to forbid calls to outside, allow none",
        "has a fraud threshold of zero: to forbid outbound calls, leave `allow` empty",
    ),
    ("is opened below its credit limit", "has an opening balance below its credit limit"),
    (
        "which nobody dials: such calls have their prices in",
        "which is not a dialled class: inbound calls are rated by",
    ),
    ("is odd:", "is invalid:"),
    ("does not talk", "is not connected"),
    ("is one too many: an extension has", "exceeds the limit: an extension can have"),
    (
        "is a number for help: only people call there",
        "is an emergency number, which cannot be called automatically",
    ),
    (
        "have a number for help: only people call there",
        "include an emergency number, which cannot be called automatically",
    ),
    ("has nobody in it who could lock it", "has no participants, so it cannot be locked"),
    ("is never asked for where there is no `pin`", "requires a `pin`"),
    (
        "begins like `pin`: nobody could tell which one is typed",
        "is ambiguous, because one PIN is a prefix of the other",
    ),
    ("are not up to", "must be at most"),
    ("is no e-mail address", "is not an e-mail address"),
    ("serves no queue", "is not an agent of any queue"),
    ("is no list of up to", "is not a list of up to"),
    (
        "has something else than numbers by one or two digits",
        "must map codes of one or two digits to numbers",
    ),
    ("wants a `pin`", "requires a `pin`"),
    ("has a `when_down` that leads to it", "has a `when_down` that forwards to itself"),
    ("leads to what is neither a number nor voicemail", "must forward to a number or to `voicemail`"),
    ("leads to the extension itself", "forwards to the extension itself"),
    ("is one that everybody tries first", "is too common"),
    ("has a burst, and no `channels` that it goes beyond", "has a `burst` but no `channels`"),
    ("is no host name in lower case", "is not a lower-case host name"),
    ("is no IANA name", "is not an IANA time zone"),
    ("can't be taken away:", "can't be removed:"),
    ("is no tenant", "is not a tenant"),
    ("needs an `account`, by which the tenant pays", "requires the tenant to have an `account`"),
    ("has no `account`, by which he pays", "has no `account`"),
    ("has a reseller himself", "has a reseller itself"),
    ("can't be had by a reseller", "can't be set on a reseller"),
    ("is no country code", "is not a country code"),
    ("is no prefix of", "is not a prefix of"),
    ("is no list of at most", "is not a list of at most"),
    ("is no PHC string", "is not a PHC string"),
    ("is missing: which one is this reseller?", "is required for a reseller: name the reseller's own tenant"),
    ("is missing: whose is this extension?", "is required for this role"),
    ("is for resellers and operators: others stand in theirs", "is only for resellers and operators"),
    ("stands in a tenant", "must be listed within a tenant"),
    ("stands beside the tenants", "must be listed at the top level, outside the tenants"),
    ("is the address, or a part of it", "must not be the e-mail address or a part of it"),
    ("is not there", "does not exist"),
    ("nobody's own network is as wide as that", "the network is too wide for one carrier"),
    ("which is no header", "which is not a valid header"),
    ("which the switch writes itself", "which is reserved for the switch"),
    ("the keys stand in the messages", "SDES puts the keys in the SDP"),
    ("is sips:, which goes by TLS alone", "uses sips:, which requires TLS"),
    ("has a parameter that is none of", "has a parameter other than"),
];

/// Replaces the known fragments in one pass. The longest fragment at a position wins.
fn reword(stored: &str) -> String {
    let (mut text, mut rest) = (String::new(), stored);
    loop {
        let matches = REWORDED.iter().filter_map(|(old, new)| Some((rest.strip_prefix(old)?, new)));
        if let Some((after, new)) = matches.min_by_key(|(after, _)| after.len()) {
            text.push_str(new);
            rest = after;
            continue;
        }
        let mut letters = rest.chars();
        let Some(letter) = letters.next() else { return text };
        text.push(letter);
        rest = letters.as_str();
    }
}

/// The text for a call flow or a queue that names a missing prompt, which the stored text calls an object.
fn missing_prompt(stored: &str) -> Option<String> {
    let (prompt, referrer) = stored.strip_prefix("no object ")?.split_once(", which ")?;
    let (tenant, name) = prompt.split_once('/')?;
    (referrer.starts_with("flow ") || referrer.starts_with("queue ")).then(|| {
        format!(
            "no prompt {prompt}, which {referrer}; list the uploaded prompts with \
             `tandem objects list --tenant {tenant}`, or upload this one with \
             `tandem objects put --tenant {tenant} {name} FILE`"
        )
    })
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn fragments_are_replaced_and_values_are_kept() {
        assert_eq!(reword("\"é\" is none of the steps"), "\"é\" is not a step of this flow");
        assert_eq!(reword("no tenant acme"), "no tenant acme");
    }

    #[test]
    fn only_a_stored_text_is_reworded() {
        let fresh = tandem_callflow::reason!(Duplicate, "\"is no tenant\" is taken");
        assert_eq!(render(&fresh), "\"is no tenant\" is taken");
        let stored = tandem_encoding::encode(&"is no tenant".to_owned());
        let stored: Reason = tandem_encoding::decode(&stored, tandem_encoding::ApplyVersion(4)).unwrap();
        assert_eq!(render(&stored), "is not a tenant");
    }

    #[test]
    fn a_missing_prompt_is_called_a_prompt_but_a_missing_fax_document_is_not() {
        let text = missing_prompt("no object acme/welkom, which flow acme/desk names").unwrap();
        assert!(text.starts_with("no prompt acme/welkom, which flow acme/desk names; list"), "{text}");
        assert!(text.ends_with("`tandem objects put --tenant acme welkom FILE`"), "{text}");
        assert_eq!(missing_prompt("no object acme/offer, which appointment acme/a names"), None);
    }

    fn sources(folder: &Path) -> String {
        let paths = std::fs::read_dir(folder).expect("a source folder").flatten().map(|entry| entry.path());
        let read = |path: &Path| std::fs::read_to_string(path).expect("a source file");
        paths.map(|path| if path.is_dir() { sources(&path) } else { read(&path) }).collect()
    }

    #[test]
    fn every_fragment_occurs_in_a_stored_text() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        let code = sources(&root.join("crates/state/src")) + &sources(&root.join("crates/callflow/src"));
        let code: String = code.split("\\\n").map(str::trim_start).collect();
        let unused: Vec<_> = REWORDED.iter().filter(|(old, _)| !code.contains(old)).collect();
        assert!(unused.is_empty(), "{unused:?}");
    }
}
