//! The retention times of the provider's data.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Span, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::archive::Stream;
use crate::bounds::DAY_MS;
use crate::config::{Common, Resource, ValidationError};
use crate::ids::TenantId;

/// The time for which one kind of data is kept, for all tenants. Data without such a rule is kept indefinitely.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Retention {
    /// Kind of data. One of `cdrs`, `events`, `audit`, `voicemail`, `faxes` and `feed_files`. Example: `"cdrs"`.
    #[n(1)]
    pub name: String,
    /// Retention time. Tandem deletes older data for good. Write months and years in days. Example: `"730d"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub keep: Span,
    /// Allow less than a day. Without it, such a time is refused, because `6m` means six minutes and not six months.
    #[n(3)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub allow_short: bool,
}

/// The kinds of data that can have a [`Retention`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum RetainedData {
    Cdrs,
    Events,
    Audit,
    Voicemail,
    Faxes,
    FeedFiles,
}

impl RetainedData {
    pub const ALL: [RetainedData; 6] =
        [Self::Cdrs, Self::Events, Self::Audit, Self::Voicemail, Self::Faxes, Self::FeedFiles];

    /// The name of its [`Retention`].
    pub fn name(self) -> &'static str {
        match self {
            Self::Cdrs => "cdrs",
            Self::Events => "events",
            Self::Audit => "audit",
            Self::Voicemail => "voicemail",
            Self::Faxes => "faxes",
            Self::FeedFiles => "feed_files",
        }
    }

    /// The archive streams that hold the data.
    pub fn streams(self) -> &'static [Stream] {
        match self {
            Self::Cdrs => &[Stream::Cdrs, Stream::Queues],
            Self::Events => &[Stream::Events],
            Self::Audit => &[Stream::Audit],
            Self::Voicemail | Self::Faxes | Self::FeedFiles => &[],
        }
    }
}

impl Resource for Retention {
    const NOUN: &'static str = "retention rule";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        let names = RetainedData::ALL.map(RetainedData::name);
        if !names.contains(&self.name.as_str()) {
            return Err(ValidationError::new(
                "name",
                reason!(BadFormat as not_among(choices = names.join(", ")), "is not one of {choices}"),
            ));
        }
        if self.keep < Span::seconds(1) {
            let why = reason!(
                Required as expects(example = "730d"),
                "needs a duration such as {example}; to keep everything, delete the rule"
            );
            return Err(ValidationError::new("keep", why));
        }
        if self.keep.0 < DAY_MS && !self.allow_short {
            let why = reason!(
                OutOfRange as expects(example = "180d"),
                "is less than a day (`m` means minutes): write days, such as {example}, or set `allow_short`"
            );
            return Err(ValidationError::new("keep", why));
        }
        Ok(())
    }
}

impl Common {
    /// The retention time in milliseconds, or `None` if the data is kept indefinitely.
    pub fn retention_ms(&self, data: RetainedData) -> Option<u64> {
        let rule = self.find::<Retention>(TenantId::PROVIDER, data.name())?;
        // Downtime ages data only once it is confirmed.
        Some(rule.keep.0.saturating_add(self.clock.unconfirmed_ms()))
    }
}
