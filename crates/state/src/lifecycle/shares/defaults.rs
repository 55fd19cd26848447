//! An operator's defaults for the shares of all tenants.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Span, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Share, ShareTerms};
use crate::bounds::DAY_MS;
use crate::bundles::legacy::predates_bundles;
use crate::config::{Common, Resource, ValidationError};
use crate::ids::TenantId;

/// The default of one share, in place of the built-in one. It applies to each tenant whose own `shares` omit the share.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct DefaultShare {
    /// Share. The name of the share, as `GET /v1/shares` lists it. Example: `"trash_mb"`.
    #[n(1)]
    pub name: String,
    /// Default. The most that a tenant may hold. If omitted, the built-in default applies. Example: `128`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub standard: Option<u32>,
    /// On probation. The most that a tenant on probation may hold. If omitted, the built-in value applies, or
    /// `standard` if that is lower. Example: `8`.
    #[n(3)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub probation: Option<u32>,
    /// In the cluster. Only for `trash_mb`: the size of the whole trash, which each node holds in memory. If omitted,
    /// it is 512 MiB. Example: `1024`.
    #[n(4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster: Option<u32>,
    /// Time in the trash. Only for `trash_mb`: how long an entry stays, from 1d to 365d. It applies to existing entries
    /// too. If omitted, it is 14 days. Example: `"30d"`.
    #[n(5)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub keep: Option<Span>,
}

impl DefaultShare {
    pub(crate) fn of(common: &Common, share: Share) -> Option<&DefaultShare> {
        common.find(TenantId::PROVIDER, share.name())
    }

    fn over(&self, built_in: ShareTerms) -> ShareTerms {
        let standard = self.standard.unwrap_or(built_in.standard);
        let probation = self.probation.unwrap_or(built_in.probation.min(standard));
        ShareTerms { standard, probation, cluster: self.cluster.or(built_in.cluster), ..built_in }
    }

    fn check_trash_fields(&self, share: Share) -> Result<(), ValidationError> {
        for (field, is_set) in [("cluster", self.cluster.is_some()), ("keep", self.keep.is_some())] {
            if is_set && share != Share::TrashMb {
                return Err(ValidationError::new(
                    field,
                    reason!(NotApplicable, "can be set only for trash_mb"),
                ));
            }
        }
        if self.keep.is_some_and(|keep| !(DAY_MS..=365 * DAY_MS).contains(&keep.0)) {
            return Err(ValidationError::new(
                "keep",
                reason!(OutOfRange as out_of_range(least = "1d", most = "365d"), "must be {least} to {most}"),
            ));
        }
        Ok(())
    }
}

impl Resource for DefaultShare {
    const NOUN: &'static str = "default share";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        let Some(share) = Share::named(&self.name) else {
            return Err(ValidationError::new(
                "name",
                reason!(UnknownReference, "is not the name of a share"),
            ));
        };
        self.check_trash_fields(share)?;
        let (built_in, wanted) = (share.terms_before_bundles(), self.over(share.terms_before_bundles()));
        // A default above the tenants' part of a table would let the first tenant take all of it.
        let most = if built_in.is_capped { Some(built_in.standard) } else { wanted.for_tenants() };
        if let Some(most) = most.filter(|most| wanted.standard > *most) {
            return Err(ValidationError::new(
                "standard",
                reason!(OutOfRange as at_most(most), "must be at most {most}"),
            ));
        }
        if wanted.probation > wanted.standard {
            let why = reason!(OutOfRange, "must be at most the default, which is {}", wanted.standard);
            return Err(ValidationError::new("probation", why));
        }
        Ok(())
    }
}

impl Share {
    /// The terms with the operator's defaults.
    pub fn terms_in(self, common: &Common) -> ShareTerms {
        let terms = self.built_in_terms(common);
        DefaultShare::of(common, self).map_or(terms, |default| default.over(terms))
    }

    /// The built-in terms at the active state machine version.
    pub(super) fn built_in_terms(self, common: &Common) -> ShareTerms {
        if predates_bundles(common) { self.terms_before_bundles() } else { self.terms() }
    }

    /// The terms while all recordings and messages are in the state, and take the memory that more files need.
    pub(super) fn terms_before_bundles(self) -> ShareTerms {
        match self {
            Share::Files => ShareTerms { cluster: Some(100_000), ..self.terms() },
            Share::Voicemail => ShareTerms { standard: 50_000, ..self.terms() },
            Share::Recordings => ShareTerms { standard: 500_000, ..self.terms() },
            _ => self.terms(),
        }
    }
}
