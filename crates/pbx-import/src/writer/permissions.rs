//! Gives each extension only the numbers that its outbound routes reached.
//!
//! A route matches dialled digits, and `call_barring` matches E.164 numbers. So each pattern is rewritten as its route
//! rewrites a number, and then read as a carrier reads one.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use tandem_state::config::DialRules;
use tandem_state::numbers::barring;

use super::Writer;
use crate::model::{DialRule, Extension};
use crate::pattern::Pattern;

/// Matches each PSTN number.
const PUBLIC: &str = "+ZXXXXXX!";

/// A way to write a PSTN number for a carrier.
struct Spelling {
    pattern: Pattern,
    /// These make E.164 of it.
    strip: usize,
    prepend: String,
}

impl Spelling {
    /// The national ones come first, so that a route for all countries does not open a barred domestic number.
    fn all(DialRules { country, international, national, .. }: &DialRules) -> Vec<Spelling> {
        let one = |prefix: &str, rest: &str, code: &str| Spelling {
            pattern: Pattern::new(&format!("{prefix}{rest}")),
            strip: prefix.len(),
            prepend: format!("+{code}"),
        };
        let mut all = match (country.as_str(), national.as_str()) {
            ("1", _) => vec![one("1", "NXXXXXXXXX", "1"), one("", "NXXXXXXXXX", "1")],
            (_, "") => vec![one("", "XXXXXXXX!", country)],
            _ => vec![one(national, "Z!", country)],
        };
        all.extend((country != "1").then(|| one(country, "XXXXXXXX!", country)));
        all.extend([one(international, "Z!", ""), one("+", "Z!", "")]);
        all
    }

    fn read(&self, sent: &Pattern) -> Option<Pattern> {
        let public = sent.and(&self.pattern)?.rewritten(self.strip, &self.prepend);
        public.and(&Pattern::new(PUBLIC)).map(|_| public)
    }
}

/// The digits that a route sends for some of its numbers. They begin with a calling code if it has only stripped the
/// international prefix.
fn sent(rule: &DialRule, dialled: &Pattern, plan: &DialRules) -> Pattern {
    let stripped: String = dialled.sample().chars().take(rule.strip).collect();
    let is_bare =
        rule.prepend.is_empty() && (stripped.ends_with(&plan.international) || stripped.ends_with('+'));
    dialled.rewritten(rule.strip, if is_bare { "+" } else { &rule.prepend })
}

/// The `call_barring` for these routes, of which the first match decides. `None` if they reach no PSTN number.
fn public_rules(routes: &[&DialRule], plan: &DialRules) -> Option<Vec<String>> {
    let (mut bars, mut all) = (Vec::<Pattern>::new(), Vec::new());
    for route in routes {
        let pattern = Pattern::new(&route.pattern);
        if route.bars {
            bars.push(pattern);
            continue;
        }
        all.extend(bars.iter().filter_map(|bar| Some((true, sent(route, &bar.and(&pattern)?, plan)))));
        all.push((false, sent(route, &pattern, plan)));
    }
    let mut rules = Vec::<(bool, Pattern)>::new();
    for spelling in Spelling::all(plan) {
        for (denies, sent) in &all {
            let new = spelling.read(sent).filter(|new| !rules.iter().any(|(_, known)| known.covers(new)));
            rules.extend(new.map(|new| (*denies, new)));
        }
    }
    rules.truncate(rules.iter().rposition(|(denies, _)| !denies)? + 1);
    match rules.iter().position(|(denies, pattern)| !denies && pattern.covers(&Pattern::new(PUBLIC))) {
        Some(open) => {
            rules.truncate(rules.iter().take(open).rposition(|(denies, _)| *denies).map_or(0, |at| at + 1))
        }
        None => rules.push((true, Pattern::new("+."))),
    }
    let text = |(denies, pattern): &(bool, Pattern)| {
        format!("{} {}", if *denies { "deny" } else { "permit" }, pattern.text())
    };
    Some(rules.iter().map(text).collect())
}

