//! Reads recordings, music, IVRs, ring groups, queues, call flows (night modes), conferences and fax servers.

use super::Domain;
use super::database::{is_off, whole};
use super::extensions::addresses;
use crate::model::*;
use crate::report::Item;
use crate::table::Row;

/// The applications that set a call up, and lead nowhere by themselves.
const PREPARATIONS: [&str; 9] =
    ["", "set", "export", "unset", "answer", "pre_answer", "ring_ready", "sleep", "log"];

/// FusionPBX puts a `#` between a prefix and the caller's name.
pub(super) fn prefix(row: &Row, column: &str) -> String {
    Some(row.text(column)).filter(|prefix| !prefix.is_empty()).map(|prefix| prefix + "#").unwrap_or_default()
}

fn seconds(row: &Row, column: &str) -> Option<u32> {
    whole(row, column).filter(|seconds| *seconds > 0)
}

/// The user or the number of a dial string such as `{timeout=15}user/101@example.com`.
fn dialled(text: &str) -> Option<&str> {
    let text = text.rsplit(['}', ']']).next()?;
    let number = text.strip_prefix("user/").or_else(|| text.strip_prefix("loopback/"));
    let number = number.or_else(|| Some(text.strip_prefix("sofia/gateway/")?.split_once('/')?.1))?;
    number.split(['@', '/']).next().filter(|_| !text.contains([',', '|', '$']))
}

impl<'a> Domain<'a> {
    pub(super) fn read_audio(&mut self) {
        for row in self.rows("recordings") {
            let name = row.text("recording_filename");
            let file = self.database.audio(&format!("{}/{name}", self.pbx.domain));
            let audio =
                if row.get("recording_base64").is_empty() { file } else { row.text("recording_base64") };
            self.pbx.prompts.push(Audio { item: row.item, name, audio });
        }
        self.add_music(self.uuid, |_| true);
    }

    /// A class has a row for each sampling rate.
    fn add_music(&mut self, owner: &str, is_wanted: impl Fn(&str) -> bool) {
        let mut rows = self.database.sorted("music_on_hold", owner, &["music_on_hold_rate"]);
        rows.retain(|row| is_wanted(row.get("music_on_hold_name")));
        let files = |row: &Row| {
            self.database.audio_in(row.get("music_on_hold_path").rsplit("music/").next().unwrap_or_default())
        };
        rows.sort_by_key(|row| files(row).is_empty());
        for row in rows {
            let files = files(row);
            if files.len() > 1 {
                self.report
                    .approximate(row.item, format!("Only the first of its {} files plays.", files.len()));
            }
            let audio = files.first().map(|path| (*path).clone()).unwrap_or_default();
            self.pbx.music.push(Audio { item: row.item, name: row.text("music_on_hold_name"), audio });
        }
    }

    /// The name of the prompt that a setting plays.
    fn prompt(&mut self, written: &str) -> String {
        let name = written.trim().rsplit('/').next().unwrap_or_default().to_owned();
        let audio = self.database.audio(&format!("{}/{name}", self.pbx.domain));
        // FusionPBX lists a file in its folder only after somebody has opened the page of recordings.
        if !audio.is_empty() && self.pbx.prompts.iter().all(|known| known.name != name) {
            let item = self.report.add("recording", audio.clone());
            self.report.belongs_to(item, self.pbx.item);
            self.pbx.prompts.push(Audio { item, name: name.clone(), audio });
        }
        name
    }

    /// The class of music that a setting plays. Empty for a ringback tone.
    fn music(&mut self, item: Item, written: &str) -> String {
        let Some(stream) =
            written.strip_prefix("local_stream://").or((written == "${hold_music}").then_some("default"))
        else {
            if !written.is_empty()
                && !["${", "%(", "tone_stream"].iter().any(|tone| written.starts_with(tone))
            {
                self.report.approximate(item, "Its recording or stream for waiting callers is not taken.");
            }
            return String::new();
        };
        let name = stream.rsplit('/').next().unwrap_or_default();
        if name != "default" && self.pbx.music.iter().all(|known| known.name != name) {
            self.add_music("", |shared| shared == name);
        }
        name.to_owned()
    }

