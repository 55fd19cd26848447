//! The rules of earlier state machine versions for phones.

crate::before_version! { 4:
    /// Calls do not record their endpoints.
    pub(super) fn predates_endpoints;
    /// A phone's quality report cannot be stored.
    pub fn predates_quality_reports;
}

crate::before_version! { 5:
    /// An endpoint has no measurements of its own.
    pub(super) fn predates_endpoint_media;
}
