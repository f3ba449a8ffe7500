//! The messages and services of the contract, as generated from it.
//!
//! Messages can grow in any release: end their literals with `..Default::default()`, and their patterns with `..`.
#![allow(missing_docs, clippy::all, rustdoc::all)]

/// The gateway that Zeebe has as well.
pub mod gateway_protocol {
    include!("gateway_protocol/gateway_protocol.rs");
}

/// What only Millrace has.
pub mod millrace {
    /// Version 1.
    pub mod v1 {
        include!("millrace/v1/millrace.v1.rs");
    }
}
