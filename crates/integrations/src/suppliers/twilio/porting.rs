//! Port-in requests at Twilio. They have no customer reference and cannot be edited, so a lost one is found by its
//! numbers, and a corrected one replaces its predecessor.

use std::collections::BTreeSet;

use reqwest::Method;
use serde_json::{Value, json};
use tandem_state::ClusterTime;
use tandem_state::commerce::{PortOrder, PortRequirement, PortState};

use super::Twilio;
use super::numbers::region;
use crate::suppliers::api::{
    Porting, RemoteComment, RemoteNumber, RemotePort, Stage, Submission, open_numbers, unsent_numbers,
};
use crate::suppliers::error::{Refusals, Result, exchange, refusal, required};
use crate::wire::{FilePart, flag, items, multipart, text, time, without_blanks};

const PORT_IN: &str = "/v1/Porting/PortIn";
const NO_EMAIL: &str =
    "The carrier needs the holder's e-mail address, to which it sends its LOA for signature.";
const EXPIRED: &str = "The carrier's LOA was not signed in time. Submit the port order again.";
/// The allowance for the difference between the clocks of Tandem and Twilio.
const CLOCK_MARGIN_MS: u64 = 600_000;
/// The days of notice that Twilio needs, by calling code.
const NOTICE_DAYS: [(&str, u64); 2] = [("+1", 7), ("+81", 10)];
const DAY_MS: u64 = 24 * 3_600_000;

impl Twilio {
    /// The SIDs of the requests that were made since the port order was created.
    async fn recent_requests(&self, port: &PortOrder) -> Result<Vec<String>> {
        let since = ClusterTime(port.created.0.saturating_sub(CLOCK_MARGIN_MS)).rfc3339();
        let request = self.request(Method::GET, "numbers", &format!("{PORT_IN}/PortInRequests"))?;
        let listed = exchange(request.query(&[("CreatedAfter", since.as_str()), ("Size", "100")])).await;
        let listed = listed.unless_refused("list port-in requests")?.unwrap_or_default();
        Ok(items(&listed, "/port_in_requests")
            .iter()
            .map(|one| text(one, "/port_in_request_sid").to_owned())
            .collect())
    }

    async fn delete(&self, path: &str) -> Result<()> {
        exchange(self.request(Method::DELETE, "numbers", &format!("{PORT_IN}/{path}"))?)
            .await
            .unless_missing()
            .map(drop)
    }

    /// Cancels the numbers that Twilio has objected to, and removes them from `remote`.
    async fn withdraw_objected(&self, remote: &mut RemotePort) -> Result<()> {
        let (objected, others): (Vec<RemoteNumber>, Vec<RemoteNumber>) =
            remote.numbers.iter().cloned().partition(|one| one.state == Some(PortState::ActionRequired));
        if remote.stage == Stage::Open && others.is_empty() {
            self.delete(&remote.id).await?;
        } else if remote.stage == Stage::Open {
            for one in &objected {
                self.delete(&format!("{}/PhoneNumber/{}", remote.id, one.id)).await?;
            }
        }
        remote.numbers = others;
        Ok(())
    }

    async fn create_request(&self, submission: &Submission, numbers: &[String]) -> Result<RemotePort> {
        let (bill, bytes) = &submission.bill;
        let file = FilePart { field: "File", name: &bill.name, media_type: &bill.media_type, bytes };
        let upload = self.request(Method::POST, "numbers-upload", "/v1/Documents")?;
        let upload =
            multipart(upload, &[("document_type", "utility_bill"), ("friendly_name", &bill.name)], &file);
        let document = required(&exchange(upload).await?, "/sid")?;
        let body = request_body(&self.0.account, submission, numbers, &document);
        let created = exchange(self.request(Method::POST, "numbers", PORT_IN)?.json(&body)).await?;
        required(&created, "/port_in_request_sid")?;
        Ok(remote_port(&created))
    }
}

impl Porting for Twilio {
    const ROUTES_PORTS: bool = false;

    async fn find_ports(&self, port: &PortOrder) -> Result<Vec<RemotePort>> {
        let mut sids: BTreeSet<String> = open_numbers(port).map(|one| one.supplier_ref.clone()).collect();
        if port.revision > port.sent_revision {
            sids.extend(self.recent_requests(port).await?);
        }
        sids.remove("");
        let mut found = Vec::new();
        for sid in sids {
            let request = self.request(Method::GET, "numbers", &format!("{PORT_IN}/{sid}"))?;
            let body = exchange(request).await.unless_missing()?;
            found.extend(body.and_then(|body| own_part(port, remote_port(&body))));
        }
        Ok(found)
    }

    async fn submit_port(
        &self,
        submission: &Submission,
        found: &mut Vec<RemotePort>,
    ) -> Result<Vec<PortRequirement>> {
        for remote in found.iter_mut() {
            self.withdraw_objected(remote).await?;
        }
        let unsent = unsent_numbers(&submission.port, found);
        if unsent.is_empty() {
            return Ok(Vec::new());
        }
        let objection = |why: &str| RemotePort::refused(&unsent, PortState::ActionRequired, why);
        if submission.email.is_empty() {
            found.push(objection(NO_EMAIL));
            return Ok(Vec::new());
        }
        found.push(match self.create_request(submission, &unsent).await {
            Err(error) if error.is_rejected() => objection(refusal(&error).unwrap_or_default()),
            other => other?,
        });
        Ok(Vec::new())
    }

