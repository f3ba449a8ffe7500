//! Where the values of a job pass the codec.

use super::held::Claim;
use super::job::JobError;
use crate::Error;
use crate::contract::millrace::v1::NewEntry;
use crate::contract::millrace::v1::outcome::Kind;

/// Only the outage of a store leaves a job its retries.
pub(super) fn failure_of(error: &Error) -> JobError {
    if error.is_retryable() { JobError::failure(error.message().to_owned()) } else { JobError::permanent(error.message()) }
}

impl Claim {
    /// Takes the sealed values that the job has opened out of the texts of an outcome.
    pub(super) fn redacted(&self, mut outcome: Kind) -> Kind {
        match &mut outcome {
            Kind::ThrowError(thrown) => thrown.message = self.coding.redact(&thrown.message),
            Kind::Fail(fail) => {
                fail.message = self.coding.redact(&fail.message);
                fail.stack_trace = fail.stack_trace.as_deref().map(|trace| self.coding.redact(trace));
            }
            _ => {}
        }
        outcome
    }

    pub(super) async fn encode_outcome(&self, mut outcome: Kind) -> Result<Kind, JobError> {
        let (variables, code) = match &mut outcome {
            Kind::Complete(complete) => (&mut complete.variables, ""),
            Kind::ThrowError(thrown) => (&mut thrown.variables, thrown.code.as_str()),
            _ => return Ok(outcome),
        };
        *variables = self.coding.encode_with(std::mem::take(variables), &[code]).await.map_err(|error| failure_of(&error))?;
        Ok(outcome)
    }

    pub(super) async fn encode_entries(&self, entries: &mut Vec<NewEntry>, has_names: bool) -> Result<(), JobError> {
        *entries = self.coding.encode_entries(std::mem::take(entries), has_names).await.map_err(|error| failure_of(&error))?;
        Ok(())
    }
}
