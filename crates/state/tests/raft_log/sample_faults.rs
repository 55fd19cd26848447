//! The media faults of the sample log.

use tandem_state::*;

/// A refused call with a fault that fills every field.
pub(crate) fn call_with_fault(id: u128) -> Command {
    let mut command = crate::sample_crm::missed_call(id);
    let fault = MediaFault::new(FaultFinding::SipAlg, 250, 9)
        .with_addresses(["192.0.2.7:4000", "192.168.1.2:0"].map(|address| address.parse().unwrap()))
        .with_text("the SDP origin");
    if let Command::RefuseCall { refused, .. } = &mut command {
        refused.faults = vec![MediaFault { is_callee: true, is_carrier: true, ..fault }];
    }
    command
}
