//! The only code of the resource routes that is compiled for each type, because serde is generic.

use tandem_state::config::*;

use crate::lists::{self, Found, Needle};
use crate::problem::{Problem, field};

macro_rules! by_kind {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        pub(super) fn parse(kind: Kind, json: &[u8]) -> Result<AnyResource, Problem> {
            let parse: fn(&[u8]) -> Result<AnyResource, Problem> = match kind {
                $(Kind::$type => |json| field::parse(json).map(AnyResource::$type),)*
            };
            parse(json)
        }

        pub(super) fn find_text(one: &DynResource, needle: &mut Needle, hidden: [&'static [&'static str]; 2]) -> Found {
            match one.kind() {
                $(Kind::$type => lists::find_text(one.typed::<$type>(), needle, hidden),)*
            }
        }

        pub(super) fn write_field(one: &DynResource, path: &[String], json: &mut Vec<u8>) {
            match one.kind() {
                $(Kind::$type => lists::write_field(one.typed::<$type>(), path, json),)*
            }
        }
    };
}

tandem_state::for_each_resource!(by_kind);
