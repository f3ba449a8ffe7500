//! The SDK's own pool of blocking threads. Handlers can fill the pool of the application's runtime, which must not hold up other jobs.

use std::sync::LazyLock;

use tokio::runtime::{Builder, Runtime};

/// Only its blocking pool is used.
pub(crate) static POOL: LazyLock<Runtime> =
    LazyLock::new(|| Builder::new_current_thread().thread_name("millrace").build().expect("a runtime without drivers needs no resource"));
