//! Records in the payload codec's key and object stores which cluster and tenant write to them. The commands that delete data,
//! `millrace sweep` and `millrace erase --keys`, can then refuse the store of another cluster. The record in an object store is called a
//! mark, and that in a key store a use. See "Marks" in docs/reference/codec-format.md.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use serde_json::Value;
use tokio::runtime::Handle;

use super::error::Coded;
use super::stores::BlockingObjects;
use super::text::object_of;
use crate::Client;

/// After this time, a write fetches the cluster's identity and marks the store again: a restore changes the identity, and
/// `millrace sweep --adopt` removes marks.
const KEPT: Duration = Duration::from_secs(30);
const IDENTITY_BYTES_MAX: usize = 64;

/// What is known of the cluster of one client.
#[derive(Default)]
pub(super) struct Cluster {
    /// The cached identity, and when it was last requested.
    identity: Mutex<(String, Option<Instant>)>,
    is_marked: AtomicBool,
}

/// The cluster and the tenant of a job or a call. Its methods block.
#[derive(Default)]
pub(super) struct Owner {
    pub(super) cluster: Arc<Cluster>,
    pub(super) client: Option<Client>,
    pub(super) tenant_id: String,
}

impl Owner {
    /// The last known identity of the cluster. It is empty if the broker has never told one, like Zeebe.
    fn identity(&self) -> String {
        let Some(client) = &self.client else { return String::new() };
        let (identity, asked_at) = &mut *self.cluster.identity.lock().unwrap_or_else(PoisonError::into_inner);
        if asked_at.is_none_or(|at| at.elapsed() > KEPT) {
            if let Some(answer) = Handle::current().block_on(client.cluster_identity()).filter(|text| is_identity(text)) {
                *identity = answer;
            }
            *asked_at = Some(Instant::now());
            self.cluster.is_marked.store(false, Ordering::Relaxed);
        }
        identity.clone()
    }

    /// Marks the object store. A failure only warns, because a store whose access policy forbids marks must still work. The next write
    /// tries again.
    pub(super) fn mark(&self, store: &dyn BlockingObjects) {
        let identity = self.identity();
        if identity.is_empty() || self.cluster.is_marked.load(Ordering::Relaxed) {
            return;
        }
        match store.mark(&identity) {
            Ok(()) => self.cluster.is_marked.store(true, Ordering::Relaxed),
            Err(error) => warn_once!(
                %error,
                "the object store has not taken a mark, so a sweep may delete needed objects: allow this program to create .cluster-* there"
            ),
        }
    }

    /// The JSON that records who uses a key. Unknown fields are left out.
    pub(super) fn key_use(&self, subject_name: &str) -> Coded<String> {
        let identity = self.identity();
        let members = [("subjectName", subject_name), ("tenantId", &self.tenant_id), ("clusterIdentity", &identity)];
        let known = members.into_iter().filter(|(_, text)| !text.is_empty());
        object_of(known.map(|(name, text)| Ok((name.to_owned(), Value::from(text).to_string()))))
    }
}

/// An identity becomes part of a path, so only safe characters are accepted.
fn is_identity(text: &str) -> bool {
    text.len() <= IDENTITY_BYTES_MAX && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}
