//! Messages, jobs, deployments and decisions.

use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tonic::Code;

use super::{Client, JobDefinition, Variables};
use crate::api::rpcs;
use crate::contract::gateway_protocol as gateway;
use crate::contract::millrace::v1;
use crate::run_result::run_result_text;
use crate::{Error, api};

/// A message for process instances.
#[derive(Debug, Default, Clone)]
#[must_use = "a message does nothing before publish_message"]
pub struct Message {
    name: String,
    correlation_key: String,
    time_to_live: Option<Duration>,
    id: String,
    variables: Variables,
}

impl Message {
    /// A message with this name in the model. Without a correlation key it can only start instances.
    pub fn new(name: impl Into<String>) -> Self {
        Self { name: name.into(), ..Self::default() }
    }

    /// Says which instance gets the message.
    pub fn correlation_key(mut self, key: impl Into<String>) -> Self {
        self.correlation_key = key.into();
        self
    }

    /// How long the message is kept when no instance waits for it; zero drops it. Default: if nothing takes it, it is kept for an hour,
    /// but only for the runs and instances that are open now. Zeebe drops it.
    pub fn time_to_live(mut self, time: Duration) -> Self {
        self.time_to_live = Some(time);
        self
    }

    /// While the message is kept, others with this id are refused with `AlreadyExists`.
    pub fn id(mut self, id: impl Into<String>) -> Self {
        self.id = id.into();
        self
    }

    /// Variables for the instance that gets the message.
    pub fn variables(mut self, variables: &impl Serialize) -> Self {
        self.variables = Variables::of(variables);
        self
    }
}

/// Why a job failed, and how it goes on.
#[derive(Debug, Default, Clone)]
pub struct Failure {
    /// The attempts that are left. With 0 the broker raises an incident.
    pub retries: i32,
    /// The text for the incident.
    pub message: String,
    /// The wait before the next attempt.
    pub backoff: Duration,
}

impl Client {
    /// Publishes a message, and returns its key.
    pub async fn publish_message(&self, message: Message) -> Result<i64, Error> {
        let time_to_live = message.time_to_live.unwrap_or_default();
        // A second one is refused while the first is kept.
        let is_repeatable = !message.id.is_empty() && !time_to_live.is_zero();
        let keys: [&str; 3] = [&message.name, &message.correlation_key, &message.id];
        let variables = self.encode_for(&self.tenant_id, message.variables.text()?, &keys).await?;
        let request = gateway::PublishMessageRequest {
            name: message.name,
            correlation_key: message.correlation_key,
            time_to_live: time_to_live.as_millis() as i64,
            message_id: message.id,
            variables,
            tenant_id: self.tenant_id.clone(),
        };
        if message.time_to_live.is_none() {
            let mut early =
                v1::PublishMessageRequest { message: Some(request.clone()), request_id: String::new(), buffer_for_open: Some(true) };
            match self.send(rpcs::PUBLISH_MESSAGE_ONCE.with_id(&mut early.request_id), early).await {
                // Zeebe has only its own call.
                Err(error) if error.code() == Code::Unimplemented => {}
                answer => return Ok(answer?.message_key),
            }
        }
        Ok(self.send(rpcs::PUBLISH_MESSAGE.idempotent(is_repeatable), request).await?.key)
    }

    /// Sends a signal to all elements that wait for it, and returns its key.
    pub async fn broadcast_signal(&self, name: impl Into<String>, variables: &impl Serialize) -> Result<i64, Error> {
        Ok(self.api().broadcast_signal(api::BroadcastSignalRequest::new(name).variables(variables)).await?.key)
    }

    /// Completes a job, for example one that a person or another system has worked on. Jobs of a worker are
    /// completed when their handler returns. The result is a JSON object; [`complete_job_of`](Self::complete_job_of) takes others.
    pub async fn complete_job(&self, job_key: i64, result: &impl Serialize) -> Result<(), Error> {
        self.api().complete_job(api::CompleteJobRequest::new(job_key).variables(result)).await.map(drop)
    }

    /// Completes an enqueued job as its handler would. The result has the type of the job's definition, and need not be an object.
    pub async fn complete_job_of<In, Out: Serialize>(
        &self,
        _definition: JobDefinition<In, Out>,
        job_key: i64,
        result: &Out,
    ) -> Result<(), Error> {
        let variables = self.encode_for(&self.tenant_id, run_result_text(result, true).map_err(Error::invalid)?, &[]).await?;
        self.send(rpcs::COMPLETE_JOB, gateway::CompleteJobRequest { job_key, variables, ..Default::default() }).await.map(drop)
    }

    /// Reports that an attempt failed.
    pub async fn fail_job(&self, job_key: i64, failure: Failure) -> Result<(), Error> {
        let request = api::FailJobRequest::new(job_key, failure.retries).error_message(failure.message).retry_back_off(failure.backoff);
        self.api().fail_job(request).await.map(drop)
    }

    /// Throws a BPMN error at the element of a job. An error event in the diagram catches it.
    pub async fn throw_error(&self, job_key: i64, code: impl Into<String>, variables: &impl Serialize) -> Result<(), Error> {
        self.api().throw_error(api::ThrowErrorRequest::new(job_key, code).variables(variables)).await.map(drop)
    }

    /// Sets the attempts that a job has left, at least 1.
    pub async fn update_job_retries(&self, job_key: i64, retries: i32) -> Result<(), Error> {
        self.api().update_job_retries(api::UpdateJobRetriesRequest::new(job_key, retries)).await.map(drop)
    }

    /// Deploys files with processes, decisions and forms, all or none. A file is its name, which ends
    /// with `.bpmn`, `.dmn` or `.form`, and its content.
    pub async fn deploy(&self, files: &[(&str, &[u8])]) -> Result<gateway::DeployResourceResponse, Error> {
        let resources = files.iter().map(|(name, content)| gateway::Resource { name: (*name).to_owned(), content: content.to_vec() });
        let request = gateway::DeployResourceRequest {
            resources: resources.collect(),
            tenant_id: self.tenant_id.clone(),
            strict: Some(true),
            ..Default::default()
        };
        self.send(rpcs::DEPLOY_RESOURCE, request).await
    }

    /// Deletes a process definition, a decision requirements graph or a form.
    pub async fn delete_resource(&self, key: i64) -> Result<(), Error> {
        self.api().delete_resource(api::DeleteResourceRequest::new(key)).await.map(drop)
    }

    /// Evaluates the latest version of a decision. The result is `null` when no rule matched.
    pub async fn evaluate_decision<T: DeserializeOwned>(&self, decision_id: &str, variables: &impl Serialize) -> Result<T, Error> {
        let request = gateway::EvaluateDecisionRequest {
            decision_id: decision_id.to_owned(),
            variables: Variables::of(variables).text()?,
            tenant_id: self.tenant_id.clone(),
            ..Default::default()
        };
        let answer = self.send(rpcs::EVALUATE_DECISION, request).await?;
        if !answer.failed_decision_id.is_empty() {
            let problem = format!("expected a result, but decision {} failed: {}", answer.failed_decision_id, answer.failure_message);
            return Err(Error::new(Code::FailedPrecondition, "EvaluateDecision", problem));
        }
        serde_json::from_str(&answer.decision_output)
            .map_err(|error| Error::new(Code::DataLoss, "EvaluateDecision", format!("expected an output that fits the type, but {error}")))
    }

    /// Returns the brokers and partitions of the cluster.
    pub async fn topology(&self) -> Result<gateway::TopologyResponse, Error> {
        self.send(rpcs::TOPOLOGY, gateway::TopologyRequest {}).await
    }
}
