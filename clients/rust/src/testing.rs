//! A broker for a test, with a clock that the test moves. [`TestRun`] tests one handler without a broker.
//!
//! ```no_run
//! # use std::time::Duration;
//! #[tokio::test]
//! async fn the_reminder_is_sent() {
//!     let broker = millrace::testing::Broker::start().await;
//!     let client = broker.client();
//!     // Deploy, start a worker and an instance.
//!     broker.advance(Duration::from_secs(3 * 86_400)).await;
//!     // The reminder was sent.
//! }
//! ```
//!
//! The broker is the program `millrace` of the npm package `@millrace/broker`, so the machine needs Node.
//! The environment variable `MILLRACE_BROKER` names the command that starts it, such as
//! `node /src/millrace/broker/bin/millrace.js`. Default: `npx --no-install millrace`.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};
use tokio::time::{sleep, timeout};

use crate::api::{GetRunRequest, RunRef, RunState, rpcs};
use crate::client::millis;
use crate::contract::millrace::v1::{AdvanceClockRequest, IdleWait};
use crate::worker::Activity;
pub use crate::worker::TestRun;
use crate::{Auth, Client, Error};

/// How long the broker may take to start.
const START_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a run may take until it sleeps, and how often its state is read meanwhile.
const ASLEEP_TIMEOUT: Duration = Duration::from_secs(90);
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// How long `advance` waits for workers that never run out of work.
const BUSY_WAIT_MAX: Duration = Duration::from_secs(10);
/// After so many looks without progress, the handlers count as blocked on purpose. Unlike a time, a count stretches on a busy machine.
const BLOCKED_AFTER_LOOKS: u32 = 15;
const IDLE_WAIT_MAX: Duration = Duration::from_secs(60);
/// How long the broker may take to end after it was killed.
const KILL_TIMEOUT: Duration = Duration::from_secs(2);

/// A broker with a data folder of its own. It ends when it is dropped. Its methods panic when they fail, which
/// ends the test.
pub struct Broker {
    process: Child,
    address: String,
    folder: PathBuf,
    client: Client,
    /// What the workers did when they were last found blocked.
    blocked: Mutex<Option<Activity>>,
}

impl Broker {
    /// Starts a broker, and waits until it serves.
    pub async fn start() -> Self {
        static NUMBER: AtomicU32 = AtomicU32::new(0);
        let name = format!("millrace-test-{}-{}", std::process::id(), NUMBER.fetch_add(1, Ordering::Relaxed));
        let folder = std::env::temp_dir().join(name);
        let (process, address) = run(&folder, "0").await;
        let client = Client::builder().address(format!("grpc://{address}")).auth(Auth::none()).build();
        Self { process, client: client.expect("the broker tells a right address"), address, folder, blocked: Mutex::default() }
    }

    /// Where clients find the broker: `host:port`.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// A client of this broker.
    pub fn client(&self) -> Client {
        self.client.clone()
    }

    /// Moves the clock of the broker in one jump. Timers that are due by then fire. Before and after the jump it waits until the workers
    /// are idle, for up to 10 s each time.
    ///
    /// A test may block a handler on purpose, so the wait ends when no worker of this program has begun or ended a job or a step for
    /// about 0.3 s. For slower handlers, and workers in other programs, use [`advance_when_idle`](Self::advance_when_idle).
    pub async fn advance(&self, duration: Duration) {
        self.until_idle_or_blocked().await;
        self.move_clock(duration, None).await.expect("the broker moves its clock");
        self.until_idle_or_blocked().await;
    }

    async fn until_idle_or_blocked(&self) {
        let blocked = || self.blocked.lock().expect("no call panics here");
        let (began_at, mut looks) = (Instant::now(), 0);
        let mut before = Activity::at(self.port());
        while began_at.elapsed() < BUSY_WAIT_MAX {
            let is_idle = self.move_clock(Duration::ZERO, Some(idle_wait(LOOK_EVERY, &before.job_types))).await.is_ok();
            let now = Activity::at(self.port());
            if now != before || now.awaits_broker {
                (before, looks) = (now, 0);
            } else if (is_idle && now.held == 0) || blocked().as_ref() == Some(&now) {
                return;
            } else if looks == BLOCKED_AFTER_LOOKS {
                *blocked() = (now.held > 0).then_some(now);
                return;
            } else {
                looks += 1;
            }
            // The broker has answered at once, because it does not see a worker between two polls.
            if is_idle {
                sleep(LOOK_EVERY).await;
            }
        }
    }

