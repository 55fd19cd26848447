//! The `hold` step: plays music on hold (MOH).

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Event, Kind, Named, Wish};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;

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
        Hold { music: Prompt::of_product("hold-music"), length: Span::seconds(120) }
    }
}

impl Kind for Hold {
    type Stand = ();

    const OUTCOMES: &'static str = "done";

    fn check(&self, _: &Then) -> Result<(), String> {
        if self.music.name().is_empty() {
            return Err("no music is named".to_owned());
        }
        let fits = (Span::seconds(1)..=Span::seconds(3_600)).contains(&self.length);
        if fits { Ok(()) } else { Err("`for` is 1s to 1h".to_owned()) }
    }

    fn names(&self) -> Vec<Named<'_>> {
        vec![Named::Prompt(&self.music)]
    }

    fn take(&self, (): &mut (), event: Event, _: &Then) -> Vec<Wish> {
        match event {
            Event::Began => vec![Wish::PlayOn(vec![self.music.clone()]), Wish::Wake(self.length)],
            Event::Woke => vec![Wish::End("done".to_owned())],
            _ => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn music_plays_until_the_time_is_over() {
        let (hold, then) = (Hold::default(), Then::new());
        let music = Wish::PlayOn(vec![Prompt::of_product("hold-music")]);
        assert_eq!(hold.take(&mut (), Event::Began, &then), [music, Wish::Wake(Span::seconds(120))]);
        assert_eq!(hold.take(&mut (), Event::Played, &then), []);
        assert_eq!(hold.take(&mut (), Event::Woke, &then), [Wish::End("done".into())]);
        assert!(Hold { length: Span(1), ..hold }.check(&then).is_err());
    }
}
