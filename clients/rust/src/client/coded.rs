//! Connects a client to the payload codec, which encrypts ("seals") secret variables and offloads ("stores") large ones.

use serde::de::DeserializeOwned;
use tonic::Code;

use super::Client;
use crate::Error;
use crate::coding::Coding;
use crate::unopened::names_of;

#[cfg(feature = "codec")]
impl super::ClientBuilder {
    /// Seals and stores variables, also for the workers of this client. Default: none.
    pub fn codec(mut self, codec: crate::codec::Codec) -> Self {
        self.coding = Coding::of(codec);
        self
    }
}

impl Client {
    /// Returns the codec with fresh state, for one call or one job.
    pub(crate) fn coding(&self) -> Coding {
        self.coding.fresh()
    }

    /// The same for a call or job that writes. It records the cluster and the tenant in the codec's key and object stores.
    pub(crate) fn coding_for(&self, tenant_id: &str) -> Coding {
        self.coding.writing_for(self, tenant_id)
    }

    /// Encodes variables. `keys` are the identifiers that the broker gets unencrypted with them, which must contain no sealed value.
    pub(crate) async fn encode_for(&self, tenant_id: &str, variables: String, keys: &[&str]) -> Result<String, Error> {
        self.coding_for(tenant_id).encode_given(variables, keys).await
    }

    /// Fetches the identity that the codec records in its stores. It makes one short attempt, because a write waits for it.
    #[cfg(feature = "codec")]
    pub(crate) async fn cluster_identity(&self) -> Option<String> {
        use crate::contract::millrace::v1::{GetClusterIdentityRequest, GetClusterIdentityResponse};
        const TIMEOUT: std::time::Duration = std::time::Duration::from_secs(3);

        let rpc = super::Rpc::<_, GetClusterIdentityResponse>::new("/millrace.v1.Admin/GetClusterIdentity");
        let asking = self.once(rpc, GetClusterIdentityRequest {});
        Some(tokio::time::timeout(TIMEOUT, asking).await.ok()?.ok()?.identity)
    }

    /// Decodes JSON, and parses it with `read`. `what` names the expected value in the error, as in "a result that fits".
    pub(super) async fn decode<T: DeserializeOwned>(
        &self,
        text: String,
        what: &str,
        read: fn(&str) -> serde_json::Result<T>,
    ) -> Result<T, Error> {
        let plain = self.coding().decode(text, names_of::<T>()).await?;
        read(&plain)
            .map_err(|error| Error::new(Code::DataLoss, "", format!("expected {what} the type, but {}", self.coding.problem(&error))))
    }
}
