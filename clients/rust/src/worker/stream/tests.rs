//! What a job stream sends, without a broker.

use std::net::TcpListener;

use tokio_stream::StreamExt;

use super::*;
use crate::contract::millrace::v1::{CompleteOutcome, GiveBackOutcome};
use crate::{Client, Job, Task, Worker};

/// A client that makes no call, and the port that it has as its address.
fn unused_client() -> (TcpListener, Client) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port is free");
    let address = listener.local_addr().expect("it is bound").to_string();
    (listener, Client::builder().address(address).build().expect("the address is right"))
}

fn is_waiting(outbox: &Outbox) -> Vec<bool> {
    outbox.waiting.values().flatten().map(|one| matches!(one.recipient, Recipient::Job(..))).collect()
}

#[test]
fn an_outcome_without_a_result_is_taken_back_once() {
    let (mut outbox, now) = (Outbox::default(), Instant::now());
    for key in 1..=2 {
        let until = now + Duration::from_secs(key);
        let report = Report { task: 0, key: key as i64, token: None, retries: 3, deadline: until };
        outbox.push(key as i64, None, Kind::Complete(CompleteOutcome::default()), Recipient::Job(report, until));
    }
    outbox.next_batch();
    let overdue = |outbox: &mut Outbox, seconds| -> Vec<i64> {
        let at = now + Duration::from_secs(seconds);
        outbox.take_overdue(at).iter().map(|one| one.key).collect()
    };
    assert!(overdue(&mut outbox, 0).is_empty());
    assert_eq!(overdue(&mut outbox, 1), vec![1]);
    // The place stays, because the results come in the order of the outcomes.
    assert_eq!(is_waiting(&outbox), vec![false, true]);
    assert_eq!(overdue(&mut outbox, 2), vec![2]);
}

#[tokio::test(start_paused = true)]
async fn a_lone_job_type_uses_the_pool_if_there_is_one_and_it_has_no_max() {
    for (has_pools, max, subscription) in [(true, 8, POOL), (false, 8, 1), (true, 2, 1)] {
        let (_listener, client) = unused_client();
        let worker = Worker::new(client).max(8).task(Task::new("lone", |_: Job<()>| async { Ok(()) }).max(max));
        let session = Session::new(worker.client, worker.settings, worker.tasks);
        let mut stream = Open { session: &session, number: 0, tasks: 0..1, others: &mut None, is_answered: false };
        let pooled = has_pools.then_some(session.subscription(0, &session.lock().credits).pool.is_some());
        stream.on_subscribed(Subscribed { subscription: 1, active: true, credits_max: 1_000, pooled, ..Default::default() }, 0).await;
        let mut requests = Requests { session: session.clone(), number: 0, stream: 0 };
        let sent = timeout(FIRST_MESSAGE, requests.next()).await.expect("credits are sent").and_then(|request| request.frame);
        assert_eq!(sent, Some(Request::Credit(Credit { subscription, count: max as i32 })));
        assert_eq!(session.metrics().types["lone"].requested, max);
    }
}

#[tokio::test(start_paused = true)]
async fn no_job_returns_while_a_poll_or_push_stream_stops() {
    let (_listener, client) = unused_client();
    let worker = Worker::new(client).handle("lone", |_: Job<()>| async { Ok(()) });
    let session = Session::new(worker.client, worker.settings, worker.tasks);
    session.lock().outboxes[0].is_open = true;
    let give_back = async || session.send(7, None, 3, &Kind::GiveBack(GiveBackOutcome {}), LAST_RESULTS).await.expect_err("nobody answers");
    let sent = || session.lock().outboxes[0].queue.len();
    let call = session.calls.begin(&session.demand);
    give_back().await;
    assert_eq!(sent(), 1);
    session.demand.cancel();
    tokio::join!(give_back(), async {
        call.grace_over().await;
        assert_eq!(sent(), 1);
        call.end_cancelled().await;
    });
    assert_eq!(sent(), 2);
}

#[tokio::test(start_paused = true)]
async fn a_stream_acknowledges_its_jobs_before_it_closes() {
    let (_listener, client) = unused_client();
    let worker = Worker::new(client).handle("lone", |_: Job<()>| async { Ok(()) });
    let session = Session::new(worker.client, worker.settings, worker.tasks);
    session.lock().outboxes[0].unacknowledged.insert(1, 7);
    session.close_streams();
    let frames: Vec<_> = Requests { session, number: 0, stream: 0 }.map(|request| request.frame).collect().await;
    assert_eq!(frames, [Some(Request::DeliveryAck(DeliveryAck { subscription: 1, sequence: 7 }))]);
}