    /// Where FreeSWITCH's applications take a call, each given with its data.
    pub(super) fn target(&mut self, item: Item, actions: &[(&str, &str)]) -> Target {
        let mut prompts = Vec::new();
        let mut target = Target::None;
        for (application, data) in actions.iter().map(|(application, data)| (application.trim(), data.trim()))
        {
            let first = data.split(' ').next().unwrap_or_default();
            target = match (application, data.strip_prefix("streamfile.lua ")) {
                _ if PREPARATIONS.contains(&application) => continue,
                ("playback", _) | ("lua", Some(_)) => {
                    prompts.push(self.prompt(data.trim_start_matches("streamfile.lua ")));
                    continue;
                }
                ("hangup", _) => Target::None,
                ("transfer", _) => Target::Number(self.number(first)),
                ("voicemail", _) if first != "check" => {
                    Target::Mailbox(self.number(data.rsplit(' ').next().unwrap_or_default()))
                }
                ("bridge", _) if dialled(data).is_some() => {
                    Target::Number(self.number(dialled(data).unwrap_or_default()))
                }
                // Other data can hold a password.
                ("lua", _) => Target::Unknown(format!("lua {first}")),
                _ => Target::Unknown(application.to_owned()),
            };
            break;
        }
        for prompt in prompts.into_iter().rev() {
            let hash = crate::writer::hash(format!("{target:?}"));
            let id = format!(
                "play-{}-{}",
                prompt.split('.').next().unwrap_or_default(),
                hash.get(..6).unwrap_or_default()
            );
            if self.pbx.routes.iter().all(|known| known.id != id) {
                let own = self.report.add("announcement", prompt.clone());
                self.report.part_of(own, item);
                let (name, action) = (prompt.clone(), Action::Play { prompt, then: target });
                self.pbx.routes.push(Route { item: own, id: id.clone(), name, numbers: Vec::new(), action });
            }
            target = Target::Route(id);
        }
        target
    }

    /// The destination in the columns `…_app` and `…_data`.
    pub(super) fn target_in(&mut self, row: &Row, stem: &str) -> Target {
        self.target(row.item, &[(row.get(&format!("{stem}_app")), row.get(&format!("{stem}_data")))])
    }

    /// Adds a route whose identifier is its kind and its number. People know it by that, and it outlives a renaming.
    pub(super) fn add_route(&mut self, row: &Row, kind: &str, [number, name]: [&str; 2], action: Action) {
        let (number, name) = (row.text(number), row.text(name));
        let id = format!("{kind}-{}", if number.is_empty() { &name } else { &number });
        self.pbx.routes.push(Route { item: row.item, id, name, numbers: vec![number], action });
    }

    pub(super) fn read_routes(&mut self) {
        for row in self.enabled("ivr_menus", "ivr_menu_enabled") {
            let menu = Action::Menu(self.menu(row));
            self.add_route(row, "ivr", ["ivr_menu_extension", "ivr_menu_name"], menu);
        }
        for row in self.enabled("ring_groups", "ring_group_enabled") {
            self.read_group(row);
        }
        for row in self.enabled("call_center_queues", "") {
            let queue = Action::Queue(self.queue(row));
            self.add_route(row, "queue", ["queue_extension", "queue_name"], queue);
        }
        self.rows("call_center_agents")
            .iter()
            .for_each(|row| self.report.unless_taken(row.item, "It is in no queue."));
        for row in self.enabled("call_flows", "call_flow_enabled") {
            row.report_unused(
                self.report,
                &["call_flow_pin_number", "call_flow_sound", "call_flow_alternate_sound"],
            );
            let (day, night) = (self.target_in(row, "call_flow"), self.target_in(row, "call_flow_alternate"));
            let mode = NightMode {
                code: row.text("call_flow_feature_code"),
                active: is_off(row, "call_flow_status"),
                day,
                night,
            };
            self.add_route(row, "night", ["call_flow_extension", "call_flow_name"], Action::NightMode(mode));
        }
        self.read_conferences();
        for row in self.enabled("fax", "") {
            row.report_unused(self.report, &["fax_forward_number", "fax_email_connection_host"]);
            let (number, emails) = (row.text("fax_extension"), addresses(row.get("fax_email")));
            self.add_route(
                row,
                "fax",
                ["fax_extension", "fax_name"],
                Action::Play { prompt: String::new(), then: Target::Fax(number.clone()) },
            );
            if self.pbx.mailboxes.iter().all(|known| known.number != number) {
                self.pbx.mailboxes.push(Mailbox {
                    item: row.item,
                    number,
                    name: row.text("fax_name"),
                    emails,
                    ..Mailbox::default()
                });
            }
        }
    }

