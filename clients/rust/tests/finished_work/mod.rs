//! Whatever happens to its result, a handler that has succeeded does not run again.

use std::collections::HashMap;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU32};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use millrace::codec::{Codec, ObjectStore, StoreError};
use millrace::testing::{Broker, TestRun};
use millrace::{Auth, Client, Job, JobError, NewJob, ResultError, Task, Worker};
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use crate::common::{WAIT_MAX, start, until};

const MOMENT: Duration = Duration::from_millis(1);
const TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Default)]
struct Shared {
    objects: Mutex<HashMap<String, Vec<u8>>>,
    failures: AtomicI64,
    hangs: AtomicBool,
    calls: AtomicU32,
}

#[derive(Clone, Default)]
struct Store(Arc<Shared>);

impl Store {
    async fn answer(&self) -> Result<(), StoreError> {
        if self.0.hangs.load(SeqCst) {
            std::future::pending::<()>().await;
        }
        if self.0.failures.fetch_sub(1, SeqCst) > 0 { Err("the store is down".into()) } else { Ok(()) }
    }

    fn client(&self, broker: &Broker) -> Client {
        let codec = Codec::new().offload(self.clone()).above(1_000);
        Client::builder().address(format!("grpc://{}", broker.address())).auth(Auth::none()).codec(codec).build().unwrap()
    }

    /// Its handler, or a step of it, counts its calls and returns a value for the store.
    fn task(&self, job_type: &str, in_step: bool) -> Task {
        let store = self.clone();
        Task::new(job_type, move |job: Job<Value>| {
            let store = store.clone();
            async move {
                let work = async |_| Ok(store.0.calls.fetch_add(1, SeqCst).to_string().repeat(2_000));
                if in_step { job.step("work", |_| work(())).await } else { work(()).await }
            }
        })
    }

    async fn expect_incident(&self, client: &Client, key: i64, part: &str, calls: u32) {
        match client.result::<Value>(key, WAIT_MAX).await {
            Err(ResultError::Incident { message, .. }) => assert!(message.contains(part), "{message}"),
            other => panic!("expected an incident with '{part}', but got {other:?}"),
        }
        assert_eq!(self.0.calls.swap(0, SeqCst), calls, "{part}");
    }
}

impl ObjectStore for Store {
    async fn put(&self, id: &str, content: Vec<u8>) -> Result<(), StoreError> {
        self.answer().await.map(|()| drop(self.0.objects.lock().unwrap().insert(id.to_owned(), content)))
    }

    async fn get(&self, id: &str) -> Result<Option<Vec<u8>>, StoreError> {
        self.answer().await.map(|()| self.0.objects.lock().unwrap().get(id).cloned())
    }
}

struct Unwritable;

impl Serialize for Unwritable {
    fn serialize<S: Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
        panic!("asked to")
    }
}

async fn enqueue(client: &Client, job_type: &str) -> i64 {
    client.enqueue(NewJob::of(job_type).backoff(MOMENT, MOMENT)).await.unwrap().key
}

#[tokio::test]
async fn stores_and_serializers_repeat_no_work() {
    let (broker, store) = (Broker::start().await, Store::default());
    let (client, shared) = (store.client(&broker), store.clone());
    let unwritable = move |_: Job<()>| {
        shared.0.calls.fetch_add(1, SeqCst);
        async { Ok(Unwritable) }
    };
    let worker = Worker::new(client.clone()).task(store.task("patient", false)).handle("unwritable", unwritable);
    start(worker.task(store.task("plain", false).timeout(TIMEOUT)).task(store.task("step", true).timeout(TIMEOUT)));

    let refusal = client.result::<Value>(enqueue(&client, "unwritable").await, WAIT_MAX).await.unwrap_err().to_string();
    assert!(refusal.contains("its serializer panicked") && store.0.calls.swap(0, SeqCst) == 1, "{refusal}");

    store.0.failures.store(2, SeqCst);
    assert_eq!(client.result::<String>(enqueue(&client, "patient").await, WAIT_MAX).await.unwrap(), "0".repeat(2_000));
    assert_eq!(store.0.calls.swap(0, SeqCst), 1);

    let large =
        NewJob::of("read").variables(&json!({ "text": "x".repeat(2_000) })).attempts(1).on_exhausted(millrace::OnExhausted::Incident);
    let unread = client.enqueue(large).await.unwrap().key;
    store.0.failures.store(i64::MAX, SeqCst);
    store.expect_incident(&client, enqueue(&client, "plain").await, "The handler has succeeded", 1).await;
    store.expect_incident(&client, enqueue(&client, "step").await, "The step has succeeded", 1).await;

    let key = enqueue(&client, "drained").await;
    let draining = Worker::new(client.clone()).drain_timeout(MOMENT).task(store.task("drained", false));
    // On a busy machine, the drain may end before the broker's answer.
    let _ = draining.run_until(until(|| store.0.calls.load(SeqCst) > 0)).await;
    store.expect_incident(&client, key, "The handler has succeeded", 1).await;

    store.0.hangs.store(true, SeqCst);
    store.expect_incident(&client, enqueue(&client, "plain").await, "within the timeout", 1).await;
    start(Worker::new(client.clone()).task(store.task("read", false).timeout(TIMEOUT)));
    store.expect_incident(&client, unread, "within the timeout", 0).await;
}

#[test]
fn the_codec_works_while_handlers_fill_the_blocking_pool() {
    let runtime = tokio::runtime::Builder::new_current_thread().max_blocking_threads(1).enable_all().build().unwrap();
    let (_release, released) = std::sync::mpsc::channel::<()>();
    runtime.spawn_blocking(move || released.recv());
    let (codec, value) = (Codec::new().offload(Store::default()).above(10), json!({ "text": "x".repeat(100) }));
    let round_trip = async { codec.decode::<Value>(&codec.encode(&value).await?).await };
    assert_eq!(runtime.block_on(async { tokio::time::timeout(WAIT_MAX, round_trip).await }).unwrap().unwrap(), value);
}

#[tokio::test]
async fn a_test_run_refuses_what_a_broker_refuses() {
    let refusal = |result: Result<(), JobError>| result.unwrap_err().to_string();
    let large = TestRun::new(|_: Job<()>| async { Ok("x".repeat(5_000_000)) }, &()).attempt().await;
    assert!(refusal(large.map(drop)).contains("4 MiB"));
    let wide = TestRun::new(|_: Job<()>| async { Ok(u128::MAX) }, &()).attempt().await;
    assert!(refusal(wide.map(drop)).contains("64 bits"));
    let in_step = |job: Job<()>| async move { job.step("large", |_| async { Ok("x".repeat(5_000_000)) }).await.map(drop) };
    assert!(refusal(TestRun::new(in_step, &()).attempt().await).contains("4 MiB"));
}
