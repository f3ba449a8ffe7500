//! Moves large variables to an object store, and encrypts ("seals") named ones with a key for each subject, such as a customer. The broker
//! sees only an envelope, a small JSON object, in place of each such value. All SDKs of Millrace share the format. It needs the feature
//! `codec`.
//!
//! ```
//! use millrace::codec::{Codec, FolderKeys, FolderStore};
//!
//! let codec = Codec::new().offload(FolderStore::new("/mnt/objects")).encrypt(FolderKeys::new("/mnt/keys"), "customerId", ["iban"]);
//! let settings = millrace::Client::builder().codec(codec);
//! ```

/// Logs a warning once per process, about data that the codec cannot protect but does not refuse.
macro_rules! warn_once {
    ($($event:tt)+) => {{
        static WARNING: std::sync::Once = std::sync::Once::new();
        WARNING.call_once(|| tracing::warn!($($event)+));
    }};
}

mod contents;
mod entries;
mod envelope;
mod error;
mod folders;
mod fragments;
pub(crate) mod hooks;
mod marks;
mod matched_keys;
mod reader;
mod secrets;
mod stores;
mod subjects;
#[cfg(test)]
mod tests;
mod text;
mod threads;
mod writer;

use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use tokio::sync::Semaphore;
use tonic::Code;

use crate::Error;
use crate::client::object_text;
use crate::unopened::names_of;
use envelope::{Envelope, Fields};
pub use error::{CodecError, CodecFailure};
pub use folders::{FolderKeys, FolderStore};
use hooks::Coding;
use stores::{BlockingKeys, BlockingObjects};
pub use stores::{Key, KeyStore, ObjectStore, StoreError};

const DEFAULT_THRESHOLD_BYTES: usize = 256 * 1024;
/// Blocking threads that a codec occupies at most. Its stores may need further ones.
const THREADS_MAX: usize = 32;

/// What to seal and to store. Give it to [`ClientBuilder::codec`](crate::ClientBuilder::codec). Clones share the stores.
#[derive(Clone)]
#[must_use = "a codec does nothing before a client has it"]
pub struct Codec {
    objects: Option<Arc<dyn BlockingObjects>>,
    threshold: usize,
    keys: Option<Arc<dyn BlockingKeys>>,
    subject_name: Option<String>,
    sealed_names: Arc<[String]>,
    seals_texts: bool,
    threads: Arc<Semaphore>,
    owner: Arc<marks::Owner>,
}

// It has no state that a panic could leave half changed.
impl UnwindSafe for Codec {}
impl RefUnwindSafe for Codec {}

impl fmt::Debug for Codec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Codec").field("sealed_names", &self.sealed_names).finish_non_exhaustive()
    }
}

impl Default for Codec {
    fn default() -> Self {
        Self::new()
    }
}

impl Codec {
    /// A codec that only carries [`Binary`] values.
    pub fn new() -> Self {
        let threads = Arc::new(Semaphore::new(THREADS_MAX));
        Self {
            objects: None,
            threshold: DEFAULT_THRESHOLD_BYTES,
            keys: None,
            subject_name: None,
            sealed_names: Arc::default(),
            seals_texts: false,
            threads,
            owner: Arc::default(),
        }
    }

    /// Stores each variable above the [threshold](Self::above). A variable has at most 256 MiB.
    pub fn offload(mut self, store: impl ObjectStore) -> Self {
        self.objects = Some(Arc::new(store));
        self
    }

    /// The threshold of [`offload`](Self::offload) in bytes. Default: 256 KiB.
    pub fn above(mut self, bytes: usize) -> Self {
        self.threshold = bytes;
        self
    }

    /// Seals each member with one of these names, at any depth and case, with AES-256-GCM. The variable `subject` says whose key seals it.
    ///
    /// # Panics
    /// If `subject` is one of the names, because it has to stay readable.
    pub fn encrypt<S: Into<String>>(mut self, keys: impl KeyStore, subject: &str, names: impl IntoIterator<Item = S>) -> Self {
        self.sealed_names = names.into_iter().map(Into::into).collect();
        assert!(self.sealed_names.iter().all(|name| name != subject), "expected a subject that is not sealed, but got '{subject}'");
        self.sealed_names = self.sealed_names.iter().map(|name| name.to_lowercase()).collect();
        self.keys = Some(Arc::new(keys));
        self.subject_name = Some(subject.to_owned());
        self
    }

    /// Seals the error messages, log lines and progress of each job with a subject, and the names of its steps, sleeps, waits and calls.
    /// Each becomes the envelope of a [`Binary`]. By default texts stay readable, and the sealed values that are recognized in them
    /// are replaced.
    pub fn seal_texts(mut self) -> Self {
        self.seals_texts = true;
        self
    }

    /// The JSON text of variables as the broker gets them, for [`Client::call`](crate::Client::call) or REST.
    pub async fn encode(&self, variables: &impl Serialize) -> Result<String, Error> {
        Coding::of(self.clone()).encode(object_text(variables).map_err(Error::invalid)?).await
    }

    /// Reads the JSON text of variables as the broker has them. Of a struct, only its fields are opened and loaded.
    pub async fn decode<T: DeserializeOwned>(&self, variables: &str) -> Result<T, Error> {
        let coding = Coding::of(self.clone());
        let plain = coding.decode(variables.to_owned(), names_of::<T>()).await?;
        let unfit = |error| format!("expected variables that fit the type, but {}", coding.problem(&error));
        crate::json::read_object(&plain).map_err(|error| Error::new(Code::DataLoss, "", unfit(error)))
    }
}

/// Bytes that travel as a binary value; a `Vec<u8>` would be a list of numbers. Interceptors and a `serde_json::Value` see its
/// envelope, which has the bytes in Base64 and a random mark of this process. The codec takes an envelope without that mark for
/// ordinary data.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Binary(pub Vec<u8>);

impl Serialize for Binary {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Envelope { fields: Fields::binary(&self.0) }.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Binary {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes = Envelope::deserialize(deserializer)?.fields.plain_bytes();
        bytes.map(Self).ok_or_else(|| D::Error::custom("it is sealed, stored or JSON, expected a binary value"))
    }
}