    fn menu(&mut self, row: &'a Row) -> Menu {
        let unused =
            ["ivr_menu_greet_short", "ivr_menu_exit_sound", "ivr_menu_pin_number", "ivr_menu_cid_prefix"];
        row.report_unused(self.report, &unused);
        let (exit, mut choices) = (self.target_in(row, "ivr_menu_exit"), Vec::new());
        let mut direct_dial = row.is_on("ivr_menu_direct_dial");
        for option in self.parts("ivr_menu_options", row, "ivr_menu_uuid", &["ivr_menu_option_order"]) {
            let (digits, data) =
                (option.text("ivr_menu_option_digits"), option.get("ivr_menu_option_param").trim());
            if digits.is_empty() || !digits.bytes().all(|key| b"0123456789*#".contains(&key)) {
                direct_dial |= data.contains("$1");
                match data.contains("$1") {
                    true => self.report.approximate(option.item, "Callers can dial any extension instead."),
                    false => self.report.reject(option.item, "Its digits are a pattern."),
                }
                continue;
            }
            let named = |key: &str| {
                let menu = self.rows("ivr_menus").iter().find(|one| {
                    !key.is_empty() && [one.get("ivr_menu_uuid"), one.get("ivr_menu_name")].contains(&key)
                });
                menu.map_or_else(
                    || Target::Unknown(option.text("ivr_menu_option_action")),
                    |menu| Target::Number(menu.text("ivr_menu_extension")),
                )
            };
            let target = match (option.get("ivr_menu_option_action"), data.split_once(' ')) {
                ("menu-top", _) => named(row.get("ivr_menu_uuid")),
                ("menu-sub", _) => named(data),
                ("menu-back", _) => named(row.get("ivr_menu_parent_uuid")),
                ("menu-exit", _) => exit.clone(),
                ("menu-play-sound", _) => self
                    .target(option.item, &[("playback", data), ("transfer", row.get("ivr_menu_extension"))]),
                (_, None) if data.bytes().any(|key| key.is_ascii_digit()) => {
                    Target::Number(self.number(data))
                }
                (_, action) => self.target(option.item, &[action.unwrap_or((data, ""))]),
            };
            if matches!(target, Target::Unknown(_)) {
                self.report.reject(option.item, "Its action has no equivalent.");
            }
            choices.push((digits, target));
        }
        Menu {
            prompt: self.prompt(row.get("ivr_menu_greet_long")),
            choices,
            timeout: seconds(row, "ivr_menu_timeout").map(|milliseconds| milliseconds.div_ceil(1_000)),
            tries: seconds(row, "ivr_menu_max_timeouts").max(seconds(row, "ivr_menu_max_failures")),
            direct_dial,
            on_timeout: exit.clone(),
            on_invalid: exit,
        }
    }

