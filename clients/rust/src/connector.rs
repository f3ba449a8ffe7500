//! Opens TCP connections, and resolves host names in the SDK's own threads. The default connector would use the blocking pool of the
//! caller's runtime, which job handlers can fill.

use std::io;
use std::net::{SocketAddr, ToSocketAddrs};
use std::pin::Pin;
use std::task::{Context, Poll};

use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::connect::dns::Name;
use tonic::codegen::Service;

use crate::threads::POOL;

pub(crate) type Connector = HttpConnector<Resolver>;

pub(crate) fn connector() -> Connector {
    let mut connector = HttpConnector::new_with_resolver(Resolver);
    // Allows `https` addresses: a TLS layer wraps this connector.
    connector.enforce_http(false);
    connector.set_nodelay(true);
    connector
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Resolver;

impl Service<Name> for Resolver {
    type Response = std::vec::IntoIter<SocketAddr>;
    type Error = io::Error;
    type Future = Pin<Box<dyn Future<Output = io::Result<Self::Response>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, name: Name) -> Self::Future {
        let lookup = POOL.spawn_blocking(move || (name.as_str(), 0).to_socket_addrs());
        Box::pin(async { lookup.await? })
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::net::TcpListener;

    use crate::{Auth, Client};

    #[test]
    fn a_client_connects_by_name_while_handlers_fill_the_blocking_pool() {
        let runtime = tokio::runtime::Builder::new_current_thread().max_blocking_threads(1).enable_all().build().unwrap();
        let (_release, released) = std::sync::mpsc::channel::<()>();
        runtime.spawn_blocking(move || released.recv());
        runtime.block_on(async {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let address = format!("grpc://localhost:{}", listener.local_addr().unwrap().port());
            let client = Client::builder().address(address).auth(Auth::none()).build().unwrap();
            tokio::spawn(async move { client.topology().await });
            tokio::time::timeout(Duration::from_secs(30), listener.accept()).await.expect("the name is resolved").unwrap();
        });
    }
}
