//! Describes a unary call: its path, whether it may be retried, and how long it may wait. The code generator writes one [`Rpc`] for each
//! call of the application API.

use std::marker::PhantomData;
use std::time::Duration;

use crate::random::random_id;

/// A call with the request `Q` and the answer `A`.
pub(crate) struct Rpc<Q, A> {
    pub(super) policy: Policy,
    /// Finds the JSON variables in a request, to which the trace context is added for the workers.
    pub(super) traced: fn(&mut Q) -> Vec<&mut String>,
    answer: PhantomData<fn() -> A>,
}

/// Where a call goes, and how it is repeated.
#[derive(Clone, Copy)]
pub(super) struct Policy {
    /// `/package.Service/Method`, or only the name of a method that the caller sends to the gateway itself.
    pub(super) path: &'static str,
    /// A retry can do no harm, even if the first command was written.
    pub(super) is_repeatable: bool,
    /// The client has made up the request id. A retry by the application would get another one, and would not be deduplicated.
    pub(super) has_random_id: bool,
    /// How long the gateway may hold the call on purpose, as in a long poll. It is added to the timeout of an attempt.
    pub(super) wait: Option<Duration>,
    /// `wait` is all that the caller wants to wait, and not just one poll of a longer wait.
    pub(super) is_awaited: bool,
}

impl Policy {
    pub(super) fn service_and_method(&self) -> (&'static str, &'static str) {
        self.path.strip_prefix('/').and_then(|path| path.split_once('/')).unwrap_or(("gateway_protocol.Gateway", self.path))
    }

    pub(super) fn method(&self) -> &'static str {
        self.service_and_method().1
    }
}

impl<Q, A> Rpc<Q, A> {
    pub(crate) const fn new(path: &'static str) -> Self {
        let policy = Policy { path, is_repeatable: false, has_random_id: false, wait: None, is_awaited: false };
        Self { policy, traced: |_| Vec::new(), answer: PhantomData }
    }

    pub(crate) const fn idempotent(mut self, is_idempotent: bool) -> Self {
        self.policy.is_repeatable = is_idempotent;
        self
    }

    pub(crate) const fn carrying_trace(self, traced: fn(&mut Q) -> Vec<&mut String>) -> Self {
        Self { traced, ..self }
    }

    /// Fills in a request id that is empty.
    pub(crate) fn with_id(mut self, request_id: &mut String) -> Self {
        if request_id.is_empty() {
            (*request_id, self.policy.has_random_id) = (random_id(), true);
        }
        self
    }

    /// For one of several long calls that make up a wait.
    pub(super) fn polling(mut self, wait: Duration) -> Self {
        self.policy.wait = Some(wait);
        self
    }

    pub(super) fn waiting(mut self, wait: Option<Duration>) -> Self {
        (self.policy.wait, self.policy.is_awaited) = (wait, wait.is_some());
        self
    }

    pub(crate) fn waiting_or(self, wait: impl Into<Option<Duration>>, default_ms: u64) -> Self {
        self.waiting(wait.into().filter(|wait| !wait.is_zero()).or(Some(Duration::from_millis(default_ms))))
    }
}
