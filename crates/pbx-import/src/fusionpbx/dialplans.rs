//! Reads destinations, gateways, and the dialplans that no other object has generated: time conditions, outbound
//! routes, and those that only lead from one number to another.

use std::rc::Rc;

use serde_json::Value;

use super::database::{is_off, whole};
use super::routes::prefix;
use super::{DISABLED, Domain, regex, times};
use crate::model::{Action, DialRule, Did, Hours, Route, Target, Trunk};
use crate::report::{Item, Report};
use crate::table::Row;

/// The `app_uuid`s of the pages at which people write dialplans.
const TIME_CONDITION: &str = "4b821450-926b-175a-af93-a03c441818b1";
const OUTBOUND: &str = "8c914ec3-9fc0-8ab5-4cda-6c9288bdc9a3";
const INBOUND: &str = "c03b422e-13a8-bd1b-e42b-b6b9b4d27ce4";
const CUSTOM: [&str; 3] =
    ["", "742714e5-8cdf-32fd-462c-cbe7e3d655db", "16589224-c876-aeb3-f59f-523a1c0801f7"];

/// A condition or an action, with its type and its data.
type Line<'a> = (&'a str, &'a str);

fn lines<'a>(details: &[&'a Row], tag: &str) -> Vec<Line<'a>> {
    let tagged = details.iter().filter(|row| row.get("dialplan_detail_tag") == tag);
    tagged.map(|row| (row.get("dialplan_detail_type"), row.get("dialplan_detail_data"))).collect()
}

/// The numbers that a dialplan's only condition lists.
fn listed_numbers(details: &[&Row]) -> Option<Vec<String>> {
    let [("destination_number", expression)] = *lines(details, "condition").as_slice() else { return None };
    let patterns = regex::patterns(expression)?.into_iter().map(|one| one.pattern);
    patterns.map(|one| one.bytes().all(|key| key.is_ascii_digit() || key == b'+').then_some(one)).collect()
}

/// Gives the dialplans that come with FusionPBX, of which each domain has dozens, one line in the report.
pub(super) fn report_own<'a>(report: &Report, rows: impl Iterator<Item = &'a Row>, domain: Item) {
    let is_written = |row: &Row| {
        CUSTOM.iter().chain(&[TIME_CONDITION, OUTBOUND, INBOUND]).any(|app| *app == row.get("app_uuid"))
    };
    // A row with only a UUID marks one of them as deleted.
    let (written, own): (Vec<&Row>, Vec<&Row>) =
        rows.partition(|row| is_written(row) && !row.get("dialplan_name").is_empty());
    for row in written {
        report.unless_taken(
            row.item,
            if is_off(row, "dialplan_enabled") {
                DISABLED
            } else {
                "The importer does not translate this dialplan."
            },
        );
    }
    own.iter().for_each(|row| report.exclude(row.item));
    let mut names: Vec<&str> =
        own.iter().filter(|row| row.is_on("dialplan_enabled")).map(|row| row.get("dialplan_name")).collect();
    names.sort_unstable();
    if !own.is_empty() {
        let item = report.add(
            "dialplan",
            format!("{} of FusionPBX's own, with these enabled: {}", own.len(), names.join(", ")),
        );
        report.belongs_to(item, domain);
        report
            .reject(item, "The preset `fusionpbx` of feature codes replaces them. Changes to them are lost.");
    }
}

