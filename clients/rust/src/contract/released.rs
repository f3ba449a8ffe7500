//! Requests that have gained fields, with those of their first release. A struct literal names every field, so a new
//! one would stop programs from compiling. When a released request gains a field, add its former fields here.

use tonic::{IntoRequest, Request};

use super::gateway_protocol::latest::{self as gateway, JobResult, TenantFilter};
use super::millrace::v1::latest as v1;

/// Declares a request, and lets the generated clients take it in place of the generated one.
macro_rules! released {
    ($module:ident::$name:ident: $($derived:ident),* { $(#[$wire:meta] $field:ident: $kind:ty,)* }) => {
        #[doc = concat!("The fields of `latest::", stringify!($name), "` that its first release had.")]
        #[derive(Clone, PartialEq, $($derived,)* prost::Message)]
        pub struct $name {
            $(#[$wire] pub $field: $kind,)*
        }

        impl From<$name> for $module::$name {
            fn from(request: $name) -> Self {
                Self { $($field: request.$field,)* ..Default::default() }
            }
        }

        impl IntoRequest<$module::$name> for $name {
            fn into_request(self) -> Request<$module::$name> {
                Request::new(self.into())
            }
        }

        impl IntoRequest<$module::$name> for Request<$name> {
            fn into_request(self) -> Request<$module::$name> {
                self.map(Into::into)
            }
        }
    };
}

released!(gateway::ActivateJobsRequest: Eq, Hash {
    #[prost(string, tag = "1")] r#type: String,
    #[prost(string, tag = "2")] worker: String,
    #[prost(int64, tag = "3")] timeout: i64,
    #[prost(int32, tag = "4")] max_jobs_to_activate: i32,
    #[prost(string, repeated, tag = "5")] fetch_variable: Vec<String>,
    #[prost(int64, tag = "6")] request_timeout: i64,
    #[prost(string, repeated, tag = "7")] tenant_ids: Vec<String>,
    #[prost(enumeration = "TenantFilter", tag = "8")] tenant_filter: i32,
});

released!(gateway::StreamActivatedJobsRequest: Eq, Hash {
    #[prost(string, tag = "1")] r#type: String,
    #[prost(string, tag = "2")] worker: String,
    #[prost(int64, tag = "3")] timeout: i64,
    #[prost(string, repeated, tag = "5")] fetch_variable: Vec<String>,
    #[prost(string, repeated, tag = "6")] tenant_ids: Vec<String>,
    #[prost(enumeration = "TenantFilter", tag = "7")] tenant_filter: i32,
});

released!(gateway::CompleteJobRequest: {
    #[prost(int64, tag = "1")] job_key: i64,
    #[prost(string, tag = "2")] variables: String,
    #[prost(message, optional, tag = "3")] result: Option<JobResult>,
});

released!(gateway::FailJobRequest: Eq, Hash {
    #[prost(int64, tag = "1")] job_key: i64,
    #[prost(int32, tag = "2")] retries: i32,
    #[prost(string, tag = "3")] error_message: String,
    #[prost(int64, tag = "4")] retry_back_off: i64,
    #[prost(string, tag = "5")] variables: String,
});

released!(gateway::ThrowErrorRequest: Eq, Hash {
    #[prost(int64, tag = "1")] job_key: i64,
    #[prost(string, tag = "2")] error_code: String,
    #[prost(string, tag = "3")] error_message: String,
    #[prost(string, tag = "4")] variables: String,
});

released!(gateway::UpdateJobRetriesRequest: Copy, Eq, Hash {
    #[prost(int64, tag = "1")] job_key: i64,
    #[prost(int32, tag = "2")] retries: i32,
    #[prost(uint64, optional, tag = "3")] operation_reference: Option<u64>,
});

released!(gateway::UpdateJobTimeoutRequest: Copy, Eq, Hash {
    #[prost(int64, tag = "1")] job_key: i64,
    #[prost(int64, tag = "2")] timeout: i64,
    #[prost(uint64, optional, tag = "3")] operation_reference: Option<u64>,
});

released!(v1::UpdateJobRequest: Copy, Eq, Hash {
    #[prost(int64, tag = "1")] job_key: i64,
    #[prost(int32, optional, tag = "2")] retries: Option<i32>,
    #[prost(int64, optional, tag = "3")] lease_ms: Option<i64>,
    #[prost(uint64, optional, tag = "4")] operation_reference: Option<u64>,
    #[prost(bool, tag = "5")] end_backoff: bool,
});
