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

#[cfg(test)]
mod tests {
    use tandem_callflow::{Action, DirectoryEntry, Event, ExtensionSearch, SearchResult};

    use super::*;

    #[test]
    fn a_transferee_rings_the_extension_that_the_transferor_has_chosen() {
        let mut position = FlowPosition::directory().unwrap();
        let search = ExtensionSearch::Name { keys: "2".into(), after: String::new() };
        let entry = Some(DirectoryEntry { number: "101".into(), spelling: "ann".into(), recording: None });
        let found = Event::ExtensionSearched(Box::new(SearchResult { search, entry, has_longer: false }));
        for event in [Event::Digit('2'), found, Event::Digit('1')] {
            position.progress.handle_event(&position.flow.steps, event);
        }
        let FlowPosition { flow, mut progress, .. } = position.for_transferee().unwrap();
        let actions = progress.handle_event(&flow.steps, Event::Started);
        assert!(matches!(&actions[..], [Action::Dial { to, .. }] if to == &["101"]), "{actions:?}");
    }
}
