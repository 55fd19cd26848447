//! Declares the rules of earlier state machine versions, for each subject's module `legacy` (decision 0140).

/// Declares functions `fn(&Common) -> bool` that are true while the active state machine version is below the given
/// one. Each is named and documented by what those earlier versions do.
#[macro_export]
macro_rules! before_version {
    ($version:literal: $($(#[$doc:meta])+ $visibility:vis fn $name:ident;)+) => {$(
        $(#[$doc])+
        #[inline]
        $visibility fn $name(common: &$crate::Common) -> bool {
            common.apply_version < $version
        }
    )+};
}
