//! The built-in flow of the directory's feature code.

use tandem_callflow::Directory;

use super::FlowPosition;

/// Dial-by-name. The step ID is the same string.
pub(super) const DIRECTORY: &str = "(directory)";

impl FlowPosition {
    /// A flow in which the caller finds an extension by its name.
    pub(crate) fn directory() -> Option<FlowPosition> {
        FlowPosition::built_in(DIRECTORY, DIRECTORY, Directory::default().into())
    }
}
