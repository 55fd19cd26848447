//! The fake suppliers, payment gateway and redirect services.

use tandem_sandbox::Sandbox;

/// Starts the fakes at free loopback ports.
pub fn start() -> Sandbox {
    Sandbox::start(([127, 0, 0, 1], 0).into()).expect("the sandbox starts")
}
