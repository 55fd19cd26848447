//! Webhooks: HTTP requests from call flows to customers' servers. Request and response bodies are never logged.

use std::sync::{Arc, OnceLock};

use serde_json::{Map, Value, json};
use tandem_callflow::{Answer, Question, Span};
use tandem_cluster::Cluster;
use tandem_state::{CallId, Party, TenantId};
use tandem_transport::http::{Web, WebError};

/// The call that a webhook is sent for.
pub(crate) struct Asked {
    pub(crate) call: CallId,
    pub(crate) tenant: TenantId,
    pub(crate) from: Party,
    pub(crate) to: Party,
}

pub(crate) struct Servers {
    cluster: Cluster,
    /// Built on first use, because that loads the system's CA certificates.
    web: OnceLock<Web>,
}

impl Servers {
    pub(crate) fn new(cluster: Cluster) -> Servers {
        Servers { cluster, web: OnceLock::new() }
    }

    fn web(&self) -> Result<&Web, WebError> {
        if let Some(web) = self.web.get() {
            return Ok(web);
        }
        let cluster = self.cluster.clone();
        let web = Web::new(Arc::new(move |address| cluster.view().allows_inner_address(address)))?;
        Ok(self.web.get_or_init(|| web))
    }
}

/// Sends a webhook. Returns an empty answer on failure, which the call flow handles as the `failed` outcome.
pub(crate) async fn ask(servers: &Servers, asked: Asked, question: Question) -> Answer {
    let began = std::time::Instant::now();
    let answer = post(servers, &asked, &question).await;
    metrics::histogram!("tandem_flow_http_seconds").record(began.elapsed().as_secs_f64());
    match answer {
        Ok(answer) => read(answer),
        Err(error) => {
            metrics::counter!("tandem_flow_http_failed_total").increment(1);
            let url = question.url.split(['?', '#']).next().unwrap_or_default();
            tracing::warn!(call = %asked.call, tenant = %asked.tenant, url, %error, "a flow's server does not answer");
            Answer::default()
        }
    }
}

async fn post(servers: &Servers, asked: &Asked, question: &Question) -> Result<Value, WebError> {
    let values: Map<String, Value> =
        question.values.iter().map(|(name, value)| (name.to_owned(), value.into())).collect();
    let (call, from, to) = (asked.call.to_string(), &asked.from.number, &asked.to.number);
    let body = json!({ "call": call, "from": from, "to": to, "values": values });
    let Span(within_ms) = question.timeout;
    servers.web()?.post(&question.url, &body, std::time::Duration::from_millis(within_ms)).await
}

/// Parses a response such as `{"outcome": "passed", "values": {"mark": 87}}`.
fn read(answer: Value) -> Answer {
    let outcome = match answer.get("outcome") {
        None | Some(Value::Null) if answer.is_object() => "done".to_owned(),
        Some(Value::String(outcome)) => outcome.clone(),
        _ => return Answer::default(),
    };
    let values = answer.get("values").and_then(Value::as_object).into_iter().flatten();
    let values = values.filter_map(|(name, value)| match value {
        Value::String(text) => Some((name.clone(), text.clone())),
        Value::Number(number) => Some((name.clone(), number.to_string())),
        _ => None,
    });
    Answer { outcome, values: values.collect() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_may_leave_out_all_that_it_has() {
        let read = |text: &str| read(serde_json::from_str(text).unwrap());
        let full = read(r#"{"outcome": "passed", "values": {"mark": 87, "name": "Ann", "odd": [1]}}"#);
        assert_eq!((full.outcome.as_str(), full.values.get("mark")), ("passed", Some("87")));
        assert_eq!((full.values.get("name"), full.values.get("odd")), (Some("Ann"), None));
        assert_eq!(read("{}").outcome, "done");
        for odd in ["[]", "7", "null", r#"{"outcome": 7}"#] {
            assert_eq!(read(odd), Answer::default(), "{odd}");
        }
    }
}
