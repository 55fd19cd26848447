//! The apply file of a scenario.

use serde_json::{Map, Value, json};

use super::*;
use crate::calls::devices::Network;

impl Setup {
    /// The whole configuration, as `tandem apply` and `POST /v1/config` take it.
    pub fn apply_file(&self, network: &Network) -> Value {
        json!({
            "rate_decks": [{"name": "retail", "currency": "GBP", "rates": [{"prefix": "+44", "per_minute": "0.06"}]}],
            "trunks": [self.trunk(network, 1, "+441"), self.trunk(network, 2, "+447")],
            "tenants": TENANTS.map(|tenant| {
                let mut entry = self.with_office(tenant, self.tenant(network, tenant));
                if self.has(&Setting::Defaults { tenant }) {
                    omit_defaults(&mut entry);
                }
                entry
            }),
        })
    }

    fn trunk(&self, network: &Network, carrier: u16, prefix: &str) -> Value {
        let [proxy, second] = network.carrier(carrier);
        let mut trunk = json!({
            "name": format!("carrier-{carrier}"),
            "proxy": format!("sip:{proxy}"),
            "from": [format!("{}/32", proxy.ip()), format!("{}/32", second.ip())],
            "prefixes": [prefix],
            "shows": if self.has(&Setting::ShowsCaller { carrier }) { "caller" } else { "own" },
        });
        for habit in self.habits(carrier).into_iter().filter(|_| network.has_variants) {
            let settings = match habit {
                Habit::OneSource => json!({"source": network.nodes.first().map(|node| node.ip())}),
                Habit::UserPhone => json!({"user_phone": true}),
                Habit::OwnDomain => json!({"from_domain": FROM_DOMAIN}),
                Habit::OwnIdentity => json!({"asserts": "own", "caller_in": "from"}),
                Habit::Gateway | Habit::RecordRoute | Habit::SessionTimer | Habit::Progress => continue,
            };
            if let (Some(trunk), Value::Object(settings)) = (trunk.as_object_mut(), settings) {
                trunk.extend(settings);
            }
        }
        trunk
    }

    fn tenant(&self, network: &Network, tenant: Tenant) -> Value {
        let each =
            |kind, entry: &dyn Fn(Number) -> Value| numbers(tenant, kind).map(entry).collect::<Vec<_>>();
        let blocked = Party::all().into_iter().filter(|of| self.has(&Setting::Blocked { of: *of }));
        let extension = |number| self.extension(network, number);
        let members: Vec<String> = numbers(tenant, Kind::Extension).map(|of| of.to_string()).collect();
        let mailbox = json!({"number": mailbox_of(tenant).to_string(), "members": members});
        let room = |of| json!({"name": name(of), "record": self.has(&Setting::Record { of })});
        json!({
            "name": tenant_name(tenant),
            "domain": domain_of(tenant),
            "currency": "GBP",
            // A ring group may not have the number 112 where that is an emergency number.
            "dial_rules": {"country": "44", "international": "00", "national": "0", "emergency": ["999"]},
            "limits": {"calls": self.limit(tenant)},
            "account": {"balance": "100.00", "rate_deck": "retail"},
            "recording": {},
            "blocklist": blocked.map(Party::number).collect::<Vec<_>>(),
            "extensions": ([each(Kind::Extension, &extension), each(Kind::Pbx, &extension)].concat()),
            "users": [{
                "email": format!("supervisor@{}", domain_of(tenant)),
                "name": "Supervisor",
                "role": "supervisor",
                "extension": supervisor_of(tenant).to_string(),
            }],
            "mailboxes": [mailbox],
            "queues": each(Kind::Queue, &|number| self.queue(number)),
            "rooms": each(Kind::Room, &room),
            "night_modes": [{"name": "on", "active": true}, {"name": "off"}],
            "holiday_lists": [{"name": "past", "days": [{"date": "1969-07-21"}]}],
            "ring_groups": Vec::from_iter(numbers(tenant, Kind::Group).filter_map(|n| self.ring_group(n))),
            "flows": ([
                each(Kind::Group, &|n| self.gated(n, self.group(n))),
                each(Kind::Menu, &|n| self.gated(n, self.menu(n))),
                other_flows(tenant),
            ].concat()),
            "numbers": numbers_of(tenant).chain([follow_me_of(tenant), fax_of(tenant)])
                .flat_map(|n| self.routes(n)).collect::<Vec<_>>(),
        })
    }

