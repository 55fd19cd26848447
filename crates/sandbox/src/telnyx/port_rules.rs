//! The rules for a porting order: its FOC windows, its type, and its country's requirements.

use jiff::civil::Weekday;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::{Telnyx, invalid};
use crate::supplier::{Port, REGULATED_COUNTRY, country_of};
use crate::wire::{Reply, items, text};

/// The ID, kind and name of what a port in the regulated country needs.
const REQUIREMENTS: [(&str, &str, &str); 2] = [
    ("5a0db0c5-0000-4000-8000-000000000011", "textual", "Tax ID"),
    ("5a0db0c5-0000-4000-8000-000000000012", "document", "Extract from the commercial register"),
];

/// From 10:00 to 16:00 UTC on the working days that are 3 to 60 days away.
fn windows() -> impl Iterator<Item = (Timestamp, Timestamp)> {
    (3..=60).filter_map(|days: i64| {
        let date = (Timestamp::now() + SignedDuration::from_hours(24 * days)).to_zoned(TimeZone::UTC).date();
        let start = date.at(10, 0, 0, 0).to_zoned(TimeZone::UTC).ok()?.timestamp();
        let is_working_day = !matches!(date.weekday(), Weekday::Saturday | Weekday::Sunday);
        is_working_day.then_some((start, start + SignedDuration::from_hours(6)))
    })
}

pub(super) fn foc_windows() -> Vec<Value> {
    windows()
        .map(|(start, end)| json!({"started_at": start.to_string(), "ended_at": end.to_string()}))
        .collect()
}

/// An order's requirements, with the values that it has.
pub(super) fn requirements_of(port: &Port) -> Vec<Value> {
    let is_regulated = port.numbers.iter().any(|number| country_of(number) == REGULATED_COUNTRY);
    let view = |(id, kind, name): (&str, &str, &str)| {
        let given =
            items(&port.details, "/requirements").iter().find(|one| text(one, "/requirement_type_id") == id);
        json!({"field_type": kind, "field_value": given.map(|one| text(one, "/field_value")),
            "requirement_type": {"id": id, "type": kind, "name": name, "description": "As the regulator requires"}})
    };
    if is_regulated { REQUIREMENTS.map(view).to_vec() } else { Vec::new() }
}

pub(super) fn check_complete(port: &Port) -> Result<(), Reply> {
    if requirements_of(port).iter().any(|one| text(one, "/field_value").is_empty()) {
        return Err(invalid("The order's requirements are not met."));
    }
    Ok(())
}

impl Telnyx {
    /// Checks the date, the type and the answers in an order's update.
    pub(super) fn check_port_rules(&self, body: &Value) -> Result<(), Reply> {
        let foc = text(body, "/activation_settings/foc_datetime_requested");
        let is_allowed = |foc: Timestamp| windows().any(|(start, end)| (start..=end).contains(&foc));
        if !foc.is_empty() && !foc.parse::<Timestamp>().is_ok_and(is_allowed) {
            return Err(invalid("foc_datetime_requested is outside the allowed windows."));
        }
        let [kind, action, billing] =
            ["/misc/type", "/misc/remaining_numbers_action", "/misc/new_billing_phone_number"]
                .map(|at| text(body, at));
        match (kind, action) {
            ("" | "full", "") | ("partial", "disconnect") => {}
            ("partial", "keep") if !billing.is_empty() => {}
            _ => return Err(invalid("misc does not describe a full or a partial port.")),
        }
        let is_valid = |answer: &Value| {
            let known = REQUIREMENTS.iter().find(|(id, ..)| *id == text(answer, "/requirement_type_id"));
            let is_stored = self.record("document", text(answer, "/field_value")).is_some();
            known.is_some_and(|(_, kind, _)| *kind != "document" || is_stored)
        };
        if !items(body, "/requirements").iter().all(is_valid) {
            return Err(invalid("requirements has an unknown ID."));
        }
        Ok(())
    }
}
