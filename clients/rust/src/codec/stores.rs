//! The traits of the payload codec's two stores: one for large values, and one for encryption keys. Each key belongs to a subject, such as
//! a customer, so deleting a subject's keys makes its data unreadable.

use std::any::Any;
use std::fmt;

use super::error::{CodecError, CodecFailure, Coded};
use super::threads::wait_for;
use super::{Codec, FolderKeys};

/// The error of a store. Any error but a [`CodecError`] counts as transient.
pub type StoreError = Box<dyn std::error::Error + Send + Sync>;

/// Keeps large values. An id has 32 hexadecimal digits, and is never used twice. Limit the time of each call.
pub trait ObjectStore: Send + Sync + 'static {
    /// Returns when the object is durable.
    fn put(&self, id: &str, content: Vec<u8>) -> impl Future<Output = Result<(), StoreError>> + Send;

    /// `None` if there is no such object.
    fn get(&self, id: &str) -> impl Future<Output = Result<Option<Vec<u8>>, StoreError>> + Send;

    /// Records that a cluster uses this store, by creating the empty object `.cluster-<identity>`. `millrace sweep`, which deletes
    /// unreferenced objects, then refuses to run for another cluster. It is called repeatedly, and its failure fails no write. Default: no
    /// mark.
    fn mark_cluster(&self, _identity: &str) -> impl Future<Output = Result<(), StoreError>> + Send {
        async { Ok(()) }
    }
}

/// A key of a subject.
#[derive(Clone)]
pub struct Key {
    /// 1 to 64 letters, digits, dots, underscores and hyphens.
    pub id: String,
    /// Random bytes.
    pub secret: [u8; 32],
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Key").field("id", &self.id).finish_non_exhaustive()
    }
}

/// Keeps the keys of subjects. After `delete`, the other methods fail with [`CodecError::key_deleted`]. Limit the time of each call.
pub trait KeyStore: Send + Sync + 'static {
    /// The newest key. It creates the first one; callers that race get the same key.
    fn current(&self, subject: &str) -> impl Future<Output = Result<Key, StoreError>> + Send;

    /// `None` if there is no such key.
    fn get(&self, subject: &str, id: &str) -> impl Future<Output = Result<Option<Key>, StoreError>> + Send;

    /// Adds a key, which becomes the current one. Earlier keys still open their values.
    fn rotate(&self, subject: &str) -> impl Future<Output = Result<Key, StoreError>> + Send;

    /// Destroys all keys of the subject for good, and returns their number.
    fn delete(&self, subject: &str) -> impl Future<Output = Result<usize, StoreError>> + Send;
}

/// A blocking view of an object store. The codec works in a blocking thread, because a large value takes long to encrypt.
pub(super) trait BlockingObjects: Send + Sync {
    fn store(&self, id: &str, content: Vec<u8>) -> Coded<()>;
    fn load(&self, id: &str) -> Coded<Option<Vec<u8>>>;
    fn mark(&self, identity: &str) -> Coded<()>;
}

pub(super) trait BlockingKeys: Send + Sync {
    fn newest(&self, subject: &str, user: &Codec) -> Coded<Key>;
    fn load(&self, subject: &str, id: &str) -> Coded<Option<Key>>;
}

impl<S: ObjectStore> BlockingObjects for S {
    fn store(&self, id: &str, content: Vec<u8>) -> Coded<()> {
        ask("object", self.put(id, content))
    }

    fn load(&self, id: &str) -> Coded<Option<Vec<u8>>> {
        ask("object", self.get(id))
    }

    fn mark(&self, identity: &str) -> Coded<()> {
        ask("object", self.mark_cluster(identity))
    }
}

impl<S: KeyStore> BlockingKeys for S {
    fn newest(&self, subject: &str, user: &Codec) -> Coded<Key> {
        if let Some((folder, name)) = (self as &dyn Any).downcast_ref::<FolderKeys>().zip(user.subject_name.as_deref()) {
            ask("key", folder.note_use(subject, user.owner.key_use(name)?))?;
        }
        ask("key", self.current(subject))
    }

    fn load(&self, subject: &str, id: &str) -> Coded<Option<Key>> {
        ask("key", self.get(subject, id))
    }
}

fn ask<T>(store: &str, call: impl Future<Output = Result<T, StoreError>>) -> Coded<T> {
    wait_for(call).unwrap_or_else(|| Err("nobody waits for its answer any more".into())).map_err(|error| {
        match error.downcast::<CodecError>() {
            Ok(known) => *known,
            Err(other) => CodecError::new(CodecFailure::Unavailable, format!("the {store} store of the codec has failed: {other}")),
        }
    })
}
