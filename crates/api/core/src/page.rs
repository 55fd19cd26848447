//! Pagination of lists, with a page size limit and an opaque cursor.

use serde::{Deserialize, Serialize};
use tandem_encoding::{ApplyVersion, Record, decode, encode};
use tandem_state::tables::NEWEST_APPLY_VERSION;
use utoipa::{IntoParams, ToSchema};

use crate::problem::Problem;
use crate::token::hex;
use crate::workers::yielding;

/// Default page size.
const LIMIT_DEFAULT: usize = 100;
/// Maximum page size.
pub const LIMIT_MAX: usize = 1000;

/// One page of a list.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct List<T> {
    /// Items. The entries on this page.
    pub items: Vec<T>,
    /// Next cursor. Pass it as `cursor` to get the next page. `null` on the last page. Example: `"63313031"`.
    pub next_cursor: Option<String>,
}

/// Pagination parameters.
#[derive(Debug, Clone, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct PageQuery {
    /// Maximum number of items on the page.
    #[param(value_type = Option<u32>, minimum = 1, maximum = 1000, default = 100)]
    limit: Option<String>,
    /// The `next_cursor` of the previous page. Omit it for the first page.
    cursor: Option<String>,
    /// The page size of a search, which reads on its caller's behalf.
    #[serde(skip)]
    size: Option<usize>,
}

impl PageQuery {
    pub fn at(cursor: Option<String>, size: usize) -> PageQuery {
        PageQuery { limit: None, cursor, size: Some(size) }
    }

    /// Everything after the cursor.
    pub fn all(cursor: Option<String>) -> PageQuery {
        PageQuery::at(cursor, usize::MAX)
    }

    /// The validated page size.
    pub fn limit(&self) -> Result<usize, Problem> {
        let Some(text) = &self.limit else { return Ok(self.size.unwrap_or(LIMIT_DEFAULT)) };
        match text.parse() {
            Ok(limit) if (1..=LIMIT_MAX).contains(&limit) => Ok(limit),
            Ok(_) | Err(_) => {
                Err(Problem::bad_parameter("limit", format!("limit must be a number from 1 to {LIMIT_MAX}")))
            }
        }
    }

    pub fn cursor(&self) -> Option<&str> {
        self.cursor.as_deref()
    }

    /// Decodes the cursor into the key after which the page starts.
    pub fn after<K: Record>(&self) -> Result<Option<K>, Problem> {
        let Some(text) = &self.cursor else { return Ok(None) };
        let bad =
            || Problem::bad_parameter("cursor", "invalid cursor; use the next_cursor of a previous response");
        let short = Some(text).filter(|text| text.len() <= 2048).ok_or_else(bad)?;
        let bytes = base16ct::mixed::decode_vec(short).map_err(|_| bad())?;
        decode(&bytes, ApplyVersion(NEWEST_APPLY_VERSION)).map(Some).map_err(|_| bad())
    }

    /// Takes one page from `following`, the items after the cursor, and builds the next cursor from the last item's
    /// `key`.
    pub fn paginate<I, K: Record>(
        &self,
        mut following: impl Iterator<Item = I>,
        key: impl Fn(&I) -> K,
    ) -> Result<(Vec<I>, Option<String>), Problem> {
        let limit = self.limit()?;
        let items: Vec<I> = following.by_ref().take(limit).inspect(|_| yielding::step()).collect();
        let next = match (items.last(), following.next()) {
            (Some(last), Some(_)) => Some(hex(&encode(&key(last)))),
            (None, _) | (_, None) => None,
        };
        Ok((items, next))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn query(limit: Option<&str>, cursor: Option<String>) -> PageQuery {
        PageQuery { limit: limit.map(str::to_owned), cursor, size: None }
    }

    #[test]
    fn pages_follow_each_other_without_gap_or_overlap() {
        let all: Vec<u32> = (0..7).collect();
        let (mut seen, mut cursor) = (Vec::new(), None);
        loop {
            let page = query(Some("3"), cursor);
            let after: Option<u32> = page.after().unwrap();
            let rest = all.iter().copied().filter(|n| after.is_none_or(|after| *n > after));
            let (items, next) = page.paginate(rest, |n| *n).unwrap();
            seen.extend(items);
            cursor = next;
            if cursor.is_none() {
                break;
            }
        }
        assert_eq!(seen, all);
    }

    #[test]
    fn invalid_limits_and_cursors_are_rejected() {
        assert!(query(Some("0"), None).limit().is_err());
        assert!(query(Some("1001"), None).limit().is_err());
        assert!(query(Some("ten"), None).limit().is_err());
        assert_eq!(query(None, None).limit().unwrap(), 100);
        for text in ["zz", "0", "ff", "é1"] {
            assert!(query(None, Some(text.to_owned())).after::<u32>().is_err(), "{text}");
        }
    }
}