    fn extension(&self, network: &Network, of: Number) -> Value {
        let mut forward = Map::new();
        for when in Condition::KEYWORDS.iter().filter_map(|keyword| Condition::read(keyword)) {
            let to = self.forward(of, &when).map(|to| match to {
                Target::Voicemail(_) => "voicemail".to_owned(),
                to if self.has(&Setting::Spelling { of: Party::Phone(of) }) => to.national(),
                to => to.dialled(),
            });
            forward.extend(to.map(|to| (when.written(), to.into())));
        }
        let phone = Party::Phone(of);
        json!({
            "number": of.to_string(),
            "password": password_of(of),
            "group": "all",
            "mobile": Party::Mobile(of).number(),
            "ring_mobile": self.has(&Setting::RingMobile { of }).then_some(true),
            "forward": (!forward.is_empty()).then_some(forward),
            "do_not_disturb": self.has(&Setting::Dnd { of }),
            "one_call": self.has(&Setting::OneCall { of }),
            "srtp": self.has_srtp(phone),
            "record": if self.has(&Setting::Record { of }) { "always" } else { "on_demand" },
            "pbx": phone.is_pbx().then(|| json!({"address": network.address_of(phone).to_string()})),
        })
    }

    fn queue(&self, queue: Number) -> Value {
        let overflow = self.0.iter().find_map(|setting| match setting {
            Setting::QueueOverflow { queue: own, to } if *own == queue => Some(match *to {
                Target::Internal(next) if kind_of(next) == Kind::Queue => json!({"queue": name(next)}),
                Target::Internal(of) => json!({"extension": of.to_string()}),
                Target::Voicemail(of) => json!({"mailbox": of.to_string()}),
                to => json!({"number": to.dialled()}),
            }),
            _ => None,
        });
        json!({
            "name": name(queue),
            "exit_key": overflow.is_some().then_some("0"),
            "overflow": overflow,
            "agents": self.members(queue).iter().map(Number::to_string).collect::<Vec<_>>(),
            "strategy": if self.has(&Setting::RingAll { queue }) { "ring_all" } else { "longest_idle" },
            "ring": format!("{AGENT_RING_S}s"),
            "wrap_up": format!("{}s", self.wrap_up_s(tenant_of(queue))),
            "record": self.has(&Setting::Record { of: queue }),
        })
    }

    fn ring_group(&self, group: Number) -> Option<Value> {
        let overflow = self.overflow(group).map(|to| match to {
            Target::Internal(queue) if kind_of(queue) == Kind::Queue => json!({"queue": name(queue)}),
            Target::Internal(next) if self.is_routed_directly(next) => json!({"ring_group": name(next)}),
            Target::Internal(next) => json!({"flow": name(next)}),
            to => json!({"mailbox": to.dialled().trim_start_matches("*99")}),
        });
        let strategy = if self.has(&Setting::InTurn { group }) { "in_turn" } else { "at_once" };
        let resource = json!({
            "name": name(group),
            "strategy": if self.rotates(group) { "rotating" } else { strategy },
            "members": self.member_entries(group),
            "ring": format!("{}s", self.ring_s(group)),
            "overflow": overflow,
            "ignore_forwarding": self.has(&Setting::IgnoreForwarding { group }),
            "caller_name_prefix": self.prefix(group),
        });
        self.has(&Setting::RingGroup { group }).then_some(resource)
    }

    /// It names the tenant, so that a device can tell whether it may see it.
    fn prefix(&self, group: Number) -> Option<String> {
        self.has(&Setting::Label { group }).then(|| format!("[{} {group}] ", tenant_name(tenant_of(group))))
    }

    fn is_routed_directly(&self, group: Number) -> bool {
        let has_steps = self.has(&Setting::Greeting { group }) || self.has(&Setting::Hours { of: group });
        self.is_resource(group) && !has_steps
    }

    /// The entries of `routes`, which lead straight to a ring group that has no steps before it.
    fn routes(&self, group: Number) -> Vec<Value> {
        let mut routes = routes(group);
        for route in routes.iter_mut().filter_map(Value::as_object_mut) {
            if self.is_routed_directly(group) {
                route.insert("to".to_owned(), json!({"ring_group": name(group)}));
            }
            if let Some(prefix) = self.prefix(group) {
                route.insert("caller_name_prefix".to_owned(), prefix.into());
                route.insert("alert_info".to_owned(), "dr2".into());
            }
        }
        routes
    }

