//! Reads trunks and outbound routes.

use std::rc::Rc;

use super::database::{Database, option};
use crate::asterisk::conf::{fields, is_digits};
use crate::asterisk::peers;
use crate::model::{DialRule, Pbx, Trunk};
use crate::pattern::Pattern;
use crate::table::Row;

pub(super) fn read(database: &Database<'_>, pbx: &mut Pbx) {
    pbx.trunks.extend(database.rows("trunks").iter().filter_map(|row| trunk(database, row)));
    let mut routes: Vec<&Row> = database.rows("outbound_routes").iter().collect();
    routes.sort_by_cached_key(|route| {
        let sequence = database.parts("outbound_route_sequence", route.get("route_id"), route.item);
        sequence.first().unwrap_or(route).number::<u32>("seq")
    });
    let defaults = routes.iter().copied().filter(|route| route.get("emergency_route").is_empty());
    let mut numbers =
        defaults.chain(database.rows("trunks")).map(|row| peers::caller_id(row.get("outcid")).1);
    numbers.find(|number| !number.is_empty()).unwrap_or_default().clone_into(&mut pbx.main_number);
    for route in routes {
        pbx.dial_rules.extend(rules(database, route));
    }
}

fn id_of(trunk: &Row) -> String {
    trunk.first(&["channelid", "trunkid"]).to_owned()
}

fn trunk(database: &Database<'_>, row: &Row) -> Option<Trunk> {
    let (report, key) = (database.report, row.get("trunkid"));
    report.describe(row.item, "trunk", row.first(&["name", "channelid"]));
    let table = if row.get("tech").starts_with("iax") { "iax" } else { "sip" };
    let [peer, user, registration] =
        ["peer", "user", "reg"].map(|part| database.options(table, &format!("tr-{part}-{key}"), row.item));
    let mut trunk = match row.get("tech") {
        "pjsip" => pjsip_trunk(database, row),
        "sip" => {
            Trunk { item: row.item, ..peer.map(|peer| peers::sip_trunk(peer, report)).unwrap_or_default() }
        }
        _ => {
            report.reject(row.item, "Tandem has only SIP trunks.");
            return None;
        }
    };
    if row.is_on("disabled") {
        report.reject(row.item, "It is disabled.");
        return None;
    }
    trunk.sources.extend(peers::addresses(user.map(|user| user.get("host"))));
    if let Some(registration) =
        registration.and_then(|one| peers::registration(one.item, one.get("register")))
    {
        peers::add_registration(&mut trunk, registration, report);
    }
    if ["", "dynamic"].contains(&trunk.host.as_str()) {
        report.reject(
            row.item,
            "It has no address of its own. A PBX that registers is an extension with `pbx`.",
        );
        return None;
    }
    if !row.get("dialoutprefix").is_empty() {
        report.approximate(
            row.item,
            format!("Its dial prefix {} is not taken: set `number_prefix`.", row.get("dialoutprefix")),
        );
    }
    Some(Trunk { id: id_of(row), channels: row.number("maxchans").filter(|most| *most > 0), ..trunk })
}

fn pjsip_trunk(database: &Database<'_>, row: &Row) -> Trunk {
    let options = database.options("pjsip", row.get("trunkid"), row.item);
    let get = |key: &str| option(options, row, key);
    let either = |key: &str, other: &str| if get(key).is_empty() { get(other) } else { get(key) };
    let [proxy] = fields(get("outbound_proxy").trim_start_matches("sip:"), ';');
    let (server, proxy) =
        (peers::with_port(get("sip_server"), get("sip_server_port")), proxy.trim_end_matches('\\'));
    let authenticates = !["none", "off", "inbound"].contains(&get("authentication"));
    let mut trunk = Trunk {
        item: row.item,
        host: if proxy.is_empty() { server } else { proxy.to_owned() },
        transport: get("transport").rsplit('-').next().unwrap_or_default().to_owned(),
        domain: if proxy.is_empty() { get("from_domain") } else { either("from_domain", "sip_server") }
            .to_owned(),
        username: if authenticates { either("auth_username", "username") } else { "" }.to_owned(),
        password: if authenticates { get("secret") } else { "" }.to_owned(),
        register: ["", "send"].contains(&get("registration")),
        sources: get("match")
            .split(',')
            .map(str::trim)
            .filter(|one| !one.is_empty())
            .map(str::to_owned)
            .collect(),
        ..Trunk::default()
    };
    if get("registration") == "receive" {
        trunk.host.clear();
    }
    if !["", "no"].contains(&get("media_encryption")) {
        database.report.approximate(row.item, "Its media is not encrypted until you set `srtp`.");
    }
    peers::set_from_user(&mut trunk, get("from_user"), database.report);
    trunk
}

