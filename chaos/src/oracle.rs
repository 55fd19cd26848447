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

pub use binding::{Binding, BindingOp, BindingSaid};
pub use number::{Number, NumberOp, NumberSaid, Owner};
pub use ownership::{Ownership, OwnershipOp, OwnershipSaid};

/// The sequential specification of an object.
pub trait Model {
    /// The object's state.
    type State: Clone + Ord + Default;
    /// An operation.
    type Op;
    /// An operation's response.
    type Said: PartialEq;

    /// Applies an operation, and returns the new state and the response.
    fn step(state: &Self::State, op: &Self::Op) -> (Self::State, Self::Said);
}

/// One operation as its client saw it. All times come from one clock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Operation<O, S> {
    /// The invocation time.
    pub called: u64,
    /// The response and its time. `None`: the outcome is unknown.
    pub answered: Option<(u64, S)>,
    /// The operation.
    pub op: O,
}

/// The result of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// A valid order exists.
    Linearizable,
    /// No valid order exists.
    Not,
    /// The search reached its step limit.
    Open,
}

/// The step limit of one search.
const STEPS_MAX: usize = 5_000_000;

/// Checks the operations on one key. `history` need not be sorted, but no response may precede its invocation.
pub fn check<M: Model>(history: &[Operation<M::Op, M::Said>]) -> Verdict {
    let mut history: Vec<_> = history.iter().collect();
    history.sort_by_key(|operation| operation.called);
    Search::<M> { history, tried: BTreeSet::new(), path: vec![] }.run()
}

/// A bit set of the operations that are linearized so far.
type Done = Vec<u64>;

/// One frame of the depth-first search.
struct Place<S> {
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
    history: Vec<&'a Operation<M::Op, M::Said>>,
    tried: BTreeSet<(Done, M::State)>,
    path: Vec<Place<M::State>>,
}

impl<M: Model> Search<'_, M> {
    fn run(&mut self) -> Verdict {
        let nothing = vec![0; self.history.len().div_ceil(64)];
        self.path.push(self.place(nothing, M::State::default()));
        for _ in 0..STEPS_MAX {
            let Some(place) = self.path.last_mut() else { return Verdict::Not };
            let Some(limit) = place.limit else { return Verdict::Linearizable };
            let at = place.next;
            place.next += 1;
            let Some(operation) = self.history.get(at).filter(|operation| operation.called <= limit) else {
                self.path.pop();
                continue;
            };
            if let Some((done, state)) = followed_by::<M>(operation, at, place)
                && self.tried.insert((done.clone(), state.clone()))
            {
                let next = self.place(done, state);
                self.path.push(next);
            }
        }
        Verdict::Open
    }

    fn place(&self, done: Done, state: M::State) -> Place<M::State> {
        let open = || self.history.iter().enumerate().filter(|(at, _)| !is_in(&done, *at));
        let limit = open().filter_map(|(_, operation)| operation.answered.as_ref()).map(|(at, _)| *at).min();
        let next = open().map(|(at, _)| at).next().unwrap_or(self.history.len());
        Place { done, state, next, limit }
    }
}

/// The operation set and state after `operation`, unless it is already linearized or its response does not match.
fn followed_by<M: Model>(
    operation: &Operation<M::Op, M::Said>,
    at: usize,
    place: &Place<M::State>,
) -> Option<(Done, M::State)> {
    if is_in(&place.done, at) {
        return None;
    }
    let (state, said) = M::step(&place.state, &operation.op);
    if operation.answered.as_ref().is_some_and(|(_, answer)| *answer != said) {
        return None;
    }
    let mut done = place.done.clone();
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
