//! The settings and the state of a schedule.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::Serialize;

use super::{NewJob, Variables, millis};
use crate::Error;
use crate::contract::millrace::v1 as wire;

/// What happens to an occurrence (a scheduled time) while the previous run has not ended.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Overlap {
    /// It waits if the previous run is being retried. If that run waits for a worker, [`Missed`] decides. Otherwise it is skipped.
    #[default]
    Auto,
    /// It is skipped.
    Skip,
    /// It starts beside the other run.
    Allow,
    /// It waits. If 100 occurrences are waiting already, it is skipped.
    Queue,
    /// The other run is canceled.
    Replace,
}

/// What happens to the occurrences that were missed in an outage. Those missed in a pause start only with `All`.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Missed {
    /// The latest one starts.
    #[default]
    Once,
    /// None starts.
    Skip,
    /// The latest 100 start.
    All,
}

const OVERLAPS: [(Overlap, wire::ScheduleOverlap); 5] = [
    (Overlap::Auto, wire::ScheduleOverlap::Auto),
    (Overlap::Skip, wire::ScheduleOverlap::Skip),
    (Overlap::Allow, wire::ScheduleOverlap::Allow),
    (Overlap::Queue, wire::ScheduleOverlap::Queue),
    (Overlap::Replace, wire::ScheduleOverlap::Replace),
];
const MISSED: [(Missed, wire::ScheduleMissed); 3] =
    [(Missed::Once, wire::ScheduleMissed::Once), (Missed::Skip, wire::ScheduleMissed::Skip), (Missed::All, wire::ScheduleMissed::All)];

/// The schedule to set. It needs [`cron`](Self::cron) or [`every`](Self::every). Each run also gets the variable `scheduledAt`.
#[derive(Debug, Clone)]
#[must_use = "nothing is scheduled before set"]
pub struct NewSchedule<Out = serde_json::Value> {
    id: String,
    job: Option<NewJob<Out>>,
    variables: Variables,
    settings: wire::ScheduleSettings,
}

impl NewSchedule {
    /// Each run is an instance of the latest version of this process. The id has 1 to 200 characters.
    pub fn process(id: impl Into<String>, process_id: impl Into<String>, variables: &impl Serialize) -> Self {
        let settings = wire::ScheduleSettings { process_id: process_id.into(), ..Default::default() };
        Self { id: id.into(), job: None, variables: Variables::of(variables), settings }
    }
}

impl<Out> NewSchedule<Out> {
    /// Each run is this job, which may have no id, delay or debounce. The id has 1 to 200 characters.
    pub fn job(id: impl Into<String>, job: NewJob<Out>) -> Self {
        Self { id: id.into(), job: Some(job), variables: Variables::default(), settings: wire::ScheduleSettings::default() }
    }

    /// Five fields, or six with seconds first.
    pub fn cron(mut self, expression: impl Into<String>) -> Self {
        self.settings.cron = expression.into();
        self
    }

    /// The zone of `cron`, an IANA name such as `Europe/Berlin`. Default: UTC.
    pub fn time_zone(mut self, name: impl Into<String>) -> Self {
        self.settings.time_zone = name.into();
        self
    }

    /// An interval of at least 1 s. The schedule fires at its multiples since 1970.
    pub fn every(mut self, interval: Duration) -> Self {
        self.settings.every_ms = millis(interval);
        self
    }

    /// Default: [`Overlap::Auto`].
    pub fn overlap(mut self, overlap: Overlap) -> Self {
        self.settings.overlap = OVERLAPS.iter().find(|pair| pair.0 == overlap).map_or(0, |pair| pair.1.into());
        self
    }

    /// Default: [`Missed::Once`].
    pub fn missed(mut self, missed: Missed) -> Self {
        self.settings.missed = MISSED.iter().find(|pair| pair.0 == missed).map_or(0, |pair| pair.1.into());
        self
    }

    /// Each run starts up to so much later than its time. Default: 0.
    pub fn jitter(mut self, jitter: Duration) -> Self {
        self.settings.jitter_ms = millis(jitter);
        self
    }

