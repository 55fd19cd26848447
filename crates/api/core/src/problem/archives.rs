//! The problems of tenant archives.

use tandem_cluster::TenantArchiveError;

use crate::problem::Problem;

/// How many conflicts a response names.
const CONFLICTS_MAX: usize = 10_000;

impl From<TenantArchiveError> for Problem {
    fn from(error: TenantArchiveError) -> Problem {
        match error {
            TenantArchiveError::Conflicts(mut errors) => {
                let more = errors.len().saturating_sub(CONFLICTS_MAX);
                errors.truncate(CONFLICTS_MAX);
                errors.extend((more > 0).then(|| format!("{more} more conflicts")));
                let detail = format!("nothing was imported: {}", errors.join("; "));
                Problem { errors: errors.into(), ..Problem::conflict(detail) }
            }
            TenantArchiveError::Damaged(_) | TenantArchiveError::Newer(_) => {
                Problem::bad_request(error.to_string())
            }
            TenantArchiveError::Unavailable(_) | TenantArchiveError::Io(_) => {
                Problem::unavailable(error.to_string())
            }
        }
    }
}
