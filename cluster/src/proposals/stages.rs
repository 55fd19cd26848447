//! The times of a proposal's stages, and the log line about a slow commit.

use std::time::Duration;

use tandem_state::Command;
use tokio::time::Instant;

/// A commit that takes longer is logged.
const SLOW: Duration = Duration::from_millis(250);
/// A stall makes every waiting proposal slow, so the others of this time are only counted.
const LOG_INTERVAL: Duration = Duration::from_secs(1);

/// When a proposal was made, and when it went to the leader.
#[derive(Debug, Clone, Copy)]
pub(super) struct Stages {
    made: Instant,
    /// The first and the last time.
    sent: Option<(Instant, Instant)>,
}

/// How long each stage of a slow commit took, in milliseconds.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct SlowCommit {
    /// It waited at this node for its turn.
    queue_ms: u128,
    /// It found no leader, or got no reply.
    resend_ms: u128,
    /// The leader's queue, the flushes and the replication, and earlier entries' `apply` here.
    raft_ms: u128,
    /// Its own entry's `apply` here.
    apply_ms: u128,
    /// The slow commits since the last line.
    unlogged: u64,
}

impl Stages {
    pub(super) fn new(now: Instant) -> Stages {
        Stages { made: now, sent: None }
    }

    pub(super) fn note_sent(&mut self, now: Instant) {
        self.sent = Some((self.sent.map_or(now, |(first, _)| first), now));
    }
}

/// Picks the commits that are logged.
#[derive(Debug, Default)]
pub(super) struct SlowCommits {
    logged: Option<Instant>,
    unlogged: u64,
}

impl SlowCommits {
    pub(super) fn pick(&mut self, stages: Stages, apply: Duration, now: Instant) -> Option<SlowCommit> {
        if now.duration_since(stages.made) < SLOW {
            return None;
        }
        if self.logged.is_some_and(|at| now.duration_since(at) < LOG_INTERVAL) {
            self.unlogged += 1;
            return None;
        }
        self.logged = Some(now);
        let (first, last) = stages.sent.unwrap_or((stages.made, stages.made));
        Some(SlowCommit {
            queue_ms: first.duration_since(stages.made).as_millis(),
            resend_ms: last.duration_since(first).as_millis(),
            raft_ms: now.duration_since(last).saturating_sub(apply).as_millis(),
            apply_ms: apply.as_millis(),
            unlogged: std::mem::take(&mut self.unlogged),
        })
    }
}

impl SlowCommit {
    /// Names only the command's kind, because its fields can be secret.
    pub(super) fn log(&self, position: u64, command: Option<&Command>) {
        let text = command.map(|command| format!("{command:?}")).unwrap_or_default();
        let command = text.split(|c: char| !c.is_ascii_alphanumeric()).next();
        let SlowCommit { queue_ms, resend_ms, raft_ms, apply_ms, unlogged } = self;
        tracing::info!(command, position, %queue_ms, %resend_ms, %raft_ms, %apply_ms, unlogged, "a commit was slow");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_commit_has_its_stages_and_a_stall_gives_one_line_a_second() {
        let (began, ms) = (Instant::now(), Duration::from_millis);
        let (mut slow, mut stages) = (SlowCommits::default(), Stages::new(began));
        [10, 40, 110].into_iter().for_each(|at| stages.note_sent(began + ms(at)));
        let picked = [200, 400, 900, 1_400].map(|at| slow.pick(stages, ms(20), began + ms(at)));
        let commit = |raft_ms, unlogged| {
            Some(SlowCommit { queue_ms: 10, resend_ms: 100, raft_ms, apply_ms: 20, unlogged })
        };
        assert_eq!(picked, [None, commit(270, 0), None, commit(1_270, 1)]);
    }
}
