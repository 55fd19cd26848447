//! Buys, ports and releases numbers at suppliers.

use tandem_cluster::Cluster;
use tandem_state::State;
use tandem_state::commerce::Work;

use crate::outbox::{TaskError, Worker};

#[derive(Default)]
pub(crate) struct Numbers {}

impl Worker for Numbers {
    const NAME: &'static str = "number-suppliers";
    const ADVICE: &'static str = "";

    fn destination(&self, _view: &State, _work: &Work) -> Option<String> {
        None
    }

    async fn perform(&self, _cluster: &Cluster, _work: &Work) -> Result<(), TaskError> {
        Ok(())
    }
}