    fn read_group(&mut self, row: &Row) {
        let unused = [
            "ring_group_caller_id_name",
            "ring_group_caller_id_number",
            "ring_group_cid_number_prefix",
            "ring_group_missed_call_app",
            "ring_group_call_screen_enabled",
            "ring_group_exit_key",
            "ring_group_wait_announcement",
        ];
        row.report_unused(self.report, &unused);
        let strategy = match row.get("ring_group_strategy") {
            "sequence" | "rollover" => Strategy::InTurn,
            "random" => {
                self.report.approximate(row.item, "It rotates, instead of ringing in random order.");
                Strategy::Rotating
            }
            _ => Strategy::AtOnce,
        };
        // In a sequence, the delay is the position.
        let members = self.parts(
            "ring_group_destinations",
            row,
            "ring_group_uuid",
            &["destination_delay", "destination_number"],
        );
        let member = |row: &Row| Member {
            number: self.number(row.get("destination_number")),
            delay: whole(row, "destination_delay").unwrap_or_default(),
            ring: seconds(row, "destination_timeout"),
            confirm: row.is_on("destination_prompt"),
        };
        let members = members.into_iter().map(member).collect();
        let group = Group {
            strategy,
            members,
            ring: None,
            timeout: seconds(row, "ring_group_call_timeout").filter(|_| strategy == Strategy::AtOnce),
            overflow: self.target_in(row, "ring_group_timeout"),
            // Versions without these switches always follow forwards.
            ignore_forwarding: ["ring_group_call_forward_enabled", "ring_group_follow_me_enabled"]
                .iter()
                .all(|column| row.columns().has(column) && !row.is_on(column)),
            greeting: self.prompt(row.get("ring_group_greeting")),
            music: self.music(row.item, row.get("ring_group_ringback")),
            name_prefix: prefix(row, "ring_group_cid_name_prefix"),
            alert_info: row.text("ring_group_distinctive_ring"),
        };
        let (columns, forward) =
            (["ring_group_extension", "ring_group_name"], row.get("ring_group_forward_destination"));
        self.add_route(row, "group", columns, Action::Group(group));
        if row.is_on("ring_group_forward_enabled") && !forward.is_empty() {
            self.pbx.routes.last_mut().into_iter().for_each(|group| group.numbers.clear());
            let how = "It is forwarded, so its number leads to a call flow, and not to the group.";
            self.report.approximate(row.item, how);
            self.add_route(
                row,
                "forward",
                columns,
                Action::Play { prompt: String::new(), then: Target::Number(self.number(forward)) },
            );
        }
    }

