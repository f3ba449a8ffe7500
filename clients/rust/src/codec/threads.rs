//! Runs the payload codec's work (encryption and calls to its key and object stores) in the SDK's own blocking threads, which the
//! application's handlers cannot fill.

use std::cell::RefCell;

use tokio::runtime::Handle;
use tokio::task::JoinError;
use tokio_util::sync::CancellationToken;

use crate::threads::POOL;

thread_local! {
    /// Canceled when nobody waits for the work of this thread any more.
    static UNWANTED: RefCell<CancellationToken> = RefCell::default();
}

pub(super) async fn in_pool<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, JoinError> {
    let (runtime, unwanted) = (Handle::current(), CancellationToken::new());
    let _on_drop = unwanted.clone().drop_guard();
    let in_thread = move || {
        // Stores use the sockets and timers of the caller's runtime.
        let _entered = runtime.enter();
        UNWANTED.set(unwanted);
        work()
    };
    POOL.spawn_blocking(in_thread).await
}

/// Blocks on a store's answer, inside [`in_pool`]. Returns `None` once the caller's future is dropped, so that a store that hangs does not
/// occupy the thread for ever.
pub(super) fn wait_for<T>(answer: impl Future<Output = T>) -> Option<T> {
    Handle::current().block_on(UNWANTED.with_borrow(Clone::clone).run_until_cancelled(answer))
}