fn rules(database: &Database<'_>, route: &Row) -> Vec<DialRule> {
    let (report, key) = (database.report, route.get("route_id"));
    report.describe(route.item, "outbound route", route.get("name"));
    route.report_unused(report, &["dest", "outcid"]);
    let pin_sets = database.rows_of("pinset_usage", key);
    let has_pin =
        !route.get("password").is_empty() || pin_sets.iter().any(|usage| usage.get("dispname") == "routing");
    if has_pin {
        let how = "It asks for no PIN, so no `allow` opens its numbers. Set `asks_pin` and `allow` on the extensions.";
        report.approximate(route.item, how);
    }
    let times = ["time_group_id", "calendar_id", "calendar_group_id"];
    let has_times = times.iter().any(|column| !["", "0"].contains(&route.get(column)));
    if has_times {
        report
            .approximate(route.item, "Its times are not taken, so no extension's `allow` opens its numbers.");
    }
    let mut links = database.parts("outbound_route_trunks", key, route.item);
    links.sort_by_key(|link| link.number::<u32>("seq"));
    let trunks: Vec<&Row> =
        links.iter().flat_map(|link| database.rows_of("trunks", link.get("trunk_id"))).collect();
    let mut rules = Vec::new();
    for row in database.rows_of("outbound_route_patterns", key) {
        let (prefix, rest) = (row.text("match_pattern_prefix"), row.text("match_pattern_pass"));
        report.describe(row.item, "dial pattern", &format!("{prefix}|{rest} of {}", route.get("name")));
        let callers = Pattern::new(row.get("match_cid").trim().trim_start_matches('_'));
        let only = (has_pin || has_times || !row.get("match_cid").is_empty()).then(|| {
            let users = database.rows("users").iter().map(|user| user.text("extension"));
            Rc::new(users.filter(|number| !has_pin && !has_times && callers.matches(number)).collect())
        });
        if !row.get("match_cid").is_empty() {
            report.approximate(
                row.item,
                "Its rule is for all callers, and the `allow` of the others limits them.",
            );
        }
        report.part_of(route.item, row.item);
        let pattern = format!("{prefix}{rest}");
        let mut rule = DialRule {
            item: row.item,
            emergency: !route.get("emergency_route").is_empty() && is_digits(&pattern),
            pattern,
            strip: positions(&prefix),
            prepend: row.text("prepend_digits"),
            trunks: trunks.iter().map(|trunk| id_of(trunk)).collect(),
            only,
            bars: false,
        };
        if let Some(trunk) = trunks.first().filter(|_| rule.prepend.is_empty()) {
            add_trunk_pattern(database, trunk, &rest, &mut rule);
        }
        rules.push(rule);
    }
    rules
}

/// A trunk rewrites the numbers that routes send to it. Where its pattern is the route's, the rule does both.
fn add_trunk_pattern(database: &Database<'_>, trunk: &Row, sent: &str, rule: &mut DialRule) {
    let patterns = database.rows_of("trunk_dialpatterns", trunk.get("trunkid"));
    let is_same =
        |row: &&&Row| format!("{}{}", row.get("match_pattern_prefix"), row.get("match_pattern_pass")) == sent;
    match patterns.iter().find(is_same) {
        Some(row) => {
            database.report.part_of(row.item, rule.item);
            rule.strip += positions(row.get("match_pattern_prefix"));
            rule.prepend = row.text("prepend_digits");
        }
        None if patterns.is_empty() => {}
        None => {
            database.report.approximate(rule.item, "Its trunk's own dial patterns do not rewrite the number.")
        }
    }
}

/// How many digits a pattern matches: `9[2-5]X` matches three.
fn positions(pattern: &str) -> usize {
    pattern.split('[').map(|part| part.split_once(']').map_or(part.len(), |(_, rest)| 1 + rest.len())).sum()
}
