//! How calls authenticate.

use std::fmt;
use std::pin::Pin;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use http_body_util::{BodyExt, Full, Limited};
use hyper::StatusCode;
use hyper::body::Bytes;
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client as HttpClient;
use hyper_util::rt::TokioExecutor;
use serde::Deserialize;
use tokio::sync::watch;
use tonic::Code;
use tonic::metadata::{Ascii, MetadataValue};

use crate::connector::{Connector, connector};
use crate::{ClientAuth, Error, TokenOptions};

/// How long before its end a token is replaced; half of its life at most.
const REFRESH_AHEAD: Duration = Duration::from_secs(30);
/// A refused token that is younger is kept. The endpoint would give an equal one, and with a wrong
/// audience every call would ask for a token.
const REFUSED_AGE_MIN: Duration = Duration::from_secs(10);
/// Counts for a token without `expires_in`.
const TOKEN_LIFE: Duration = Duration::from_secs(300);
/// A longer life counts as this one, which the clock can add.
const TOKEN_LIFE_MAX: Duration = Duration::from_secs(365 * 86_400);
/// How long calls are refused after a first failure of the endpoint. It doubles with each further one.
const FAILURE_MEMORY: Duration = Duration::from_secs(1);
const FAILURE_MEMORY_MAX: Duration = Duration::from_secs(10);
/// Longest time for an answer of the endpoint, and its longest text in bytes.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);
const ANSWER_BYTES_MAX: usize = 1 << 20;

type Header = MetadataValue<Ascii>;
type Fetching = Pin<Box<dyn Future<Output = Result<Token, (Code, String)>> + Send>>;

/// How calls authenticate. Without one, the environment variables decide.
#[derive(Clone)]
pub struct Auth(Kind);

#[derive(Clone)]
enum Kind {
    Fixed(Option<Result<Header, &'static str>>),
    OAuth(Arc<Tokens>),
}

impl Auth {
    /// Sends no authorization, whatever the environment says.
    pub fn none() -> Self {
        Self(Kind::Fixed(None))
    }

    /// Sends a name and a password.
    pub fn basic(username: &str, password: &str) -> Self {
        let text = base64_text(format!("{username}:{password}").as_bytes());
        Self::fixed(&format!("Basic {text}"))
    }

    /// Sends a token.
    pub fn bearer(token: &str) -> Self {
        Self::fixed(&format!("Bearer {token}"))
    }

    fn fixed(text: &str) -> Self {
        let header = text.parse().map(secret).map_err(|_| "expected a name and a password, or a token, that can be sent as a header");
        Self(Kind::Fixed(Some(header)))
    }

    /// Gets tokens with OAuth 2.0 client credentials (RFC 6749, section 4.4). All calls share one token,
    /// which is fetched by one request at a time.
    pub fn oauth(config: OAuth) -> Self {
        Self::oauth_with(config, TokenOptions::default())
    }

    /// The same with further settings: a resource, the way in which the secret is sent, authorities to trust.
    pub fn oauth_with(config: OAuth, options: TokenOptions) -> Self {
        let endpoint = Arc::new(Endpoint::new(config, options));
        Self::fetching(move || Box::pin(endpoint.clone().fetch()))
    }

    /// Gets bearer tokens from your own code, such as a client of the crate `oauth2`. `fetch` returns a token and its lifetime, where
    /// `None` means 5 minutes. Tokens are shared and renewed as with [`oauth`](Self::oauth), and TLS is the default as well.
    ///
    /// An error, a panic, or no answer within 10 s counts as `Unavailable`, so calls try again until their timeout.
    pub fn token_source<F, Fut, E>(fetch: F) -> Self
    where
        F: Fn() -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<(String, Option<Duration>), E>> + Send + 'static,
        E: fmt::Display,
    {
        Self::fetching(move || {
            let fetched = fetch();
            Box::pin(async move {
                let (text, life) = fetched.await.map_err(source_failure)?;
                Token::new(&text, life).ok_or_else(|| (Code::Unauthenticated, "expected a token that can be sent as a header".to_owned()))
            })
        })
    }

