//! Finds in `extensions.conf` the numbers of phones, queues and conferences. The dialplan itself is not translated.

use std::collections::BTreeMap;

use super::conf::{Section, fields, is_digits};
use crate::error::Result;
use crate::report::{Item, Report};

const UNTRANSLATED: &str = "A dialplan is a program, which is not translated. Build its DIDs, IVRs, ring groups, \
    time conditions and outbound routes in Tandem.";

/// A line that calls an application, or a hint.
pub(super) struct Call {
    /// The extension or pattern of the line.
    pub(super) number: String,
    pub(super) arguments: String,
    pub(super) place: String,
}

impl Call {
    /// A shorter number is probably a key of an IVR, and a longer one a DID.
    pub(super) fn internal_number(&self) -> Option<String> {
        (is_digits(&self.number) && (3..=6).contains(&self.number.len())).then(|| self.number.clone())
    }
}

#[derive(Default)]
pub(super) struct Dialplan {
    /// By the lower-case name of the application, or `hint`.
    calls: BTreeMap<String, Vec<Call>>,
    /// The number of each device, by its name.
    devices: BTreeMap<String, String>,
}

impl Dialplan {
    /// A damaged dialplan does not stop the import, which takes nothing but numbers from it.
    pub(super) fn read(contexts: Result<Vec<Section>>, report: &Report) -> Dialplan {
        let mut dialplan = Dialplan::default();
        let contexts = contexts.unwrap_or_else(|error| {
            report.reject(report.add("dialplan", error.to_string()), UNTRANSLATED);
            Vec::new()
        });
        for context in &contexts {
            report.describe(context.item, "dialplan", "");
            report.reject(context.item, UNTRANSLATED);
            dialplan.add(context);
        }
        dialplan.devices = dialplan.device_numbers();
        dialplan
    }

    fn add(&mut self, context: &Section) {
        let mut number = "";
        for entry in context.entries() {
            let step = match (entry.key.as_str(), entry.value.split_once(',')) {
                ("exten", Some((extension, step))) => {
                    number = extension.trim();
                    step
                }
                ("same", _) => entry.value.as_str(),
                _ => continue,
            };
            let (priority, action) = step.split_once(',').unwrap_or_default();
            let (application, arguments) = match priority.trim() {
                "hint" => ("hint", action),
                _ => action.trim_end_matches(')').split_once('(').unwrap_or_default(),
            };
            let (number, arguments) = (number.to_owned(), arguments.trim().to_owned());
            let call = Call { number, arguments, place: entry.place.clone() };
            self.calls.entry(application.trim().to_ascii_lowercase()).or_default().push(call);
        }
    }

    /// A hint can name several devices of one user. A `Dial` of several devices is a ring group.
    fn device_numbers(&self) -> BTreeMap<String, String> {
        let hints = self.calls("hint").iter().filter(|call| is_digits(&call.number));
        let dials = self
            .calls("dial")
            .iter()
            .filter(|one| one.internal_number().is_some() && !one.arguments.contains('&'));
        let mut numbers = BTreeMap::new();
        for call in hints.chain(dials) {
            let [devices] = fields(&call.arguments, ',');
            for (_, name) in devices.split('&').filter_map(|device| device.split_once('/')) {
                numbers.entry(name.to_owned()).or_insert_with(|| call.number.clone());
            }
        }
        numbers
    }

    pub(super) fn calls(&self, application: &str) -> &[Call] {
        self.calls.get(application).map(Vec::as_slice).unwrap_or_default()
    }

    pub(super) fn number_of_device(&self, name: &str) -> Option<&str> {
        self.devices.get(name).map(String::as_str)
    }

    /// The internal numbers that call an application with `name` as its first argument.
    pub(super) fn numbers_of(
        &self,
        application: &str,
        name: &str,
        item: Item,
        report: &Report,
    ) -> Vec<String> {
        let mut numbers = Vec::new();
        for call in self.calls(application).iter().filter(|call| fields(&call.arguments, ',') == [name]) {
            if let Some(number) = call.internal_number().filter(|number| !numbers.contains(number)) {
                let how = format!(
                    "It gets the number {number}, without the options and other steps at {}.",
                    call.place
                );
                report.approximate(item, how);
                numbers.push(number);
            }
        }
        numbers
    }
}
