//! Sealed names, refused keys, and the warnings of the codec. A process gives each warning once, so this is its first use of a codec.

use millrace::codec::{Binary, Codec, FolderKeys, ObjectStore, StoreError};
use millrace::{NewInstance, Wait};
use tokio::net::TcpListener;
use tracing::span::{Attributes, Id, Record};

use super::codec::{IBAN, record};
use super::*;

struct Warnings(Trace);

impl tracing::Subscriber for Warnings {
    fn enabled(&self, metadata: &tracing::Metadata<'_>) -> bool {
        metadata.target().starts_with("millrace::codec")
    }

    fn event(&self, event: &tracing::Event<'_>) {
        self.0.add(format!("{event:?}"));
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}
    fn record_follows_from(&self, _: &Id, _: &Id) {}
    fn enter(&self, _: &Id) {}
    fn exit(&self, _: &Id) {}
}

struct DeniedMarks;

impl ObjectStore for DeniedMarks {
    async fn put(&self, _: &str, _: Vec<u8>) -> Result<(), StoreError> {
        Ok(())
    }

    async fn get(&self, _: &str) -> Result<Option<Vec<u8>>, StoreError> {
        Ok(None)
    }

    async fn mark_cluster(&self, _: &str) -> Result<(), StoreError> {
        Err("marks are denied".into())
    }
}

fn secret(id: u32) -> Value {
    json!({ "customerId": id, "iban": IBAN })
}

pub async fn run(broker: &str) {
    let (listener, sent) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), Trace::default());
    let address = listener.local_addr().unwrap();
    tokio::spawn(record(listener, broker.to_owned(), sent.clone()));
    let folder = std::env::temp_dir().join(format!("millrace-names-{}-{}", std::process::id(), address.port()));
    std::fs::create_dir(&folder).unwrap();
    let codec = Codec::new().encrypt(FolderKeys::new(&folder), "customerId", ["iban"]);
    let client_with =
        |codec| Client::builder().address(format!("grpc://{address}")).auth(millrace::Auth::none()).codec(codec).build().unwrap();

    let sealing = client_with(codec.clone().seal_texts());
    names_are_sealed(&sealing).await;
    keys_are_refused(&sealing, &codec).await;
    let sent = sent.all().concat();
    assert!(sent.contains("<sealed>:") && !sent.contains("Lovelace") && !sent.contains(IBAN));
    the_rest_causes_warnings(&client_with(codec.offload(DeniedMarks).above(1_000))).await;
    std::fs::remove_dir_all(folder).unwrap();
}

async fn use_names(job: Job<Value>, steps: Trace) -> Outcome {
    job.step("Lovelace-step", |_| steps.ran("step")).await?;
    job.sleep("Lovelace-sleep", MOMENT).await;
    job.wait_for::<Value>("Lovelace-wait", Wait::key("17").message("names-paid")).await;
    job.wait_for::<Value>("names-sent", Wait::key("17")).await;
    job.call("Lovelace-call", NewJob::of("names-find")).await
}

async fn names_are_sealed(client: &Client) {
    let steps = Trace::default();
    let (shared, finder) =
        (steps.clone(), Worker::new(client.clone()).handle("names-find", |_: Job<Value>| async { Ok(json!({ "n": 1 })) }));
    start(finder.handle("names-use", move |job| use_names(job, shared.clone())));
    for name in ["names-paid", "names-sent"] {
        client.publish_message(Message::new(name).correlation_key("17").time_to_live(DAY)).await.unwrap();
    }
    let key = client.enqueue(NewJob::of("names-use").variables(&secret(17))).await.unwrap().key;
    assert_eq!((client.result::<Value>(key, WAIT_MAX).await.unwrap(), steps.all().len()), (json!({ "n": 1 }), 1));
}

async fn keys_are_refused(client: &Client, codec: &Codec) {
    let wait = |job: Job<Value>| async move { Ok(job.wait_for::<Value>("paid", Wait::key(IBAN)).await) };
    let throw = |_: Job<Value>| async { Err::<(), _>(JobError::bpmn(IBAN)) };
    start(Worker::new(client.clone()).handle("names-key", wait).handle("names-code", throw));
    let errors = [
        client.enqueue(NewJob::of("pay").id(format!("pay-{IBAN}")).variables(&json!({ "all": [secret(17)] }))).await.err(),
        client.publish_message(Message::new("paid").correlation_key(IBAN).variables(&secret(17))).await.err(),
        client.create_instance(NewInstance::of("pay").business_id(IBAN).variables(&secret(17))).await.err(),
        client.broadcast_signal(IBAN, &secret(17)).await.err(),
    ];
    let mut answers = errors.map(|error| error.unwrap().to_string()).to_vec();
    for job_type in ["names-key", "names-code"] {
        let key = client.enqueue(NewJob::of(job_type).variables(&secret(17))).await.unwrap().key;
        let text = client.result::<Value>(key, WAIT_MAX).await.unwrap_err().to_string();
        let variables = format!(r#"{{"text":{}}}"#, &text[text.find('{').unwrap()..=text.rfind('}').unwrap()]);
        let opened: std::collections::HashMap<String, Binary> = codec.decode(&variables).await.unwrap();
        answers.push(String::from_utf8_lossy(&opened["text"].0).into_owned());
    }
    assert!(answers.iter().all(|answer| answer.contains("found that of 'iban'")), "{answers:?}");
}

async fn the_rest_causes_warnings(client: &Client) {
    let warnings = Trace::default();
    tracing::subscriber::set_global_default(Warnings(warnings.clone())).unwrap();
    start(Worker::new(client.clone()).handle("names-several", |job: Job<Value>| async move {
        job.log(millrace::LogLevel::Warn, "paying");
        job.step("pay", |_| async { Ok(json!({ "n": 1 })) }).await
    }));
    let job = NewJob::of("names-several").id(&IBAN[1..]).variables(&json!({ "all": [secret(17), secret(18)] }));
    client.result::<Value>(client.enqueue(job).await.unwrap().key, WAIT_MAX).await.unwrap();
    client.broadcast_signal("data", &json!({ "a": { "millrace:codec": { "key": "1" } } })).await.unwrap();
    // A writer does not wait long for the identity, and asks again later.
    let began_at = std::time::Instant::now();
    while !warnings.all().concat().contains("marks are denied") {
        assert!(began_at.elapsed() < 2 * WAIT_MAX, "the failed mark has caused no warning");
        client.broadcast_signal("mark", &json!({ "scan": Binary(vec![0; 2_000]) })).await.unwrap();
    }
    for part in ["seems to have", "seal_texts", "several subjects", "sent as data"] {
        assert_eq!(warnings.all().concat().matches(part).count(), 1, "{part}");
    }
}
