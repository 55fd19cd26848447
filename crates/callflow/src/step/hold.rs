//! The `hold` step: plays music on hold (MOH).

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind, ResourceRef};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::{Reason, reason};

/// Plays music on hold for a fixed time.
///
/// Outcome:
///
/// - `done`: the time has elapsed.
///
/// Example: `{"music": "hold-music", "for": "2m"}`.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Hold {
    /// Music. The name of a shipped or uploaded prompt, which plays in a loop. Example: `"hold-music"`.
    #[n(1)]
    #[schema(value_type = String)]
    pub music: Prompt,
    /// Duration. How long the music plays, from 1s to 1h. Example: `"2m"`.
    #[n(2)]
    #[serde(rename = "for")]
    #[schema(value_type = String)]
    pub length: Span,
}

impl Default for Hold {
    fn default() -> Self {
        Hold { music: Prompt::built_in("hold-music"), length: Span::seconds(120) }
    }
}

impl Kind for Hold {
    type StepState = ();

    const OUTCOMES: &'static str = "done";

    fn check(&self, _: &Then) -> Result<(), Reason> {
        if self.music.name().is_empty() {
            return Err(reason!(Required as required, "no music is named"));
        }
        let is_valid = (Span::seconds(1)..=Span::seconds(3_600)).contains(&self.length);
        if is_valid {
            Ok(())
        } else {
            Err(reason!(
                OutOfRange as out_of_range(least = "1s", most = "1h"),
                "`for` must be {least} to {most}",
                was = "`for` is 1s to 1h"
            ))
        }
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        vec![ResourceRef::Prompt(&self.music)]
    }

    fn handle_event(&self, (): &mut (), event: Event, _: &Then) -> Vec<Action> {
        match event {
            Event::Started => vec![Action::PlayLoop(vec![self.music.clone()]), Action::SetTimer(self.length)],
            Event::TimerExpired => vec![Action::End("done".to_owned())],
            _ => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn music_plays_until_the_timer_expires() {
        let (hold, then) = (Hold::default(), Then::new());
        let music = Action::PlayLoop(vec![Prompt::built_in("hold-music")]);
        assert_eq!(
            hold.handle_event(&mut (), Event::Started, &then),
            [music, Action::SetTimer(Span::seconds(120))]
        );
        assert_eq!(hold.handle_event(&mut (), Event::Played, &then), []);
        assert_eq!(hold.handle_event(&mut (), Event::TimerExpired, &then), [Action::End("done".into())]);
        assert!(Hold { length: Span(1), ..hold }.check(&then).is_err());
    }
}