    fn fetching(fetch: impl Fn() -> Fetching + Send + Sync + 'static) -> Self {
        Self(Kind::OAuth(Arc::new(Tokens { fetch: Box::new(fetch), state: Mutex::default(), fetched: watch::Sender::new(()) })))
    }

    pub(crate) fn is_oauth(&self) -> bool {
        matches!(self.0, Kind::OAuth(_))
    }

    /// The authorization header of the next call.
    pub(crate) async fn header(&self) -> Result<Option<Header>, Error> {
        match &self.0 {
            Kind::Fixed(header) => header.clone().transpose().map_err(Error::invalid),
            Kind::OAuth(tokens) => tokens.clone().header().await.map(Some),
        }
    }

    /// Whether another token could help after the gateway has refused this one; `None` for the present one.
    pub(crate) fn replace(&self, refused: Option<&Header>) -> bool {
        match &self.0 {
            Kind::Fixed(_) => false,
            Kind::OAuth(tokens) => tokens.replace(refused),
        }
    }
}

impl fmt::Debug for Auth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.is_oauth() { "Auth(OAuth)" } else { "Auth" })
    }
}

/// A token endpoint, and the credentials for it.
#[derive(Clone, Default)]
pub struct OAuth {
    /// The address of the endpoint.
    pub url: String,
    /// The name of this program.
    pub client_id: String,
    /// Its secret.
    pub client_secret: String,
    /// The service that the token is for. Some endpoints demand it.
    pub audience: Option<String>,
    /// The permissions of the token, separated by spaces.
    pub scope: Option<String>,
}

impl OAuth {
    fn form(&self, resource: &Option<String>, client_auth: ClientAuth) -> String {
        let mut form = form_urlencoded::Serializer::new(String::new());
        form.append_pair("grant_type", "client_credentials");
        if client_auth == ClientAuth::Post {
            form.append_pair("client_id", &self.client_id).append_pair("client_secret", &self.client_secret);
        }
        for (name, value) in [("audience", &self.audience), ("scope", &self.scope), ("resource", resource)] {
            if let Some(value) = value {
                form.append_pair(name, value);
            }
        }
        form.finish()
    }

    fn basic_header(&self) -> String {
        let encoded = |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>();
        format!("Basic {}", base64_text(format!("{}:{}", encoded(&self.client_id), encoded(&self.client_secret)).as_bytes()))
    }
}

struct Token {
    header: Header,
    fetched_at: Instant,
    refresh_at: Instant,
    ends_at: Instant,
}

impl Token {
    /// `None` if the text cannot be sent as a header.
    fn new(text: &str, life: Option<Duration>) -> Option<Self> {
        let header = secret(format!("Bearer {text}").parse().ok()?);
        let (now, life) = (Instant::now(), life.filter(|life| !life.is_zero()).unwrap_or(TOKEN_LIFE).min(TOKEN_LIFE_MAX));
        Some(Self { header, fetched_at: now, refresh_at: now + life - REFRESH_AHEAD.min(life / 2), ends_at: now + life })
    }
}

#[derive(Default)]
struct State {
    token: Option<Token>,
    is_fetching: bool,
    /// The last failure. Until `refused_until`, calls are refused with it.
    failure: Option<(Code, String)>,
    failures: u32,
    refused_until: Option<Instant>,
}

struct Tokens {
    fetch: Box<dyn Fn() -> Fetching + Send + Sync>,
    state: Mutex<State>,
    /// Gets a value when a request has ended.
    fetched: watch::Sender<()>,
}

