//! How a unary call is made. The generator writes one [`Rpc`] for each call of applications.

use std::marker::PhantomData;
use std::time::Duration;

use crate::random::random_id;

/// A call with the request `Q` and the answer `A`.
pub(crate) struct Rpc<Q, A> {
    pub(super) policy: Policy,
    /// Finds the variables that take the trace to the workers.
    pub(super) traced: fn(&mut Q) -> Vec<&mut String>,
    answer: PhantomData<fn() -> A>,
}

/// Where a call goes, and how it is repeated.
#[derive(Clone, Copy)]
pub(super) struct Policy {
    /// `/package.Service/Method`, or only the name of a method that the caller sends to the gateway itself.
    pub(super) path: &'static str,
    /// A second command can do no harm, although the first one may have been written.
    pub(super) is_repeatable: bool,
    /// A repeat by the caller would have another request id.
    pub(super) has_random_id: bool,
    /// How long the gateway may wait on purpose. It is added to the time of an attempt.
    pub(super) wait: Option<Duration>,
    /// When that time is over, the caller has waited as long as it wanted.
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
