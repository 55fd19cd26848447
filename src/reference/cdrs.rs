//! The reference of the CDR fields and hangup causes.

use tandem_state::Cause;
use tandem_switching::refusal::{q850, response_for};

use super::schema::{Schemas, in_api_types};
use super::{Page, source};

const INTRODUCTION: &str = "\
Tandem writes one call detail record (CDR) for each *attempt*: one try to reach one destination, such as an extension, \
a PSTN number or a call flow. A call through an IVR has one CDR for the IVR and one for each extension that it rings. \
The CDRs of one call share `call`, and `interaction` also links calls across transfers; see the \
[example](../guide/billing.md#cdrs-and-attempts). [Billing](../guide/billing.md) explains how to \
list and export them. The CSV layout has the JSON fields as its columns, with those of `quality` last.";

const CAUSES: &str = "\
The SIP status is the final response to the caller's INVITE, so it applies only if the caller has not been answered \
yet. An answered call ends with a BYE instead. The Q.850 code is in the `Reason` header. An \
outbound call that no carrier accepts gets 503 for `unreachable`. A PSTN caller whose call cannot be forwarded for \
lack of credit or permission gets 480, which does not reveal the reason. An inbound call gets 486 for `limit_reached`.";

pub(super) fn page() -> Page {
    let schemas = Schemas::of_api();
    let mut page = Page::new("CDR fields and hangup causes", "the OpenAPI document and the enum Cause");
    page.text(INTRODUCTION);
    page.heading(2, "Fields");
    schemas.write_fields(&mut page, schemas.fields(schemas.get("CdrView")), &in_api_types);
    page.heading(2, "Hangup causes");
    page.text(CAUSES);
    let causes =
        source::item(include_str!("../../crates/state/src/telephony/calls/attempt.rs"), "enum Cause {")
            .members;
    page.table(["Cause", "SIP status", "Q.850", "Meaning"], causes.into_iter().map(row));
    page
}

fn row((variant, meaning): (String, String)) -> [String; 4] {
    let words =
        variant.chars().flat_map(|letter| letter.is_uppercase().then_some('_').into_iter().chain([letter]));
    let name = words.skip(1).collect::<String>().to_lowercase();
    let cause: Cause = serde_json::from_value(name.as_str().into()).expect("a cause's public name");
    let answer = response_for(cause);
    [format!("`{name}`"), format!("{} {}", answer.status, answer.reason), q850(cause).to_string(), meaning]
}
