//! Reads a phone's model and firmware from its `User-Agent` header.
//!
//! The header has no fixed form. The firmware is the first word that looks like a version, and the model is the text
//! before it. Comments and MAC addresses are left out, because they differ between phones of one model.

use crate::bounds::truncate;

pub(super) const MODEL_MAX: usize = 64;
pub(super) const FIRMWARE_MAX: usize = 32;

/// The prefixes that name a vendor, with the vendor's usual spelling.
const VENDORS: [(&str, &str); 10] = [
    ("cisco", "Cisco"),
    ("fanvil", "Fanvil"),
    ("gigaset", "Gigaset"),
    ("grandstream", "Grandstream"),
    ("linksys", "Linksys"),
    ("panasonic", "Panasonic"),
    ("polycom", "Poly"),
    ("poly", "Poly"),
    ("snom", "Snom"),
    ("yealink", "Yealink"),
];
/// Words that some firmware versions put into the header, and others do not.
const FILLERS: [&str; 5] = ["SIP", "Model", "HW", "SW", "release"];
const SEPARATORS: [char; 4] = [' ', '/', '_', '-'];

/// A phone's model and firmware. Each is empty if the header does not name it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PhoneModel {
    /// The vendor and model, such as `Yealink T46S`.
    pub name: String,
    /// The version, such as `66.86.0.15`.
    pub firmware: String,
}

impl PhoneModel {
    pub fn of(user_agent: &str) -> PhoneModel {
        let text = user_agent.split(['(', ';']).next().unwrap_or_default().trim();
        // Poly repeats its name: `Polycom/5.9.0 PolycomVVX-VVX_411-UA/5.9.0.9373`.
        let repeated = text.rfind(" Poly").filter(|_| text.starts_with("Poly")).and_then(|at| text.get(at..));
        let (before, firmware) = split_at_version(repeated.unwrap_or(text));
        PhoneModel { name: model_name(before), firmware: truncate(firmware, FIRMWARE_MAX).to_owned() }
    }
}

/// The text before the firmware version, and the version.
fn split_at_version(text: &str) -> (&str, &str) {
    let words =
        text.match_indices(SEPARATORS).filter_map(|(at, _)| Some((text.get(..at)?, text.get(at + 1..)?)));
    let mut versions =
        words.filter_map(|(before, rest)| Some((before, version(rest)?, rest.starts_with('V'))));
    let Some((before, first, is_capital)) = versions.next() else { return (text, "") };
    // Grandstream's gateways name their hardware revision first: `GXW4224 V2.3B 1.0.5.8`.
    let second = versions.next().filter(|_| is_capital && text.starts_with("Grandstream"));
    (before, second.map_or(first, |(_, version, _)| version))
}

/// The version with which the text starts: digits, a dot and more, after an optional `v`.
fn version(text: &str) -> Option<&str> {
    let text =
        ["rv", "v.", "v", "V"].into_iter().find_map(|prefix| text.strip_prefix(prefix)).unwrap_or(text);
    let word = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '.').next()?.trim_end_matches('.');
    let (major, _) = word.split_once('.')?;
    (!major.is_empty() && major.bytes().all(|b| b.is_ascii_digit())).then_some(word)
}

/// Spells a model the same way for all of its firmware versions.
pub(super) fn model_name(text: &str) -> String {
    let (vendor, model) = split_vendor(text.trim_matches(SEPARATORS));
    // Poly names the series twice: `VVX-VVX_411-UA`.
    let model =
        model.strip_suffix("-UA").map_or(model, |model| model.split_once('-').map_or(model, |(_, own)| own));
    let words = model.split([' ', '/', '_']).map(|word| word.trim_start_matches("SIP-").trim_matches('-'));
    let words = vendor.into_iter().chain(words).filter(|word| is_part_of_name(word));
    let name = match words.collect::<Vec<&str>>().join(" ") {
        name if name == "Z" => "Zoiper".to_owned(),
        // Gigaset's DECT bases do not name their vendor.
        name if vendor.is_none() && (name.ends_with(" IP") || name.ends_with(" PRO")) => {
            format!("Gigaset {name}")
        }
        name => name,
    };
    truncate(&name, MODEL_MAX).to_owned()
}