    /// Moves the clock from one due time to the next, and waits until the workers are idle before, at each, and after. So a sleep that
    /// begins on the way ends, too. Jobs of `job_types` are awaited even if their worker has not connected yet. It panics with what
    /// is busy if one wait exceeds 1 minute.
    pub async fn advance_when_idle(&self, duration: Duration, job_types: &[&str]) {
        self.move_clock(duration, Some(idle_wait(IDLE_WAIT_MAX, job_types))).await.unwrap_or_else(|error| panic!("{error}"));
    }

    /// The broker limits each wait. A timeout here would pass at once in a test that has paused tokio's clock.
    async fn move_clock(&self, duration: Duration, when_idle: Option<IdleWait>) -> Result<(), Error> {
        self.client.once(rpcs::ADVANCE_CLOCK, AdvanceClockRequest { duration_ms: duration.as_millis() as i64, when_idle }).await.map(drop)
    }

    fn port(&self) -> &str {
        self.address.rsplit(':').next().unwrap_or_default()
    }

    /// Waits up to 90 s until the run with this key only sleeps, waits or calls. A sleep that begins after
    /// [`advance`](Self::advance) is not shortened by it.
    pub async fn until_sleeping(&self, key: i64) {
        let (request, began_at) = (GetRunRequest::new(RunRef::new().key(key)), Instant::now());
        loop {
            let found = self.client.api().get_run(request.clone()).await.expect("the broker finds runs");
            let run = found.run.expect("the key is that of a run");
            if run.state == RunState::Sleeping {
                return;
            }
            let may_sleep = run.ended_at.is_none() && !run.has_incident && began_at.elapsed() < ASLEEP_TIMEOUT;
            assert!(may_sleep, "expected the run to sleep, but it is {:?}. {}", run.state, run.error.unwrap_or_default());
            sleep(LOOK_EVERY).await;
        }
    }

    /// Kills the broker, as a crash does, and starts it again at the same address with its data.
    pub async fn restart(&mut self) {
        self.process.kill().await.expect("the broker can be killed");
        (self.process, self.address) = run(&self.folder, self.port()).await;
    }
}

impl Drop for Broker {
    fn drop(&mut self) {
        let _ = self.process.start_kill();
        let ends_at = Instant::now() + KILL_TIMEOUT;
        while matches!(self.process.try_wait(), Ok(None)) && Instant::now() < ends_at {
            std::thread::sleep(Duration::from_millis(1));
        }
        // A folder that is left does no harm.
        let _ = std::fs::remove_dir_all(&self.folder);
    }
}

fn idle_wait(limit: Duration, job_types: &[impl ToString]) -> IdleWait {
    IdleWait { timeout_ms: millis(limit), awaited_job_types: job_types.iter().map(ToString::to_string).collect(), ..Default::default() }
}

fn words_of(command: &str) -> Vec<String> {
    command.split_whitespace().map(str::to_owned).collect()
}

/// The nearest npm installation. npx passes no signal on, so the broker would stay behind.
fn installed() -> Vec<String> {
    let here = std::env::current_dir().unwrap_or_default();
    let program = here.ancestors().map(|folder| folder.join("node_modules/.bin/millrace")).find(|path| path.is_symlink());
    program.map_or_else(|| words_of("npx --no-install millrace"), |path| vec!["node".to_owned(), path.display().to_string()])
}

/// Starts the program. Returns it with its address.
async fn run(folder: &Path, port: &str) -> (Child, String) {
    let command = std::env::var("MILLRACE_BROKER").map_or_else(|_| installed(), |text| words_of(&text));
    let mut words = command.iter();
    let mut program = Command::new(words.next().expect("MILLRACE_BROKER is not blank"));
    program.args(words).args(["broker", "--port", port, "--management-port", "0", "--clock", "controlled", "--data-dir"]).arg(folder);
    // Its options in the environment, such as a port, are not for this one.
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("MILLRACE_")) {
        program.env_remove(name);
    }
    let cure = "Set MILLRACE_BROKER to the command that starts it";
    let started = program.stdout(Stdio::piped()).kill_on_drop(true).spawn();
    let mut process = started.unwrap_or_else(|error| panic!("expected the broker to start, but {error}. {cure}"));
    let mut lines = BufReader::new(process.stdout.take().expect("the output is ours")).lines();
    let mut text = String::new();
    let address = timeout(START_TIMEOUT, async {
        while let Ok(Some(line)) = lines.next_line().await {
            let value: serde_json::Value = serde_json::from_str(&line).unwrap_or_default();
            if let Some(address) = value["gateway"].as_str() {
                return Some(address.to_owned());
            }
            text += &format!("{line}\n");
        }
        None
    });
    let Ok(Some(address)) = address.await else { panic!("expected the broker to serve, but it did not. {cure}. It said:\n{text}") };
    // A full pipe would stop the broker.
    tokio::spawn(async move { while let Ok(Some(_)) = lines.next_line().await {} });
    (process, address)
}
