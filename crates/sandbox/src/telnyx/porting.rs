//! Porting orders, which are split by losing carrier, and port-outs.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::port_rules::{check_complete, foc_windows, requirements_of};
use super::{Telnyx, data, invalid, not_found, page, require};
use crate::supplier::{Port, PortComment, PortOut, PortStatus, is_portable, losing_carrier};
use crate::wire::{Call, Outcome, Reply, items, merge, text, uuid};

const REQUIRED_TO_CONFIRM: [&str; 9] = [
    "/misc/type",
    "/end_user/admin/billing_phone_number",
    "/documents/loa",
    "/documents/invoice",
    "/end_user/admin/entity_name",
    "/end_user/admin/auth_person_name",
    "/end_user/location/street_address",
    "/end_user/location/locality",
    "/end_user/location/country_code",
];

impl Telnyx {
    pub(super) fn answer_porting(&mut self, call: &Call, body: Value) -> Outcome {
        match (call.method.as_str(), call.segments().as_slice()) {
            ("POST", ["portability_checks"]) => data(201, numbers_of(&body).map(portability).collect()),
            ("POST", ["porting_orders"]) => self.add_drafts(&body),
            ("GET", ["porting_orders"]) => {
                let own = |port: &&Port| call.query.allows("filter[customer_reference]", &port.reference);
                page(call, self.account.ports.iter().filter(own).map(view).collect())
            }
            ("DELETE", ["porting_orders", id]) => self.delete_draft(id),
            ("PATCH", ["porting_orders", id]) => self.edit_port(id, body),
            (_, ["porting_orders", id, rest @ ..]) => answer_port(self.port(id)?, call, rest, &body),
            ("GET", ["portouts"]) => {
                let own = |port: &&PortOut| call.query.allows("filter[status]", &port.status);
                page(call, self.account.port_outs.iter().rev().filter(own).map(port_out).collect())
            }
            ("PATCH", ["portouts", id, status @ ("authorized" | "rejected-pending")]) => {
                require(&body, &["/reason"])?;
                let port =
                    self.account.port_outs.iter_mut().find(|port| port.id == *id).ok_or_else(not_found)?;
                port.status = (*status).into();
                data(200, port_out(port))
            }
            _ => Err(not_found()),
        }
    }

    fn port(&mut self, id: &str) -> Result<&mut Port, Reply> {
        self.account.ports.iter_mut().find(|port| port.id == id).ok_or_else(not_found)
    }

    fn add_drafts(&mut self, body: &Value) -> Outcome {
        let mut by_carrier: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for number in numbers_of(body) {
            self.check_can_port(number)?;
            by_carrier.entry(losing_carrier(number)).or_default().push(number.into());
        }
        if by_carrier.is_empty() {
            return Err(invalid("phone_numbers is required."));
        }
        let reference = text(body, "/customer_reference");
        let draft = |numbers| Port { id: uuid(), reference: reference.into(), numbers, ..Port::default() };
        let drafts: Vec<Port> = by_carrier.into_values().map(draft).collect();
        self.account.ports.extend(drafts.clone());
        data(201, drafts.iter().map(view).collect())
    }

    fn check_can_port(&self, number: &str) -> Result<(), Reply> {
        if self.account.ports.iter().any(|port| port.has(number) && port.status.is_in_progress()) {
            return Err(invalid(&format!("{number} is already in a porting order.")));
        }
        if is_portable(number) { Ok(()) } else { Err(invalid(&format!("{number} is not portable."))) }
    }

    fn delete_draft(&mut self, id: &str) -> Outcome {
        if self.port(id)?.status != PortStatus::Draft {
            return Err(invalid("Only a draft can be deleted."));
        }
        self.account.ports.retain(|port| port.id != id);
        Ok((204, Value::Null))
    }

