//! The messages and services of the contract, as generated from it.
//!
//! The contract grows: a message can gain fields in any release. End a struct literal with `..Default::default()`, and
//! a pattern with `..`. The requests of RPCs keep the fields of their first release all the same; the modules `latest`
//! have them with all fields, such as lease tokens. The generated clients take both.
#![allow(missing_docs, clippy::all, rustdoc::all)]

mod released;

/// The gateway that Zeebe has as well.
pub mod gateway_protocol {
    pub use super::released::{
        ActivateJobsRequest, CompleteJobRequest, FailJobRequest, StreamActivatedJobsRequest, ThrowErrorRequest, UpdateJobRetriesRequest,
        UpdateJobTimeoutRequest,
    };
    pub use latest::*;

    /// Every message with all its fields.
    pub mod latest {
        include!("gateway_protocol/gateway_protocol.rs");
    }
}

/// What only Millrace has.
pub mod millrace {
    // The generated code looks for it two modules up.
    use super::gateway_protocol;

    /// Version 1.
    pub mod v1 {
        pub use crate::contract::released::UpdateJobRequest;
        pub use latest::*;

        /// Every message with all its fields.
        pub mod latest {
            include!("millrace/v1/millrace.v1.rs");
        }
    }
}
