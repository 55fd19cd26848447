//! Reads extensions with their forwards and follow-me, mailboxes, and blocked callers.

use std::collections::{BTreeMap, BTreeSet};

use super::Domain;
use super::database::{is_off, whole};
use crate::model::{Audio, Blocked, Extension, Group, Login, Mailbox, Member, Message, Target};
use crate::table::Row;

const UNUSED: [&str; 11] = [
    "cidr",
    "auth_acl",
    "emergency_caller_id_number",
    "call_screen_enabled",
    "missed_call_app",
    "max_registrations",
    "hold_music",
    "absolute_codec_string",
    "sip_bypass_media",
    "nibble_account",
    "extension_language",
];

/// The column `extension` is the SIP user name. If it is no number, `number_alias` is.
fn number_of(row: &Row) -> &str {
    let (name, alias) = (row.get("extension").trim(), row.get("number_alias").trim());
    if alias.is_empty() || name.bytes().all(|byte| byte.is_ascii_digit()) { name } else { alias }
}

pub(super) fn addresses(list: &str) -> Vec<String> {
    list.split([',', ';', ' ']).filter(|address| !address.is_empty()).map(str::to_owned).collect()
}

impl Domain<'_> {
    pub(super) fn read_extensions(&mut self) {
        let rows = self.enabled("extensions", "enabled");
        self.numbers = rows.iter().map(|row| (row.get("extension").trim(), number_of(row))).collect();
        self.pbx.extensions = rows.into_iter().map(|row| self.extension(row)).collect();
    }

    /// The extensions that meet all conditions of an outbound route. Only words of `toll_allow` can be met.
    pub(super) fn users_of(&self, conditions: &[(&str, &str)]) -> BTreeSet<String> {
        let meets = |row: &Row, (field, expression): &(&str, &str)| {
            let word = expression.trim_start_matches(".*").trim_end_matches(".*");
            let is_word =
                !word.is_empty() && word.chars().all(|one| one.is_alphanumeric() || "-_".contains(one));
            *field == "${toll_allow}" && is_word && row.get("toll_allow").contains(word)
        };
        let rows = self.rows("extensions").iter().filter(|row| conditions.iter().all(|one| meets(row, one)));
        rows.map(|row| number_of(row).to_owned()).collect()
    }

    /// Bars the PSTN calls of the extensions whose limits are in dialplans that are not read.
    pub(super) fn bar_unknown_permissions(&mut self) {
        let rows: BTreeMap<_, &Row> = self.rows("extensions").iter().map(|row| (row.item, row)).collect();
        for extension in &mut self.pbx.extensions {
            let Some(row) = rows.get(&extension.item) else { continue };
            let context = row.get("user_context");
            let setting = if !["", "default", "${domain_name}", &self.pbx.domain].contains(&context) {
                "user_context"
            } else if self.pbx.dial_rules.is_empty() && !row.get("toll_allow").is_empty() {
                "toll_allow"
            } else {
                continue;
            };
            extension.no_pstn = true;
            let how =
                format!("The routes for its {setting} are not taken, so its `allow` bars all PSTN calls.");
            self.report.approximate(row.item, how);
        }
    }

    fn extension(&self, row: &Row) -> Extension {
        let forward = |kind: &str| match row.text(&format!("forward_{kind}_destination")) {
            to if to.is_empty() || !row.is_on(&format!("forward_{kind}_enabled")) => Target::None,
            to => Target::Number(self.number(&to)),
        };
        let (number, group, record) = (number_of(row), row.get("call_group"), row.get("user_record"));
        row.report_unused(self.report, &UNUSED);
        if group.contains(',') {
            self.report.approximate(row.item, "It is only in the first of its pickup groups.");
        }
        let records_some = ["local", "inbound", "outbound"].contains(&record);
        if records_some {
            self.report.approximate(
                row.item,
                format!("All its calls are recorded, and not only the {record} ones."),
            );
        }
        let listed = format!("{} {}", row.get("directory_first_name"), row.get("directory_last_name"));
        let name = Some(row.text("effective_caller_id_name")).filter(|name| !name.is_empty());
        Extension {
            item: row.item,
            number: number.to_owned(),
            aliases: Vec::from_iter(
                Some(row.text("number_alias")).filter(|alias| !alias.is_empty() && alias != number),
            ),
            name: name.unwrap_or_else(|| listed.trim().to_owned()),
            logins: vec![Login {
                username: row.text("extension"),
                password: row.get("password").into(),
                ..Login::default()
            }],
            caller_id: row.text("outbound_caller_id_number"),
            pickup_group: group.split(',').next().unwrap_or_default().to_owned(),
            do_not_disturb: row.is_on("do_not_disturb"),
            no_call_waiting: whole(row, "limit_max") == Some(1),
            record: records_some || record == "all",
            unlisted: is_off(row, "directory_visible"),
            forward_always: forward("all"),
            forward_busy: forward("busy"),
            forward_no_answer: forward("no_answer"),
            forward_unreachable: forward("user_not_registered"),
            ring: whole(row, "call_timeout").filter(|seconds| *seconds > 0),
            follow_me: self.follow_me(row),
            ..Extension::default()
        }
    }

    fn follow_me(&self, extension: &Row) -> Option<Group> {
        let own = self.parts("follow_me", extension, "follow_me_uuid", &[]);
        let numbers = self.parts("follow_me_destinations", extension, "follow_me_uuid", &["follow_me_order"]);
        // Since 4.5 the extension has the switch too, and that one decides.
        let switch = if extension.get("follow_me_enabled").is_empty() {
            own.first().copied()
        } else {
            Some(extension)
        };
        if numbers.is_empty() || !switch.is_some_and(|row| row.is_on("follow_me_enabled")) {
            own.iter()
                .chain(&numbers)
                .for_each(|row| self.report.reject(row.item, "Follow-me is switched off."));
            return None;
        }
        let member = |row: &&Row| Member {
            number: self.number(row.get("follow_me_destination")),
            delay: whole(row, "follow_me_delay").unwrap_or_default(),
            ring: whole(row, "follow_me_timeout").filter(|seconds| *seconds > 0),
            confirm: row.is_on("follow_me_prompt"),
        };
        own.iter().for_each(|row| row.report_unused(self.report, &["cid_number_prefix"]));
        let name_prefix =
            own.first().map(|row| super::routes::prefix(row, "cid_name_prefix")).unwrap_or_default();
        Some(Group { members: numbers.iter().map(member).collect(), name_prefix, ..Group::default() })
    }

    pub(super) fn read_mailboxes(&mut self) {
        let (mut greetings, mut members) =
            (BTreeMap::<&str, Vec<&Row>>::new(), BTreeMap::<&str, Vec<String>>::new());
        self.rows("voicemail_greetings")
            .iter()
            .for_each(|row| greetings.entry(row.get("voicemail_id")).or_default().push(row));
        for row in self.rows("extensions") {
            let mailbox = row.get("mwi_account").split('@').next().filter(|number| !number.is_empty());
            mailbox
                .into_iter()
                .for_each(|mailbox| members.entry(mailbox).or_default().push(number_of(row).to_owned()));
        }
        for row in self.rows("voicemails") {
            let messages = self.parts("voicemail_messages", row, "voicemail_uuid", &["created_epoch"]);
            let options = self.parts("voicemail_options", row, "voicemail_uuid", &[]);
            let greetings = greetings.remove(row.get("voicemail_id")).unwrap_or_default();
            greetings.iter().for_each(|greeting| self.report.part_of(greeting.item, row.item));
            if !self.is_enabled(row, "voicemail_enabled") {
                continue;
            }
            row.report_unused(
                self.report,
                &["voicemail_sms_to", "voicemail_alternate_greet_id", "alternate_voicemail_enabled"],
            );
            let (emails, folder) = (
                addresses(row.get("voicemail_mail_to")),
                format!("{}/{}", self.pbx.domain, row.get("voicemail_id")),
            );
            if !emails.is_empty() && is_off(row, "voicemail_local_after_email") {
                self.report.approximate(row.item, "Messages stay in the mailbox after they are mailed.");
            }
            let mailbox = Mailbox {
                item: row.item,
                number: self.number(row.get("voicemail_id")),
                name: row.text("voicemail_description"),
                pin: row.text("voicemail_password"),
                emails,
                members: members.remove(row.get("voicemail_id")).unwrap_or_default(),
                reception: self.reception(&options),
                away: false,
                greetings: self.greetings(row, &greetings, &folder),
                messages: messages.into_iter().filter_map(|message| self.message(message, &folder)).collect(),
            };
            self.pbx.mailboxes.push(mailbox);
        }
    }

    fn reception(&self, options: &[&Row]) -> String {
        let mut reception = String::new();
        for option in options {
            match option.get("voicemail_option_param").split(' ').collect::<Vec<&str>>().as_slice() {
                ["transfer", number, ..] | [number] if option.get("voicemail_option_digits") == "0" => {
                    reception = self.number(number)
                }
                _ => self.report.reject(option.item, "During a greeting, only 0 can lead to a number."),
            }
        }
        reception
    }

    /// The audio in a column, or else in a file.
    fn audio(&self, row: &Row, column: &str, stem: &str) -> String {
        let files = ["wav", "mp3", "ogg"].map(|ending| self.database.audio(&format!("{stem}.{ending}")));
        [row.text(column)].into_iter().chain(files).find(|path| !path.is_empty()).unwrap_or_default()
    }

    fn greetings(&self, mailbox: &Row, rows: &[&Row], folder: &str) -> Vec<Audio> {
        let (chosen, mut all) = (whole(mailbox, "greeting_id").filter(|id| *id > 0), Vec::new());
        let (used, unused): (Vec<&Row>, Vec<&Row>) =
            rows.iter().partition(|row| chosen.is_some() && whole(row, "greeting_id") == chosen);
        unused.iter().for_each(|row| self.report.reject(row.item, "The mailbox does not play it."));
        if let Some(id) = chosen {
            let row = used.first().copied().unwrap_or(mailbox);
            let audio = self.audio(row, "greeting_base64", &format!("{folder}/greeting_{id}"));
            all.push(Audio { item: row.item, name: "standard".into(), audio });
        }
        let audio = self.audio(mailbox, "voicemail_name_base64", &format!("{folder}/recorded_name"));
        all.extend((!audio.is_empty()).then(|| Audio { item: mailbox.item, name: "name".into(), audio }));
        all
    }

    fn message(&self, row: &Row, folder: &str) -> Option<Message> {
        if row.get("message_status") == "deleted" {
            self.report.reject(row.item, "It is deleted.");
            return None;
        }
        row.report_unused(self.report, &["message_intro_base64"]);
        Some(Message {
            item: row.item,
            audio: self.audio(
                row,
                "message_base64",
                &format!("{folder}/msg_{}", row.get("voicemail_message_uuid")),
            ),
            time: whole(row, "created_epoch").map_or(0, i64::from),
            caller_number: row.text("caller_id_number"),
            caller_name: row.text("caller_id_name"),
            heard: row.get("message_status") == "saved",
        })
    }

    pub(super) fn read_blocklist(&mut self) {
        let numbers: BTreeMap<&str, &str> =
            self.rows("extensions").iter().map(|row| (row.get("extension_uuid"), number_of(row))).collect();
        for row in self.enabled("call_block", "call_block_enabled") {
            let (country, number) = (row.text("call_block_country_code"), row.text("call_block_number"));
            let is_anonymous = [&number, row.get("call_block_name")]
                .iter()
                .any(|text| text.eq_ignore_ascii_case("anonymous"));
            if row.get("call_block_direction") == "outbound" || (number.is_empty() && !is_anonymous) {
                self.report
                    .reject(row.item, "Tandem blocks only inbound calls, and only by the caller's number.");
                continue;
            }
            if !["", "reject", "Reject", "busy", "Busy"]
                .contains(&row.first(&["call_block_app", "call_block_action"]))
            {
                self.report.approximate(row.item, "The call is rejected, and not sent elsewhere.");
            }
            let caller = match (is_anonymous, country.is_empty() || number.starts_with('+')) {
                (true, _) => "anonymous".to_owned(),
                (false, true) => number,
                (false, false) => format!("+{country}{number}{}", if number.len() < 7 { "*" } else { "" }),
            };
            let owner = row.get("extension_uuid");
            let extension =
                numbers.get(owner).filter(|_| !owner.is_empty()).copied().unwrap_or(owner).to_owned();
            self.pbx.blocklist.push(Blocked { item: row.item, caller, extension });
        }
    }
}
