//! Voicemail, chat and SMS.

pub(crate) mod chat;
pub(crate) mod greetings;
pub(crate) mod sms;
mod sms_opt_outs;
pub(crate) mod voicemail;

use tandem_api_core::route_table::RouteTable;

pub(super) fn add_to(table: &mut RouteTable) {
    chat::add_to(table);
    greetings::add_to(table);
    sms::add_to(table);
    sms_opt_outs::add_to(table);
    voicemail::add_to(table);
}
