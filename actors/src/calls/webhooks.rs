//! Webhooks: HTTP requests from call flows to customers' servers. Request and response bodies are never logged.

use std::time::Duration;

use serde_json::{Map, Value, json};
use tandem_callflow::{Span, WebhookReply, WebhookRequest};
use tandem_integrations::{Egress, Method, RemoteError};
use tandem_state::{CallId, Party, TenantId};

/// The call that a webhook is sent for.
pub(crate) struct WebhookCall {
    pub(crate) call: CallId,
    pub(crate) tenant: TenantId,
    pub(crate) from: Party,
    pub(crate) to: Party,
}

const RESPONSE_BYTES_MAX: usize = 64 * 1024;

/// Sends a webhook. Returns an empty answer on failure, which the call flow handles as the `failed` outcome.
pub(crate) async fn send(egress: &Egress, call_info: WebhookCall, webhook: WebhookRequest) -> WebhookReply {
    let started = std::time::Instant::now();
    let answer = post(egress, &call_info, &webhook).await;
    metrics::histogram!("tandem_flow_http_seconds").record(started.elapsed().as_secs_f64());
    match answer {
        Ok(answer) => parse_response(answer),
        Err(error) => {
            metrics::counter!("tandem_flow_http_failed_total").increment(1);
            let url = webhook.url.split(['?', '#']).next().unwrap_or_default();
            tracing::warn!(call = %call_info.call, tenant = %call_info.tenant, url, %error,
                "a flow's server does not answer");
            WebhookReply::default()
        }
    }
}

async fn post(
    egress: &Egress,
    call_info: &WebhookCall,
    webhook: &WebhookRequest,
) -> Result<Value, RemoteError> {
    let values: Map<String, Value> =
        webhook.values.iter().map(|(name, value)| (name.to_owned(), value.into())).collect();
    let (call, from, to) = (call_info.call.to_string(), &call_info.from.number, &call_info.to.number);
    let body = json!({ "call": call, "from": from, "to": to, "values": values });
    let Span(timeout_ms) = webhook.timeout;
    let request = egress.request(call_info.tenant, Method::POST, &webhook.url)?.json(&body);
    tandem_integrations::send(request, Duration::from_millis(timeout_ms), RESPONSE_BYTES_MAX)
        .await?
        .success()?
        .json()
}

/// Parses a response such as `{"outcome": "passed", "values": {"mark": 87}}`.
fn parse_response(answer: Value) -> WebhookReply {
    let outcome = match answer.get("outcome") {
        None | Some(Value::Null) if answer.is_object() => "done".to_owned(),
        Some(Value::String(outcome)) => outcome.clone(),
        _ => return WebhookReply::default(),
    };
    let values = answer.get("values").and_then(Value::as_object).into_iter().flatten();
    let values = values.filter_map(|(name, value)| match value {
        Value::String(text) => Some((name.clone(), text.clone())),
        Value::Number(number) => Some((name.clone(), number.to_string())),
        _ => None,
    });
    WebhookReply { outcome, values: values.collect() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_field_of_a_webhook_response_is_optional() {
        let parse_response = |text: &str| parse_response(serde_json::from_str(text).unwrap());
        let full =
            parse_response(r#"{"outcome": "passed", "values": {"mark": 87, "name": "Ann", "odd": [1]}}"#);
        assert_eq!((full.outcome.as_str(), full.values.get("mark")), ("passed", Some("87")));
        assert_eq!((full.values.get("name"), full.values.get("odd")), (Some("Ann"), None));
        assert_eq!(parse_response("{}").outcome, "done");
        for invalid in ["[]", "7", "null", r#"{"outcome": 7}"#] {
            assert_eq!(parse_response(invalid), WebhookReply::default(), "{invalid}");
        }
    }
}
