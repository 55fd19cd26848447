//! A carrier's CDR file for the synthetic calls.

use tandem_state::Cdr;

use super::{Node, Reply};

pub const HEADER: &str = "Connect time,Calling number,Called number,Description,Duration,Cost\n";

/// The line that a carrier without faults writes for a call. Empty if the call has no cost.
pub fn line(cdr: &Cdr) -> String {
    let Some((answer, cost)) = cdr.answer.zip(cdr.carrier_cost.as_ref()) else { return String::new() };
    let to = cdr.to.number.trim_start_matches('+');
    format!("{},442079460000,{to},International fixed,{},{}\n", answer.rfc3339(), cdr.billed_s, cost.amount)
}

impl Node {
    /// Creates the trunks `north` and `south`, with rate decks in their currencies.
    pub async fn add_carriers(&self) {
        let trunk = |name: &str, host: u8| serde_json::json!({"name": name, "proxy": format!("sip:127.0.0.{host}:9"), "rate_deck": name});
        self.apply(serde_json::json!({
            "rate_decks": [{"name": "north", "currency": "GBP"}, {"name": "south", "currency": "USD"}],
            "trunks": [trunk("north", 1), trunk("south", 2)],
        }))
        .await;
    }

    pub async fn reconcile(&self, trunk: &str, query: &str, file: &str) -> Reply {
        let head = format!(
            "POST /v1/trunks/{trunk}/reconciliation?{query} HTTP/1.1\r\nhost: x\r\nconnection: close"
        );
        let (token, length) = (&self.operator, file.len());
        let request =
            format!("{head}\r\nauthorization: Bearer {token}\r\ncontent-length: {length}\r\n\r\n{file}");
        self.raw(request.as_bytes()).await
    }
}
