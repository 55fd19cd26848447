//! Writes a tenant's own trunks and its outbound rules.
//!
//! A source's rule makes the digits that the carrier gets. In Tandem a rule makes a phone number, and the trunk's
//! `called_format` makes those digits. So the format is inferred from a number that the rule matches.

use std::collections::BTreeMap;
use std::net::IpAddr;

use serde_json::{Value, json};

use super::draft::List;
use super::numbers::{is_digits, sent};
use super::{Writer, line, set, set_text};
use crate::model::{DialRule, Trunk};
use crate::pattern::Pattern;

const RULES_MAX: usize = 200;
/// A rule's result of up to this many digits goes to the tenant's own trunks as it is.
const SHORT_MAX: usize = 6;

/// How a rule's results are written.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    /// A short code or an emergency number.
    Short,
    /// One of Tandem's `NumberFormat`s.
    Known(&'static str),
    /// It begins with the international prefix, which the format `national` sends too.
    Abroad,
    /// Digits that are dialled as they are sent, such as those of a catch-all rule.
    Any,
    Unknown,
}

impl Writer<'_> {
    pub(super) fn write_trunks(&mut self) {
        let pbx = self.pbx;
        let forms: Vec<(&DialRule, Form)> =
            pbx.dial_rules.iter().filter(|rule| !rule.bars).map(|rule| (rule, self.form(rule))).collect();
        let mut names = BTreeMap::new();
        let has_route = forms.iter().any(|(rule, form)| *form != Form::Short || self.is_emergency_rule(rule));
        if !has_route && pbx.trunks.len() > 1 {
            self.warn(
                "no route says which of its trunks takes emergency calls; set `emergency_preferred` on one",
            );
        }
        for trunk in &pbx.trunks {
            let own: Vec<(&DialRule, Form)> =
                forms.iter().filter(|(rule, _)| rule.trunks.contains(&trunk.id)).copied().collect();
            let id = format!("{}-{}", pbx.tenant, trunk.id);
            let mut name = self.names.new_name(List::Trunks, &id, &id);
            // The tenant `a` with the trunk `b-c`, and `a-b` with `c`, must not share one.
            while self.draft.has_trunk(&name) {
                name = self.names.new_name(List::Trunks, &id, &pbx.tenant);
            }
            if self.write_trunk(trunk, &name, &own, !has_route && pbx.trunks.len() == 1) {
                names.insert(&trunk.id, name);
            }
        }
        self.note_hidden_rules(&forms);
        let mut rules = Vec::new();
        for (rule, form) in forms {
            let trunks: Vec<&String> = rule.trunks.iter().filter_map(|id| names.get(id)).collect();
            if trunks.len() < rule.trunks.len() {
                let instead = if trunks.is_empty() {
                    "the provider's trunks take its calls"
                } else {
                    "it uses the others"
                };
                self.note(rule.item, format!("A trunk of it is not taken, so {instead}."));
            }
            if form == Form::Unknown {
                let pattern = line(&rule.pattern, 40);
                let advice = "Give the tenant `local_dialing`, or the trunk a `number_prefix`.";
                self.note(rule.item, format!("`{pattern}` sends no complete phone number. {advice}"));
            }
            // Tandem reads digits without a prefix as a national number, or not at all.
            let plus = if form == Form::Known("digits") { "+" } else { "" };
            let prepend = format!("{plus}{}", rule.prepend);
            rules.push((
                rule.item,
                json!({"match": rule.pattern, "strip": rule.strip, "prepend": prepend, "trunks": trunks}),
            ));
        }
        self.put_entries("outbound_rules", &rules, RULES_MAX);
        if let Some(prefix) = self.outside_prefix() {
            self.note(
                pbx.item,
                format!("Its routes strip {prefix}, which becomes an optional `outside_prefix`."),
            );
            self.update_tenant(pbx.item, json!({"outside_prefix": prefix}));
        }
    }

    /// The source had rules for some extensions each, and Tandem's first match applies to all.
    fn note_hidden_rules(&self, rules: &[(&DialRule, Form)]) {
        let patterns: Vec<Pattern> = rules.iter().map(|(rule, _)| Pattern::new(&rule.pattern)).collect();
        for ((rule, _), pattern) in rules.iter().zip(&patterns) {
            let sample = pattern.sample();
            let mut earlier = rules.iter().zip(&patterns).take(RULES_MAX);
            let Some(((first, _), _)) = earlier.find(|(_, other)| other.covers(pattern)) else { continue };
            if first.only != rule.only
                && (&first.trunks, sent(first, &sample)) != (&rule.trunks, sent(rule, &sample))
            {
                let pattern = line(&first.pattern, 40);
                self.note(rule.item, format!("The rule `{pattern}` of other extensions takes its calls."));
            }
        }
    }

    /// The digit that the rules strip for an outside line. With it, a stored number finds its rule.
    fn outside_prefix(&self) -> Option<&str> {
        let rules = self.plan.rules.as_ref()?;
        let stripped = self
            .pbx
            .dial_rules
            .iter()
            .filter(|rule| rule.strip == 1 && rule.prepend.is_empty() && !rule.emergency);
        let digits = stripped.filter_map(|rule| rule.pattern.get(..1));
        let digits: Vec<&str> = digits
            .filter(|digit| {
                is_digits(digit, 1) && *digit != rules.national && !rules.international.starts_with(digit)
            })
            .collect();
        digits.iter().copied().max_by_key(|digit| digits.iter().filter(|other| *other == digit).count())
    }

    fn form(&self, rule: &DialRule) -> Form {
        let pattern = Pattern::new(&rule.pattern);
        let is_open =
            pattern.sets.get(rule.strip).is_none_or(|keys| keys.count_ones() > 1) && rule.prepend.is_empty();
        let Some(mut number) = sent(rule, &pattern.sample()) else { return Form::Unknown };
        if pattern.is_open {
            number = format!("{number:5<12}");
        }
        let rules = self.plan.rules.as_ref();
        let starts = |prefix: Option<&String>| {
            prefix.is_some_and(|prefix| !prefix.is_empty() && number.starts_with(prefix))
        };
        let stripped: String = pattern.sample().chars().take(rule.strip).collect();
        let strips_prefix =
            stripped.ends_with('+') || rules.is_some_and(|rules| stripped.ends_with(&rules.international));
        match self.plan.public(&number) {
            _ if number.len() <= SHORT_MAX => Form::Short,
            _ if number.starts_with('+') => Form::Known("e164"),
            _ if strips_prefix && rule.prepend.is_empty() => Form::Known("digits"),
            _ if is_open && (pattern.is_open || number.len() > 10) => Form::Any,
            None => Form::Unknown,
            Some(_) if starts(rules.map(|rules| &rules.international)) => Form::Abroad,
            Some(_) if starts(rules.map(|rules| &rules.national)) => Form::Known("national"),
            Some(_) if self.plan.lacks_only_plus(&number) => Form::Known("digits"),
            Some(_) => Form::Known("national"),
        }
    }

    fn is_emergency_rule(&self, rule: &DialRule) -> bool {
        rule.emergency || sent(rule, &rule.pattern).is_some_and(|to| self.plan.is_emergency(&to))
    }

    /// `is_last_resort`: no rule gives emergency calls a trunk, and this is the only one.
    fn write_trunk(
        &mut self,
        trunk: &Trunk,
        name: &str,
        rules: &[(&DialRule, Form)],
        is_last_resort: bool,
    ) -> bool {
        let (item, country) = (trunk.item, &self.pbx.country);
        let transport = match trunk.transport.to_ascii_lowercase().as_str() {
            "" | "udp" => String::new(),
            other => format!(";transport={other}"),
        };
        let proxy = format!("sip:{}{transport}", trunk.host);
        let mut required = json!({"name": name, "tenant": self.pbx.tenant, "proxy": proxy});
        if !trunk.username.is_empty() && !trunk.password.is_empty() {
            let auth =
                json!({"username": trunk.username, "password": trunk.password, "register": trunk.register});
            set(&mut required, "auth", auth);
        }
        let host = trunk.host.parse::<IpAddr>().ok().or_else(|| trunk.host.rsplit_once(':')?.0.parse().ok());
        let mut sources = trunk.sources.clone();
        sources.extend(host.map(|host| host.to_string()).filter(|host| !trunk.sources.contains(host)));
        if sources.is_empty() {
            self.note(item, "It takes no inbound calls until its `from` lists the carrier's addresses.");
        }
        let known = rules
            .iter()
            .filter_map(|(_, form)| if let Form::Known(format) = form { Some(*format) } else { None });
        let known: Vec<&str> = known.collect();
        let is_national =
            !country.is_empty() && rules.iter().any(|(_, form)| matches!(form, Form::Abroad | Form::Any));
        let format = known.first().copied().or(is_national.then_some("national"));
        let is_mixed =
            known.iter().any(|other| Some(*other) != format) || (is_national && format != Some("national"));
        if is_mixed || (format == Some("national") && country == "1") {
            self.note(
                item,
                format!(
                    "It sends all numbers in the format `{}`; check that the carrier takes it.",
                    format.unwrap_or_default()
                ),
            );
        }
        if is_last_resort {
            self.note(
                item,
                "No outbound route that is taken uses it. As the only trunk, it takes emergency calls.",
            );
        } else if rules.is_empty() {
            self.note(item, "No outbound route that is taken uses it.");
        }
        let is_emergency = |rule: &DialRule| self.is_emergency_rule(rule);
        // The DIDs tell apart the calls of tenants that have the same carrier.
        let dids = self
            .numbers
            .keys()
            .filter(|number| number.starts_with('+') && !sources.is_empty() && !trunk.register);
        let (dids, channels) = (Vec::from_iter(dids), trunk.channels.filter(|channels| *channels > 0));
        // Without DIDs, the domain does, and its default is the host.
        let needs_domain =
            dids.is_empty() && !sources.is_empty() && !trunk.register && trunk.domain.is_empty();
        let domain =
            if needs_domain { trunk.host.split(':').next().unwrap_or_default() } else { &trunk.domain };
        let mut optional = json!({});
        set_text(&mut optional, "domain", domain);
        for (field, value) in
            [("brings", json!(dids)), ("from", json!(sources)), ("channels", json!(channels))]
        {
            set(&mut optional, field, value);
        }
        // Forwards and members are stored in E.164, and must not leave by the provider's trunks.
        if rules.iter().any(|(rule, form)| *form != Form::Short && !is_emergency(rule)) {
            set(&mut optional, "prefixes", json!(["+"]));
        }
        set_text(&mut optional, "country", country);
        set_text(&mut optional, "called_format", format.unwrap_or_default());
        set_text(&mut optional, "caller_format", format.unwrap_or_default());
        set_text(&mut optional, "from_user", if trunk.from_username { "username" } else { "" });
        set(
            &mut optional,
            "emergency_preferred",
            Value::Bool(is_last_resort || rules.iter().any(|(rule, _)| is_emergency(rule))),
        );
        self.create(item, List::Trunks, required, optional)
    }
}
