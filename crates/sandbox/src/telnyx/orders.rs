//! Number orders. An order is pending in its first response, and is settled before the next request.

use serde_json::{Value, json};

use super::requirements::{self, Answers};
use super::{Telnyx, data, decimal_id, invalid, not_found, page};
use crate::supplier::{HeldNumber, Verdict, country_of};
use crate::wire::{Call, Outcome, Reply, items, merge, text, uuid};

pub(super) struct Order {
    id: String,
    reference: String,
    connection: String,
    messaging: String,
    lines: Vec<Line>,
}

/// One number of an order, which is also a sub-order.
struct Line {
    id: String,
    sub_order: String,
    number: String,
    answers: Answers,
    status: Verdict,
}

impl Telnyx {
    pub(super) fn answer_orders(&mut self, call: &Call, body: &Value) -> Outcome {
        let answers = self.checked_answers(body)?;
        match (call.method.as_str(), call.segments().as_slice()) {
            ("POST", ["number_orders"]) => self.place_order(body),
            ("GET", ["number_orders"]) => {
                let own = |order: &&Order| call.query.allows("filter[customer_reference]", &order.reference);
                page(call, self.orders.iter().rev().filter(own).map(Order::summary).collect())
            }
            ("GET" | "PATCH", ["number_orders", id]) => {
                let order = self.orders.iter_mut().find(|order| order.id == *id).ok_or_else(not_found)?;
                for line in &mut order.lines {
                    line.answers.extend(answers.clone());
                }
                data(200, order.view())
            }
            ("GET" | "PATCH", [_, id]) => {
                let line = self.line(id)?;
                line.answers.extend(answers);
                let mut view = line.view();
                merge(&mut view, json!({ "id": id }));
                data(200, view)
            }
            ("PATCH", ["sub_number_orders", id, "cancel"]) => self.line(id)?.cancel(),
            _ => Err(not_found()),
        }
    }

    fn line(&mut self, id: &str) -> Result<&mut Line, Reply> {
        let mut lines = self.orders.iter_mut().flat_map(|order| &mut order.lines);
        lines.find(|line| line.id == id || line.sub_order == id).ok_or_else(not_found)
    }

    fn place_order(&mut self, body: &Value) -> Outcome {
        let (wanted, connection) = (items(body, "/phone_numbers"), text(body, "/connection_id"));
        self.check_on_sale(wanted)?;
        self.check_connection(connection)?;
        let lines = wanted.iter().map(|one| self.new_line(one)).collect::<Result<_, _>>()?;
        let reference = text(body, "/customer_reference").into();
        let messaging = text(body, "/messaging_profile_id").into();
        let order = Order { id: uuid(), reference, connection: connection.into(), messaging, lines };
        let view = order.view();
        self.orders.push(order);
        data(200, view)
    }

    fn new_line(&self, wanted: &Value) -> Result<Line, Reply> {
        let number = text(wanted, "/phone_number");
        let answers = self.answers_of_group(text(wanted, "/requirement_group_id"), country_of(number))?;
        let fails = self.account.verdict(number) == Verdict::Failure;
        let status = if fails { Verdict::Failure } else { Verdict::Pending };
        Ok(Line { id: uuid(), sub_order: uuid(), number: number.into(), answers, status })
    }

    pub(super) fn is_being_ordered(&self, number: &str) -> bool {
        let mut lines = self.orders.iter().flat_map(|order| &order.lines);
        lines.any(|line| line.number == number && line.status == Verdict::Pending)
    }

    pub(crate) fn settle_orders(&mut self) {
        for Order { reference, connection, messaging, lines, .. } in &mut self.orders {
            for line in lines.iter_mut().filter(|line| line.status == Verdict::Pending) {
                line.status = match self.account.verdict(&line.number) {
                    Verdict::Success if !line.meets_requirements() => Verdict::Pending,
                    verdict => verdict,
                };
                if line.status == Verdict::Success {
                    let (number, reference, connection) =
                        (line.number.clone(), reference.clone(), connection.clone());
                    self.account.buy(HeldNumber {
                        id: decimal_id(),
                        number,
                        reference,
                        connection,
                        messaging: messaging.clone(),
                        ..Default::default()
                    });
                }
            }
        }
    }
}

impl Order {
    fn view(&self) -> Value {
        let has = |status| self.lines.iter().any(|line| line.status == status);
        let overall = [Verdict::Pending, Verdict::Failure].into_iter().find(|status| has(*status));
        json!({
            "record_type": "number_order", "id": self.id, "status": status(overall.unwrap_or(Verdict::Success)),
            "customer_reference": self.reference, "connection_id": self.connection,
            "requirements_met": self.lines.iter().all(Line::meets_requirements),
            "phone_numbers_count": self.lines.len(),
            "phone_numbers": self.lines.iter().map(Line::view).collect::<Vec<_>>(),
            "sub_number_orders_ids": self.lines.iter().map(|line| &line.sub_order).collect::<Vec<_>>(),
        })
    }

    /// In a list, an order's numbers have no status.
    fn summary(&self) -> Value {
        let numbers = self.lines.iter().map(|line| json!({"id": line.id, "phone_number": line.number}));
        let mut view = self.view();
        merge(&mut view, json!({"phone_numbers": numbers.collect::<Vec<_>>()}));
        view
    }
}

impl Line {
    fn meets_requirements(&self) -> bool {
        requirements::are_met(country_of(&self.number), &self.answers)
    }

    fn cancel(&mut self) -> Outcome {
        if self.status == Verdict::Success {
            return Err(invalid("The order is complete and cannot be cancelled."));
        }
        self.status = Verdict::Failure;
        data(200, json!({"record_type": "sub_number_order", "id": self.sub_order, "status": "failure"}))
    }

    fn view(&self) -> Value {
        let (country, is_met) = (country_of(&self.number), self.meets_requirements());
        json!({
            "record_type": "number_order_phone_number", "id": self.id, "sub_number_order_id": self.sub_order,
            "phone_number": self.number, "phone_number_type": requirements::number_type(country),
            "country_code": country,
            "status": status(self.status), "requirements_met": is_met,
            "requirements_status": if is_met { "approved" } else { "requirement-info-pending" },
            "regulatory_requirements": requirements::with_values(country, &self.answers),
        })
    }
}

fn status(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Pending => "pending",
        Verdict::Success => "success",
        Verdict::Failure => "failure",
    }
}
