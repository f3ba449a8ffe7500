//! Chooses the gateway for each call, round robin, and fails the calls of a gateway that has stopped answering while another still answers.
//! The connections of such a gateway stay open. HTTP/2 keepalive would need a minute to notice, because Zeebe's gateways punish more
//! frequent pings.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use prost::bytes::Bytes;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until, timeout_at};
use tokio_util::sync::CancellationToken;
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Request, Status};

use super::unary::Verbatim;
use crate::Error;
use crate::connector::connector;
use crate::random::random_index;

/// The silence after which a gateway is probed, and the deadline of a probe.
const SILENCE_MAX: Duration = Duration::from_secs(1);

/// The gateways of a client. A lone one is never probed, because no other could replace it.
#[derive(Debug)]
pub(super) struct Gateways {
    all: Vec<Gateway>,
    turn: AtomicUsize,
    probe_ended: Notify,
}

#[derive(Debug)]
pub(super) struct Gateway {
    pub(super) endpoint: Endpoint,
    pub(super) commands: Channel,
    /// Long calls have a connection of their own, so that no command waits behind them.
    pub(super) streams: Channel,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    /// The connection for probes. It is separate, so that no upload delays them.
    probes: Option<Channel>,
    open_probes: usize,
    probed_at: Option<Instant>,
    /// It has answered, and has neither fallen silent nor refused a connection since.
    is_answering: bool,
    quiet_since: Instant,
    open_calls: usize,
    is_watched: bool,
    /// Ends the open calls.
    given_up: CancellationToken,
}

/// A channel that connects with its first call.
pub(super) fn connect(endpoint: &Endpoint) -> Channel {
    let mut connector = connector();
    // The connector divides this among the addresses of a name, so that a silent one leaves time for the next.
    connector.set_connect_timeout(endpoint.get_connect_timeout());
    endpoint.connect_with_connector_lazy(connector)
}

impl Gateway {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no call panics here")
    }

    fn heard(&self) {
        let mut state = self.lock();
        (state.quiet_since, state.is_answering) = (Instant::now(), true);
    }
}

impl Gateways {
    pub(super) fn new(endpoints: Vec<Endpoint>) -> Arc<Self> {
        let gateway = |endpoint: Endpoint| Gateway {
            commands: connect(&endpoint),
            streams: connect(&endpoint),
            endpoint,
            state: Mutex::new(State {
                probes: None,
                open_probes: 0,
                probed_at: None,
                is_answering: false,
                quiet_since: Instant::now(),
                open_calls: 0,
                is_watched: false,
                given_up: CancellationToken::new(),
            }),
        };
        let turn = random_index(endpoints.len()).into();
        Arc::new(Self { all: endpoints.into_iter().map(gateway).collect(), turn, probe_ended: Notify::new() })
    }

    pub(super) fn get(&self, index: usize) -> &Gateway {
        &self.all[index]
    }

    /// The index of the next gateway that answers, or of any if none does. It probes those that it passes over.
    pub(super) async fn choose(self: &Arc<Self>) -> usize {
        let count = self.all.len();
        if count == 1 {
            return 0;
        }
        let (first, deadline) = (self.turn.fetch_add(1, Ordering::Relaxed) % count, Instant::now() + SILENCE_MAX);
        loop {
            let probe_ended = self.probe_ended.notified();
            let mut is_probing = false;
            for index in (first..count).chain(0..first) {
                let (is_answering, is_due) = {
                    let state = self.all[index].lock();
                    is_probing |= state.open_probes > 0;
                    (state.is_answering, state.probed_at.is_none_or(|at| at.elapsed() >= SILENCE_MAX))
                };
                if is_answering {
                    return index;
                }
                if is_due {
                    is_probing = true;
                    tokio::spawn(self.probe(index));
                }
            }
            if !is_probing || timeout_at(deadline, probe_ended).await.is_err() {
                return first;
            }
        }
    }

