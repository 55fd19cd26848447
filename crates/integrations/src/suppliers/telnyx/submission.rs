//! Fills in a porting order at Telnyx, answers its requirements, and confirms it.

use reqwest::Method;
use serde_json::{Value, json};
use tandem_state::ClusterTime;
use tandem_state::commerce::{PortDocument, PortRequirement, PortState, RemainingNumbers};

use super::Telnyx;
use super::porting::{reference, remote_port};
use crate::suppliers::api::{RemotePort, Submission};
use crate::suppliers::error::{Refusals, Result, anonymous};
use crate::wire::{text, time, without_blanks};

const TOO_EARLY: &str =
    "The carrier cannot schedule a port that far ahead. Choose an earlier date, or submit it later.";
const QUESTIONS: &str =
    "The carrier needs more information. Edit the port order to give it, and submit it again.";

/// The state and the limits of one order at Telnyx.
pub(super) struct Filing<'a> {
    /// The order as it is, with what staff may have corrected in Telnyx's portal.
    pub(super) order: &'a Value,
    pub(super) loa: &'a str,
    pub(super) bill: &'a str,
    pub(super) foc: Option<ClusterTime>,
    pub(super) messaging_profile: &'a str,
}

impl Telnyx {
    /// Confirms an order, unless the holder has to act first. New questions are added to `asked`.
    pub(super) async fn confirm(
        &self,
        submission: &Submission,
        remote: &RemotePort,
        asked: &mut Vec<PortRequirement>,
    ) -> Result<RemotePort> {
        let path = format!("/porting_orders/{}", remote.id);
        let foc = self.allowed_foc(&path, submission.port.requested).await?;
        if foc.is_none() && submission.port.requested.is_some() {
            return Ok(objected(remote, TOO_EARLY));
        }
        self.fill_in(&path, submission, remote, foc).await?;
        let mut questions = self.answer_requirements(&path, submission).await?;
        // A question that the holder has seen stops nothing: it may be optional, and Telnyx can still refuse.
        questions.retain(|new| submission.port.requirements.iter().all(|old| old.id != new.id));
        if submission.can_ask && !questions.is_empty() {
            asked.extend(questions);
            return Ok(objected(remote, QUESTIONS));
        }
        let body = self.call(Method::POST, &format!("{path}/actions/confirm")).await?;
        let numbers: Vec<Value> =
            remote.numbers.iter().map(|one| json!({"phone_number": one.number})).collect();
        Ok(RemotePort {
            id: remote.id.clone(),
            ..remote_port(body.get("data").unwrap_or(&Value::Null), &numbers)
        })
    }

    async fn allowed_foc(&self, path: &str, wanted: Option<ClusterTime>) -> Result<Option<ClusterTime>> {
        let Some(wanted) = wanted else { return Ok(None) };
        let windows = self.list(&format!("{path}/allowed_foc_windows"), &[]).await;
        Ok(first_allowed(&windows.unless_refused("list FOC windows")?.unwrap_or_default(), wanted))
    }

    async fn upload_for(&self, submission: &Submission, file: &(PortDocument, Vec<u8>)) -> Result<String> {
        self.upload(&reference(&submission.port), &file.0.name, &file.1).await
    }

    async fn fill_in(
        &self,
        path: &str,
        submission: &Submission,
        remote: &RemotePort,
        foc: Option<ClusterTime>,
    ) -> Result<()> {
        let current = self.call(Method::GET, path).await?;
        let loa = self.upload_for(submission, &submission.loa).await?;
        let bill = self.upload_for(submission, &submission.bill).await?;
        let order = current.get("data").unwrap_or(&Value::Null);
        let profile = self.profile_of(&submission.tenant).await?;
        let filing = Filing { order, loa: &loa, bill: &bill, foc, messaging_profile: &profile };
        self.write(Method::PATCH, path, &order_body(submission, remote, &filing)).await.map(drop)
    }

    /// Sends the holder's answers, and returns the requirements that still have no value.
    async fn answer_requirements(&self, path: &str, submission: &Submission) -> Result<Vec<PortRequirement>> {
        let rows = self.list(&format!("{path}/requirements"), &[]).await;
        let rows = rows.unless_refused("list a port order's requirements")?.unwrap_or_default();
        let (mut answers, mut open) = (Vec::new(), Vec::new());
        for row in &rows {
            match self.answer(submission, row).await? {
                Some(value) => answers.push(
                    json!({"requirement_type_id": text(row, "/requirement_type/id"), "field_value": value}),
                ),
                None if text(row, "/field_value").is_empty() => open.push(question(row)),
                None => {}
            }
        }
        if !answers.is_empty() {
            self.write(Method::PATCH, path, &json!({"requirements": answers})).await?;
        }
        Ok(open)
    }

