//! Carries out card payments and refunds at gateways.

use tandem_cluster::Cluster;
use tandem_state::State;
use tandem_state::commerce::Work;

use crate::outbox::{TaskError, Worker};

#[derive(Default)]
pub(crate) struct Payments {}

impl Worker for Payments {
    const NAME: &'static str = "payments";
    const ADVICE: &'static str = "";

    fn destination(&self, _view: &State, _work: &Work) -> Option<String> {
        None
    }

    async fn perform(&self, _cluster: &Cluster, _work: &Work) -> Result<(), TaskError> {
        Ok(())
    }
}
