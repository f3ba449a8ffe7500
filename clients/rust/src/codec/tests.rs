//! The test vectors that all SDKs share, and what is particular to Rust.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, UNIX_EPOCH};

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

use super::envelope::MEMBER;
use super::*;

/// Folders with the keys and objects of the vectors.
struct Stores {
    folder: PathBuf,
    vectors: Value,
    codec: Codec,
}

impl Drop for Stores {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.folder);
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn bytes_of(hex: &Value) -> Vec<u8> {
    (0..text(hex).len()).step_by(2).map(|at| u8::from_str_radix(&text(hex)[at..at + 2], 16).unwrap()).collect()
}

fn stores() -> Stores {
    let vectors: Value = serde_json::from_slice(&fs::read("../../packages/codec/vectors.json").unwrap()).unwrap();
    let folder = std::env::temp_dir().join(format!("millrace-codec-{}", crate::random::random_id()));
    let put = |subject: &Value, name: &str, content: Vec<u8>| {
        fs::create_dir_all(folder.join(text(subject))).unwrap();
        fs::write(folder.join(text(subject)).join(name), content).unwrap();
    };
    for key in vectors["keys"].as_array().unwrap() {
        put(&key["folder"], &format!("{}.key", text(&key["id"])), bytes_of(&key["hex"]));
    }
    for subject in vectors["deleted"].as_array().unwrap() {
        put(&subject["folder"], "deleted", Vec::new());
    }
    for (id, content) in vectors["objects"].as_object().unwrap() {
        put(&Value::Null, id, BASE64_STANDARD.decode(text(content)).unwrap());
    }
    let codec = Codec::new().offload(FolderStore::new(&folder)).above(vectors["settings"]["threshold"].as_u64().unwrap() as usize);
    Stores { codec: codec.encrypt(FolderKeys::new(&folder), "customerId", ["iban"]), folder, vectors }
}

/// Replaces each object that has this member.
fn replaced(value: &Value, name: &str, change: fn(&Value) -> Value) -> Value {
    match value {
        Value::Object(members) if members.contains_key(name) => change(&members[name]),
        Value::Object(members) => members.iter().map(|(own, part)| (own.clone(), replaced(part, name, change))).collect(),
        Value::Array(items) => items.iter().map(|item| replaced(item, name, change)).collect(),
        other => other.clone(),
    }
}

fn value_of(json: &Value) -> Value {
    replaced(&serde_json::from_str(text(json)).unwrap(), "$bytes", |hex| json!(Binary(bytes_of(hex))))
}

fn shape_of(fields: &Value) -> Value {
    let seal = fields.get("key").map(|key| format!(" sealed {} {}", text(&fields["subject"]), text(key))).unwrap_or_default();
    format!("<{}{seal}{}>", text(&fields["type"]), fields.get("object").map_or("", |_| " stored")).into()
}

fn failure_of<T: fmt::Debug>(result: Result<T, Error>) -> CodecFailure {
    CodecError::of(&result.unwrap_err()).unwrap().failure()
}

fn expect_failure<T: fmt::Debug>(result: Result<T, Error>, vector: &Value) {
    assert_eq!(format!("{:?}", failure_of(result)).to_lowercase(), text(&vector["failure"]).replace('-', ""), "{}", vector["name"]);
}

#[tokio::test]
async fn reads_the_vectors() {
    let stores = stores();
    for vector in stores.vectors["read"].as_array().unwrap() {
        let read = stores.codec.decode::<Value>(text(&vector["wire"])).await;
        if vector["failure"].is_null() {
            assert_eq!(read.unwrap(), value_of(&vector["value"]), "{}", vector["name"]);
        } else {
            assert!(read.as_ref().is_err_and(|error| error.message().starts_with("variable 'a': ") && !error.is_retryable()), "{vector}");
            expect_failure(read, vector);
        }
    }
}

#[tokio::test]
async fn writes_the_vectors() {
    let stores = stores();
    for vector in stores.vectors["write"].as_array().unwrap() {
        let (coding, value) = (Coding::of(stores.codec.clone()), value_of(&vector["value"]));
        // The subjects of a job count although its handler reads nothing.
        coding.decode_job(text(&vector["job"]).to_owned(), names_of::<()>(), false).await.unwrap();
        let written = coding.encode(value.to_string()).await;
        if !vector["failure"].is_null() {
            expect_failure(written, vector);
            continue;
        }
        let wire = written.unwrap();
        assert_eq!(replaced(&serde_json::from_str(&wire).unwrap(), MEMBER, shape_of), value_of(&vector["shape"]), "{}", vector["name"]);
        assert!(!wire.contains("DE02120300000000202051"));
        assert_eq!(stores.codec.decode::<Value>(&wire).await.unwrap(), value);
    }
}

