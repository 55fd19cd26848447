//! The `directory` step: dial-by-name, like Asterisk's Directory.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind, ResourceRef};
use crate::Reason;
use crate::dtmf_input::{self, DtmfInput};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::speech::spelled;

/// Dial-by-name. The caller enters the first letters of a first or last name on the keypad, hears each matching name,
/// and presses 1 to call it. The extension is then rung as by a direct call, with its forwards and its voicemail. The
/// step offers only the tenant's extensions that have a `name`, and are neither `unlisted` nor a PBX.
///
/// Outcomes:
///
/// - `operator`: the caller pressed 0. Without a next step, the key is ignored.
/// - `no_answer`: the extension did not take the call. Without a next step, the caller can search again.
/// - `timeout`: the caller entered nothing on the last try.
/// - `invalid`: no name matched on the last try, or the caller chose none.
///
/// Example: `{"timeout": "5s", "tries": 3}`.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = DirectoryStep)]
pub struct Directory {
    /// Prompt. The name of a shipped or uploaded prompt that asks for the letters. Example: `"directory-enter"`.
    #[n(1)]
    #[schema(value_type = String)]
    pub prompt: Prompt,
    /// Timeout. How long to wait for a key after the prompt or a name, from 1s to 60s. Example: `"5s"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub timeout: Span,
    /// Tries. How many searches the caller gets, from 1 to 10. Example: `3`.
    #[n(3)]
    pub tries: u32,
}

/// A search among the extensions of the call's tenant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ExtensionSearch {
    /// The extension with this number.
    Number {
        digits: String,
        /// The caller has ended the entry.
        is_complete: bool,
    },
    /// The next listed extension with a name that starts with the letters of these keys.
    Name {
        keys: String,
        /// The number of the previous match, or empty.
        after: String,
    },
}

/// The result of a [`ExtensionSearch`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SearchResult {
    /// A step ignores the result if the caller has pressed another key in the meantime.
    pub search: ExtensionSearch,
    pub entry: Option<DirectoryEntry>,
    /// The digits of [`ExtensionSearch::Number`] start a longer extension number.
    pub has_longer: bool,
}

/// An extension that a [`ExtensionSearch`] has found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DirectoryEntry {
    pub number: String,
    /// The name without accents.
    pub spelling: String,
    /// The tenant's file with the spoken name.
    pub recording: Option<String>,
}

impl SearchResult {
    /// The result if no extension matches.
    pub fn nothing(search: ExtensionSearch) -> SearchResult {
        SearchResult { search, entry: None, has_longer: false }
    }
}

impl DirectoryEntry {
    /// The spoken name, or else its letters and the extension number.
    fn announcement(&self) -> Vec<Prompt> {
        let choose = Prompt::built_in("directory-choose");
        if let Some(file) = &self.recording {
            return vec![Prompt::Uploaded(file.clone()), choose];
        }
        let letters: String = self.spelling.chars().take(LETTERS_MAX).collect();
        vec![spelled(&letters), Prompt::built_in("directory-extension"), spelled(&self.number), choose]
    }
}

/// The replicated state of a `directory` step.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct DirectoryState {
    #[n(1)]
    pub(super) input: DtmfInput,
    /// The extension whose name the caller has heard last. Empty while the caller enters letters.
    #[n(2)]
    offered: String,
}

/// The letters that the prompt asks for. Further letters narrow the search.
const LETTERS_ASKED: usize = 3;
/// The most letters that a caller enters, or hears spelled.
const LETTERS_MAX: usize = 24;
/// The pause that ends an entry with enough letters.
const LAST_LETTER_TIMEOUT: Span = Span::seconds(2);

impl Default for Directory {
    fn default() -> Self {
        Directory { prompt: Prompt::built_in("directory-enter"), timeout: Span::seconds(5), tries: 3 }
    }
}

impl Kind for Directory {
    type StepState = DirectoryState;

    const OUTCOMES: &'static str = "operator, no_answer, timeout, invalid";

    fn check(&self, _: &Then) -> Result<(), Reason> {
        dtmf_input::check(&self.prompt, self.tries, self.timeout)
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        vec![ResourceRef::Prompt(&self.prompt)]
    }

    fn handle_event(&self, state: &mut DirectoryState, event: Event, then: &Then) -> Vec<Action> {
        if let Some(actions) = state.input.follow_ringing(&event, &self.prompt, then) {
            return actions;
        }
        let (has_keys, is_offering) = (!state.input.digits().is_empty(), !state.offered.is_empty());
        match event {
            Event::Started | Event::Digit('*') => {
                state.input.take();
                state.offered.clear();
                vec![Action::Play(vec![self.prompt.clone()])]
            }
            Event::Played if is_offering || !has_keys => vec![Action::SetTimer(self.timeout)],
            Event::Digit('0') if then.contains_key("operator") => {
                vec![Action::StopPlayback, Action::End("operator".to_owned())]
            }
            Event::Digit('1') if is_offering => state.input.ring(std::mem::take(&mut state.offered)),
            Event::Digit('2') if is_offering => vec![Action::FindExtension(state.search())],
            Event::Digit(key @ '2'..='9') if !is_offering => self.add_letter(&mut state.input, key),
            Event::Digit('#') if has_keys && !is_offering => vec![Action::FindExtension(state.search())],
            Event::TimerExpired if has_keys => vec![Action::FindExtension(state.search())],
            Event::TimerExpired => state.input.missed(self.tries, "timeout", vec![self.prompt.clone()]),
            Event::ExtensionSearched(result) if result.search == state.search() => {
                self.offer(state, result.entry)
            }
            _ => Vec::new(),
        }
    }
}

impl DirectoryState {
    fn search(&self) -> ExtensionSearch {
        ExtensionSearch::Name { keys: self.input.digits().to_owned(), after: self.offered.clone() }
    }
}

impl Directory {
    /// A caller who spells the whole name must not have the fourth letter taken for a choice.
    fn add_letter(&self, input: &mut DtmfInput, key: char) -> Vec<Action> {
        if input.digits().len() < LETTERS_MAX {
            input.push(key);
        }
        let pause = if input.digits().len() < LETTERS_ASKED { self.timeout } else { LAST_LETTER_TIMEOUT };
        vec![Action::StopPlayback, Action::SetTimer(pause)]
    }

    fn offer(&self, state: &mut DirectoryState, entry: Option<DirectoryEntry>) -> Vec<Action> {
        let previous = std::mem::take(&mut state.offered);
        let Some(entry) = entry else {
            let sorry = if previous.is_empty() { "directory-no-match" } else { "directory-no-more" };
            let again = vec![Prompt::built_in(sorry), self.prompt.clone()];
            return state.input.missed(self.tries, "invalid", again);
        };
        let announcement = entry.announcement();
        state.offered = entry.number;
        vec![Action::Play(announcement)]
    }
}

#[cfg(test)]
mod tests;