    fn edit_port(&mut self, id: &str, body: Value) -> Outcome {
        self.check_connection(text(&body, "/phone_number_configuration/connection_id"))?;
        self.check_port_rules(&body)?;
        let documents = ["/documents/loa", "/documents/invoice"].map(|pointer| text(&body, pointer));
        if documents.iter().any(|id| !id.is_empty() && self.record("document", id).is_none()) {
            return Err(invalid("documents has an unknown ID."));
        }
        let port = self.port(id)?;
        check_editable(port)?;
        merge(&mut port.details, body);
        port.connection = text(&port.details, "/phone_number_configuration/connection_id").into();
        data(200, view(port))
    }
}

fn answer_port(port: &mut Port, call: &Call, path: &[&str], body: &Value) -> Outcome {
    match (call.method.as_str(), path) {
        ("GET", []) => {}
        ("GET", ["comments"]) => return page(call, port.comments.iter().map(comment).collect()),
        ("GET", ["requirements"]) => return page(call, requirements_of(port)),
        ("GET", ["allowed_foc_windows"]) => return page(call, foc_windows()),
        ("POST", ["comments"]) => {
            require(body, &["/body"])?;
            return data(201, comment(&port.comment(text(body, "/body"), false)));
        }
        ("POST", ["actions", "confirm"]) => {
            check_editable(port)?;
            require(&port.details, &REQUIRED_TO_CONFIRM)?;
            check_complete(port)?;
            (port.status, port.reason) = (PortStatus::Submitted, String::new());
        }
        ("POST", ["actions", "cancel"]) if port.status.is_in_progress() => {
            port.status = PortStatus::Cancelled
        }
        ("POST", ["actions", "cancel"]) => {
            return Err(invalid("The order cannot be cancelled in this status."));
        }
        _ => return Err(not_found()),
    }
    data(200, view(port))
}

fn check_editable(port: &Port) -> Result<(), Reply> {
    let is_editable = matches!(port.status, PortStatus::Draft | PortStatus::Exception);
    if is_editable { Ok(()) } else { Err(invalid("The order cannot be changed in this status.")) }
}

fn numbers_of(body: &Value) -> impl Iterator<Item = &str> {
    items(body, "/phone_numbers").iter().filter_map(Value::as_str)
}

fn portability(number: &str) -> Value {
    let reason = (!is_portable(number)).then_some("no_coverage");
    json!({"phone_number": number, "portable": reason.is_none(), "fast_portable": false, "not_portable_reason": reason})
}

fn view(port: &Port) -> Value {
    let status = match port.status {
        PortStatus::Draft => "draft",
        PortStatus::Submitted => "in-process",
        PortStatus::Exception => "exception",
        PortStatus::Confirmed => "foc-date-confirmed",
        PortStatus::Ported => "ported",
        PortStatus::Cancelled => "cancelled",
    };
    let number =
        |number| json!({"phone_number": number, "porting_order_id": port.id, "porting_order_status": status});
    let details =
        (port.status == PortStatus::Exception).then(|| json!({"code": "OTHER", "description": port.reason}));
    let mut view = port.details.clone();
    let own = json!({
        "record_type": "porting_order", "id": port.id, "customer_reference": port.reference,
        "support_key": port.id, "parent_support_key": Some(&port.parent).filter(|id| !id.is_empty()),
        "status": {"value": status, "details": details.as_slice()},
        "activation_settings": {"foc_datetime_actual": port.foc},
        "porting_phone_numbers_count": port.numbers.len(),
        "phone_numbers": port.numbers.iter().map(number).collect::<Vec<_>>(),
    });
    merge(&mut view, own);
    view
}

fn comment(comment: &PortComment) -> Value {
    let author = if comment.is_from_supplier { "admin" } else { "user" };
    json!({"id": comment.id, "body": comment.text, "user_type": author, "created_at": comment.at})
}

fn port_out(port: &PortOut) -> Value {
    json!({
        "record_type": "portout", "id": port.id, "phone_numbers": [port.number], "status": port.status,
        "carrier_name": "Sandbox Telecom", "foc_date": port.foc, "requested_foc_date": port.foc,
    })
}
