//! Port orders at Telnyx, which makes one order for each losing carrier and can split it later.

use reqwest::Method;
use serde_json::{Value, json};
use tandem_state::commerce::{PortOrder, PortRequirement, PortState};

use super::Telnyx;
use crate::suppliers::api::{
    Porting, RemoteComment, RemoteNumber, RemotePort, Stage, Submission, locate, open_numbers, unsent_numbers,
};
use crate::suppliers::error::{Refusals, Result, refusal, required_list};
use crate::wire::{flag, items, text, time};

pub(super) fn reference(port: &PortOrder) -> String {
    format!("tandem-{}", port.id)
}

impl Telnyx {
    /// Reads an order, and fetches its numbers if the order lists only the first ones.
    async fn read_port(&self, order: &Value) -> Result<RemotePort> {
        let listed = items(order, "/phone_numbers");
        if order
            .get("porting_phone_numbers_count")
            .and_then(Value::as_u64)
            .is_none_or(|all| all <= listed.len() as u64)
        {
            return Ok(remote_port(order, listed));
        }
        let all =
            self.list("/porting_phone_numbers", &[("filter[porting_order_id]", text(order, "/id"))]).await?;
        Ok(remote_port(order, &all))
    }

    /// Creates drafts for the portable numbers, and rejects the others.
    async fn create_drafts(
        &self,
        port: &PortOrder,
        mut numbers: Vec<String>,
        found: &mut Vec<RemotePort>,
    ) -> Result<()> {
        let checked =
            self.write(Method::POST, "/portability_checks", &json!({"phone_numbers": numbers})).await?;
        for row in items(&checked, "/data").iter().filter(|row| flag(row, "/portable") == Some(false)) {
            let number = text(row, "/phone_number").to_owned();
            let reason = text(row, "/not_portable_reason").replace('_', " ");
            numbers.retain(|one| *one != number);
            found.push(RemotePort::refused(&[number], PortState::Rejected, &reason));
        }
        if !numbers.is_empty() {
            let body = json!({"phone_numbers": numbers, "customer_reference": reference(port)});
            for draft in required_list(&self.write(Method::POST, "/porting_orders", &body).await?, "/data")? {
                found.push(self.read_port(&draft).await?);
            }
        }
        Ok(())
    }

    /// The port-outs that Telnyx has announced, narrowed by a filter.
    pub async fn port_outs(&self, filter: &[(&str, &str)]) -> Result<Vec<PortOut>> {
        Ok(self.list("/portouts", filter).await?.iter().map(port_out).collect())
    }
}

impl Porting for Telnyx {
    const ROUTES_PORTS: bool = true;

    async fn find_ports(&self, port: &PortOrder) -> Result<Vec<RemotePort>> {
        let (reference, mut found) = (reference(port), Vec::new());
        let filter = [("filter[customer_reference]", reference.as_str()), ("include_phone_numbers", "true")];
        for order in self.list("/porting_orders", &filter).await? {
            if text(&order, "/customer_reference") == reference {
                found.push(self.read_port(&order).await?);
            }
        }
        Ok(found)
    }

    async fn submit_port(
        &self,
        submission: &Submission,
        found: &mut Vec<RemotePort>,
    ) -> Result<Vec<PortRequirement>> {
        let port = &submission.port;
        let unsent = unsent_numbers(port, found);
        let created = if unsent.is_empty() { Ok(()) } else { self.create_drafts(port, unsent, found).await };
        match created {
            Err(error) if error.is_rejected() => {
                found.push(RemotePort::refused(
                    &unsent_numbers(port, found),
                    PortState::ActionRequired,
                    refusal(&error).unwrap_or_default(),
                ));
            }
            other => other?,
        }
        let (due, mut asked) = (orders_to_confirm(port, found), Vec::new());
        for remote in found {
            if due.contains(&remote.id) {
                match self.confirm(submission, remote, &mut asked).await {
                    Err(error) if error.is_rejected() => {
                        remote.object(PortState::ActionRequired, refusal(&error).unwrap_or_default())
                    }
                    other => *remote = other?,
                }
            }
        }
        Ok(asked)
    }

