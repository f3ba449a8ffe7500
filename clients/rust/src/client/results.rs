//! Waits for the results of jobs and other instances.

use std::fmt;
use std::time::Duration;

use serde::de::DeserializeOwned;
use tokio::time::Instant;

use super::{Client, JobRun, millis};
use crate::Error;
use crate::api::rpcs;
use crate::contract::millrace::v1::{GetResultRequest, ResultState};
use crate::run_result::read_run_result;

/// The longest wait of one call.
const WAIT_MAX: Duration = Duration::from_secs(50);

/// Why there is no result.
#[derive(Debug)]
#[non_exhaustive]
pub enum ResultError {
    /// The time is over, and the instance goes on.
    Timeout,
    /// The instance was canceled or terminated.
    Canceled,
    /// The instance, or one that it has called, has an open incident. It goes on when that is resolved.
    #[non_exhaustive]
    Incident {
        /// The key of the incident.
        key: i64,
        /// The key of the instance that has it.
        process_instance_key: i64,
        /// The id of the element in its model.
        element_id: String,
        /// Such as `JOB_NO_RETRIES`.
        error_type: String,
        /// The cause.
        message: String,
    },
    /// The call has failed: `NotFound` if the history has no such instance, `DataLoss` if the result does not fit the type.
    Call(Error),
    /// The run has [ended as failed](crate::OnExhausted::Fail).
    #[non_exhaustive]
    Failed {
        /// Its last error.
        message: String,
    },
}

impl fmt::Display for ResultError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Timeout => f.write_str("expected a result in time, but the instance has not ended: `millrace show KEY` tells why"),
            Self::Canceled => f.write_str("expected a result, but the instance was canceled"),
            Self::Incident { key, element_id, message, .. } => {
                write!(f, "expected a result, but {element_id} has incident {key}: {message}")
            }
            Self::Failed { message } => write!(f, "expected a result, but the run has failed: {message}"),
            Self::Call(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for ResultError {}

impl Client {
    /// Waits for the end of any instance that the history has, without polling. Returns what the handler of an enqueued
    /// job returned, or the variables of another instance. With a `timeout` of 0 it only looks.
    pub async fn result<T: DeserializeOwned>(&self, mut key: i64, timeout: Duration) -> Result<T, ResultError> {
        let began_at = Instant::now();
        let left = || timeout.saturating_sub(began_at.elapsed());
        loop {
            let rpc = rpcs::GET_RESULT.polling(left().min(WAIT_MAX));
            let send = |mut request: tonic::Request<GetResultRequest>| {
                request.get_mut().wait_ms = millis(left().min(WAIT_MAX));
                self.transmit(&rpc, request)
            };
            let request = GetResultRequest { process_instance_key: key, accepts_failed: Some(true), ..Default::default() };
            let answer = match self.repeat(&rpc, request, send).await {
                Ok(answer) => answer,
                // A wait can outlast the retries of one call.
                Err(error) if error.is_retryable() && !left().is_zero() => {
                    tokio::time::sleep(super::UNSENT_BACKOFF_MAX.min(left())).await;
                    continue;
                }
                Err(error) => return Err(ResultError::Call(error)),
            };
            match (answer.state(), answer.incident) {
                (ResultState::Completed, _) => {
                    return self.decode(answer.result, "a result that fits", read_run_result).await.map_err(ResultError::Call);
                }
                (ResultState::Failed, _) => return Err(ResultError::Failed { message: answer.failure.unwrap_or_default() }),
                (ResultState::Canceled, _) => return Err(ResultError::Canceled),
                (_, Some(incident)) => {
                    return Err(ResultError::Incident {
                        key: incident.incident_key,
                        process_instance_key: incident.process_instance_key,
                        element_id: incident.element_id,
                        error_type: incident.error_type,
                        message: incident.error_message,
                    });
                }
                _ if left().is_zero() => return Err(ResultError::Timeout),
                _ => key = answer.process_instance_key,
            }
        }
    }

    /// [`result`](Self::result) with the type of the job's definition.
    pub async fn result_of<Out: DeserializeOwned>(&self, run: &JobRun<Out>, timeout: Duration) -> Result<Out, ResultError> {
        self.result(run.key, timeout).await
    }
}