#[derive(Debug, PartialEq, Deserialize)]
struct Scan {
    #[serde(alias = "scan")]
    content: Binary,
}

#[derive(Debug, PartialEq, Deserialize)]
struct Count {
    count: u32,
}

#[tokio::test]
async fn loads_only_what_the_type_has_and_quotes_no_value() {
    let (stores, content) = (stores(), Binary(vec![7; 1_000]));
    let wire = stores.codec.encode(&json!({ "count": 1, "scan": content })).await.unwrap();
    assert_eq!(stores.codec.decode::<Scan>(&wire).await.unwrap(), Scan { content });
    assert_eq!(Codec::new().decode::<Count>(&wire).await.unwrap(), Count { count: 1 });
    assert_eq!(failure_of(Codec::new().decode::<Scan>(&wire).await), CodecFailure::NotConfigured);
    let unmounted = Codec::new().offload(FolderStore::new(stores.folder.join("none")));
    assert_eq!(failure_of(unmounted.decode::<Scan>(&wire).await), CodecFailure::Unavailable);
    let unfit = stores.codec.decode::<Count>(r#"{"count":"secret"}"#).await.unwrap_err();
    assert!(unfit.message().contains("is not u32") && !unfit.message().contains("secret"), "{unfit}");
}

#[tokio::test]
async fn rotates_and_deletes_keys() {
    let stores = stores();
    let keys = FolderKeys::new(&stores.folder).rotate_after(Duration::from_secs(86_400));
    let variables = json!({ "customerId": "new", "iban": "x" });
    let wire = stores.codec.encode(&variables).await.unwrap();
    assert_eq!([keys.current("new").await.unwrap().id, keys.rotate("new").await.unwrap().id], ["1", "2"]);
    let old = stores.folder.join(text(&stores.vectors["keys"][1]["folder"])).join("2.key");
    fs::File::options().write(true).open(old).unwrap().set_modified(UNIX_EPOCH).unwrap();
    assert_eq!(keys.current("17").await.unwrap().id, "3");
    assert_eq!(stores.codec.decode::<Value>(&wire).await.unwrap(), variables);
    assert_eq!(keys.delete("new").await.unwrap(), 2);
    assert_eq!(failure_of(stores.codec.decode::<Value>(&wire).await), CodecFailure::KeyDeleted);
    assert_eq!(failure_of(stores.codec.encode(&variables).await), CodecFailure::KeyDeleted);
}

async fn job_with(codec: &Codec, iban: &Value) -> Coding {
    let coding = Coding::of(codec.clone());
    coding.decode_job(codec.encode(&json!({ "customerId": 17, "iban": iban })).await.unwrap(), None, false).await.unwrap();
    coding
}

#[tokio::test]
async fn redacts_the_vectors() {
    let stores = stores();
    for vector in stores.vectors["texts"].as_array().unwrap() {
        assert_eq!(job_with(&stores.codec, &vector["value"]).await.redact(text(&vector["text"])), text(&vector["redacted"]));
    }
}

#[tokio::test]
async fn seals_texts_and_results_for_their_subjects() {
    let stores = stores();
    let sealed = job_with(&stores.codec.clone().seal_texts(), &Value::Null).await.redact_line(&"€".repeat(500));
    let opened = stores.codec.decode::<Value>(&format!(r#"{{"text":{sealed}}}"#)).await.unwrap();
    assert_eq!(opened["text"], json!(Binary("€".repeat(133).into_bytes())));

    let subjects = subjects::Subjects::new(stores.codec.clone());
    subjects.arrived("iban", "17");
    assert_eq!(subjects.of_step(r#"{"customerId":18}"#).unwrap().as_deref(), Some("18"));
    assert_eq!(writer::Writer::new(&subjects).call("").unwrap(), r#"{"millrace:subject":"17"}"#);
}

#[tokio::test]
async fn only_a_new_journal_gets_sealed_names() {
    use crate::contract::millrace::v1::{NewEntry, SleepEntry, new_entry::Kind};

    let stores = stores();
    let sleep = NewEntry { name: "Zoë".to_owned(), occurrence: 1, kind: Some(Kind::Sleep(SleepEntry::default())), ..Default::default() };
    for (has_journal, names) in [(false, vec![text(&stores.vectors["alias"]); 2]), (true, vec!["Zoë"])] {
        let job = job_with(&stores.codec.clone().seal_texts(), &Value::Null).await;
        let written = job.encode_entries(vec![sleep.clone()], has_journal).await.unwrap();
        assert_eq!(written.iter().map(|entry| &entry.name).collect::<Vec<_>>(), names);
    }
}