    /// Returns whether the gateway answers a health check. An error response counts too, so this needs no health service or credentials.
    fn probe(self: &Arc<Self>, index: usize) -> impl Future<Output = bool> + use<> {
        let (gateways, now) = (self.clone(), Instant::now());
        let mut state = self.all[index].lock();
        (state.open_probes, state.probed_at) = (state.open_probes + 1, Some(now));
        let mut grpc = Grpc::new(state.probes.get_or_insert_with(|| connect(&self.all[index].endpoint)).clone());
        let check = async move {
            grpc.ready().await.map_err(|error| Status::from_error(error.into()))?;
            grpc.unary(Request::new(Bytes::new()), PathAndQuery::from_static("/grpc.health.v1.Health/Check"), Verbatim).await
        };
        async move {
            let answer = timeout_at(now + SILENCE_MAX, check).await;
            let is_lost = |status| matches!(Error::from_status(status, "").code(), Code::Unavailable | Code::DeadlineExceeded);
            let is_answered = answer.is_ok_and(|answer| !answer.is_err_and(is_lost));
            if is_answered {
                gateways.all[index].heard();
            }
            gateways.all[index].lock().open_probes -= 1;
            gateways.probe_ended.notify_waiters();
            is_answered
        }
    }

    /// Watches a gateway until the result is dropped.
    pub(super) fn open(self: &Arc<Self>, index: usize) -> Option<OpenCall> {
        let mut state = self.all.get(index).filter(|_| self.all.len() > 1)?.lock();
        state.open_calls += 1;
        if !std::mem::replace(&mut state.is_watched, true) {
            state.quiet_since = Instant::now();
            tokio::spawn(self.clone().watch(index));
        }
        Some(OpenCall { gateways: self.clone(), index, given_up: state.given_up.clone() })
    }

    async fn watch(self: Arc<Self>, index: usize) {
        let gateway = &self.all[index];
        loop {
            let since = gateway.lock().quiet_since;
            sleep_until(since + SILENCE_MAX).await;
            {
                let mut state = gateway.lock();
                if state.open_calls == 0 {
                    state.is_watched = false;
                    return;
                }
                if state.quiet_since != since {
                    continue;
                }
            }
            // One missed probe says little: this process itself may have been paused.
            if self.misses_probe(index).await {
                self.give_up_unless_heard(index, since).await;
            }
        }
    }

    /// Probes a gateway. Even a refused connection counts as a miss only after `SILENCE_MAX`, because a gateway that is shutting down
    /// refuses new connections but still answers its open calls.
    async fn misses_probe(self: &Arc<Self>, index: usize) -> bool {
        let ends_at = Instant::now() + SILENCE_MAX;
        let is_missed = !self.probe(index).await;
        if is_missed {
            sleep_until(ends_at).await;
        }
        is_missed
    }

    async fn give_up_unless_heard(self: &Arc<Self>, index: usize, since: Instant) {
        let others: Vec<_> = (0..self.all.len()).filter(|other| *other != index).map(|other| tokio::spawn(self.probe(other))).collect();
        if !self.misses_probe(index).await {
            return;
        }
        let mut is_another_up = false;
        for probe in others {
            is_another_up |= probe.await.unwrap_or(false);
        }
        let mut state = self.all[index].lock();
        if state.quiet_since == since {
            // The fault may be that of this connection alone, so the next probe makes a new one.
            (state.probes, state.quiet_since) = (None, Instant::now());
            if is_another_up {
                state.is_answering = false;
                std::mem::take(&mut state.given_up).cancel();
            }
        }
    }
}

/// A call at one of several gateways.
pub(super) struct OpenCall {
    gateways: Arc<Gateways>,
    index: usize,
    given_up: CancellationToken,
}

impl OpenCall {
    pub(super) fn heard(&self) {
        self.gateways.all[self.index].heard();
    }

    /// Ready with the error of the call when its gateway has fallen silent.
    pub(super) fn given_up(&self) -> impl Future<Output = Status> + use<> {
        let (given_up, gateways, index) = (self.given_up.clone(), self.gateways.clone(), self.index);
        async move {
            given_up.cancelled().await;
            let address = gateways.all[index].endpoint.uri();
            Status::unavailable(format!("expected the gateway at {address} to answer, but it has fallen silent"))
        }
    }

    /// Waits for an answer, unless the gateway falls silent.
    pub(super) async fn answer<A>(&self, answer: impl Future<Output = Result<A, Status>>) -> Result<A, Status> {
        let answer = tokio::select! {
            biased;
            answer = answer => answer,
            silence = self.given_up() => return Err(silence),
        };
        match &answer {
            Ok(_) => self.heard(),
            // Only an error of the connection has a source.
            Err(status) if std::error::Error::source(status).is_some() => self.gateways.all[self.index].lock().is_answering = false,
            Err(_) => {}
        }
        answer
    }
}

impl Drop for OpenCall {
    fn drop(&mut self) {
        self.gateways.all[self.index].lock().open_calls -= 1;
    }
}