impl<'a> Domain<'a> {
    fn details(&self, row: &Row) -> Vec<&'a Row> {
        let order = ["dialplan_detail_group", "dialplan_detail_order"];
        let mut details = self.database.sorted("dialplan_details", row.get("dialplan_uuid"), &order);
        details.retain(|detail| {
            !is_off(detail, "dialplan_detail_enabled") && !row.get("dialplan_uuid").is_empty()
        });
        details
    }

    pub(super) fn read_destinations(&mut self) {
        for row in self.enabled("destinations", "destination_enabled") {
            let unused = [
                "fax_uuid",
                "destination_record",
                "destination_hold_music",
                "destination_alternate_app",
                "destination_ringback",
            ];
            row.report_unused(self.report, &unused);
            let [actions, conditions] = ["destination_actions", "destination_conditions"]
                .map(|column| serde_json::from_str::<Vec<Value>>(row.get(column)).unwrap_or_default());
            let text = |value: &'_ Value, field: &str| {
                value.get(field).and_then(Value::as_str).unwrap_or_default().to_owned()
            };
            let actions: Vec<[String; 2]> = actions
                .iter()
                .map(|one| ["destination_app", "destination_data"].map(|field| text(one, field)))
                .collect();
            let mut actions: Vec<Line<'_>> =
                actions.iter().map(|[application, data]| (application.as_str(), data.as_str())).collect();
            actions.push((row.get("destination_app"), row.get("destination_data")));
            if actions.iter().all(|(application, _)| application.is_empty()) {
                // Up to 4.2, only the dialplan has them.
                actions = lines(&self.details(row), "action");
            }
            let to = self.target(row.item, &actions);
            match row.get("destination_type") {
                "outbound" => {
                    self.report.reject(row.item, "It is only an entry of FusionPBX's lists of destinations.")
                }
                "local" => {
                    let action = Action::Play { prompt: String::new(), then: to };
                    self.add_route(row, "number", ["destination_number", "destination_description"], action);
                }
                _ => {
                    self.add_did(row, String::new(), to);
                    for one in &conditions {
                        let star =
                            if text(one, "condition_field") == "caller_id_number_prefix" { "*" } else { "" };
                        let to = self
                            .target(row.item, &[(&text(one, "condition_app"), &text(one, "condition_data"))]);
                        if !text(one, "condition_expression").is_empty() {
                            self.add_did(row, text(one, "condition_expression") + star, to);
                        }
                    }
                }
            }
        }
    }

    fn add_did(&mut self, row: &Row, caller: String, to: Target) {
        let country = row.get("destination_prefix").trim().trim_start_matches('+');
        let national = row.text("destination_area_code") + &row.text("destination_number");
        let is_whole = country.is_empty()
            || national.starts_with('+')
            || (national.starts_with(country) && national.len() > 10);
        self.pbx.dids.push(Did {
            item: row.item,
            number: if is_whole { national } else { format!("+{country}{national}") },
            caller,
            to,
            name_prefix: prefix(row, "destination_cid_name_prefix"),
            alert_info: row.text("destination_distinctive_ring"),
        });
    }

    pub(super) fn read_gateways(&mut self) {
        for row in self.enabled("gateways", "enabled") {
            row.report_unused(
                self.report,
                &["register_proxy", "codec_prefs", "contact_params", "sip_cid_type"],
            );
            let address = |column| {
                row.get(column).trim().trim_start_matches("sip:").split(';').next().unwrap_or_default()
            };
            let host = [address("outbound_proxy"), address("proxy"), address("realm")]
                .into_iter()
                .find(|host| !host.is_empty());
            let name = |address: &'a str| address.split(':').next().unwrap_or_default();
            let domain = [address("from_domain"), address("proxy")]
                .into_iter()
                .map(name)
                .find(|domain| !domain.is_empty());
            let username = row.first(&["auth_username", "username"]);
            if ["username", "from_user"]
                .iter()
                .any(|column| !["", username].contains(&row.get(column).trim()))
            {
                self.report.approximate(
                    row.item,
                    "It has several user names. Tandem uses the one for authentication in all places.",
                );
            }
            self.pbx.trunks.push(Trunk {
                item: row.item,
                id: row.text("gateway"),
                host: host.unwrap_or_default().to_owned(),
                transport: row.text("register_transport"),
                domain: domain
                    .filter(|domain| Some(*domain) != host.map(name))
                    .unwrap_or_default()
                    .to_owned(),
                username: username.to_owned(),
                password: row.get("password").to_owned(),
                register: row.is_on("register"),
                from_username: row.is_on("register") && !row.is_on("caller_id_in_from"),
                sources: Vec::new(),
                channels: whole(row, "channels"),
            });
        }
    }

    pub(super) fn read_dialplans(&mut self) {
        let shared = self.database.rows("dialplans", "").iter().filter(|row| row.get("app_uuid") == OUTBOUND);
        let mut rows: Vec<&Row> = self.rows("dialplans").iter().chain(shared).collect();
        rows.sort_by_key(|row| {
            (whole(row, "dialplan_order"), row.get("dialplan_name"), row.get("dialplan_uuid"))
        });
        rows.retain(|row| {
            if let Some(owner) = self.generated.get(row.get("dialplan_uuid")).copied() {
                self.report.part_of(row.item, owner);
                return false;
            }
            let is_read = !is_off(row, "dialplan_enabled")
                && match row.get("app_uuid") {
                    TIME_CONDITION => self.read_time_condition(row),
                    OUTBOUND => self.read_outbound_route(row),
                    app => self.read_transfer(row, app == INBOUND),
                };
            !is_read && !row.get("domain_uuid").is_empty()
        });
        report_own(self.report, rows.into_iter(), self.pbx.item);
    }

    /// A dialplan that takes listed numbers to one destination, such as FusionPBX's `operator`.
    fn read_transfer(&mut self, row: &Row, is_inbound: bool) -> bool {
        let details = self.details(row);
        let actions = lines(&details, "action");
        let is_plain = |(application, data): &Line<'_>| match *application {
            "transfer" | "bridge" | "playback" => {
                !data.contains('$') || data.split(' ').next().is_some_and(|to| !to.contains('$'))
            }
            other => ["set", "export", "answer", "sleep", "bind_meta_app", "hangup"].contains(&other),
        };
        let leads_on = actions.iter().any(|(application, _)| ["transfer", "bridge"].contains(application));
        let Some(mut numbers) = listed_numbers(&details).filter(|_| leads_on && actions.iter().all(is_plain))
        else {
            return false;
        };
        let to = self.target(row.item, &actions);
        if is_inbound {
            if numbers.len() > 1 {
                self.report
                    .approximate(row.item, "Only the last of the numbers that it matches becomes a DID.");
            }
            self.pbx.dids.extend(numbers.pop().map(|number| Did {
                item: row.item,
                number,
                to,
                ..Did::default()
            }));
        } else {
            let (id, name) = (format!("number-{}", numbers.join("-")), row.text("dialplan_name"));
            self.pbx.routes.push(Route {
                item: row.item,
                id,
                name,
                numbers,
                action: Action::Play { prompt: String::new(), then: to },
            });
        }
        true
    }

    fn read_time_condition(&mut self, row: &Row) -> bool {
        self.report.describe(row.item, "time condition", "");
        let (details, mut hours) = (self.details(row), Hours::default());
        for group in details
            .chunk_by(|one, next| one.get("dialplan_detail_group") == next.get("dialplan_detail_group"))
        {
            let mut conditions = lines(group, "condition");
            conditions.retain(|(field, _)| *field != "destination_number");
            let (actions, otherwise) = (lines(group, "action"), lines(group, "anti-action"));
            let target = self.target(row.item, &actions);
            if !otherwise.is_empty() {
                hours.otherwise = self.target(row.item, &otherwise);
            }
            if actions.iter().all(|(application, _)| ["set", "export"].contains(application)) {
                continue;
            } else if conditions.is_empty() {
                hours.otherwise = target;
                break;
            }
            for (field, how) in times::APPROXIMATIONS
                .iter()
                .filter(|(field, _)| conditions.iter().any(|(own, _)| own == field))
            {
                self.report.approximate(row.item, format!("`{field}` {how}."));
            }
            match times::periods(&conditions) {
                Ok(periods) => hours.cases.push((periods, target)),
                Err(field) => {
                    self.report.approximate(row.item, format!("A rule with `{field}` is left out."))
                }
            }
        }
        self.add_route(row, "hours", ["dialplan_number", "dialplan_name"], Action::Hours(hours));
        true
    }

    fn read_outbound_route(&mut self, row: &Row) -> bool {
        let details = self.details(row);
        let (conditions, actions) = (lines(&details, "condition"), lines(&details, "action"));
        let bridges = actions.iter().filter(|(application, _)| *application == "bridge");
        let bridges = bridges
            .flat_map(|(_, data)| data.split('|'))
            .map(|data| data.split_once("sofia/gateway/")?.1.split_once('/'));
        let Some(bridges) = bridges.collect::<Option<Vec<Line<'_>>>>() else { return false };
        let Some((_, sent)) = bridges.first() else {
            // Each route has a second dialplan that only marks its calls as outbound.
            let only_marks = actions.iter().all(|(application, _)| ["set", "export"].contains(application));
            only_marks.then(|| self.report.reject(row.item, "It only sets variables of FreeSWITCH."));
            return only_marks;
        };
        let expression = conditions.iter().rfind(|(field, _)| *field == "destination_number");
        let Some(patterns) = expression.and_then(|(_, expression)| regex::patterns(expression)) else {
            return false;
        };
        let name = |key: &str| {
            self.rows("gateways")
                .iter()
                .find(|one| one.get("gateway_uuid") == key)
                .map_or(key.to_owned(), |one| one.text("gateway"))
        };
        let trunks: Vec<String> = bridges.iter().map(|(gateway, _)| name(gateway)).collect();
        let emergency = actions.iter().any(|(_, data)| data.contains("${emergency_caller_id_number}"));
        let mut further = conditions.clone();
        further.retain(|(field, _)| !["destination_number", "${user_exists}"].contains(field));
        let has_pin = actions.iter().any(|(_, data)| data.contains("pin_number"));
        let only = match (has_pin, further.is_empty()) {
            (true, _) => Some(Rc::default()),
            (false, true) => None,
            (false, false) => Some(Rc::new(self.users_of(&further))),
        };
        let rule = |one: &regex::Pattern| {
            let (prepend, strip) = match (sent.strip_suffix("$1"), sent.strip_suffix("${destination_number}"))
            {
                (Some(prepend), _) => (prepend, one.captured_from?),
                (_, Some(prepend)) => (prepend, 0),
                _ => (*sent, one.length?),
            };
            let (pattern, trunks) = (one.pattern.clone(), trunks.clone());
            (!prepend.contains('$')).then(|| DialRule {
                item: row.item,
                pattern,
                strip,
                prepend: prepend.into(),
                trunks,
                emergency,
                only: only.clone(),
                bars: false,
            })
        };
        let Some(rules) = patterns.iter().map(rule).collect::<Option<Vec<DialRule>>>() else { return false };
        self.pbx.dial_rules.extend(rules);
        self.report.describe(row.item, "outbound route", "");
        for (applies, how) in [
            (
                !further.is_empty(),
                "Its rule is for all. Only the `allow` of those with its toll class opens its numbers.",
            ),
            (has_pin, "It asks for no PIN, so no `allow` opens its numbers."),
            (actions.iter().any(|(application, _)| *application == "limit"), "It has no limit on calls."),
            (bridges.iter().any(|(_, other)| other != sent), "All its gateways get the first one's digits."),
            (patterns.iter().any(|one| one.is_wider), "It also takes longer numbers."),
        ] {
            applies.then(|| self.report.approximate(row.item, how));
        }
        true
    }
}
