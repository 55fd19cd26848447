//! Writes ring groups, queues, conferences and night modes, and the call flows and numbers of all routes.

use serde_json::{Value, json};

use super::draft::List;
use super::flows::Flow;
use super::numbers::{Place, labels};
use super::{Writer, line, set};
use crate::model::{Action, Conference, Group, Member, Queue, Route, Strategy, Target};
use crate::report::Item;

const WAIT_MAX: u32 = 36_000;

impl Writer<'_> {
    /// Routes refer to each other in circles, so each gets its place before any destination is resolved.
    pub(super) fn write_routes(&mut self) {
        let mut placed = Vec::new();
        for route in &self.pbx.routes {
            if self.routes.contains_key(route.id.as_str()) {
                self.report.reject(route.item, "Another object has the same identifier.");
                continue;
            }
            let name = self.names.new_name(List::Flows, &route.id, &route.id);
            let Some(place) = self.place_route(route, &name) else { continue };
            for number in &route.numbers {
                self.numbers.entry(number.clone()).or_insert_with(|| place.clone());
            }
            self.routes.insert(&route.id, place.clone());
            placed.push((route, name, place));
        }
        placed.iter().for_each(|(route, name, place)| self.link_route(route, name, place));
        for (route, _, place) in &placed {
            let numbers = route.numbers.iter().filter(|number| !number.is_empty());
            numbers.for_each(|number| self.write_number(route.item, number, place));
        }
    }

    /// Creates the route's resource, and returns where calls enter it.
    fn place_route(&mut self, route: &Route, name: &str) -> Option<Place> {
        let (item, key) = (route.item, json!({"name": name}));
        let (list, kind, mut fields, needs_flow) = match &route.action {
            Action::Group(group) => (List::RingGroups, "ring_group", json!({}), !group.greeting.is_empty()),
            Action::Queue(queue) => {
                let is_plain =
                    queue.greeting.is_empty() && queue.exits.is_empty() && queue.overflow == Target::None;
                (List::Queues, "queue", self.queue_fields(item, queue), !is_plain)
            }
            Action::Conference(room) => (List::Rooms, "room", self.room_fields(item, room), false),
            Action::NightMode(mode) => {
                (List::NightModes, "", json!({"code": mode.code, "active": mode.active}), true)
            }
            Action::Menu(_) | Action::Hours(_) | Action::Play { .. } => {
                return Some(Place::Own("flow", name.to_owned()));
            }
        };
        set(&mut fields, "display_name", json!(self.label(item, &route.name, 128)));
        let kind = if needs_flow { "flow" } else { kind };
        self.create(item, list, key, fields).then(|| Place::Own(kind, name.to_owned()))
    }

    fn link_route(&mut self, route: &Route, name: &str, place: &Place) {
        let (item, mut flow) = (route.item, Flow::new(name));
        let start = match &route.action {
            Action::Conference(_) => return,
            Action::Group(group) => {
                let overflow = self.resolve(item, &group.overflow);
                self.fill_group(item, name, group, &overflow);
                let ring = flow.step_for(&Place::Own("ring_group", name.to_owned()));
                flow.greet(self.file_name(item, "prompt", &group.greeting), ring)
            }
            Action::Queue(queue) => {
                let overflow = self.resolve(item, &queue.overflow);
                let mut then = vec![("timeout".to_owned(), overflow.clone())];
                // A full queue that leads back to itself would spin.
                then.extend((overflow != *place).then(|| ("full".to_owned(), overflow)));
                then.extend(queue.exits.iter().map(|(key, to)| (key.clone(), self.resolve(item, to))));
                let greeting = self.file_name(item, "prompt", &queue.greeting);
                let step = if greeting.is_some() { "wait" } else { "start" };
                flow.add(step, json!({"queue": name}), &then);
                flow.greet(greeting, step.to_owned())
            }
            Action::NightMode(mode) => {
                let then = [("active", &mode.night), ("inactive", &mode.day)];
                let then = then.map(|(outcome, to)| (outcome.to_owned(), self.resolve(item, to)));
                flow.add("start", json!({"night_mode": {"name": name}}), &then);
                "start".to_owned()
            }
            Action::Menu(menu) => self.build_menu(item, menu, &mut flow),
            Action::Hours(hours) => self.build_hours(item, hours, &mut flow),
            Action::Play { prompt, then } => {
                let next = flow.step_for(&self.resolve(item, then));
                flow.greet(self.file_name(item, "prompt", prompt), next)
            }
        };
        if matches!(place, Place::Own("flow", _)) {
            if self.put_flow(item, flow, &start, &route.name) {
                self.take(item, format!("call flow {name}"));
            } else if matches!(route.action, Action::Menu(_) | Action::Hours(_) | Action::Play { .. }) {
                self.report.reject(
                    item,
                    format!("Tandem refuses its steps, so the call flow {name} only hangs up."),
                );
            }
        }
    }

    /// Gives an existing ring group its members and settings.
    pub(super) fn fill_group(&mut self, item: Item, name: &str, group: &Group, overflow: &Place) {
        let strategy = match group.strategy {
            Strategy::AtOnce => "at_once",
            Strategy::InTurn => "in_turn",
            Strategy::Rotating => "rotating",
            Strategy::LongestIdle => {
                self.note(item, "It rotates, instead of ringing the member who has been idle longest.");
                "rotating"
            }
        };
        let (is_at_once, mut members) = (group.strategy == Strategy::AtOnce, Vec::<Value>::new());
        let mut ends = Vec::new();
        for member in &group.members {
            let Some(to) = self.member(item, member) else { continue };
            if members.iter().any(|known| known.get("to") == Some(&json!(to))) {
                self.note(item, format!("The member {to} is listed twice, and rings once."));
                continue;
            }
            let mut fields = json!({"to": to, "confirm": member.confirm});
            if is_at_once && member.delay > 0 {
                set(&mut fields, "delay", self.seconds(item, "delay", Some(member.delay), 1..=600));
            } else if !is_at_once && member.ring.is_some() {
                set(&mut fields, "ring", self.seconds(item, "ring time", member.ring, 1..=600));
            }
            ends.push((member.delay, member.ring.map(|ring| member.delay.saturating_add(ring))));
            members.push(fields);
        }
        // With `at_once`, all members stop together, and the ring time counts from the last one's start.
        let last = ends.iter().map(|(delay, _)| *delay).max().unwrap_or_default();
        let end_of = |(_, end): &(u32, Option<u32>)| end.or(group.ring.map(|ring| last.saturating_add(ring)));
        let end = ends.iter().filter_map(end_of).max().filter(|_| is_at_once);
        if ends.iter().filter_map(end_of).any(|own| end.is_some_and(|end| own < end)) {
            self.note(item, "All members ring until the longest ring time has ended.");
        }
        let ring = end.map(|end| end.saturating_sub(last)).or(group.ring);
        let mut fields = labels(&group.name_prefix, &group.alert_info);
        let overflow = match overflow {
            Place::End => Value::Null,
            Place::Outside(number) if number.starts_with('+') => json!({"number": number}),
            place => self.route_to(item, place),
        };
        for (field, value) in [
            ("strategy", json!(strategy)),
            ("members", json!(members)),
            ("ring", self.seconds(item, "ring time", ring, 1..=600)),
            ("timeout", self.seconds(item, "timeout", group.timeout, 1..=3_600)),
            ("overflow", overflow),
            ("ignore_forwarding", json!(group.ignore_forwarding)),
            ("music", json!(self.music(item, &group.music))),
        ] {
            set(&mut fields, field, value);
        }
        self.update(item, List::RingGroups, json!({"name": name}), fields);
    }

    fn member(&self, item: Item, member: &Member) -> Option<String> {
        match self.dialled(&member.number) {
            Some(Place::Own("extension", number)) => Some(number),
            Some(Place::Outside(number)) if number.starts_with('+') => Some(number),
            _ => {
                let number = line(&member.number, 40);
                self.note(
                    item,
                    format!("The member `{number}` is no extension or PSTN number, and is left out."),
                );
                None
            }
        }
    }

    pub(super) fn extension(&self, item: Item, role: &str, number: &str) -> Option<String> {
        let Some(Place::Own("extension", number)) = self.numbers.get(number) else {
            self.note(
                item,
                format!("The {role} `{}` is not an extension, and is left out.", line(number, 40)),
            );
            return None;
        };
        Some(number.clone())
    }

    fn queue_fields(&self, item: Item, queue: &Queue) -> Value {
        let mut agents: Vec<(String, u32)> = queue
            .agents
            .iter()
            .filter_map(|(number, tier)| Some((self.extension(item, "agent", number)?, *tier)))
            .collect();
        agents.sort_by_key(|(_, tier)| *tier);
        let (mut tier, mut former, mut listed) = (0, None, Vec::new());
        for (number, own) in agents {
            tier += u32::from(
                former.replace(own).is_some_and(|former| former != own || queue.strategy == Strategy::InTurn),
            );
            listed.push(json!({"extension": number, "tier": tier}));
        }
        let strategy = match queue.strategy {
            Strategy::AtOnce => "ring_all",
            Strategy::Rotating => "round_robin",
            Strategy::InTurn | Strategy::LongestIdle => "longest_idle",
        };
        let mut fields = labels(&queue.name_prefix, &queue.alert_info);
        for (field, value) in [
            ("strategy", json!(strategy)),
            ("agents", json!(listed)),
            ("ring", self.seconds(item, "ring time", queue.ring, 1..=600)),
            ("wrap_up", self.seconds(item, "wrap-up time", queue.wrap_up.or(Some(0)), 0..=3_600)),
            (
                "longest_wait",
                self.seconds(item, "longest wait", queue.longest_wait.or(Some(WAIT_MAX)), 1..=WAIT_MAX),
            ),
            ("announce", self.seconds(item, "announcement interval", queue.announce, 10..=3_600)),
            ("places", json!(queue.places.filter(|places| *places > 0))),
            ("music", json!(self.music(item, &queue.music))),
            ("record", json!(queue.record)),
        ] {
            set(&mut fields, field, value);
        }
        fields
    }

    fn room_fields(&self, item: Item, room: &Conference) -> Value {
        let pages: Vec<String> =
            room.pages.iter().filter_map(|one| self.extension(item, "member", one)).collect();
        let (mut pin, most) = (room.pin.clone(), room.most.filter(|most| *most > 0).unwrap_or(500));
        // A conference that loses its PIN must not become open to all.
        if !pin.is_empty() && !(4..=12).contains(&pin.len()) {
            pin = format!("{pin:0>4.12}");
            self.note(item, "Its PIN has leading zeros up to 4 digits, or is cut to 12.");
        }
        json!({
            "pin": pin,
            "moderator_pin": room.moderator_pin,
            "members": self.fit(item, "number of participants", most, 2..=500),
            "names": room.announce_names,
            "record": room.record,
            "calls": pages,
            "pages": !room.pages.is_empty(),
        })
    }
}