impl<'a> Writer<'a> {
    /// The `allow` and the `call_barring` of each extension.
    pub(super) fn permissions(&mut self) -> BTreeMap<&'a str, (Value, Value)> {
        let pbx = self.pbx;
        let mut groups: BTreeMap<Vec<bool>, Vec<&Extension>> = BTreeMap::new();
        for extension in &pbx.extensions {
            let applies =
                |rule: &DialRule| rule.only.as_ref().is_none_or(|only| only.contains(&extension.number));
            groups.entry(pbx.dial_rules.iter().map(applies).collect()).or_default().push(extension);
        }
        let (mut all, mut barred) = (BTreeMap::new(), 0);
        for (applies, extensions) in groups {
            let public = self.public_rules(&applies);
            for extension in extensions {
                let own = public.clone().map(|public| [extension.internal_barring.clone(), public].concat());
                let own = own.and_then(|rules| match barring::check(&rules) {
                    Ok(()) => Ok(rules),
                    Err(_) => Err("Its routes do not fit into `call_barring`, so it calls no PSTN number."),
                });
                if let Some(why) = own.as_ref().err().filter(|_| !extension.no_pstn) {
                    barred += 1;
                    if !why.is_empty() {
                        self.note(extension.item, *why);
                    }
                }
                let (allow, rules) = match own {
                    Ok(rules) if !extension.no_pstn => (Value::Null, rules),
                    _ => (json!([]), extension.internal_barring.clone()),
                };
                all.insert(
                    extension.number.as_str(),
                    (allow, json!(Some(rules).filter(|all| !all.is_empty()))),
                );
            }
        }
        if barred > 0 {
            self.warn(&format!("extensions whose `allow` bars all PSTN calls: {barred}"));
        }
        if pbx.dial_rules.is_empty() && pbx.extensions.iter().any(|one| !one.no_pstn) {
            self.warn(
                "the files have no outbound route, so only the tenant's number classes limit PSTN calls",
            );
        }
        all
    }

    /// The rules for the routes that apply. An error bars all PSTN calls, and has a note if the source allowed some.
    fn public_rules(&self, applies: &[bool]) -> Result<Vec<String>, &'static str> {
        let mut routes = self.pbx.dial_rules.iter().zip(applies);
        match &self.plan.rules {
            Some(plan) if !applies.is_empty() => {
                let own = Vec::from_iter(routes.filter(|(_, applies)| **applies).map(|(route, _)| route));
                public_rules(&own, plan).ok_or("")
            }
            _ if routes.any(|(route, applies)| route.bars == *applies) => {
                Err("Its routes are restricted, so without --country it calls no PSTN number.")
            }
            _ => Ok(Vec::new()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::Pbx;
    use crate::writer::numbers::Plan;

    /// A route is `!BARRED`, or `STRIPPED|REST>PREPENDED` with optional parts.
    fn rules(country: &str, routes: &str) -> Option<String> {
        let route = |text: &str| {
            let (text, prepend) = text.split_once('>').unwrap_or((text, ""));
            DialRule {
                pattern: text.trim_start_matches('!').replace('|', ""),
                strip: text.find('|').unwrap_or(0),
                prepend: prepend.into(),
                bars: text.starts_with('!'),
                ..DialRule::default()
            }
        };
        let (routes, pbx) =
            (Vec::from_iter(routes.split(' ').map(route)), Pbx { country: country.into(), ..Pbx::default() });
        Some(public_rules(&Vec::from_iter(&routes), &Plan::of(&pbx).rules.unwrap())?.join(", "))
    }

    #[test]
    fn routes_become_patterns_of_e164_numbers() {
        for (country, routes, expected) in [
            ("44", "9|0X.", Some("")),
            ("44", "999 1XX", None),
            ("44", "!0X. 0Z.", None),
            ("44", "0[12]X.", Some("permit +44[12]X., deny +.")),
            ("44", "00X. !09X. 0Z.", Some("deny +449X.")),
            ("44", "0845. !08. 0Z.", Some("permit +44845., deny +448., permit +44Z., deny +.")),
            ("44", "!900. 9|.", Some("permit +44Z!, permit +44XXXXXXXX!, deny +.")),
            ("44", "00|33. [78]XXXXXXX>020", Some("permit +4420[78]XXXXXXX, permit +33., deny +.")),
            ("1", "!1900. 1NXXNXXXXXX NXXNXXXXXX", Some("deny +1900NXXXXXX, permit +1NXXNXXXXXX, deny +.")),
            ("45", "NXXXXXXX", Some("permit +45NXXXXXXX, deny +.")),
        ] {
            assert_eq!(rules(country, routes).as_deref(), expected, "{routes}");
        }
    }
}