    fn queue(&mut self, row: &Row) -> Queue {
        row.report_unused(
            self.report,
            &[
                "queue_announce_sound",
                "queue_email_address",
                "queue_max_wait_time_with_no_agent",
                "queue_tier_rules_apply",
            ],
        );
        let strategy = match row.get("queue_strategy") {
            "ring-all" => Strategy::AtOnce,
            "round-robin" | "sequentially-by-next-agent-order" => Strategy::Rotating,
            "top-down" | "sequentially-by-agent-order" => Strategy::InTurn,
            "" | "longest-idle-agent" => Strategy::LongestIdle,
            _ => {
                self.report.approximate(
                    row.item,
                    "It rings the agent who has been idle longest, in place of its own strategy.",
                );
                Strategy::LongestIdle
            }
        };
        let mut queue = Queue { strategy, ..Queue::default() };
        for tier in self.database.sorted("call_center_tiers", self.uuid, &["tier_level", "tier_position"]) {
            // Up to 4.2, a tier has only the names.
            let refers_to = |other: &Row, uuid: &str, name: &str| match tier.get(uuid) {
                "" => tier.get(name).split('@').next() == Some(other.get(name)),
                own => own == other.get(uuid),
            };
            if !refers_to(row, "call_center_queue_uuid", "queue_name") {
                continue;
            }
            let agent = self
                .rows("call_center_agents")
                .iter()
                .find(|agent| refers_to(agent, "call_center_agent_uuid", "agent_name"));
            let number =
                agent.and_then(|agent| dialled(agent.get("agent_contact"))).map(|number| self.number(number));
            let Some((agent, number)) = agent.zip(number.filter(|number| {
                self.pbx.extensions.iter().any(|one| one.number == *number || one.aliases.contains(number))
            })) else {
                [tier]
                    .into_iter()
                    .chain(agent)
                    .for_each(|row| self.report.reject(row.item, "Only an extension can be an agent."));
                self.report.approximate(row.item, "An agent who is not an extension is left out.");
                continue;
            };
            [tier, agent].into_iter().for_each(|part| self.report.part_of(part.item, row.item));
            if agent.get("agent_status").starts_with(['L', 'O']) {
                self.report
                    .approximate(agent.item, "The agent is logged out or on a break, which is not taken.");
            }
            queue.agents.push((number, whole(tier, "tier_level").unwrap_or_default()));
            queue.ring = queue.ring.max(seconds(agent, "agent_call_timeout"));
            queue.wrap_up = queue.wrap_up.max(seconds(agent, "agent_wrap_up_time"));
        }
        let overflow =
            self.target(row.item, &[row.get("queue_timeout_action").split_once(':').unwrap_or_default()]);
        let keys = row.get("queue_cc_exit_keys").chars().filter(|key| "0123456789*#".contains(*key));
        Queue {
            longest_wait: seconds(row, "queue_max_wait_time"),
            announce: seconds(row, "queue_announce_frequency")
                .filter(|_| row.is_on("queue_announce_position")),
            record: !["", "false", "f"].contains(&row.get("queue_record_template")),
            greeting: self.prompt(row.get("queue_greeting")),
            music: self.music(row.item, row.get("queue_moh_sound")),
            name_prefix: prefix(row, "queue_cid_prefix"),
            exits: keys.map(|key| (key.to_string(), overflow.clone())).collect(),
            overflow,
            ..queue
        }
    }

    fn read_conferences(&mut self) {
        for row in self.enabled("conferences", "conference_enabled") {
            row.report_unused(self.report, &["conference_flags", "conference_email_address"]);
            let room = Conference { pin: row.text("conference_pin_number"), ..Conference::default() };
            self.add_route(
                row,
                "room",
                ["conference_extension", "conference_name"],
                Action::Conference(room),
            );
        }
        let (rooms, uuid) = (self.enabled("conference_rooms", "enabled"), "conference_center_uuid");
        let id = |room: &Row| {
            format!("room-{}", room.get("conference_room_uuid").split('-').next().unwrap_or_default())
        };
        for row in &rooms {
            row.report_unused(self.report, &["wait_mod", "moderator_endconf", "mute", "start_datetime"]);
            let room = Conference {
                pin: row.text("participant_pin"),
                moderator_pin: row.text("moderator_pin"),
                most: seconds(row, "max_members"),
                announce_names: row.is_on("announce_name") || row.is_on("announce"),
                record: row.is_on("record"),
                pages: Vec::new(),
            };
            let (name, action) = (row.text("conference_room_name"), Action::Conference(room));
            self.pbx.routes.push(Route { item: row.item, id: id(row), name, numbers: Vec::new(), action });
        }
        for row in self.enabled("conference_centers", "conference_center_enabled") {
            match rooms.iter().filter(|room| room.get(uuid) == row.get(uuid)).collect::<Vec<_>>().as_slice() {
                [only] => {
                    let action = Action::Play {
                        prompt: self.prompt(row.get("conference_center_greeting")),
                        then: Target::Route(id(only)),
                    };
                    self.add_route(
                        row,
                        "centre",
                        ["conference_center_extension", "conference_center_name"],
                        action,
                    );
                }
                several => {
                    self.report.reject(row.item, "Tandem does not select a room by its PIN.");
                    several.iter().for_each(|room| {
                        self.report.approximate(room.item, "It has no number. Give it one.")
                    });
                }
            }
        }
    }
}
