//! Prompts, recordings, speech and transcripts.

mod hold_music;
pub(crate) mod objects;
pub(crate) mod prompt_sets;
pub(crate) mod recordings;
pub(crate) mod speech;
pub(crate) mod transcripts;

use tandem_api_core::route_table::RouteTable;

pub(super) fn add_to(table: &mut RouteTable) {
    hold_music::add_to(table);
    objects::add_to(table);
    prompt_sets::add_to(table);
    recordings::add_to(table);
    speech::add_to(table);
    transcripts::add_to(table);
}
