//! Sealed and stored values on their way through a broker.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use millrace::Task;
use millrace::codec::{Binary, Codec, FolderKeys, FolderStore, KeyStore, ObjectStore, StoreError};
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::*;

pub(super) const IBAN: &str = "DE02120300000000202051";

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Claim {
    iban: String,
    scan: Binary,
}

struct FailingOnce(FolderStore, Arc<AtomicBool>);

impl ObjectStore for FailingOnce {
    async fn put(&self, id: &str, content: Vec<u8>) -> Result<(), StoreError> {
        if self.1.swap(false, Ordering::SeqCst) { Err("the store is down".into()) } else { self.0.put(id, content).await }
    }

    async fn get(&self, id: &str) -> Result<Option<Vec<u8>>, StoreError> {
        self.0.get(id).await
    }

    async fn mark_cluster(&self, identity: &str) -> Result<(), StoreError> {
        self.0.mark_cluster(identity).await
    }
}

/// Whether the folder has the mark of a cluster, and the uses of a key by its client and its worker.
fn is_marked(folder: &Path) -> bool {
    let within = |folder: &Path| std::fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path());
    let uses: String = within(folder).flat_map(|one| within(&one)).filter_map(|file| std::fs::read_to_string(file).ok()).collect();
    within(folder).filter_map(|one| Some(one.file_name()?.to_str()?.strip_prefix(".cluster-")?.to_owned())).any(|identity| {
        let starts = [r#"{"subjectName":"customerId""#, r#""tenantId":"<default>""#];
        starts.iter().all(|start| uses.contains(&format!(r#"{start},"clusterIdentity":"{identity}"}}"#)))
    })
}

/// Passes connections on to the broker, and notes what it is sent.
pub(super) async fn record(listener: TcpListener, broker: String, sent: Trace) {
    while let Ok((client, _)) = listener.accept().await {
        let ((mut from_client, mut to_client), sent) = (client.into_split(), sent.clone());
        let (mut from_broker, mut to_broker) = TcpStream::connect(&broker).await.unwrap().into_split();
        tokio::spawn(async move { tokio::io::copy(&mut from_broker, &mut to_client).await });
        tokio::spawn(async move {
            let mut buffer = vec![0; 1 << 16];
            while let Ok(length @ 1..) = from_client.read(&mut buffer).await {
                sent.add(String::from_utf8_lossy(&buffer[..length]));
                let _ = to_broker.write_all(&buffer[..length]).await;
            }
        });
    }
}

async fn pay(job: Job<Claim>, steps: Trace, is_down: Arc<AtomicBool>) -> Outcome {
    assert!(job.progress(&json!({ "iban": job.variables.iban })).await);
    let iban = job
        .step(format!("look-{}", job.variables.iban), |_| async { steps.ran("look").await.map(|()| job.variables.iban.clone()) })
        .await?;
    let copy = |_| async {
        is_down.store(job.attempt() == 1, Ordering::SeqCst);
        steps.ran("copy").await.map(|()| job.variables.scan.clone())
    };
    let scan = job.step("copy", copy).await?;
    job.call("echo", NewJob::of("codec-echo").variables(&Claim { iban, scan })).await
}

async fn tell(job: Job<Claim>) -> Outcome {
    let iban = &job.variables.iban;
    job.report(1, None, &format!("at {}", &iban[..18]));
    job.log(millrace::LogLevel::Warn, format!("paying {iban}"));
    let refused: Result<(), _> = job.step("refuse", |_| async { Err(JobError::permanent(iban)) }).await;
    job.step("go-on", |_| async { Ok(refused.is_err()) }).await?;
    Err(JobError::permanent(format!("bad {iban}")))
}

#[derive(Serialize, Deserialize)]
struct Customer {
    #[serde(rename = "customerId")]
    id: u32,
}

pub async fn no_plain_value_reaches_the_broker(broker: &str) {
    let (listener, sent, steps) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), Trace::default(), Trace::default());
    let address = listener.local_addr().unwrap();
    tokio::spawn(record(listener, broker.to_owned(), sent.clone()));
    let folder = std::env::temp_dir().join(format!("millrace-codec-{}-{}", std::process::id(), address.port()));
    std::fs::create_dir(&folder).unwrap();
    let (keys, is_down) = (FolderKeys::new(&folder), Arc::<AtomicBool>::default());
    let codec = Codec::new().offload(FailingOnce(FolderStore::new(&folder), is_down.clone())).above(50_000);
    let settings = Client::builder().address(format!("grpc://{address}")).auth(millrace::Auth::none());
    let client = settings.codec(codec.encrypt(keys.clone(), "customerId", ["iban"])).build().unwrap();

    let claim = Claim { iban: IBAN.to_owned(), scan: Binary(vec![255; 100_000]) };
    let job = |id: u32| NewJob::of("codec-pay").variables(&json!({ "customerId": id, "iban": IBAN, "scan": claim.scan }));
    let erased = client.enqueue(job(18)).await.unwrap().key;
    keys.delete("18").await.unwrap();
    let paid = client.enqueue_all([job(17).backoff(MOMENT, MOMENT)]).await.remove(0).unwrap().key;
    let echo = Task::new("codec-echo", |job: Job<Value>| async { Ok(job.variables) }).variables(["iban", "scan"]);
    let shared = steps.clone();
    start(
        Worker::new(client.clone())
            .task(echo)
            .handle("codec-tell", tell)
            .handle("codec-pay", move |job| pay(job, shared.clone(), is_down.clone())),
    );

    assert!(client.result::<Value>(paid, WAIT_MAX).await.unwrap() == json!(claim));
    let request = millrace::api::EnqueueJobRequest::new("codec-idle").variables(&json!({ "customerId": 17, "iban": IBAN }));
    let generated = client.api().enqueue_job(request).await.unwrap().process_instance_key;
    for (key, expected) in [(generated, Some(json!(IBAN))), (erased, None)] {
        let found = client.api().get_run(millrace::api::GetRunRequest::new(millrace::api::RunRef::new().key(key))).await.unwrap();
        assert_eq!(found.run.unwrap().input.unwrap().read::<Value>().ok().map(|input| input["iban"].clone()), expected);
    }
    let incident = client.result::<Value>(erased, WAIT_MAX).await.unwrap_err().to_string();
    assert!(incident.contains("variable 'iban': the keys of the subject '18' were deleted"), "{incident}");
    assert_eq!(steps.all(), ["look", "copy"]);

    let plain = Client::builder().address(format!("grpc://{address}")).auth(millrace::Auth::none()).build().unwrap();
    let reader = Worker::new(plain).handle("codec-read", |job: Job<Value>| async { Ok(job.variables) });
    start(reader.handle("codec-ignore", |job: Job<Customer>| async { Ok(job.variables) }));
    for (job_type, text) in [("codec-read", "'iban' is sealed"), ("codec-ignore", "Ok("), ("codec-tell", "bad <sealed>")] {
        let variables = json!({ "customerId": 17, "iban": IBAN, "scan": Binary(vec![1]) });
        let key = client.enqueue(NewJob::of(job_type).variables(&variables)).await.unwrap().key;
        let end = format!("{:?}", client.result::<Value>(key, WAIT_MAX).await.map_err(|error| error.to_string()));
        assert!(end.contains(text), "{end}");
    }
    // A writer does not wait long for the identity, and asks again later.
    let began_at = std::time::Instant::now();
    while !is_marked(&folder) {
        assert!(began_at.elapsed() < 2 * WAIT_MAX, "the marks are missing");
        let key = client.enqueue(job(17).backoff(MOMENT, MOMENT)).await.unwrap().key;
        client.result::<Value>(key, WAIT_MAX).await.unwrap();
    }
    let sent = sent.all().concat();
    assert!(sent.contains("paying <sealed>") && !sent.contains(&IBAN[..16]));
    assert!(!sent.contains(IBAN) && !sent.contains(&"/".repeat(100)));
    std::fs::remove_dir_all(folder).unwrap();
}