    fn group(&self, group: Number) -> Value {
        let mut steps = Map::new();
        let overflow = self.overflow(group).map(|to| match to {
            Target::Internal(queue) => json!({"queue": name(queue)}),
            to => json!({"voicemail": {"of": to.dialled().trim_start_matches("*99")}}),
        });
        let dial = json!({
            "to": self.members(group).iter().map(Number::to_string).collect::<Vec<_>>(),
            "ring": format!("{}s", self.ring_s(group)),
            "in_turn": self.has(&Setting::InTurn { group }),
            "ignore_forwarding": self.has(&Setting::IgnoreForwarding { group }),
        });
        let then = if overflow.is_some() { json!({"no_answer": "overflow"}) } else { json!({}) };
        steps.insert("ring".to_owned(), json!({"dial": dial, "then": then}));
        steps.extend(overflow.map(|step| ("overflow".to_owned(), step)));
        if self.has(&Setting::RingGroup { group }) {
            steps = Map::from_iter([("ring".to_owned(), json!({"dial": {"ring_group": name(group)}}))]);
        }
        let greets = self.has(&Setting::Greeting { group });
        if greets {
            steps.insert("greet".to_owned(), json!({"play": {"prompt": "beep"}, "then": {"done": "ring"}}));
        }
        json!({"name": name(group), "start": if greets { "greet" } else { "ring" }, "steps": steps})
    }

    /// Puts the steps of [`Setting::Hours`] before a call flow.
    fn gated(&self, of: Number, mut flow: Value) -> Value {
        let Some(Value::String(start)) =
            flow.get("start").cloned().filter(|_| self.has(&Setting::Hours { of }))
        else {
            return flow;
        };
        let always = json!({"open": ["Mon-Sun 00:00-24:00"], "holiday_lists": ["past"]});
        let gates = [
            ("who", json!({"caller": {"groups": {"uk": ["+44*"]}}, "then": {"uk": "on", "other": "off"}})),
            ("on", json!({"night_mode": {"name": "on"}, "then": {"active": "hours"}})),
            ("off", json!({"night_mode": {"name": "off"}, "then": {"inactive": "hours"}})),
            ("hours", json!({"schedule": always, "then": {"open": start}})),
        ];
        if let Some(Value::Object(steps)) = flow.get_mut("steps") {
            steps.extend(gates.map(|(name, step)| (name.to_owned(), step)));
        }
        json!({"name": name(of), "start": "who", "steps": flow.get("steps")})
    }

    fn menu(&self, menu: Number) -> Value {
        let choose = json!({"prompt": "beep", "timeout": format!("{MENU_TIMEOUT_S}s"), "tries": 1});
        json!({"name": name(menu), "start": "choose", "steps": {
            "choose": {"menu": choose, "then": {"1": "chosen", "8": "extension"}},
            "extension": {"menu": {"prompt": "beep", "direct_dial": true}, "then": {"no_answer": "bye"}},
            "bye": {"hangup": {}},
            "chosen": {"transfer": {"to": self.menu_key(menu).dialled()}},
        }})
    }
}

fn other_flows(tenant: Tenant) -> Vec<Value> {
    let own = tenant * 100 + 2;
    let follow = json!({"follow": {"to": [own.to_string(), Party::Mobile(own).number()]}});
    let steps = [(follow_me_of(tenant), follow), (fax_of(tenant), json!({"fax": {"of": own.to_string()}}))];
    steps.map(|(number, step)| json!({"name": name(number), "start": "only", "steps": {"only": step}})).into()
}

/// Removes each key whose value the manual gives as its default. A `ring` always has it here.
fn omit_defaults(value: &mut Value) {
    let is_default = |key: &str, value: &Value| {
        [Value::Null, false.into(), json!([]), "longest_idle".into(), "at_once".into()].contains(value)
            || ["ring", "wrap_up"].contains(&key) && value.is_string()
    };
    match value {
        Value::Object(entries) => {
            entries.retain(|key, value| !is_default(key, value));
            entries.values_mut().for_each(omit_defaults);
        }
        Value::Array(items) => items.iter_mut().for_each(omit_defaults),
        _ => {}
    }
}

/// The name of the call flow, queue or conference at this number.
fn name(number: Number) -> String {
    format!("n{number}")
}

/// A number's DID, and its internal route unless it is an extension.
fn routes(number: Number) -> Vec<Value> {
    let to = match kind_of(number) {
        Kind::Extension | Kind::Pbx => json!({"extension": number.to_string()}),
        Kind::Group | Kind::Menu | Kind::OtherFlow => json!({"flow": name(number)}),
        Kind::Queue => json!({"queue": name(number)}),
        Kind::Room => json!({"room": name(number)}),
    };
    let internal = (!is_extension(number)).then_some(Target::Internal(number));
    let targets = internal.into_iter().chain([Target::Did(number)]);
    targets.map(|target| json!({"number": target.dialled(), "to": to})).collect()
}
