//! Tracks how far each CDR feed has been delivered.

use tandem_callflow::reason;

use crate::apply::ApplyStep;
use crate::archive::{Archive, Stream};
use crate::billing::Billing;
use crate::bounds::invalid;
use crate::config::{CdrFeed, Common, Resource};
use crate::ids::TenantId;
use crate::outcome::{Outcome, Refusal, Reply};

impl Billing {
    /// Matches the positions to the configured feeds. A new feed starts at the next CDR; a deleted feed is dropped.
    pub(crate) fn sync_feed_positions(&mut self, common: &Common, archive: &Archive) {
        let next = archive.count(Stream::Cdrs);
        let named: Vec<String> =
            common.all_of::<CdrFeed>(TenantId::PROVIDER).map(|feed| feed.key().to_owned()).collect();
        self.feed_positions = named
            .into_iter()
            .map(|name| {
                let known = self.feed_positions.get(&name).copied().unwrap_or(next);
                (name, known)
            })
            .collect();
    }

    /// Records that a feed has delivered all CDRs before `next`.
    pub(crate) fn advance_feed(
        &mut self,
        archive: &Archive,
        _step: &mut ApplyStep<'_>,
        feed: &str,
        next: u64,
    ) -> Outcome {
        let cdr_count = archive.count(Stream::Cdrs);
        if next > cdr_count {
            return Err(invalid(
                "next",
                reason!(UnknownReference, "does not exist yet", was = "is not made yet"),
            ));
        }
        let known =
            self.feed_positions.get_mut(feed).ok_or_else(|| Refusal::NoSuch(format!("CDR feed {feed}")))?;
        *known = next.max(*known);
        Ok(Reply::Done)
    }

    /// Marks the CDRs of the calls that a restore has ended.
    pub fn note_restored_cdrs(&mut self, first: u64, count: u64) {
        self.restored_cdrs = Some((first, count));
    }

    /// Moves the feeds that are behind to the oldest retained CDR.
    pub(crate) fn skip_expired_cdrs(&mut self, first: u64) {
        self.feed_positions =
            self.feed_positions.iter().map(|(name, next)| (name.clone(), first.max(*next))).collect();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::Cause;
    use crate::command::Command;
    use crate::config::ConfigChange;
    use crate::fixture::*;

    #[test]
    fn a_new_feed_starts_at_the_next_cdr_and_never_moves_back() {
        let mut state = started();
        state.apply_version = 2;
        run(&mut state, propose(1, 90, refuse_call(5, Cause::Busy)));
        let url = "https://billing.example/cdrs".into();
        let mut feed = CdrFeed { name: "billing".into(), url, ..CdrFeed::default() };
        feed.complete(None, "", &FakeEnv).unwrap();
        run(&mut state, propose(1, 91, configure(vec![ConfigChange::put("", feed)])));
        assert_eq!(state.billing.feed_positions["billing"], 1);
        run(&mut state, propose(1, 92, refuse_call(6, Cause::Busy)));
        let read = |next| Command::AdvanceFeed { feed: "billing".into(), next };
        let outcomes = [(93, 2), (94, 1), (95, 3)]
            .map(|(seq, next)| run(&mut state, propose(1, seq, read(next))).outcomes[0].is_ok());
        assert_eq!((outcomes, state.billing.feed_positions["billing"]), ([true, true, false], 2));
        let gone = ConfigChange::remove::<CdrFeed>("", "billing");
        run(&mut state, propose(1, 96, configure(vec![gone])));
        assert!(state.billing.feed_positions.is_empty());
    }
}
