//! The clients' operations on DIDs and bindings are linearizable.

use std::fmt::Debug;

use tandem_chaos::oracle::{Binding, Linearizability, Model, Number, Operation, check};

use super::CheckResult;
use crate::record::{Histories, Recorder};

/// Checks all histories. Returns the number of operations, and the number with an unknown outcome.
pub(crate) fn histories(record: &Recorder) -> Result<(usize, usize), String> {
    let recorded = record.recorded();
    let numbers = each::<_, Number>(&recorded.numbers)?;
    let bindings = each::<_, Binding>(&recorded.bindings)?;
    Ok((numbers.0 + bindings.0, numbers.1 + bindings.1))
}

fn each<K: Debug, M: Model>(histories: &Histories<K, M>) -> Result<(usize, usize), String>
where
    M::Op: Clone + Debug,
    M::Response: Clone + Debug,
{
    let (mut count, mut unknown) = (0, 0);
    for (key, history) in histories {
        let history: Vec<_> = history.iter().flatten().cloned().collect();
        count += history.len();
        unknown += history.iter().filter(|operation| operation.response.is_none()).count();
        one::<M>(&history).map_err(|verdict| format!("{key:?}: {verdict}"))?;
    }
    Ok((count, unknown))
}

fn one<M: Model>(history: &[Operation<M::Op, M::Response>]) -> CheckResult
where
    M::Op: Debug,
    M::Response: Debug,
{
    match check::<M>(history) {
        Linearizability::Linearizable => Ok(()),
        verdict => Err(format!("{verdict:?}: {history:#?}")),
    }
}
