//! Reads the input as a stream of SMPP PDUs, and each body as a `deliver_sm`.

use std::pin::pin;
use std::task::{Context, Poll, Waker};

use tandem_state::config::SmsGateway;
use tandem_state::sms::{ReceiptIds, SmsAction};

use super::deliver;
use super::pdu::Pdu;

/// Returns whether the stream has a message or a receipt. Each PDU must encode to the bytes that it was read from.
pub(crate) fn check(mut stream: &[u8]) -> bool {
    let mut is_accepted = false;
    loop {
        let before = stream;
        let Some(pdu) = next(&mut stream) else { return is_accepted };
        assert_eq!(before.strip_prefix(pdu.encode().as_slice()), Some(stream));
        for receipt_ids in [ReceiptIds::Same, ReceiptIds::Decimal, ReceiptIds::Hex] {
            let action = deliver::read(&pdu.body, &SmsGateway { receipt_ids, ..SmsGateway::default() }, 1);
            is_accepted |= action.is_some();
            if let Some(SmsAction::Receive(sms)) = action {
                assert!(sms.text.len() < pdu.body.len());
            }
        }
    }
}

/// Reading from a slice never waits.
fn next(stream: &mut &[u8]) -> Option<Pdu> {
    match pin!(Pdu::read(stream)).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(pdu) => pdu.ok(),
        Poll::Pending => None,
    }
}
