//! The pending OPTIONS pings to phones, and the binding that each one checks. The table is bounded in size and age;
//! when it is full, pings are postponed.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tandem_switching::registrar::registration::BindingId;

/// The maximum number of pings within [`TIMEOUT_MS`]: about 4,000 a second, three times what 100,000 phones need.
const ASKED_MAX: usize = 32_768;
/// A response that arrives later than this is ignored.
const KEPT_MS: u64 = 8_000;

/// The pending pings, by token.
#[derive(Default)]
pub(crate) struct Questions(Mutex<Asked>);

#[derive(Default)]
struct Asked {
    open: HashMap<u64, Arc<BindingId>>,
    /// The send time and token of each recent ping, oldest first, including answered ones.
    order: VecDeque<(u64, u64)>,
}

impl Questions {
    /// Records a ping. Returns false if the table is full.
    pub(crate) fn begin(&self, now_ms: u64, token: u64, about: Arc<BindingId>) -> bool {
        let mut asked = self.asked();
        asked.forget_before(now_ms.saturating_sub(KEPT_MS));
        if asked.order.len() >= ASKED_MAX {
            return false;
        }
        asked.order.push_back((now_ms, token));
        asked.open.insert(token, about);
        true
    }

    /// Removes a pending ping and returns its binding.
    pub(crate) fn end(&self, token: u64) -> Option<Arc<BindingId>> {
        self.asked().open.remove(&token)
    }

    /// The number of unanswered pings.
    pub(crate) fn len(&self) -> usize {
        self.asked().open.len()
    }

    /// A poisoned lock is safe to use: each change is complete before the lock is released.
    fn asked(&self) -> MutexGuard<'_, Asked> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Asked {
    fn forget_before(&mut self, before_ms: u64) {
        while let Some((_, token)) = self.order.front().copied().filter(|(asked_ms, _)| *asked_ms < before_ms)
        {
            self.order.pop_front();
            self.open.remove(&token);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tandem_state::{BindingKey, TenantId};

    fn about(number: &str) -> Arc<BindingId> {
        let key = BindingKey::Contact(String::new());
        Arc::new(BindingId { tenant: TenantId(1), number: number.into(), key })
    }

    #[test]
    fn an_answer_finds_its_question_once_and_not_when_it_comes_late() {
        let questions = Questions::default();
        assert!(questions.begin(0, 7, about("101")) && questions.begin(1, 8, about("102")));
        assert_eq!(questions.end(7), Some(about("101")));
        assert_eq!(questions.end(7), None);
        assert!(questions.begin(KEPT_MS + 2, 9, about("103")));
        assert_eq!((questions.end(8), questions.len()), (None, 1));
    }

    #[test]
    fn too_many_in_a_while_are_not_asked() {
        let questions = Questions::default();
        let asked =
            |at: u64| (0..ASKED_MAX as u64 + 5).filter(|n| questions.begin(at, *n, about("1"))).count();
        assert_eq!(asked(0), ASKED_MAX);
        assert_eq!(asked(KEPT_MS), 0);
        assert_eq!(asked(KEPT_MS + 1), ASKED_MAX);
    }
}
