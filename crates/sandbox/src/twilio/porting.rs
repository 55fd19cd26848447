//! Port-in requests. Each number of a request has its own status and date.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::{ACCOUNT_SID, Twilio, error, not_found, sid};
use crate::supplier::{Port, PortStatus, country_of, is_portable};
use crate::wire::{Call, Outcome, Reply, first_missing, items, merge, text};

const REQUIRED: [&str; 6] = [
    "/account_sid",
    "/documents/0",
    "/phone_numbers/0/phone_number",
    "/losing_carrier_information/customer_name",
    "/losing_carrier_information/authorized_representative",
    "/losing_carrier_information/authorized_representative_email",
];

impl Twilio {
    pub(super) fn answer_porting(&mut self, call: &Call, path: &[&str]) -> Outcome {
        match (call.method.as_str(), path) {
            ("GET", ["Portability", "PhoneNumber", number]) => Ok((200, portability(number))),
            ("POST", ["PortIn"]) => self.add_request(&call.json()),
            ("GET", ["PortIn", "PortInRequests"]) => {
                let ids: BTreeSet<&String> = self.account.ports.iter().map(|port| &port.reference).collect();
                let requests: Vec<Value> = ids.iter().map(|id| json!({"port_in_request_sid": id})).collect();
                Ok((200, json!({ "port_in_requests": requests })))
            }
            ("GET", ["PortIn", id]) => Ok((200, self.request(id)?)),
            ("DELETE", ["PortIn", id]) => self.cancel(id, None),
            ("DELETE", ["PortIn", id, "PhoneNumber", number]) => self.cancel(id, Some(number)),
            _ => Err(not_found()),
        }
    }

    /// Cancels a request, or its number with this SID.
    fn cancel(&mut self, request: &str, only: Option<&str>) -> Outcome {
        self.request(request)?;
        let own = self.account.ports.iter_mut().filter(|port| port.reference == request);
        for port in own.filter(|port| port.status.is_in_progress() && only.is_none_or(|id| port.id == id)) {
            port.status = PortStatus::Cancelled;
        }
        Ok((204, Value::Null))
    }

    fn add_request(&mut self, body: &Value) -> Outcome {
        if let Some(pointer) = first_missing(body, &REQUIRED) {
            return Err(error(400, 20001, &format!("Missing required parameter {pointer}")));
        }
        let numbers: Vec<&str> =
            items(body, "/phone_numbers").iter().map(|one| text(one, "/phone_number")).collect();
        let is_porting =
            |number: &str| self.account.port(number).is_some_and(|port| port.status.is_in_progress());
        if let Some(number) = numbers.iter().find(|number| !is_portable(number) || is_porting(number)) {
            return Err(error(400, 20001, &format!("{number} is not portable, or is already being ported")));
        }
        let (date, earliest) =
            (text(body, "/target_port_in_date"), Timestamp::now() + SignedDuration::from_hours(7 * 24));
        let is_early = !date.is_empty() && date < earliest.strftime("%F").to_string().as_str();
        if is_early && numbers.iter().any(|number| country_of(number) == "US") {
            return Err(error(400, 20001, "target_port_in_date must be at least 7 days in the future"));
        }
        let request = sid("KW");
        self.account.ports.extend(numbers.into_iter().map(|number| Port {
            id: sid("PU"),
            reference: request.clone(),
            numbers: vec![number.into()],
            status: PortStatus::Submitted,
            details: body.clone(),
            ..Port::default()
        }));
        Ok((202, self.request(&request)?))
    }

    fn request(&self, id: &str) -> Result<Value, Reply> {
        let ports: Vec<&Port> = self.account.ports.iter().filter(|port| port.reference == id).collect();
        let leading = ports.iter().min_by_key(|port| urgency(port.status));
        let leading = leading.ok_or_else(not_found)?;
        let numbers: Vec<Value> = ports.iter().copied().map(number).collect();
        let mut view = leading.details.clone();
        let own = json!({
            "port_in_request_sid": id, "port_in_request_status": status(leading), "phone_numbers": numbers,
        });
        merge(&mut view, own);
        Ok(view)
    }
}

/// A request has the status of its most urgent number.
fn urgency(status: PortStatus) -> u8 {
    match status {
        PortStatus::Exception => 0,
        PortStatus::Draft | PortStatus::Submitted => 1,
        PortStatus::Confirmed => 2,
        PortStatus::Ported => 3,
        PortStatus::Cancelled => 4,
    }
}

fn portability(number: &str) -> Value {
    json!({
        "account_sid": ACCOUNT_SID, "phone_number": number, "country": country_of(number), "number_type": "LOCAL",
        "portable": is_portable(number), "not_portable_reason": (!is_portable(number)).then_some("UNSUPPORTED"),
        "pin_and_account_number_required": false,
    })
}

fn number(port: &Port) -> Value {
    json!({
        "phone_number": port.numbers.first(), "port_in_phone_number_sid": port.id, "portable": true,
        "port_in_phone_number_status": status(port), "port_date": port.foc,
        "rejection_reason": Some(&port.reason).filter(|reason| !reason.is_empty()),
    })
}

fn status(port: &Port) -> &'static str {
    match port.status {
        PortStatus::Draft | PortStatus::Submitted => "In Review",
        PortStatus::Exception => "Action Required",
        PortStatus::Confirmed => "In Progress",
        PortStatus::Ported => "Completed",
        PortStatus::Cancelled => "Canceled",
    }
}
