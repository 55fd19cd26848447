//! Stateful fakes of the systems that commerce talks to.

pub mod stripe;
