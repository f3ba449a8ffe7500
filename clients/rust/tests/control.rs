//! Limits, suspensions and requests of the contract at a real broker.

use std::time::Duration;

use millrace::contract::gateway_protocol::{self as gateway, latest};
use millrace::contract::millrace::v1;
use millrace::testing::Broker;
use millrace::{Gateway, JobLimit, LatestGateway, NewInstance};
use serde_json::json;
use tonic::Code;

#[tokio::test]
async fn limits_and_suspensions_take_effect() -> Result<(), millrace::Error> {
    let broker = Broker::start().await;
    let client = broker.client();
    client.deploy(&[("order.bpmn", include_bytes!("order.bpmn"))]).await?;

    let limit = JobLimit::of("charge-card").concurrency(2).rate(5, Duration::from_secs(10)).by("=customer");
    client.set_job_limit(limit.clone()).await?;
    let order = client.create_instance(NewInstance::of("order").variables(&json!({ "customer": "ann" }))).await?;
    let listed = client.list_job_limits(Some("charge-card")).await?.limits.remove(0);
    assert_eq!((&listed.limit, listed.waiting, listed.keys[0].key.as_str()), (&limit, 1, "ann"));
    for wrong in [JobLimit::of("other"), limit.clone().concurrency(0), limit.rate(1, Duration::from_micros(1_500))] {
        assert_eq!(client.set_job_limit(wrong).await.unwrap_err().code(), Code::InvalidArgument);
    }
    assert!(client.remove_job_limit("charge-card").await? && !client.remove_job_limit("charge-card").await?);

    client.suspend_instance(order.key, "a test").await?;
    assert_eq!(client.suspend_instance(order.key, "").await.unwrap_err().code(), Code::FailedPrecondition);
    client.resume_instance(order.key).await?;
    assert!(client.suspend_process("order", "a test").await? && !client.suspend_process("order", "").await?);
    assert!(client.resume_process("order").await? && !client.resume_process("order").await?);
    assert!(client.suspend_job_type("charge-card", "a test").await? && !client.suspend_job_type("charge-card", "").await?);
    assert!(client.resume_job_type("charge-card").await? && !client.resume_job_type("charge-card").await?);
    Ok(())
}

/// A literal that names every field of the first release compiles, and its values reach the broker.
#[tokio::test]
async fn requests_of_the_first_release_are_sent() {
    let broker = Broker::start().await;
    let client = broker.client();
    let update = |mut gateway: Gateway, request| async move { gateway.update_job_retries(request).await };
    let request = gateway::UpdateJobRetriesRequest { job_key: (1 << 51) + 77, retries: -4, operation_reference: None };
    let refusal = client.call("UpdateJobRetries", request, update).await.unwrap_err().to_string();
    assert!(refusal.contains(&request.job_key.to_string()) && refusal.contains("-4"), "{refusal}");

    let update = |mut gateway: LatestGateway, request| async move { gateway.update_job_retries(request).await };
    let newest = latest::UpdateJobRetriesRequest {
        job_lease_token: Some("token".to_owned()),
        retries: 1,
        job_key: request.job_key,
        ..Default::default()
    };
    assert_eq!(client.call_latest("UpdateJobRetries", newest, update).await.unwrap_err().code(), Code::NotFound);
}

/// Messages within others keep their fields and traits, too, and are the same on the wire.
#[test]
fn nested_messages_of_the_first_release_compile() {
    use prost::Message;
    let fail = v1::FailOutcome { retries: 2, message: "no".to_owned(), backoff_ms: 5, variables: String::new() };
    let outcome = v1::Outcome { job_key: 7, operation_reference: None, kind: Some(v1::outcome::Kind::Fail(fail)) };
    let read = v1::latest::Outcome::decode(outcome.encode_to_vec().as_slice()).unwrap();
    assert!(matches!(read.kind, Some(v1::latest::outcome::Kind::Fail(fail)) if fail.retries == 2 && fail.stack_trace.is_none()));
    assert_eq!(std::collections::HashSet::from([v1::Subscribe::default(), v1::Subscribe::default()]).len(), 1);
}
