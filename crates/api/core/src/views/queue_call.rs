//! The JSON type for a call of the queue log.

use serde::{Deserialize, Serialize};
use tandem_cluster::archive::QueueReportRow;
use tandem_state::State;
use tandem_state::config::Queue;
use tandem_state::queues::log::{QueueRecord, QueueResult};
use utoipa::ToSchema;

use crate::time::rfc3339;

/// How a caller's wait in a queue has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum WaitResult {
    Answered,
    Abandoned,
    Overflowed,
}

impl From<QueueResult> for WaitResult {
    fn from(result: QueueResult) -> WaitResult {
        match result {
            QueueResult::InTime | QueueResult::Late => WaitResult::Answered,
            QueueResult::Abandoned => WaitResult::Abandoned,
            QueueResult::Overflowed => WaitResult::Overflowed,
        }
    }
}

/// One caller's stay in one queue.
#[derive(Debug, Serialize, ToSchema)]
pub struct QueueCallView {
    /// ID. Identifies the stay in its tenant. Example: `"q900000000000011"`.
    id: String,
    /// Interaction. The call's ID in the call history. Example: `"3f2a9c0e5b7d41e8a6c4d2f0b1e39a57"`.
    interaction: String,
    /// Arrival. When the caller entered the queue.
    #[schema(format = DateTime)]
    arrived_at: String,
    /// Queue. The queue's name. Example: `"support"`.
    queue: String,
    /// Queue's display name. The name that people see. Example: `"Support"`.
    queue_name: String,
    /// Caller. The caller's number. Example: `"+447700900123"`.
    caller: String,
    /// Dialled number. The number that the caller had dialled. Example: `"+442079460601"`.
    dialled: String,
    /// Result. How the wait has ended.
    result: WaitResult,
    /// In time. The call was answered within `answer_within`.
    in_time: bool,
    /// Agent. The extension that answered, or empty. Example: `"101"`.
    agent: String,
    /// Agent's name. That extension's present name. Example: `"Ann"`.
    agent_name: String,
    /// Wait. In seconds, with ringing. Example: `14`.
    wait_s: u64,
    /// Talk time. In seconds. Example: `180`.
    talk_s: u64,
    /// Outcome code. The agent's choice, or empty. Example: `"solved"`.
    outcome: String,
    /// Note. The agent's note, or empty. Example: `"Sent a new router"`.
    note: String,
    /// Score. The caller's key in the survey. Example: `5`.
    score: Option<u8>,
}

impl QueueCallView {
    /// The letter keeps spreadsheets from rounding it.
    pub fn id(id: u64) -> String {
        format!("q{id:x}")
    }

    pub fn of(view: &State, record: &QueueRecord) -> Option<QueueCallView> {
        let call = record.call()?.clone();
        Some(QueueCallView {
            id: QueueCallView::id(call.id),
            interaction: call.interaction.to_string(),
            arrived_at: rfc3339(record.counted_at()),
            queue_name: view.find(record.tenant, &call.queue).map_or(&*call.queue, Queue::label).to_owned(),
            queue: call.queue,
            caller: call.caller,
            dialled: call.dialled,
            result: call.result.into(),
            in_time: call.result == QueueResult::InTime,
            agent: record.agent.clone(),
            agent_name: view
                .extension(record.tenant, &record.agent)
                .filter(|own| view.calls.tenure_of(record.tenant, &own.number) <= Some(record.at))
                .map(|own| own.name.clone())
                .unwrap_or_default(),
            wait_s: QueueReportRow::seconds(call.waited_ms),
            talk_s: QueueReportRow::seconds(call.talked_ms),
            outcome: call.outcome,
            note: call.note,
            score: call.score,
        })
    }
}