impl Tokens {
    async fn header(self: Arc<Self>) -> Result<Header, Error> {
        loop {
            let mut fetched = self.fetched.subscribe();
            {
                let mut state = self.state.lock().expect("no call panics here");
                let now = Instant::now();
                let is_due = state.token.as_ref().is_none_or(|token| now >= token.refresh_at);
                if is_due && !state.is_fetching && state.refused_until.is_none_or(|at| now >= at) {
                    state.is_fetching = true;
                    tokio::spawn(self.clone().renew());
                }
                // A token that is still valid is used while the next one is fetched, and when that fails.
                if let Some(token) = state.token.as_ref().filter(|token| now < token.ends_at) {
                    return Ok(token.header.clone());
                }
                if let (false, Some((code, reason))) = (state.is_fetching, &state.failure) {
                    return Err(Error::unsent(*code, "token", reason.clone()));
                }
            }
            // The sender lives as long as this.
            let _ = fetched.changed().await;
        }
    }

    fn replace(&self, refused: Option<&Header>) -> bool {
        let mut state = self.state.lock().expect("no call panics here");
        match &state.token {
            Some(token) if refused.is_none_or(|header| *header == token.header) => {
                let is_old = token.fetched_at.elapsed() >= REFUSED_AGE_MIN;
                if is_old {
                    state.token = None;
                }
                is_old
            }
            _ => true,
        }
    }

    async fn renew(self: Arc<Self>) {
        // A panic in this task would leave all calls waiting.
        let tokens = self.clone();
        let answer = tokio::spawn(async move { tokio::time::timeout(ANSWER_TIMEOUT, (tokens.fetch)()).await }).await;
        let late = || (Code::Unavailable, "expected the token endpoint to answer within 10 s, but it did not".to_owned());
        let result = answer.map_err(source_failure).and_then(|answer| answer.unwrap_or_else(|_| Err(late())));
        let mut state = self.state.lock().expect("no call panics here");
        match result {
            Ok(token) => *state = State { token: Some(token), ..State::default() },
            Err(failure) => {
                state.is_fetching = false;
                state.failure = Some(failure);
                state.refused_until = Some(Instant::now() + (FAILURE_MEMORY * 2u32.pow(state.failures.min(4))).min(FAILURE_MEMORY_MAX));
                state.failures += 1;
            }
        }
        drop(state);
        self.fetched.send_replace(());
    }
}

fn source_failure(error: impl fmt::Display) -> (Code, String) {
    (Code::Unavailable, format!("expected a token, but its source failed: {error:#}"))
}

struct Endpoint {
    config: OAuth,
    resource: Option<String>,
    /// The way that was chosen, or has worked.
    client_auth: OnceLock<ClientAuth>,
    http: HttpClient<HttpsConnector<Connector>, Full<Bytes>>,
}

impl Endpoint {
    fn new(config: OAuth, options: TokenOptions) -> Self {
        let builder = HttpsConnectorBuilder::new().with_tls_config(options.tls());
        let client_auth = options.client_auth.map(OnceLock::from).unwrap_or_default();
        let http = HttpClient::builder(TokioExecutor::new()).build(builder.https_or_http().enable_http1().wrap_connector(connector()));
        Self { config, resource: options.resource, client_auth, http }
    }

    async fn fetch(self: Arc<Self>) -> Result<Token, (Code, String)> {
        let known = self.client_auth.get().copied();
        let is_refused = |status| status == StatusCode::BAD_REQUEST || status == StatusCode::UNAUTHORIZED;
        let (mut status, mut body) = self.post(known.unwrap_or(ClientAuth::Post)).await?;
        if known.is_none() && is_refused(status) {
            let second = self.post(ClientAuth::Basic).await?;
            // A 400 names a fault beside the credentials, such as the scope.
            if status != StatusCode::BAD_REQUEST || !is_refused(second.0) {
                (status, body) = second;
            }
        }
        if !status.is_success() {
            let code = if status.is_server_error() || status.as_u16() == 429 { Code::Unavailable } else { Code::Unauthenticated };
            let text = String::from_utf8_lossy(&body);
            return Err((code, format!("expected the token endpoint to give a token, but it answered {status}: {text:.200}")));
        }
        read_token(&body).map_err(|problem| (Code::Unauthenticated, problem))
    }