    async fn cancel_port(&self, remote: &RemotePort) -> Result<()> {
        self.delete(&remote.id).await
    }

    async fn comments(&self, _: &str) -> Result<Option<Vec<RemoteComment>>> {
        Ok(None)
    }

    async fn add_comment(&self, _: &str, _: &str) -> Result<()> {
        Err("port-in requests at Twilio have no comments".into())
    }
}

/// Narrows a request to the numbers that are the port order's. A number that Tandem has withdrawn in order to correct
/// it does not count as cancelled.
pub(super) fn own_part(port: &PortOrder, mut remote: RemotePort) -> Option<RemotePort> {
    let is_resubmitted = port.revision > port.sent_revision;
    remote.numbers.retain(|entry| {
        let Some(own) = open_numbers(port).find(|one| one.number == entry.number) else { return false };
        let is_known = own.supplier_ref == remote.id;
        match entry.state {
            Some(PortState::Cancelled) => {
                is_known && !is_resubmitted && own.state != PortState::ActionRequired
            }
            Some(PortState::Rejected | PortState::Completed) => is_known,
            _ => true,
        }
    });
    (!remote.numbers.is_empty()).then_some(remote)
}

pub(super) fn request_body(account: &str, submission: &Submission, numbers: &[String], bill: &str) -> Value {
    let PortOrder { holder, requested, .. } = &submission.port;
    let address = holder.address.clone().unwrap_or_default();
    let location = json!({
        "street": address.street,
        "street_2": address.street_2,
        "city": address.city,
        "state": region(&address),
        "zip": address.postcode,
        "country": address.country,
    });
    let losing_carrier = json!({
        "customer_name": address.name,
        "customer_type": if address.name == holder.contact { "Individual" } else { "Business" },
        "account_number": holder.account_number,
        "account_telephone_number": submission.billing_number(numbers).or(numbers.first().map(String::as_str)),
        "authorized_representative": holder.contact,
        "authorized_representative_email": submission.email,
        "address": location,
    });
    let entries: Vec<Value> =
        numbers.iter().map(|number| json!({"phone_number": number, "pin": holder.pin.0})).collect();
    let earliest = earliest_date(submission.now, numbers);
    let requested = requested.map(|date| date.max(earliest).rfc3339()).unwrap_or_default();
    without_blanks(json!({
        "account_sid": account,
        "documents": [bill],
        "phone_numbers": entries,
        "losing_carrier_information": losing_carrier,
        "target_port_in_date": requested.split('T').next(),
    }))
}

fn earliest_date(now: ClusterTime, numbers: &[String]) -> ClusterTime {
    let applying = NOTICE_DAYS.iter().filter(|(code, _)| numbers.iter().any(|one| one.starts_with(code)));
    now.plus_ms(applying.map(|(_, days)| days * DAY_MS).max().unwrap_or(0) + CLOCK_MARGIN_MS)
}

/// Twilio writes its states in several ways, such as `Action Required` and `action_required`.
fn status(row: &Value, pointer: &str) -> String {
    text(row, pointer).to_lowercase().replace(['_', '-'], " ")
}

pub(super) fn remote_port(body: &Value) -> RemotePort {
    let whole = status(body, "/port_in_request_status");
    let stage = match whole.as_str() {
        "canceled" | "cancelled" | "canceling" | "expired" => Stage::Cancelled,
        "completed" => Stage::Completed,
        _ => Stage::Open,
    };
    let numbers = items(body, "/phone_numbers").iter().map(|row| remote_number(row, &whole)).collect();
    RemotePort { id: text(body, "/port_in_request_sid").to_owned(), stage, numbers }
}

fn remote_number(row: &Value, whole: &str) -> RemoteNumber {
    let (own, foc) = (status(row, "/port_in_phone_number_status"), time(row, "/port_date"));
    let (state, reason) = match (if own.is_empty() { whole } else { own.as_str() }, whole) {
        ("completed", _) => (Some(PortState::Completed), ""),
        _ if flag(row, "/portable") == Some(false) => {
            (Some(PortState::Rejected), text(row, "/not_portability_reason"))
        }
        ("expired", _) | (_, "expired") => (Some(PortState::ActionRequired), EXPIRED),
        ("canceled" | "cancelled", _) | (_, "canceled" | "cancelled") => (Some(PortState::Cancelled), ""),
        ("action required" | "rejected" | "port rejected", _) => {
            (Some(PortState::ActionRequired), text(row, "/rejection_reason"))
        }
        _ if foc.is_some() => (Some(PortState::Scheduled), ""),
        ("in review" | "waiting for signature" | "in progress" | "pending" | "submitted", _) => {
            (Some(PortState::Submitted), "")
        }
        _ => (None, ""),
    };
    let (number, id) =
        (text(row, "/phone_number").to_owned(), text(row, "/port_in_phone_number_sid").to_owned());
    RemoteNumber { number, id, state, foc, reason: reason.replace('_', " ") }
}