    async fn cancel_port(&self, remote: &RemotePort) -> Result<()> {
        let path = format!("/porting_orders/{}", remote.id);
        if remote.stage == Stage::Draft {
            return self.call(Method::DELETE, &path).await.unless_missing().map(drop);
        }
        self.call(Method::POST, &format!("{path}/actions/cancel")).await.map(drop)
    }

    async fn comments(&self, id: &str) -> Result<Option<Vec<RemoteComment>>> {
        let mut rows = self.list(&format!("/porting_orders/{id}/comments"), &[]).await?;
        rows.sort_by_key(|row| time(row, "/created_at"));
        let comment = |row: &Value| RemoteComment {
            id: text(row, "/id").to_owned(),
            text: text(row, "/body").to_owned(),
            is_own: text(row, "/user_type") == "user",
        };
        Ok(Some(rows.iter().map(comment).collect()))
    }

    async fn add_comment(&self, id: &str, text: &str) -> Result<()> {
        self.write(Method::POST, &format!("/porting_orders/{id}/comments"), &json!({"body": text}))
            .await
            .map(drop)
    }
}

/// The IDs of the drafts and of the orders with an objection. A duplicate draft is left alone.
pub(super) fn orders_to_confirm(port: &PortOrder, found: &[RemotePort]) -> Vec<String> {
    let located = open_numbers(port).filter_map(|one| locate(found, &one.number));
    let due = located.filter(|(remote, entry)| {
        remote.stage == Stage::Draft
            || (remote.stage == Stage::Open && entry.state == Some(PortState::ActionRequired))
    });
    due.map(|(remote, _)| remote.id.clone()).collect()
}

pub(super) fn remote_port(order: &Value, numbers: &[Value]) -> RemotePort {
    let (stage, state) = match text(order, "/status/value") {
        "draft" => (Stage::Draft, None),
        "in-process" | "submitted" => (Stage::Open, Some(PortState::Submitted)),
        "exception" => (Stage::Open, Some(PortState::ActionRequired)),
        "foc-date-confirmed" => (Stage::Open, Some(PortState::Scheduled)),
        "ported" => (Stage::Completed, Some(PortState::Completed)),
        "cancel-pending" => (Stage::Cancelled, None),
        "cancelled" => (Stage::Cancelled, Some(PortState::Cancelled)),
        _ => (Stage::Open, None),
    };
    let details: Vec<&str> =
        items(order, "/status/details").iter().map(|one| text(one, "/description")).collect();
    let reason = if state == Some(PortState::ActionRequired) { details.join("; ") } else { String::new() };
    let entry = RemoteNumber {
        state,
        reason,
        foc: time(order, "/activation_settings/foc_datetime_actual"),
        ..Default::default()
    };
    let numbers = numbers
        .iter()
        .map(|one| RemoteNumber { number: text(one, "/phone_number").to_owned(), ..entry.clone() });
    RemotePort { id: text(order, "/id").to_owned(), stage, numbers: numbers.collect() }
}

/// Another carrier's request for numbers of the provider.
pub struct PortOut {
    pub remote: RemotePort,
    /// The gaining carrier.
    pub carrier: String,
}

pub(super) fn port_out(row: &Value) -> PortOut {
    let (stage, state) = match text(row, "/status") {
        "pending" | "rejected-pending" => (Stage::Open, Some(PortState::Submitted)),
        "authorized" => (Stage::Open, Some(PortState::Scheduled)),
        "ported" => (Stage::Completed, Some(PortState::Completed)),
        "rejected" => (Stage::Cancelled, Some(PortState::Rejected)),
        "canceled" => (Stage::Cancelled, Some(PortState::Cancelled)),
        _ => (Stage::Open, None),
    };
    let reason = if state == Some(PortState::Rejected) { text(row, "/reason") } else { "" }.to_owned();
    let entry = RemoteNumber { state, reason, foc: time(row, "/foc_date"), ..Default::default() };
    let numbers = items(row, "/phone_numbers")
        .iter()
        .map(|one| RemoteNumber { number: text(one, "").to_owned(), ..entry.clone() });
    let remote = RemotePort { id: text(row, "/id").to_owned(), stage, numbers: numbers.collect() };
    PortOut { remote, carrier: text(row, "/carrier_name").to_owned() }
}
