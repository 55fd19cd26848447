//! Builds call flows, and writes those of menus and announcements.

use serde_json::{Map, Value, json};

use super::draft::List;
use super::numbers::Place;
use super::{Writer, set, set_text, slug};
use crate::model::Menu;
use crate::report::Item;

/// It plays in place of a menu's missing prompt.
const MISSING_PROMPT: &str = "beep";

pub(super) struct Flow {
    name: String,
    steps: Map<String, Value>,
}

impl Flow {
    pub(super) fn new(name: &str) -> Flow {
        Flow { name: name.to_owned(), steps: Map::new() }
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    /// Adds a step whose outcomes lead to these places.
    pub(super) fn add(&mut self, name: &str, step: Value, then: &[(String, Place)]) {
        let then: Vec<(&str, String)> =
            then.iter().map(|(outcome, to)| (outcome.as_str(), self.step_for(to))).collect();
        self.link(name, step, &then);
    }

    /// Adds a step whose outcomes lead to these steps.
    pub(super) fn link(&mut self, name: &str, mut step: Value, then: &[(&str, String)]) {
        set(&mut step, "then", then.iter().map(|(outcome, next)| (*outcome, next.as_str())).collect());
        self.steps.insert(name.to_owned(), step);
    }

    /// The name of a step that takes the call to this place.
    pub(super) fn step_for(&mut self, place: &Place) -> String {
        let (name, step) = match place {
            Place::Own("flow", name) if *name == self.name => return "start".to_owned(),
            Place::Own("flow", name) => (format!("flow-{name}"), json!({"transfer": {"flow": name}})),
            Place::Own("extension", number) => (format!("dial-{number}"), json!({"dial": {"to": [number]}})),
            Place::Own("mailbox", number) => {
                (format!("mailbox-{number}"), json!({"voicemail": {"of": number}}))
            }
            Place::Own("ring_group", name) => {
                (format!("group-{name}"), json!({"dial": {"ring_group": name}}))
            }
            Place::Own(kind, name) => (format!("{kind}-{name}"), json!({*kind: name})),
            Place::Outside(number) => (slug(&format!("to-{number}")), json!({"transfer": {"to": number}})),
            Place::Login(number) => {
                let mut login = json!({"login": true});
                set_text(&mut login, "of", number);
                (slug(&format!("login-{number}")), json!({"mailbox": login}))
            }
            Place::Fax(number) => (format!("fax-{number}"), json!({"fax": {"of": number}})),
            Place::Directory => ("directory".to_owned(), json!({"directory": {}})),
            Place::End => ("hangup".to_owned(), json!({"hangup": {}})),
        };
        self.steps.insert(name.clone(), step);
        name
    }

    /// Puts a prompt, if there is one, before the step `next`. Returns the first step.
    pub(super) fn greet(&mut self, prompt: Option<String>, next: String) -> String {
        let Some(prompt) = prompt else { return next };
        self.link("start", json!({"play": {"prompt": prompt}}), &[("done", next)]);
        "start".to_owned()
    }
}

impl Writer<'_> {
    /// Other flows may name this one already, so one that is refused becomes a flow that hangs up.
    pub(super) fn put_flow(&mut self, item: Item, flow: Flow, start: &str, title: &str) -> bool {
        let (name, mut optional) = (flow.name, json!({}));
        set_text(&mut optional, "display_name", &self.label(item, title, 128));
        let required = json!({"name": name, "start": start, "steps": flow.steps});
        let Err(why) = self.try_create(item, List::Flows, required, optional.clone()) else { return true };
        let empty = json!({"name": name, "start": "hangup", "steps": {"hangup": {"hangup": {}}}});
        let _ = self.try_create(item, List::Flows, empty, optional);
        self.note(item, format!("The call flow {name} only hangs up: {why}."));
        self.warn(&format!("the call flow {name} only hangs up: {why}"));
        false
    }

    /// Returns the first step.
    pub(super) fn build_menu(&self, item: Item, menu: &Menu, flow: &mut Flow) -> String {
        let mut then: Vec<(String, Place)> = Vec::new();
        for (digits, target) in &menu.choices {
            let is_keys =
                (1..=20).contains(&digits.len()) && digits.bytes().all(|key| b"0123456789*#".contains(&key));
            if !is_keys || then.iter().any(|(known, _)| known == digits) {
                self.note(
                    item,
                    format!(
                        "The choice `{}` is a pattern or a repetition, and is left out.",
                        super::line(digits, 40)
                    ),
                );
            } else {
                then.push((digits.clone(), self.resolve(item, target)));
            }
        }
        let (prompt, on_timeout) =
            (self.file_name(item, "prompt", &menu.prompt), self.resolve(item, &menu.on_timeout));
        if then.is_empty() && !menu.direct_dial {
            self.note(item, "It has no choices, so it plays once and does not wait.");
            let next =
                if on_timeout == Place::Own("flow", flow.name.clone()) { Place::End } else { on_timeout };
            let next = flow.step_for(&next);
            return flow.greet(prompt, next);
        }
        if prompt.is_none() {
            self.note(item, "Callers hear a beep in place of a prompt.");
        }
        then.extend([
            ("timeout".into(), on_timeout),
            ("invalid".into(), self.resolve(item, &menu.on_invalid)),
        ]);
        let mut step =
            json!({"prompt": prompt.as_deref().unwrap_or(MISSING_PROMPT), "direct_dial": menu.direct_dial});
        if menu.timeout.is_some() {
            set(&mut step, "timeout", self.seconds(item, "timeout", menu.timeout, 1..=60));
        }
        if let Some(tries) = menu.tries {
            set(&mut step, "tries", json!(self.fit(item, "number of tries", tries, 1..=10)));
        }
        flow.add("start", json!({"menu": step}), &then);
        "start".to_owned()
    }
}
