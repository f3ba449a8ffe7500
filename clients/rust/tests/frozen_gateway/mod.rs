//! Deadlines and keepalive take longer than these tests may, so only probes can end their calls.

use std::time::Duration;

use millrace::api::{FollowRunRequest, RunRef};
use millrace::contract::gateway_protocol::TopologyRequest;
use millrace::testing::Broker;
use millrace::{Auth, Client, Gateway, Job, NewJob, Source, Worker};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tonic::Code;

use crate::common::{WAIT_MAX, start};

const LONG: Duration = Duration::from_secs(300);
const SOURCES: [(&str, Source); 3] = [("stream", Source::JobStream), ("poll", Source::Poll), ("push", Source::Push)];

/// A further address of a broker. Frozen, it accepts connections and passes nothing on.
struct Relay {
    address: String,
    is_frozen: watch::Sender<bool>,
}

impl Relay {
    async fn to(broker: &Broker, is_frozen: bool) -> Self {
        let (listener, target) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), broker.address().to_owned());
        let (address, (is_frozen, state)) = (format!("grpc://{}", listener.local_addr().unwrap()), watch::channel(is_frozen));
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                let (client, broker) = (client.into_split(), TcpStream::connect(&target).await.unwrap().into_split());
                tokio::spawn(pass(client.0, broker.1, state.clone()));
                tokio::spawn(pass(broker.0, client.1, state.clone()));
            }
        });
        Self { address, is_frozen }
    }

    fn freeze(&self, is_frozen: bool) {
        self.is_frozen.send_replace(is_frozen);
    }
}

async fn pass(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, mut is_frozen: watch::Receiver<bool>) {
    let mut buffer = vec![0; 1 << 14];
    while let Ok(length @ 1..) = from.read(&mut buffer).await {
        let _ = is_frozen.wait_for(|is_frozen| !is_frozen).await;
        let _ = to.write_all(&buffer[..length]).await;
    }
}

/// The second gateway is frozen at first, so all calls begin at the first one.
async fn client_of(first: &Broker, second: &Broker) -> (Client, Relay, Relay) {
    let (first, second) = (Relay::to(first, false).await, Relay::to(second, true).await);
    let client = Client::builder().address(&first.address).address(&second.address).auth(Auth::none()).timeout(LONG).build().unwrap();
    // On a busy machine, the first probe may come too late.
    while timeout(Duration::from_secs(2), client.topology()).await.is_err() {}
    (client, first, second)
}

async fn expect_served(broker: &Broker) {
    for (job_type, _) in SOURCES {
        let key = broker.client().enqueue(NewJob::of(job_type)).await.unwrap().key;
        assert_eq!(broker.client().result::<String>(key, WAIT_MAX).await.unwrap(), job_type);
    }
}

#[tokio::test]
async fn workers_go_on_at_another_gateway() {
    // The same broker behind both addresses would go on giving jobs to the frozen streams.
    let (one, other) = tokio::join!(Broker::start(), Broker::start());
    let (client, first, second) = client_of(&one, &other).await;
    for (job_type, source) in SOURCES {
        start(Worker::new(client.clone()).source(source).long_poll(LONG).handle(job_type, |job: Job<()>| async { Ok(job.job_type) }));
    }
    expect_served(&one).await;
    first.freeze(true);
    second.freeze(false);
    expect_served(&other).await;
}

#[tokio::test]
async fn calls_stay_until_another_gateway_answers() {
    let broker = Broker::start().await;
    let (client, first, second) = client_of(&broker, &broker).await;
    let after = |seconds, relay| async move {
        sleep(Duration::from_secs(seconds)).await;
        Relay::freeze(relay, false);
    };
    first.freeze(true);
    tokio::join!(client.broadcast_signal("once", &()), after(4, &first)).0.expect("no other gateway answers, so the call stays");

    let key = client.enqueue(NewJob::of("late")).await.unwrap().key;
    let mut events = client.api().follow_run(FollowRunRequest::new(RunRef::new().key(key)));
    events.try_next().await.unwrap();
    first.freeze(true);
    start(Worker::new(broker.client()).handle("late", |_: Job<()>| async { Ok("done") }));
    let follow = async { while events.try_next().await.unwrap().is_some() {} };
    let own =
        client.call("Topology", TopologyRequest::default(), |mut gateway: Gateway, request| async move { gateway.topology(request).await });
    let (once, repeatable) = (client.broadcast_signal("once", &()), client.enqueue(NewJob::of("other")));
    let calls = async { tokio::join!(once, repeatable, own, client.result::<String>(key, LONG), follow, after(1, &second)) };
    let (once, repeatable, own, result, (), ()) = timeout(WAIT_MAX, calls).await.expect("all calls leave the frozen gateway");

    let unknown = once.unwrap_err();
    assert_eq!((unknown.code(), unknown.is_retryable(), unknown.is_unsent()), (Code::Unavailable, false, false));
    assert!(unknown.message().contains("fallen silent"), "{unknown}");
    assert_eq!((repeatable.unwrap().repeated, own.unwrap().cluster_size, result.unwrap().as_str()), (false, 1, "done"));
}
