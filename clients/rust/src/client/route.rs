//! The transport of all gRPC calls. It sends each to one of the client's gateways, and fails it if that gateway stops answering. Commands
//! and long calls use separate connections, so that no command waits behind a stream.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use hyper::body::Frame;
use prost::bytes::Bytes;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{BoxFuture, Service, http};
use tonic::transport::Channel;

use super::gateways::{Gateways, OpenCall, connect};

#[derive(Debug, Clone)]
pub(crate) struct Route {
    gateways: Arc<Gateways>,
    connection: Connection,
}

#[derive(Debug, Clone)]
enum Connection {
    Commands,
    Streams,
    /// A dedicated connection, with the index of its gateway.
    Own(usize, Channel),
}

impl Route {
    pub(super) fn commands(gateways: &Arc<Gateways>) -> Self {
        Self { gateways: gateways.clone(), connection: Connection::Commands }
    }

    pub(super) fn streams(gateways: &Arc<Gateways>) -> Self {
        Self { gateways: gateways.clone(), connection: Connection::Streams }
    }

    /// A new connection, so that all its calls reach the same gateway even behind a load balancer.
    pub(super) async fn pinned(gateways: &Arc<Gateways>) -> Self {
        let index = gateways.choose().await;
        Self { gateways: gateways.clone(), connection: Connection::Own(index, connect(&gateways.get(index).endpoint)) }
    }

    async fn send(self, request: http::Request<Body>) -> Result<http::Response<Body>, Status> {
        let index = if let Connection::Own(index, _) = self.connection { index } else { self.gateways.choose().await };
        let mut channel = match self.connection {
            Connection::Commands => self.gateways.get(index).commands.clone(),
            Connection::Streams => self.gateways.get(index).streams.clone(),
            Connection::Own(_, channel) => channel,
        };
        let response = async {
            let failed = |error: tonic::transport::Error| Status::from_error(error.into());
            poll_fn(|context| channel.poll_ready(context)).await.map_err(failed)?;
            channel.call(request).await.map_err(failed)
        };
        let Some(call) = self.gateways.open(index) else { return response.await };
        let response = call.answer(response).await?;
        Ok(response.map(|body| Body::new(WatchedBody { body, given_up: Some(Box::pin(call.given_up())), call })))
    }
}

impl Service<http::Request<Body>> for Route {
    type Response = http::Response<Body>;
    type Error = Status;
    type Future = BoxFuture<Self::Response, Status>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Status>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        Box::pin(self.clone().send(request))
    }
}

struct WatchedBody {
    body: Body,
    call: OpenCall,
    /// Resolves when the gateway is given up as silent. `None` once that error has ended the body.
    given_up: Option<Pin<Box<dyn Future<Output = Status> + Send>>>,
}

impl hyper::body::Body for WatchedBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let Self { body, call, given_up } = &mut *self;
        let Some(silence) = given_up else { return Poll::Ready(None) };
        let frame = Pin::new(body).poll_frame(context);
        match &frame {
            Poll::Ready(Some(Ok(_))) => call.heard(),
            Poll::Ready(_) => {}
            Poll::Pending => {
                if let Poll::Ready(status) = silence.as_mut().poll(context) {
                    *given_up = None;
                    return Poll::Ready(Some(Err(status)));
                }
            }
        }
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }
}
