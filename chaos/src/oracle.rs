//! A linearizability checker. A history is linearizable if some total order of its operations explains every response,
//! with each operation taking effect atomically between its invocation and its response.
//!
//! The search tries each operation that may come next (Wing and Gong, 1993), and memoizes the visited pairs of
//! operation set and state (Lowe, 2017). An operation without a response may take effect at any time after its
//! invocation, or never. Linearizability is local, so histories are checked per key.

mod binding;
mod number;
mod ownership;

use std::collections::BTreeSet;

pub use binding::{Binding, BindingOp, BindingResponse};
pub use number::{Number, NumberOp, NumberResponse, Owner};
pub use ownership::{Ownership, OwnershipOp, OwnershipResponse};

/// The sequential specification of an object.
pub trait Model {
    /// The object's state.
    type State: Clone + Ord + Default;
    /// An operation.
    type Op;
    /// An operation's response.
    type Response: PartialEq;

    /// Applies an operation, and returns the new state and the response.
    fn step(state: &Self::State, op: &Self::Op) -> (Self::State, Self::Response);
}

/// One operation as its client saw it. All times come from one clock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Operation<O, S> {
    /// The invocation time.
    pub invoked_at: u64,
    /// The response and its time. `None`: the outcome is unknown.
    pub response: Option<(u64, S)>,
    /// The operation.
    pub op: O,
}

/// The result of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Linearizability {
    /// A valid order exists.
    Linearizable,
    /// No valid order exists.
    NotLinearizable,
    /// The search reached its step limit.
    Inconclusive,
}

/// The step limit of one search.
const STEPS_MAX: usize = 5_000_000;

/// Checks the operations on one key. `history` need not be sorted, but no response may precede its invocation.
pub fn check<M: Model>(history: &[Operation<M::Op, M::Response>]) -> Linearizability {
    let mut history: Vec<_> = history.iter().collect();
    history.sort_by_key(|operation| operation.invoked_at);
    Search::<M> { history, visited: BTreeSet::new(), path: vec![] }.run()
}

/// A bit set of the operations that are linearized so far.
type Done = Vec<u64>;

/// One frame of the depth-first search.
struct SearchFrame<S> {
    /// The operations linearized before this frame.
    done: Done,
    /// The state after those operations.
    state: S,
    /// The next operation to try.
    next: usize,
    /// The earliest response time among the remaining operations. An operation invoked later cannot come next. `None`:
    /// no answered operation remains.
    limit: Option<u64>,
}

struct Search<'a, M: Model> {
    /// Sorted by invocation time.
    history: Vec<&'a Operation<M::Op, M::Response>>,
    visited: BTreeSet<(Done, M::State)>,
    path: Vec<SearchFrame<M::State>>,
}

impl<M: Model> Search<'_, M> {
    fn run(&mut self) -> Linearizability {
        let nothing = vec![0; self.history.len().div_ceil(64)];
        self.path.push(self.frame(nothing, M::State::default()));
        for _ in 0..STEPS_MAX {
            let Some(frame) = self.path.last_mut() else { return Linearizability::NotLinearizable };
            let Some(limit) = frame.limit else { return Linearizability::Linearizable };
            let at = frame.next;
            frame.next += 1;
            let Some(operation) = self.history.get(at).filter(|operation| operation.invoked_at <= limit)
            else {
                self.path.pop();
                continue;
            };
            if let Some((done, state)) = followed_by::<M>(operation, at, frame)
                && self.visited.insert((done.clone(), state.clone()))
            {
                let next = self.frame(done, state);
                self.path.push(next);
            }
        }
        Linearizability::Inconclusive
    }

    fn frame(&self, done: Done, state: M::State) -> SearchFrame<M::State> {
        let remaining = || self.history.iter().enumerate().filter(|(at, _)| !is_in(&done, *at));
        let limit =
            remaining().filter_map(|(_, operation)| operation.response.as_ref()).map(|(at, _)| *at).min();
        let next = remaining().map(|(at, _)| at).next().unwrap_or(self.history.len());
        SearchFrame { done, state, next, limit }
    }
}

/// The operation set and state after `operation`, unless it is already linearized or its response does not match.
fn followed_by<M: Model>(
    operation: &Operation<M::Op, M::Response>,
    at: usize,
    frame: &SearchFrame<M::State>,
) -> Option<(Done, M::State)> {
    if is_in(&frame.done, at) {
        return None;
    }
    let (state, expected) = M::step(&frame.state, &operation.op);
    if operation.response.as_ref().is_some_and(|(_, answer)| *answer != expected) {
        return None;
    }
    let mut done = frame.done.clone();
    if let Some(word) = done.get_mut(at / 64) {
        *word |= 1 << (at % 64);
    }
    Some((done, state))
}

fn is_in(done: &Done, at: usize) -> bool {
    done.get(at / 64).is_some_and(|word| word >> (at % 64) & 1 == 1)
}

#[cfg(test)]
mod tests;
