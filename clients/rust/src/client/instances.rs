//! Process instances.

use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Client, Variables};
use crate::api::rpcs;
use crate::contract::gateway_protocol as gateway;
use crate::contract::millrace::v1 as millrace;
use crate::{Error, api};

/// The process to start.
#[derive(Debug, Default, Clone)]
#[must_use = "nothing starts before create_instance or run_instance"]
pub struct NewInstance {
    process_id: String,
    process_definition_key: i64,
    version: Option<i32>,
    variables: Variables,
    business_id: Option<String>,
    tags: Vec<String>,
    tenant_id: Option<String>,
    request_id: String,
}

impl NewInstance {
    /// Starts the latest version of the process with this id.
    pub fn of(process_id: impl Into<String>) -> Self {
        Self { process_id: process_id.into(), ..Self::default() }
    }

    /// Starts exactly the definition with this key.
    pub fn of_definition(process_definition_key: i64) -> Self {
        Self { process_definition_key, ..Self::default() }
    }

    /// Starts this version.
    pub fn version(mut self, version: i32) -> Self {
        self.version = Some(version);
        self
    }

    /// Variables of the instance: a struct, a map, or anything else that is a JSON object.
    pub fn variables(mut self, variables: &impl Serialize) -> Self {
        self.variables = Variables::of(variables);
        self
    }

    /// An id that you choose, at most 256 characters. Called instances inherit it.
    pub fn business_id(mut self, id: impl Into<String>) -> Self {
        self.business_id = Some(id.into());
        self
    }

    /// Tags of the instance.
    pub fn tags<S: Into<String>>(mut self, tags: impl IntoIterator<Item = S>) -> Self {
        self.tags = tags.into_iter().map(Into::into).collect();
        self
    }

    /// The tenant of the process. Default: that of the client.
    pub fn tenant_id(mut self, id: impl Into<String>) -> Self {
        self.tenant_id = Some(id.into());
        self
    }

    /// Makes the command safe to repeat: Millrace answers a second one with this id with the first
    /// instance. At most 128 characters. Zeebe does not know it.
    pub fn request_id(mut self, id: impl Into<String>) -> Self {
        self.request_id = id.into();
        self
    }

    async fn wire(&self, client: &Client) -> Result<gateway::CreateProcessInstanceRequest, Error> {
        let keys: Vec<_> = self.tags.iter().chain(&self.business_id).chain([&self.request_id]).map(String::as_str).collect();
        Ok(gateway::CreateProcessInstanceRequest {
            bpmn_process_id: self.process_id.clone(),
            process_definition_key: self.process_definition_key,
            version: self.version.unwrap_or(-1),
            variables: client.encode_for(self.tenant_id.as_ref().unwrap_or(&client.tenant_id), self.variables.text()?, &keys).await?,
            business_id: self.business_id.clone(),
            tags: self.tags.clone(),
            tenant_id: self.tenant_id.clone().unwrap_or_else(|| client.tenant_id.clone()),
            ..Default::default()
        })
    }
}

/// A process instance that was started.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Instance {
    /// Its key.
    pub key: i64,
    /// The id of the process in the model.
    pub process_id: String,
    /// The key of the process definition.
    pub process_definition_key: i64,
    /// The version of the process.
    pub version: i32,
    /// An earlier command with the same request id started it.
    pub repeated: bool,
}

impl Client {
    /// Starts an instance of a process. Returns when the instance has started.
    pub async fn create_instance(&self, instance: NewInstance) -> Result<Instance, Error> {
        let wire = instance.wire(self).await?;
        if !instance.request_id.is_empty() {
            return Ok(self.create_once(wire, &instance, None).await?.0);
        }
        let answer = self.send(rpcs::CREATE_PROCESS_INSTANCE, wire).await?;
        Ok(Instance {
            key: answer.process_instance_key,
            process_id: answer.bpmn_process_id,
            process_definition_key: answer.process_definition_key,
            version: answer.version,
            repeated: false,
        })
    }

    /// Starts an instance, waits until it has completed, and returns its variables. An instance that
    /// takes longer than `timeout` continues, and the error is `DeadlineExceeded`.
    pub async fn run_instance<T: DeserializeOwned>(&self, instance: NewInstance, timeout: Duration) -> Result<T, Error> {
        let wire = instance.wire(self).await?;
        let variables = if instance.request_id.is_empty() {
            let request = gateway::CreateProcessInstanceWithResultRequest {
                request: Some(wire),
                request_timeout: timeout.as_millis() as i64,
                ..Default::default()
            };
            self.send(rpcs::CREATE_PROCESS_INSTANCE_WITH_RESULT.waiting(Some(timeout)), request).await?.variables
        } else {
            self.create_once(wire, &instance, Some(timeout)).await?.1
        };
        self.decode(variables, "variables that fit", crate::standard_form::read).await.map_err(|mut error| {
            // The instance has run, so the command must not be sent again.
            error.limit_retries(false, false);
            error
        })
    }

    /// Starts an instance with a request id. `wait` is for its result.
    async fn create_once(
        &self,
        wire: gateway::CreateProcessInstanceRequest,
        instance: &NewInstance,
        wait: Option<Duration>,
    ) -> Result<(Instance, String), Error> {
        let request = millrace::CreateProcessInstanceRequest {
            instance: Some(wire),
            request_id: instance.request_id.clone(),
            await_result: wait.is_some(),
            request_timeout_ms: wait.unwrap_or_default().as_millis() as i64,
            ..Default::default()
        };
        let answer = self.send(rpcs::CREATE_PROCESS_INSTANCE_ONCE.waiting(wait), request).await?;
        let instance = Instance {
            key: answer.process_instance_key,
            process_id: answer.bpmn_process_id,
            process_definition_key: answer.process_definition_key,
            version: answer.version,
            repeated: answer.repeated,
        };
        Ok((instance, answer.variables))
    }

    /// Ends an instance and everything in it. The error is `NotFound` when it has ended already.
    pub async fn cancel_instance(&self, instance_key: i64) -> Result<(), Error> {
        self.api().cancel_process_instance(api::CancelProcessInstanceRequest::new(instance_key)).await.map(drop)
    }

    /// Sets variables of a process instance or of an element instance. Each variable is set in the nearest
    /// outer scope that has it, otherwise in the process instance.
    pub async fn set_variables(&self, scope_key: i64, variables: &impl Serialize) -> Result<(), Error> {
        self.api().set_variables(api::SetVariablesRequest::new(scope_key, variables)).await.map(drop)
    }

    /// Sets variables in exactly this scope.
    pub async fn set_local_variables(&self, scope_key: i64, variables: &impl Serialize) -> Result<(), Error> {
        self.api().set_variables(api::SetVariablesRequest::new(scope_key, variables).local(true)).await.map(drop)
    }

    /// Tries the failed step of an instance again. A job without retries needs some first: see
    /// [`Client::update_job_retries`].
    pub async fn resolve_incident(&self, incident_key: i64) -> Result<(), Error> {
        self.api().resolve_incident(api::ResolveIncidentRequest::new(incident_key)).await.map(drop)
    }
}
