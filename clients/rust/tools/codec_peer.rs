//! A test program for the payload codec: it encodes and decodes values on stdin and stdout, to check that the SDKs can read each other's
//! output. test/conformance/languages/codec-pairs.ts describes its line protocol.

use std::error::Error;

use base64::prelude::{BASE64_STANDARD, Engine};
use millrace::codec::{Binary, Codec, FolderKeys, FolderStore, KeyStore};
use serde::Deserialize;
use serde_json::{Value, json};

/// Replaces each value for which `change` has another one.
fn replaced(value: Value, change: fn(&Value) -> Option<Value>) -> Value {
    change(&value).unwrap_or_else(|| match value {
        Value::Object(members) => members.into_iter().map(|(name, part)| (name, replaced(part, change))).collect(),
        Value::Array(items) => items.into_iter().map(|item| replaced(item, change)).collect(),
        other => other,
    })
}

fn binary_of(value: &Value) -> Option<Value> {
    Some(json!(Binary(BASE64_STANDARD.decode(value.get("$bytes")?.as_str()?).ok()?)))
}

/// Data that only looks like a binary value is not equal to one.
fn base64_of(value: &Value) -> Option<Value> {
    let binary = Binary::deserialize(value).ok().filter(|binary| json!(binary) == *value)?;
    Some(BASE64_STANDARD.encode(binary.0).into())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error + Send + Sync>> {
    let folder = std::env::args().nth(1).ok_or("expected a folder")?;
    let keys = FolderKeys::new(&folder);
    let codec = Codec::new().offload(FolderStore::new(&folder)).encrypt(keys.clone(), "customerId", ["iban", "passport"]);
    for line in std::io::stdin().lines() {
        let answer = match line?.split_once(' ').ok_or("expected a verb and a text")? {
            ("write", text) => codec.encode(&replaced(serde_json::from_str(text)?, binary_of)).await?,
            ("read", text) => replaced(codec.decode(text).await?, base64_of).to_string(),
            (_, subject) => keys.rotate(subject).await?.id,
        };
        println!("{answer}");
    }
    Ok(())
}
