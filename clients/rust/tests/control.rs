//! Limits, suspensions and requests of the contract at a real broker.

use std::time::Duration;

use millrace::contract::gateway_protocol as gateway;
use millrace::testing::Broker;
use millrace::{Gateway, JobLimit, NewInstance};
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

#[tokio::test]
async fn requests_of_the_contract_are_sent() {
    let broker = Broker::start().await;
    let client = broker.client();
    let update = |mut gateway: Gateway, request| async move { gateway.update_job_retries(request).await };
    let request = gateway::UpdateJobRetriesRequest { job_key: (1 << 51) + 77, retries: -4, ..Default::default() };
    let refusal = client.call("UpdateJobRetries", request.clone(), update).await.unwrap_err().to_string();
    assert!(refusal.contains(&request.job_key.to_string()) && refusal.contains("-4"), "{refusal}");

    let valid = gateway::UpdateJobRetriesRequest { job_lease_token: Some("token".to_owned()), retries: 1, ..request };
    assert_eq!(client.call("UpdateJobRetries", valid, update).await.unwrap_err().code(), Code::NotFound);
}