/// The vendor with which the text starts, if it is a known one, and the rest.
pub(super) fn split_vendor(text: &str) -> (Option<&'static str>, &str) {
    let after = |prefix: &str| {
        let (start, rest) = text.split_at_checked(prefix.len())?;
        start.eq_ignore_ascii_case(prefix).then_some(rest)
    };
    VENDORS.iter().find_map(|(prefix, vendor)| Some((Some(*vendor), after(prefix)?))).unwrap_or((None, text))
}

fn is_part_of_name(word: &str) -> bool {
    let digits = word.bytes().filter(|b| !b":-".contains(b));
    let is_mac = digits.clone().count() == 12 && digits.clone().all(|b| b.is_ascii_hexdigit());
    !word.is_empty() && !is_mac && !FILLERS.contains(&word) && !word.contains(char::is_control)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_headers_of_real_phones_give_their_model_and_firmware() {
        for (user_agent, name, firmware) in [
            ("Yealink SIP-T46S 66.86.0.15", "Yealink T46S", "66.86.0.15"),
            ("Yealink W70B 146.85.0.20 80:5e:c0:12:34:56", "Yealink W70B", "146.85.0.20"),
            ("PolycomVVX-VVX_411-UA/5.9.5.0614_0004f2123456", "Poly VVX 411", "5.9.5.0614"),
            ("Polycom/5.9.0 PolycomVVX-VVX_411-UA/5.9.0.9373", "Poly VVX 411", "5.9.0.9373"),
            ("PolyEdge-Edge_E450-UA/8.1.2.1063", "Poly Edge E450", "8.1.2.1063"),
            ("Grandstream GXP1610 1.0.4.33", "Grandstream GXP1610", "1.0.4.33"),
            (
                "Grandstream Model HW GXP1400 SW 1.0.4.13 DevId 000b82123456",
                "Grandstream GXP1400",
                "1.0.4.13",
            ),
            ("Grandstream GXW4224  V2.3B 1.0.5.8", "Grandstream GXW4224", "1.0.5.8"),
            ("snomD785/10.1.54.13", "Snom D785", "10.1.54.13"),
            ("Cisco/SPA504G-7.6.2e", "Cisco SPA504G", "7.6.2e"),
            ("Cisco/SPA122-1.3.5(004p_XU001)", "Cisco SPA122", "1.3.5"),
            ("Cisco-CP-8865-3PCC/12.0.3_dcf719123456_d4e6994b", "Cisco CP-8865-3PCC", "12.0.3"),
            ("Fanvil X3S 2.10.2.7008 0c383e123456", "Fanvil X3S", "2.10.2.7008"),
            ("Fanvil X3S 0c383e123456", "Fanvil X3S", ""),
            ("N510 IP PRO/42.245.00.000.000;7C2F80123456", "Gigaset N510 IP PRO", "42.245.00.000.000"),
            ("Panasonic-KX-TGP600RU/01.061 (080023123456)", "Panasonic KX-TGP600RU", "01.061"),
            ("LinphoneiOS/5.2.1 (Ann's iPhone) LinphoneSDK/5.3.4", "LinphoneiOS", "5.2.1"),
            ("Z 5.6.1 v2.10.19.9", "Zoiper", "5.6.1"),
            ("Bria 5 release 5.8.3 stamp 102650", "Bria 5", "5.8.3"),
            ("MicroSIP/3.19.8", "MicroSIP", "3.19.8"),
            ("baresip v1.0.0 (x86_64/linux)", "baresip", "1.0.0"),
            ("SIP.js/0.21.1", "SIP.js", "0.21.1"),
            ("Tandem console", "Tandem console", ""),
            ("", "", ""),
        ] {
            let expected = PhoneModel { name: name.into(), firmware: firmware.into() };
            assert_eq!(PhoneModel::of(user_agent), expected, "{user_agent}");
        }
    }

    #[test]
    fn a_long_header_in_any_script_is_cut() {
        let model = PhoneModel::of(&format!("{} 1.{}", "Телефон".repeat(20), "9".repeat(99)));
        assert_eq!((model.name.len(), model.firmware.len()), (MODEL_MAX, FIRMWARE_MAX));
    }
}