    pub(super) fn wire(self, tenant_id: &str) -> Result<wire::SetScheduleRequest, Error> {
        let mut settings = wire::ScheduleSettings { variables: self.variables.text()?, ..self.settings };
        if let Some(job) = self.job {
            let job = job.wire_within(tenant_id, "Only enqueue takes these")?;
            if job.tags.is_some() {
                return Err(Error::invalid(format!("expected a job without tags, but '{}' has some. A schedule takes none", job.r#type)));
            }
            settings.queue = job.queue;
            settings.wait_when_suspended = Some(true);
            (settings.job_type, settings.job_options, settings.variables) = (job.r#type, job.options, job.variables);
        }
        Ok(wire::SetScheduleRequest { id: self.id, tenant_id: tenant_id.to_owned(), settings: Some(settings) })
    }
}

/// A schedule and its state.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Schedule {
    /// Its runs have the business id `schedule:<id>`.
    pub id: String,
    /// Its tenant.
    pub tenant_id: String,
    /// The type of the jobs that it starts.
    pub job_type: Option<String>,
    /// The process that it starts.
    pub process_id: Option<String>,
    /// Its cron expression.
    pub cron: Option<String>,
    /// The zone of `cron`.
    pub time_zone: Option<String>,
    /// Its interval.
    pub every: Option<Duration>,
    /// The JSON text of its variables. Only `set` and `get` return it.
    pub variables: Option<String>,
    /// What happens while the run before has not ended.
    pub overlap: Overlap,
    /// What happens to missed times.
    pub missed: Missed,
    /// How much later than its time a run may start.
    pub jitter: Duration,
    /// Whether it is paused.
    pub is_paused: bool,
    /// Its next time, without jitter; `None` in a pause.
    pub next_run_at: Option<SystemTime>,
    /// `None` before the first run.
    pub last_run: Option<ScheduleRun>,
    /// How many occurrences wait for the end of a run.
    pub waiting: i32,
    /// How many occurrences were skipped or missed since the last run began.
    pub skipped: i32,
}

/// One run of a schedule.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ScheduleRun {
    /// Its time.
    pub scheduled_at: SystemTime,
    /// The key of its instance; `None` if it has not started.
    pub key: Option<i64>,
    /// What has become of it.
    pub state: RunState,
    /// The message of its incident, or why it could not start.
    pub error: Option<String>,
}

/// What has become of the run of a schedule.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum RunState {
    /// The schedule has moved to another partition without its run.
    Unknown,
    /// It waits for the end of another run.
    Waiting,
    /// It has not ended.
    Running,
    /// It has not ended, and has an incident.
    Incident,
    /// It has completed.
    Completed,
    /// It was canceled.
    Canceled,
    /// It could not start.
    NotStarted,
}

fn duration_of(ms: i64) -> Duration {
    Duration::from_millis(ms.try_into().unwrap_or(0))
}

pub(crate) fn time_of(ms: i64) -> SystemTime {
    UNIX_EPOCH + duration_of(ms)
}

fn given(text: String) -> Option<String> {
    Some(text).filter(|text| !text.is_empty())
}

impl Schedule {
    pub(super) fn of(schedule: wire::Schedule) -> Self {
        let settings = schedule.settings.unwrap_or_default();
        Self {
            id: schedule.id,
            tenant_id: schedule.tenant_id,
            overlap: OVERLAPS.iter().find(|pair| pair.1 == settings.overlap()).map(|pair| pair.0).unwrap_or_default(),
            missed: MISSED.iter().find(|pair| pair.1 == settings.missed()).map(|pair| pair.0).unwrap_or_default(),
            job_type: given(settings.job_type),
            process_id: given(settings.process_id),
            cron: given(settings.cron),
            time_zone: given(settings.time_zone),
            every: (settings.every_ms > 0).then(|| duration_of(settings.every_ms)),
            variables: given(settings.variables),
            jitter: duration_of(settings.jitter_ms),
            is_paused: schedule.is_paused,
            next_run_at: schedule.next_run_at_ms.map(time_of),
            last_run: schedule.last_run.map(ScheduleRun::of),
            waiting: schedule.waiting,
            skipped: schedule.skipped,
        }
    }
}

impl ScheduleRun {
    fn of(run: wire::ScheduleRun) -> Self {
        let state = match run.state() {
            wire::ScheduleRunState::Unspecified => RunState::Unknown,
            wire::ScheduleRunState::Running => RunState::Running,
            wire::ScheduleRunState::Incident => RunState::Incident,
            wire::ScheduleRunState::Completed => RunState::Completed,
            wire::ScheduleRunState::Canceled => RunState::Canceled,
            wire::ScheduleRunState::NotStarted => RunState::NotStarted,
        };
        Self { scheduled_at: time_of(run.scheduled_at_ms), key: run.process_instance_key, state, error: given(run.error) }
    }
}