    /// The value for a requirement: a text, or the ID of a file or of the holder's address.
    async fn answer(&self, submission: &Submission, row: &Value) -> Result<Option<String>> {
        let PortRequirement { id, document, .. } = question(row);
        let wants_address = text(row, "/requirement_type/type") == "address";
        match (submission.files.get(&id), &submission.port.holder.address) {
            (_, Some(address)) if wants_address => self.create_address(address).await.map(Some),
            (Some(file), _) if document => self.upload_for(submission, file).await.map(Some),
            _ => Ok(submission.port.answer(&id).filter(|_| !document).map(str::to_owned)),
        }
    }
}

fn objected(remote: &RemotePort, reason: &str) -> RemotePort {
    let mut remote = remote.clone();
    remote.object(PortState::ActionRequired, reason);
    remote
}

fn question(row: &Value) -> PortRequirement {
    PortRequirement {
        id: text(row, "/requirement_type/id").to_owned(),
        name: anonymous(text(row, "/requirement_type/name")),
        description: anonymous(text(row, "/requirement_type/description")),
        document: text(row, "/field_type") == "document",
    }
}

/// The first time from the requested one on that is in a window. Without any windows, Telnyx gets the requested time.
pub(super) fn first_allowed(windows: &[Value], wanted: ClusterTime) -> Option<ClusterTime> {
    if windows.is_empty() {
        return Some(wanted);
    }
    let spans = windows.iter().filter_map(|one| time(one, "/started_at").zip(time(one, "/ended_at")));
    spans.filter(|(_, end)| wanted <= *end).map(|(start, _)| start.max(wanted)).min()
}

/// The holder, the documents, the requested FOC date, the routing and the SMS settings of an order.
pub(super) fn order_body(submission: &Submission, remote: &RemotePort, filing: &Filing<'_>) -> Value {
    let holder = &submission.port.holder;
    let address = holder.address.clone().unwrap_or_default();
    let numbers: Vec<String> = remote.numbers.iter().map(|one| one.number.clone()).collect();
    let filed =
        Some(text(filing.order, "/end_user/admin/billing_phone_number")).filter(|one| !one.is_empty());
    let admin = json!({
        "entity_name": address.name,
        "auth_person_name": holder.contact,
        "account_number": holder.account_number,
        "pin_passcode": holder.pin.0,
        "billing_phone_number": submission.billing_number(&numbers).or(filed).or(numbers.first().map(String::as_str)),
    });
    let location = json!({
        "street_address": address.street,
        "extended_address": address.street_2,
        "postal_code": address.postcode,
        "locality": address.city,
        "administrative_area": address.region,
        "country_code": address.country,
    });
    // In North America, SMS is ported apart from calls.
    let ports_sms = !filing.messaging_profile.is_empty() && numbers.iter().all(|one| one.starts_with("+1"));
    without_blanks(json!({
        "end_user": {"admin": admin, "location": location},
        "documents": {"loa": filing.loa, "invoice": filing.bill},
        "activation_settings": {"foc_datetime_requested": filing.foc.map(ClusterTime::rfc3339)},
        "phone_number_configuration":
            {"connection_id": submission.connection, "messaging_profile_id": filing.messaging_profile},
        "messaging": {"enable_messaging": ports_sms.then_some(true)},
        "misc": scope(submission, filing.order),
    }))
}

/// Whether the port is full or partial. If the holder does not say, the order's own type stays.
fn scope(submission: &Submission, order: &Value) -> Value {
    let holder = &submission.port.holder;
    let new = if holder.new_billing_number.is_empty() {
        &holder.billing_number
    } else {
        &holder.new_billing_number
    };
    match holder.remaining_numbers {
        None if !text(order, "/misc/type").is_empty() => Value::Null,
        None | Some(RemainingNumbers::Nothing) => json!({"type": "full"}),
        Some(RemainingNumbers::Keep) => {
            json!({"type": "partial", "remaining_numbers_action": "keep", "new_billing_phone_number": new})
        }
        Some(RemainingNumbers::Disconnect) => {
            json!({"type": "partial", "remaining_numbers_action": "disconnect"})
        }
    }
}
