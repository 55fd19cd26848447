//! Sends the e-mails about orders, ports, payments and dunning.

use tandem_cluster::Cluster;
use tandem_state::State;
use tandem_state::commerce::Work;

use crate::outbox::{TaskError, Worker};

#[derive(Default)]
pub(crate) struct Notices {}

impl Worker for Notices {
    const NAME: &'static str = "notices";
    const ADVICE: &'static str = "";

    fn destination(&self, _view: &State, _work: &Work) -> Option<String> {
        None
    }

    async fn perform(&self, _cluster: &Cluster, _work: &Work) -> Result<(), TaskError> {
        Ok(())
    }
}
