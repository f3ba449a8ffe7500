//! Sets, controls and lists schedules.

use std::time::SystemTime;

use super::schedule::time_of;
use super::{Client, NewSchedule, RunState, Schedule, ScheduleRun};
use crate::api::rpcs;
use crate::contract::millrace::v1 as wire;
use crate::random::random_id;
use crate::{Error, api};

/// The largest page of a list.
const PAGE_SIZE: i32 = 500;

/// The schedules of one tenant. Only Millrace has them. All methods but `set`, `list` and `remove`
/// fail with `NotFound` when there is no such schedule.
#[derive(Debug, Clone)]
#[must_use]
pub struct Schedules<'a> {
    client: &'a Client,
    tenant_id: String,
}

/// The answer of [`Schedules::list`].
#[derive(Debug, Default, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ScheduleList {
    /// Sorted by tenant and id.
    pub schedules: Vec<Schedule>,
    /// A sentence for each partition or cluster that has not answered, so that its schedules are missing.
    pub gaps: Vec<String>,
}

impl Client {
    /// The schedules of the client's tenant.
    pub fn schedules(&self) -> Schedules<'_> {
        Schedules { client: self, tenant_id: self.tenant_id.clone() }
    }
}

impl Schedules<'_> {
    /// The schedules of another tenant.
    pub fn tenant_id(mut self, id: impl Into<String>) -> Self {
        self.tenant_id = id.into();
        self
    }

    /// Creates a schedule, or replaces its settings. The same settings change nothing, so a service may set them at each start.
    pub async fn set<Out>(&self, schedule: NewSchedule<Out>) -> Result<Schedule, Error> {
        let mut request = schedule.wire(&self.tenant_id)?;
        if let Some(settings) = &mut request.settings {
            let tags = settings.tags.iter().flat_map(|tags| &tags.values);
            let keys: Vec<_> = tags.chain(&settings.queue).chain([&request.id]).map(String::as_str).collect();
            settings.variables = self.client.encode_for(&self.tenant_id, std::mem::take(&mut settings.variables), &keys).await?;
        }
        Ok(Schedule::of(self.client.send(rpcs::SET_SCHEDULE, request).await?.schedule.unwrap_or_default()))
    }

    /// Returns a schedule.
    pub async fn get(&self, id: &str) -> Result<Schedule, Error> {
        let request = wire::GetScheduleRequest { id: id.to_owned(), tenant_id: self.tenant_id.clone() };
        Ok(Schedule::of(self.client.send(rpcs::GET_SCHEDULE, request).await?.schedule.unwrap_or_default()))
    }

    /// Lists the schedules of the tenant; without one, those of all tenants.
    pub async fn list(&self) -> Result<ScheduleList, Error> {
        let mut request = wire::ListSchedulesRequest { tenant_id: self.tenant_id.clone(), page_size: PAGE_SIZE, ..Default::default() };
        let mut list = ScheduleList::default();
        loop {
            let page = self.client.send(rpcs::LIST_SCHEDULES, request.clone()).await?;
            list.schedules.extend(page.schedules.into_iter().map(Schedule::of));
            list.gaps.extend(page.gaps);
            if page.next_page_token.is_empty() {
                list.gaps.sort();
                list.gaps.dedup();
                return Ok(list);
            }
            request.page_token = page.next_page_token;
        }
    }

    /// Stops starting runs; open runs continue. Returns `false` if it was paused already.
    pub async fn pause(&self, id: &str) -> Result<bool, Error> {
        Ok(self.of_tenant().api().pause_schedule(api::PauseScheduleRequest::new(id)).await?.changed)
    }

    /// Ends a pause. Returns `false` if there was none.
    pub async fn resume(&self, id: &str) -> Result<bool, Error> {
        Ok(self.of_tenant().api().resume_schedule(api::ResumeScheduleRequest::new(id)).await?.changed)
    }

    /// Starts a run now, even while paused. Fails with `FailedPrecondition` if it cannot start, or the overlap policy skips it.
    pub async fn run(&self, id: &str) -> Result<ScheduleRun, Error> {
        let request = wire::RunScheduleRequest { id: id.to_owned(), tenant_id: self.tenant_id.clone(), request_id: random_id() };
        let run = self.client.send(rpcs::RUN_SCHEDULE, request).await?;
        let state = if run.process_instance_key.is_some() { RunState::Running } else { RunState::Waiting };
        Ok(ScheduleRun { scheduled_at: time_of(run.scheduled_at_ms), key: run.process_instance_key, state, error: None })
    }

    /// Starts the past occurrences from `from` to `to`, both included, that have not started: at most 1,000. Returns their number.
    pub async fn backfill(&self, id: &str, from: SystemTime, to: SystemTime) -> Result<i32, Error> {
        Ok(self.of_tenant().api().backfill_schedule(api::BackfillScheduleRequest::new(id, from, to)).await?.added)
    }

    /// Removes a schedule. Runs go on. Returns `false` if there was none.
    pub async fn remove(&self, id: &str) -> Result<bool, Error> {
        Ok(self.of_tenant().api().remove_schedule(api::RemoveScheduleRequest::new(id)).await?.removed)
    }

    /// An empty tenant must not fall back to that of the client.
    fn of_tenant(&self) -> Client {
        Client { tenant_id: self.tenant_id.clone(), ..self.client.clone() }
    }
}
