//! For the conformance tests: a job tells the worker to cancel or retry a run, or await its result, at another gateway. The outcome is
//! returned as a string that the test compares across SDKs.

use std::time::Duration;

use millrace::api::{CancelRunRequest, CancelRunsRequest, RetryRunRequest, RunFilter, RunRef};
use millrace::{Client, Error, ResultError};
use tonic::Code;

use crate::Wish;

/// Makes the call, and says how it has ended.
pub async fn report_call(wish: &Wish) -> Result<String, Error> {
    let client = Client::builder().address(&wish.address).build()?;
    match call(&client, wish).await {
        Err(error) if error.code() == Code::NotFound => Ok("not found".into()),
        report => report,
    }
}

async fn call(client: &Client, wish: &Wish) -> Result<String, Error> {
    let run = RunRef::new().key(wish.key);
    let key = match wish.call.as_str() {
        "cancel" => return Ok(client.api().cancel_run(CancelRunRequest::new(run)).await?.run.is_some().to_string()),
        "cancel-all" => {
            let sum = client.api().cancel_runs_all(CancelRunsRequest::new(RunFilter::new().types(["other"]))).await?;
            return Ok(format!("{} {}", sum.count, sum.skipped));
        }
        "retry" => client.api().retry_run(RetryRunRequest::new(run)).await?.run.key,
        _ => wish.key,
    };
    Ok(match client.result::<serde_json::Value>(key, Duration::from_millis(wish.ms)).await {
        Ok(result) => format!("completed {}", result["n"]),
        Err(ResultError::Failed { message, .. }) => format!("failed {message}"),
        Err(ResultError::Incident { key, .. }) => format!("incident {key}"),
        Err(ResultError::Canceled) => "canceled".into(),
        Err(ResultError::Timeout) => "timeout".into(),
        Err(ResultError::Call(error)) => return Err(error),
        Err(other) => other.to_string(),
    })
}
