//! The field `:86:`, whose structure each country's banks have agreed among themselves.

/// The width at which a bank breaks a line, also within a word.
const LINE_WIDTH: usize = 65;
/// The SEPA fields that German banks put among the remittance information, which follows `SVWZ+`.
const SEPA_FIELDS: [&str; 8] = ["EREF+", "KREF+", "MREF+", "CRED+", "DEBT+", "ABWA+", "ABWE+", "OAMT+"];
/// The code words that stand between slashes.
const CODE_WORDS: &str = "TRTP IBAN BIC NAME REMI EREF MARF CSID ORDP BENM ADDR CNTP PURP PREF RTRN ISDT ULTC ULTD \
    ID SVCL OCMT CHGS EXCH ACCW";

pub(super) fn payer_and_text(lines: &[&str]) -> (String, String) {
    let joined = lines.concat();
    numbered(&joined).or_else(|| coded(&joined)).unwrap_or_else(|| {
        let end = |line: &str| if line.chars().count() == LINE_WIDTH { "" } else { " " };
        (String::new(), lines.iter().flat_map(|line| [*line, end(line)]).collect())
    })
}

/// Subfields such as `166?00CREDIT?20Invoice?32Name`. Outside Germany, the separator can be another sign.
fn numbered(text: &str) -> Option<(String, String)> {
    let rest = text.trim_start().trim_start_matches(|c: char| c.is_ascii_digit());
    let separator = rest.chars().next().filter(|c| "?~<>^".contains(*c))?;
    let subfields = || rest.split(separator).filter_map(|one| one.split_at_checked(2));
    let joined = |is_wanted: fn(u8) -> bool| -> String {
        subfields().filter(|(key, _)| key.parse().is_ok_and(is_wanted)).map(|(_, value)| value).collect()
    };
    let purpose = joined(|key| matches!(key, 20..=29 | 60..=63));
    let text = match purpose.split_once("SVWZ+") {
        Some((_, text)) => {
            SEPA_FIELDS.iter().fold(text, |text, end| text.split(end).next().unwrap_or(text)).to_owned()
        }
        None if purpose.trim().is_empty() => joined(|key| key == 0),
        None => purpose,
    };
    Some((joined(|key| matches!(key, 32 | 33)), text))
}

/// Code words such as `/NAME/Fern/REMI/Invoice 17`, which Dutch banks and SWIFT use.
fn coded(text: &str) -> Option<(String, String)> {
    let parts: Vec<&str> = text.trim_start().strip_prefix('/')?.split('/').collect();
    let after = |word: &str| -> Vec<&str> {
        let following = parts.iter().copied().skip_while(|part| *part != word).skip(1);
        following.take_while(|part| !CODE_WORDS.split(' ').any(|word| word == *part)).collect()
    };
    // A counterparty has an account, a bank, a name and a town.
    let names = [
        after("NAME").join("/"),
        after("CNTP").into_iter().skip(2).take(1).collect(),
        after("ORDP").concat(),
    ];
    let payer = names.into_iter().find(|name| !name.trim().is_empty()).unwrap_or_default();
    let mut remittance = after("REMI");
    remittance.retain(|part| !["", "USTD", "STRD", "CUR", "ISO"].contains(&part.trim()));
    match remittance.is_empty() {
        true => {
            (!payer.is_empty()).then(|| (payer, super::real_reference(&after("EREF").concat()).to_owned()))
        }
        false => Some((payer, remittance.join("/"))),
    }
}
