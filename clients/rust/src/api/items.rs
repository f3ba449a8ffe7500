//! Turns a paginated call, or the responses of a server stream, into one `Stream` of items that fetches on demand.

use std::collections::VecDeque;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio_stream::{Stream, StreamExt};

use crate::Error;

/// Gives the items of a page, and the token of the next.
type Page<'a, T> = Pin<Box<dyn Future<Output = Result<(Vec<T>, String), Error>> + Send + 'a>>;

/// A `Stream` of the items of all pages, or of all responses. It ends after its first error.
#[must_use = "no page is fetched before the first item is awaited"]
pub struct Items<'a, T> {
    fetch: Box<dyn Fn(String) -> Page<'a, T> + Send + 'a>,
    next_page: Option<Page<'a, T>>,
    fetched: VecDeque<T>,
}

impl<'a, T: Unpin> Items<'a, T> {
    pub(super) fn new<Fut>(token: String, fetch: impl Fn(String) -> Fut + Send + 'a) -> Self
    where
        Fut: Future<Output = Result<(Vec<T>, String), Error>> + Send + 'a,
    {
        Self { next_page: Some(Box::pin(fetch(token))), fetch: Box::new(move |token| Box::pin(fetch(token))), fetched: VecDeque::new() }
    }

    /// The next item; `None` after the last.
    pub async fn try_next(&mut self) -> Result<Option<T>, Error> {
        self.next().await.transpose()
    }
}

impl<T: Unpin> Stream for Items<'_, T> {
    type Item = Result<T, Error>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        while self.fetched.is_empty()
            && let Some(page) = &mut self.next_page
        {
            let page = ready!(page.as_mut().poll(context));
            self.next_page = None;
            let (items, token) = page?;
            self.fetched = items.into();
            self.next_page = (!token.is_empty()).then(|| (self.fetch)(token));
        }
        Poll::Ready(self.fetched.pop_front().map(Ok))
    }
}
