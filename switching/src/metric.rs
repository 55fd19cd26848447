//! What the switch counts: a machine says that something is to be counted, and whoever runs it has the counters.

use std::borrow::Cow;

use tandem_sip::method::Method;
use tandem_state::Transport;

use crate::endpoint::transport::in_sip;

/// One more of something.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Count {
    /// The counter's name.
    pub counter: &'static str,
    /// Its labels, each with its value.
    pub labels: [Option<(&'static str, Cow<'static, str>)>; 2],
}

impl Count {
    /// Of a counter without labels.
    pub fn of(counter: &'static str) -> Count {
        Count { counter, labels: [None, None] }
    }

    /// With this label, the second one at most.
    pub fn by(mut self, label: &'static str, value: impl Into<Cow<'static, str>>) -> Count {
        if let Some(free) = self.labels.iter_mut().find(|label| label.is_none()) {
            *free = Some((label, value.into()));
        }
        self
    }

    /// A request that came.
    pub fn of_request(method: &Method, transport: Transport) -> Count {
        let transport = in_sip(transport).label();
        Count::of("tandem_sip_requests_total").by("method", name_of(method)).by("transport", transport)
    }
}

/// A method as a label. Those that are not known are one, so that strangers can't make labels.
pub(crate) fn name_of(method: &Method) -> Cow<'static, str> {
    match method {
        Method::Other(_) => "other".into(),
        known => known.as_str().to_owned().into(),
    }
}
