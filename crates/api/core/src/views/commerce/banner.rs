//! The JSON type of an announcement's banner.

use serde::{Deserialize, Serialize};
use tandem_state::ClusterTime;
use tandem_state::config::Announcement;
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::non_empty;

/// An announcement of maintenance, as its audience sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BannerView {
    /// Name. The announcement's name. Example: `"april-upgrade"`.
    pub name: String,
    /// Title. The headline. Example: `"Network maintenance"`.
    pub title: String,
    /// Text. Plain text, which may have line breaks. Example: `"Calls may be interrupted for a minute."`.
    pub text: Option<String>,
    /// Start. When the maintenance starts.
    #[schema(format = DateTime)]
    pub starts: String,
    /// End. When the maintenance and the banner end.
    #[schema(format = DateTime)]
    pub ends: String,
    /// In progress. The maintenance has started.
    pub in_progress: bool,
}

impl BannerView {
    pub fn of(announcement: &Announcement, now: ClusterTime) -> BannerView {
        BannerView {
            name: announcement.name.clone(),
            title: announcement.title.clone(),
            text: non_empty(&announcement.text),
            starts: rfc3339(announcement.starts),
            ends: rfc3339(announcement.ends),
            in_progress: announcement.starts <= now,
        }
    }
}
