//! The API's routes of calls: call control, queues, reports, audio, messages and events.
//!
//! A file has its routes' rights and limits, their handlers and their descriptions.

mod audio;
mod calls;
mod events;
mod messaging;
mod queues;
mod reporting;
mod trunk_tests;

use tandem_api_core::route_table::RouteTable;

pub fn add_to(table: &mut RouteTable) {
    audio::add_to(table);
    calls::add_to(table);
    events::add_to(table);
    messaging::add_to(table);
    queues::add_to(table);
    reporting::add_to(table);
    trunk_tests::add_to(table);
}