    /// Asks once, and keeps a way that has worked.
    async fn post(&self, client_auth: ClientAuth) -> Result<(StatusCode, Bytes), (Code, String)> {
        let config = &self.config;
        let mut request = hyper::Request::post(&config.url)
            .header("content-type", "application/x-www-form-urlencoded")
            .header("accept", "application/json");
        if client_auth == ClientAuth::Basic {
            request = request.header("authorization", config.basic_header());
        }
        let request = request
            .body(Full::new(Bytes::from(config.form(&self.resource, client_auth))))
            .map_err(|error| (Code::InvalidArgument, format!("expected the address of a token endpoint, but {error}")))?;
        let unavailable = |error: &dyn fmt::Display| (Code::Unavailable, format!("expected the token endpoint to answer, but {error}"));
        let answer = self.http.request(request).await.map_err(|error| unavailable(&error))?;
        let status = answer.status();
        let body = Limited::new(answer.into_body(), ANSWER_BYTES_MAX).collect().await.map_err(|error| unavailable(&error))?.to_bytes();
        if status.is_success() {
            self.client_auth.get_or_init(|| client_auth);
        }
        Ok((status, body))
    }
}

fn read_token(body: &[u8]) -> Result<Token, String> {
    #[derive(Deserialize)]
    struct Answer {
        access_token: String,
        /// Some endpoints send a text.
        expires_in: Option<serde_json::Value>,
    }
    let problem = "expected the token endpoint to answer with access_token, but it did not";
    let answer: Answer = serde_json::from_slice(body).map_err(|_| problem)?;
    let seconds = answer.expires_in.and_then(|value| value.as_f64().or_else(|| value.as_str()?.parse().ok()));
    let life = seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
    Ok(Token::new(&answer.access_token, life).ok_or(problem)?)
}

/// Keeps a header out of debug output, and out of the tables of HTTP/2.
fn secret(mut header: Header) -> Header {
    header.set_sensitive(true);
    header
}

fn base64_text(bytes: &[u8]) -> String {
    use base64::Engine;
    base64::engine::general_purpose::STANDARD.encode(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_are_replaced_before_their_end() {
        for (answer, life) in [(r#"{"access_token":"a","expires_in":"3600"}"#, 3600), (r#"{"access_token":"a"}"#, 300)] {
            let token = read_token(answer.as_bytes()).unwrap();
            assert_eq!(token.ends_at - token.fetched_at, Duration::from_secs(life));
            assert_eq!(token.ends_at - token.refresh_at, REFRESH_AHEAD);
        }
        let short = read_token(br#"{"access_token":"a","expires_in":10}"#).unwrap();
        assert_eq!(short.ends_at - short.refresh_at, Duration::from_secs(5));
        assert!(read_token(b"{}").is_err());
    }

    #[tokio::test]
    async fn calls_share_the_token_of_a_source() {
        let auth = Auth::token_source(async || Ok::<_, fmt::Error>((crate::random::random_id(), Some(Duration::MAX))));
        let (first, second) = tokio::try_join!(auth.header(), auth.header()).unwrap();
        assert_eq!([&second, &auth.header().await.unwrap()], [&first; 2]);
        assert!(first.unwrap().to_str().unwrap().starts_with("Bearer "));
    }

    #[tokio::test]
    async fn a_source_that_fails_or_panics_fails_the_call() {
        for panics in [false, true] {
            let auth =
                Auth::token_source(move || if panics { panic!("the vault is sealed") } else { async { Err("the vault is sealed") } });
            let error = auth.header().await.unwrap_err();
            assert!(error.is_unsent() && error.is_retryable() && error.message().contains("the vault is sealed"), "{error}");
        }
    }

    #[tokio::test]
    async fn a_name_and_a_password_are_one_header() {
        let header = Auth::basic("demo", "secret").header().await.unwrap().unwrap();
        assert_eq!(header.to_str().unwrap(), "Basic ZGVtbzpzZWNyZXQ=");
    }
}
