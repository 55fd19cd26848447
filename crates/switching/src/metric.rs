//! Metrics as values: a state machine outputs a [`Count`], and its actor increments the counter.

use std::borrow::Cow;

use tandem_sip::method::Method;
use tandem_state::Transport;

use crate::endpoint::transport::to_sip;

/// One increment of a counter.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Count {
    /// The metric name.
    pub counter: &'static str,
    /// Label names and values.
    pub labels: [Option<(&'static str, Cow<'static, str>)>; 2],
}

impl Count {
    pub fn of(counter: &'static str) -> Count {
        Count { counter, labels: [None, None] }
    }

    /// Adds a label. Labels after the second are ignored.
    pub fn by(mut self, label: &'static str, value: impl Into<Cow<'static, str>>) -> Count {
        if let Some(free) = self.labels.iter_mut().find(|label| label.is_none()) {
            *free = Some((label, value.into()));
        }
        self
    }

    /// Counts a received request.
    pub fn of_request(method: &Method, transport: Transport) -> Count {
        let transport = to_sip(transport).label();
        Count::of("tandem_sip_requests_total").by("method", name_of(method)).by("transport", transport)
    }
}

/// The label value for a method. Unknown methods share one value, so that remote peers cannot create time series.
pub(crate) fn name_of(method: &Method) -> Cow<'static, str> {
    method.known_token().unwrap_or("other").into()
}
