//! Divides the open-files limit among calls, SIP connections and API connections, so that a flood of one kind cannot
//! starve the others.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// The limit for each kind of file descriptor user.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct FileBudget {
    /// Concurrent calls. Each has four media sockets for each address family.
    pub(super) calls: usize,
    /// SIP connections.
    pub(super) phones: usize,
    /// API connections.
    pub(super) api: usize,
}

/// The maximum number of calls on one node. Further calls get 503.
const CALLS_MAX: usize = 4_000;
/// Two thirds of 100,000 phones: three nodes' share while one of them is down.
const PHONES_MAX: usize = 66_000;
const API_MAX: usize = 1_024;

impl FileBudget {
    /// Divides a limit of `files` descriptors. The remainder is for cluster connections and disk files.
    pub(super) fn of(files: u64, families: usize) -> FileBudget {
        let share = |percent: u64| usize::try_from(files / 100 * percent).unwrap_or(usize::MAX).max(4);
        FileBudget {
            calls: CALLS_MAX.min((share(40) / (4 * families.max(1))).max(1)),
            phones: PHONES_MAX.min(share(40)),
            api: API_MAX.min(share(5)),
        }
    }
}

/// Raises the open-files limit to the hard limit. Returns the resulting limit.
pub(super) fn raise_open_files() -> u64 {
    let now = getrlimit(Resource::Nofile);
    let wanted = Rlimit { current: now.maximum, maximum: now.maximum };
    if let Err(error) = setrlimit(Resource::Nofile, wanted) {
        tracing::warn!(%error, "cannot raise the open-files limit");
    }
    getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_budget_leaves_spare_file_descriptors() {
        for (files, families) in [1_024, 20_000, 262_144, u64::MAX].into_iter().flat_map(|n| [(n, 1), (n, 2)])
        {
            let FileBudget { calls, phones, api } = FileBudget::of(files, families);
            let used = u64::try_from(calls * 4 * families + phones + api).unwrap();
            assert!(used <= files / 100 * 85 && calls > 0, "{files}: {used}");
        }
        assert_eq!(
            FileBudget::of(262_144, 2),
            FileBudget { calls: CALLS_MAX, phones: PHONES_MAX, api: API_MAX }
        );
    }
}
