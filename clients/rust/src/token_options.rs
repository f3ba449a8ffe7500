//! Further OAuth settings for the token endpoint, and the TLS configuration for reaching it.

use std::sync::Arc;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, RootCertStore};

use crate::Error;

/// How the client secret reaches the token endpoint (RFC 6749, section 2.3.1).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ClientAuth {
    /// In the form.
    Post,
    /// By HTTP Basic authentication.
    Basic,
}

/// Settings for [`Auth::oauth_with`](crate::Auth::oauth_with).
#[derive(Debug, Clone, Default)]
#[must_use = "the options do nothing before Auth::oauth_with has them"]
pub struct TokenOptions {
    pub(crate) resource: Option<String>,
    pub(crate) client_auth: Option<ClientAuth>,
    authorities: Vec<CertificateDer<'static>>,
}

impl TokenOptions {
    /// The resource indicator of RFC 8707. Default: not sent.
    pub fn resource(mut self, resource: impl Into<String>) -> Self {
        self.resource = Some(resource.into());
        self
    }

    /// How the secret is sent. Default: in the form, then by Basic if the endpoint answers 400 or 401; the way
    /// that worked is kept.
    pub fn client_auth(mut self, client_auth: ClientAuth) -> Self {
        self.client_auth = Some(client_auth);
        self
    }

    /// Trusts these certificate authorities beside those of the system. Fails with `InvalidArgument` when the
    /// text has no certificate in PEM format.
    pub fn trust(mut self, pem: &[u8]) -> Result<Self, Error> {
        let found: Vec<_> = CertificateDer::pem_slice_iter(pem).filter_map(Result::ok).collect();
        if found.is_empty() {
            return Err(Error::invalid("expected certificates in PEM format for the token endpoint, but found none"));
        }
        self.authorities.extend(found);
        Ok(self)
    }

    /// Trusts the system's authorities and the added ones. Having none is no error, because an endpoint without TLS still works then.
    pub(crate) fn tls(&self) -> ClientConfig {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs.into_iter().chain(self.authorities.iter().cloned()));
        #[expect(deprecated, reason = "tonic uses this provider as well, so no second one is compiled")]
        let provider = rustls::crypto::ring::default_provider();
        let versions = ClientConfig::builder_with_provider(Arc::new(provider)).with_safe_default_protocol_versions();
        versions.expect("the provider knows the usual versions of TLS").with_root_certificates(roots).with_no_client_auth()
    }
}
