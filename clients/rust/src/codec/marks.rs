//! Tells the stores for whom they are written. See "Marks" in the format of the codec.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use serde_json::Value;
use tokio::runtime::Handle;

use super::error::Coded;
use super::stores::BlockingObjects;
use super::text::object_of;
use crate::Client;

/// Then a write asks and marks again: a restore changes the identity, and an adoption removes the mark.
const KEPT: Duration = Duration::from_secs(30);
const IDENTITY_BYTES_MAX: usize = 64;

/// What is known of the cluster of one client.
#[derive(Default)]
pub(super) struct Cluster {
    /// With the time at which it was asked for.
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
    /// Empty with Zeebe, and without an answer.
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

    /// A store whose policy allows only objects still works, and the next write tries again.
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

    /// The JSON of a use of a key.
    pub(super) fn key_use(&self, subject_name: &str) -> Coded<String> {
        let identity = self.identity();
        let members = [("subjectName", subject_name), ("tenantId", &self.tenant_id), ("clusterIdentity", &identity)];
        let known = members.into_iter().filter(|(_, text)| !text.is_empty());
        object_of(known.map(|(name, text)| Ok((name.to_owned(), Value::from(text).to_string()))))
    }
}

/// It becomes a part of a path.
fn is_identity(text: &str) -> bool {
    text.len() <= IDENTITY_BYTES_MAX && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}
