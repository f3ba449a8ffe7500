//! Suspends and resumes process instances, processes and job types.

use tonic::transport::Channel;

use super::{Client, Policy};
use crate::Error;
use crate::contract::millrace::v1::latest as wire;
use crate::contract::millrace::v1::latest::suspensions_client::SuspensionsClient;

impl Client {
    /// Suspends a process instance and all that it has called. Timers, messages, signals and the outcomes of running
    /// jobs are kept until the resume. Those who see the suspension see the reason, of at most 1,000 characters.
    ///
    /// Fails with `NotFound` if the instance does not run, and with `FailedPrecondition` if it is suspended already.
    /// Only Millrace can suspend, from feature level 2.
    pub async fn suspend_instance(&self, key: i64, reason: &str) -> Result<(), Error> {
        let request = wire::SuspendProcessInstanceRequest { process_instance_key: key, reason: reason.to_owned(), ..Default::default() };
        let send = |request| async move { self.suspensions().suspend_process_instance(request).await };
        // A repeat would be refused although the first call has succeeded.
        self.repeat(self.suspensions_policy("SuspendProcessInstance", false), request, send).await.map(drop)
    }

    /// Ends the suspension of an instance. Fails with `FailedPrecondition` if it has none of its own.
    pub async fn resume_instance(&self, key: i64) -> Result<(), Error> {
        let request = wire::ResumeProcessInstanceRequest { process_instance_key: key, ..Default::default() };
        let send = |request| async move { self.suspensions().resume_process_instance(request).await };
        self.repeat(self.suspensions_policy("ResumeProcessInstance", false), request, send).await.map(drop)
    }

    /// Suspends the instances of all versions of a process, also those that begin later. Returns `false` if it was
    /// suspended already. Fails with `NotFound` if it is not deployed.
    pub async fn suspend_process(&self, process_id: &str, reason: &str) -> Result<bool, Error> {
        let request =
            wire::SuspendProcessRequest { process_id: process_id.to_owned(), tenant_id: self.tenant_id.clone(), reason: reason.to_owned() };
        let send = |request| async move { self.suspensions().suspend_process(request).await };
        Ok(self.repeat(self.suspensions_policy("SuspendProcess", true), request, send).await?.changed)
    }

    /// Ends the suspension of a process. Returns `false` if it had none.
    pub async fn resume_process(&self, process_id: &str) -> Result<bool, Error> {
        let request = wire::ResumeProcessRequest { process_id: process_id.to_owned(), tenant_id: self.tenant_id.clone() };
        let send = |request| async move { self.suspensions().resume_process(request).await };
        Ok(self.repeat(self.suspensions_policy("ResumeProcess", true), request, send).await?.changed)
    }

    /// Stops the activation of the jobs of a type. Running jobs go on. Returns `false` if it was suspended already.
    pub async fn suspend_job_type(&self, job_type: &str, reason: &str) -> Result<bool, Error> {
        let request =
            wire::SuspendJobTypeRequest { job_type: job_type.to_owned(), tenant_id: self.tenant_id.clone(), reason: reason.to_owned() };
        let send = |request| async move { self.suspensions().suspend_job_type(request).await };
        Ok(self.repeat(self.suspensions_policy("SuspendJobType", true), request, send).await?.changed)
    }

    /// Ends the suspension of a job type. Returns `false` if it had none.
    pub async fn resume_job_type(&self, job_type: &str) -> Result<bool, Error> {
        let request = wire::ResumeJobTypeRequest { job_type: job_type.to_owned(), tenant_id: self.tenant_id.clone() };
        let send = |request| async move { self.suspensions().resume_job_type(request).await };
        Ok(self.repeat(self.suspensions_policy("ResumeJobType", true), request, send).await?.changed)
    }

    fn suspensions(&self) -> SuspensionsClient<Channel> {
        SuspensionsClient::new(self.commands.clone())
    }

    fn suspensions_policy(&self, method: &'static str, is_repeatable: bool) -> Policy {
        Policy { service: "millrace.v1.Suspensions", ..self.policy(method, is_repeatable) }
    }
}
