use std::future::pending;
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};
use tokio::time::timeout;

use super::*;
use crate::contract::millrace::v1::{EntryFailure, FanOut};
use crate::worker::attempt::Contained;
use crate::worker::steps::digest::digest_of;
use crate::worker::steps::journal::Journal;
use crate::worker::steps::replay::Rules;
use crate::worker::steps::turns::PolledHandler;
use crate::worker::steps::{CallOptions, Step, TestRun, Tries, Wait, keyed};
use crate::{Job, JobDefinition, NewJob, Signal};

const SECOND: Duration = Duration::from_secs(1);

type Outcome = Result<Value, JobError>;

/// Its result is `old NAME:OCCURRENCE`.
fn step(name: &str, occurrence: u32) -> JournalEntry {
    JournalEntry { value: format!(r#""old {name}:{occurrence}""#), ..entry_of((EntryKind::Step, name.to_owned(), occurrence)) }
}

fn failed(name: &str, occurrence: u32, error_type: &str, value: &str) -> JournalEntry {
    let failure = Some(EntryFailure { r#type: error_type.to_owned(), message: "down".to_owned(), code: String::new() });
    JournalEntry { value: value.to_owned(), failure, ..step(name, occurrence) }
}

fn other(kind: EntryKind, name: &str, occurrence: u32, value: &str) -> JournalEntry {
    JournalEntry { value: value.to_owned(), ..entry_of((kind, name.to_owned(), occurrence)) }
}

fn slept(name: &str, occurrence: u32) -> JournalEntry {
    other(EntryKind::Sleep, name, occurrence, "")
}

fn run_of<Fut>(stored: &[JournalEntry], handler: impl Fn(Job<()>) -> Fut + Send + Sync + 'static) -> TestRun<Value>
where
    Fut: Future<Output = Outcome> + Send + 'static,
{
    let mut run = TestRun::new(handler, &());
    (run.journal.is_old, run.journal.settled) = (true, stored.to_vec());
    run
}

async fn problem_of(mut run: TestRun<Value>) -> String {
    run.attempt().await.unwrap_err().to_string()
}

/// The code of a step that returns its idempotency key.
async fn key_of(step: Step) -> Outcome {
    Ok(step.id.into())
}

fn down() -> JobError {
    std::io::Error::other("down").into()
}

async fn three_rounds(job: Job<()>, tries: Tries) -> Outcome {
    let mut values = Vec::new();
    for _ in 0..3 {
        values.push(job.step_with("pay", tries, key_of).await.unwrap_or_default());
    }
    Ok(values.into())
}

#[tokio::test]
async fn rounds_and_tries_share_a_counter() {
    let stored = [failed("pay", 1, "Error", retry_mark(true)), slept("pay", 1), step("pay", 2)];
    let mut run = run_of(&stored, |job| three_rounds(job, Tries::default()));
    assert_eq!(run.attempt().await.unwrap(), json!(["old pay:2", "0:pay:3", "0:pay:4"]));
    let overlapping = run_of(&stored, |job| async move { job.both(job.step("a", key_of), job.step("a", key_of)).await.map(|both| both.0) });
    assert!(problem_of(overlapping).await.contains("has used this name before"));
}

#[tokio::test]
async fn the_attempts_of_a_step_decide_after_a_failure_without_a_mark() {
    let paused = [failed("pay", 1, "Error", ""), slept("pay", 1), step("pay", 2), failed("pay", 3, "Error", ""), slept("pay", 2)];
    let mut run = run_of(&paused, |job| three_rounds(job, Tries::new(3)));
    assert_eq!(run.attempt().await.unwrap(), json!(["old pay:2", "0:pay:3", "0:pay:5"]));
    let mut run = run_of(&[failed("pay", 1, "Error", ""), step("pay", 2)], |job| three_rounds(job, Tries::new(3)));
    assert_eq!(run.attempt().await.unwrap(), json!([null, "old pay:2", "0:pay:3"]));
    assert!(problem_of(run_of(&paused, |job| three_rounds(job, Tries::default()))).await.contains("Restore them"));
}

#[tokio::test]
async fn each_call_of_a_patch_has_its_own_answer() {
    let mut run = run_of(&[step("pay", 1)], |job| async move {
        let mut answers = Vec::new();
        for _ in 0..2 {
            answers.push(job.patched("fee").await);
            job.step("pay", key_of).await?;
        }
        Ok(answers.into())
    });
    assert_eq!(run.attempt().await.unwrap(), json!([false, true]));
    assert_eq!(id_of(&run.journal.settled[1]), (EntryKind::Step, "millrace:patch:fee".to_owned(), 2));
}

#[tokio::test]
async fn a_rerun_takes_the_place_of_its_failure_and_needs_no_clean_up() {
    let stored = [failed("pay", 1, "Error", retry_mark(false)), step("clean", 1), slept(RERUN, 1)];
    let mut run = run_of(&stored, |job| async move { job.step("pay", key_of).await });
    assert_eq!(run.attempt().await.unwrap(), "0:pay:1");
    assert_eq!(run.entries(), ["pay", "clean", "pay (rerun)"]);
}

#[tokio::test]
async fn the_next_attempt_repeats_only_a_failure_that_the_handler_has_not_handled() {
    let mut run = run_of(&[step("pay", 1)], |job| async move {
        let flaky = |step| async { if job.attempt() < 3 { Err(down()) } else { key_of(step).await } };
        let caught = job.step("pay", key_of).await.and(job.step("card", flaky).await).is_err();
        let second = job.step("pay", flaky).await.map_err(|error| if job.attempt() == 1 { error } else { down() })?;
        Ok(json!([caught, second, job.step("pay", key_of).await?]))
    });
    for _ in 0..2 {
        assert!(run.attempt().await.unwrap_err().may_pass());
    }
    assert_eq!(run.attempt().await.unwrap(), json!([true, "0:pay:2", "0:pay:3"]));
}

#[tokio::test]
async fn a_failure_that_is_returned_after_a_clean_up_needs_a_retry() {
    let mut run = run_of(&[failed("pay", 1, "Error", retry_mark(false)), step("clean", 1)], |job| async move {
        let paid = job.step("pay", key_of).await;
        job.step("clean", key_of).await.and(paid)
    });
    assert!(run.attempt().await.unwrap_err().to_string().contains("Retry the run"));
    assert_eq!(run.attempt().await.unwrap(), "0:pay:1");
}

#[tokio::test]
async fn only_an_entry_before_the_last_one_received_is_optional() {
    let handler = |job: Job<()>| async move { job.step("pay", key_of).await.and(job.step("ship", key_of).await) };
    assert_eq!(run_of(&[step("removed", 1), step("pay", 1)], handler).attempt().await.unwrap(), "0:ship:1");
    assert!(problem_of(run_of(&[step("pay", 1), step("removed", 1)], handler)).await.contains("the step 'removed'"));
    let beside = |job: Job<()>| async move { job.both(job.step("renamed", key_of), job.step("pay", key_of)).await.map(|both| both.0) };
    assert!(problem_of(run_of(&[step("removed", 1), step("pay", 1)], beside)).await.contains("the step 'removed'"));
}

#[tokio::test]
async fn a_loop_with_keys_may_come_in_another_order() {
    let handler =
        |job: Job<()>| async move { Ok(json!([job.step(keyed("pay", "a"), key_of).await?, job.step(keyed("pay", "b"), key_of).await?])) };
    assert_eq!(run_of(&[step("pay[b]", 1)], handler).attempt().await.unwrap(), json!(["0:pay[a]:1", "old pay[b]:1"]));
    assert!(problem_of(run_of(&[step("pay", 1)], handler)).await.contains("job.patched"));
}

#[tokio::test(start_paused = true)]
async fn a_race_has_no_entry_and_drops_its_losers() {
    let mut run = run_of(&[step("quick", 1)], |job| async move {
        let mut winners = Vec::new();
        for _ in 0..2 {
            winners.push(job.race().branch("slow", job.step("slow", |_| pending())).branch("quick", job.step("quick", key_of)).await?);
        }
        Ok(winners.into())
    });
    assert_eq!(run.attempt().await.unwrap(), json!(["old quick:1", "0:quick:2"]));
    assert_eq!(run.journal.settled.len(), 2);
}

async fn receive_twice(job: Job<()>) -> Outcome {
    tokio::select! { _ = job.receive::<()>(["go"], None) => {}, () = job.sleep("late", SECOND) => {} }
    Ok(job.receive::<()>(["go"], None).await?.is_some().into())
}

fn lost_receive() -> [JournalEntry; 3] {
    let lost = JournalEntry { kind: EntryKind::Wait.into(), ..failed("receive:go", 1, "Lost", "") };
    [slept("late", 1), lost, other(EntryKind::Wait, "receive:go", 2, r#"{"name":"go","data":{}}"#)]
}

#[tokio::test]
async fn a_message_may_be_awaited_again_after_a_select() {
    assert_eq!(run_of(&lost_receive(), receive_twice).attempt().await.unwrap(), true);
}

#[tokio::test(start_paused = true)]
async fn a_dropped_step_waits_for_its_timer_or_has_timed_out() {
    let stored = [failed("first (dropped step)", 1, DROPPED, "1000"), step("second", 1)];
    for way in ["timer", "pinned", "timeout", "unlimited"] {
        let mut run = run_of(&stored, move |job| async move {
            let tries = if way == "timeout" { Tries::new(1).timeout(SECOND) } else { Tries::new(1) };
            let mut first = Box::pin(job.step_with("first", tries, key_of));
            let has_ended = match way {
                "timer" => timeout(SECOND, first).await.is_ok(),
                "pinned" => timeout(SECOND, &mut first).await.is_ok(),
                _ => first.await.is_ok(),
            };
            Ok(json!([has_ended, job.step("second", key_of).await?, job.step("third", key_of).await?]))
        });
        match run.attempt().await {
            Err(error) => assert!(way == "unlimited" && error.to_string().contains("Tries::timeout"), "{way}: {error}"),
            Ok(result) => assert!(way != "unlimited" && result == json!([false, "old second:1", "0:third:1"]), "{way}: {result}"),
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_message_that_came_after_a_drop_changes_nothing() {
    let handler = |job: Job<()>| async move {
        let way = if timeout(SECOND, job.wait_for::<()>("paid", Wait::key("A-1"))).await.is_ok() { "ship" } else { "cancel" };
        job.step(way, key_of).await
    };
    let stored = [failed("paid (dropped wait)", 1, DROPPED, "1000"), step("cancel", 1), other(EntryKind::Wait, "paid", 1, "{}")];
    assert_eq!(run_of(&stored, handler).attempt().await.unwrap(), "old cancel:1");
    let mut unmarked = run_of(&[], handler);
    assert!(unmarked.attempt().await.unwrap_err().to_string().contains("job.race with job.sleep"));
    assert!(unmarked.entries().is_empty());
}

#[test]
fn the_marks_of_long_names_are_cut_between_letters_and_stay_apart() {
    let long = "😀".repeat(126);
    assert_eq!(follow_up_of(&long, "undo", 0).1, format!("{} (undo)", "😀".repeat(124)));
    let [one, other] = [1, 2].map(|key| drop_mark_of(&(EntryKind::Step, format!("{long}[{key}]"), 1)).1);
    assert!(one != other && one.encode_utf16().count() <= NAME_MAX);
}

#[tokio::test]
async fn a_fan_out_may_have_the_digest_of_durations_in_the_form_of_serde() {
    #[derive(serde::Serialize)]
    struct Clip {
        length: Duration,
    }
    let fan_out = Some(FanOut { number: 0, total: 1, digest: digest_of(&[r#"{"length":{"secs":1,"nanos":0}}"#.to_owned()]) });
    for (length, fits) in [(SECOND, true), (2 * SECOND, false)] {
        let mut run = run_of(&[JournalEntry { fan_out, ..other(EntryKind::Call, "all", 1, "") }], move |job| async move {
            job.call_all("all", JobDefinition::<Clip, Value>::new("cut"), [Clip { length }], CallOptions::new()).await.remove(0)
        });
        run.journal.outcomes.push(vec![other(EntryKind::Call, "", 0, r#"{"n":1}"#)]);
        assert_eq!(run.attempt().await.ok(), fits.then(|| json!({ "n": 1 })));
    }
}

#[tokio::test]
async fn a_child_gets_an_incident_by_default() {
    let mut run = run_of(&[], |job| async move { job.call("child", NewJob::of("bad")).await });
    run.on_call("bad", |(): ()| Err::<(), _>(down()));
    assert!(problem_of(run).await.contains("waits for ever"));
}

#[tokio::test]
async fn a_checkpoint_outlasts_its_step_and_stops_the_run_between_steps() {
    let mut run = run_of(&[], |job| async move {
        job.step("copy", |_| async { Ok(job.progress(&json!({ "at": 1 })).await) }).await?;
        job.progress(&json!({ "at": 2 })).await;
        job.step("ship", key_of).await
    });
    assert!(run.attempt().await.unwrap_err().to_string().contains("Remove the call of job.progress"));
    assert_eq!((run.variables::<Value>(), run.entries()), (json!({ "at": 1 }), vec!["copy"]));
}

#[tokio::test]
async fn undos_get_the_results_and_keys_of_their_rounds() {
    static UNDONE: Mutex<Vec<String>> = Mutex::new(Vec::new());
    let held = |name, occurrence| JournalEntry { has_undo: Some(true), ..step(name, occurrence) };
    let stored = [held("hold", 1), failed("hold", 2, "Error", retry_mark(false)), slept(RERUN, 2), held("hold (rerun)", 2)];
    let mut run = run_of(&stored, |job| async move {
        let release = |value: Value, step: Step| async move {
            UNDONE.lock().unwrap().push(format!("{value} {}", step.id));
            Ok(())
        };
        loop {
            job.step_with_undo("hold", Tries::default(), key_of, release).await?;
        }
    });
    run.undo().await.unwrap();
    assert_eq!(*UNDONE.lock().unwrap(), [r#""old hold (rerun):2" 0:hold:2:undo"#, r#""old hold:1" 0:hold:1:undo"#]);
}

/// Replays a journal that has every entry. Returns the result, and what a new run would be refused for.
async fn replay<Fut>(stored: &[JournalEntry], coding: crate::coding::Coding, handler: impl FnOnce(Job<()>) -> Fut) -> (String, String)
where
    Fut: Future<Output = Outcome> + Send + 'static,
{
    let (journal, signal) = (Arc::<Journal>::default(), Signal::default());
    journal.lock().take_state(crate::contract::millrace::v1::JournalState { settled: stored.to_vec(), ..Default::default() });
    let replay = signal.replay().get_or_init(|| Replay::new(journal, coding, Rules::default()));
    replay.decode_past().await.unwrap();
    replay.with(|run, journal| run.begin(journal));
    let work = handler(Job { signal: signal.clone(), ..Job::default() });
    let mut handler = PolledHandler::new(Contained::new(Box::pin(async { Ok(work.await?.to_string()) })), &signal, replay);
    loop {
        if let Some(result) = handler.until_idle().await {
            return (result.unwrap(), replay.lock().old.as_ref().unwrap().problem_of_new_run().unwrap_or_default());
        }
        let idle = Idle { since: Instant::now(), time: Duration::ZERO, is_draining: false };
        let Action::Wake(awaited) = replay.with(|run, journal| run.advance(journal, &idle)) else { panic!("expected an entry") };
        handler.wake(awaited);
    }
}

#[tokio::test]
async fn what_a_new_run_would_be_refused_for_is_noted() {
    let rounds = [1, 2, 3].map(|occurrence| step("pay", occurrence));
    assert!(replay(&rounds, Default::default(), |job| three_rounds(job, Tries::default())).await.1.contains("has used this name before"));
    assert!(replay(&lost_receive(), Default::default(), receive_twice).await.1.contains("Use job.race or job.all"));
    let fixed =
        |job: Job<()>| async move { if job.patched("keys").await { pending().await } else { three_rounds(job, Tries::default()).await } };
    assert_eq!(replay(&rounds, Default::default(), fixed).await.1, "");
}

#[cfg(feature = "codec")]
#[tokio::test]
async fn sealed_names_may_repeat_and_be_rerun() {
    use crate::codec::{Codec, FolderKeys};
    use crate::worker::steps::replay::new_step;

    let folder = std::env::temp_dir().join(format!("millrace-old-journal-{}", crate::random::random_id()));
    std::fs::create_dir(&folder).unwrap();
    let coding = async || {
        let coding = crate::coding::Coding::of(Codec::new().encrypt(FolderKeys::new(&folder), "customer", ["secret"]).seal_texts());
        coding.decode_job(r#"{"customer":7}"#.to_owned(), crate::unopened::names_of::<Value>(), false).await.unwrap();
        coding
    };
    let steps = [step("pay", 1), failed("pay", 2, "Error", retry_mark(false)), step("pay (rerun)", 2), step("pay", 3)];
    let mut entries: Vec<_> = steps.map(|entry| new_step(entry, 0)).into();
    entries.insert(2, named(rerun_mark_of(1), *sleep_of(Duration::ZERO)));
    let mut run = run_of(&[], |_| pending());
    let entries = coding().await.encode_entries(entries, false).await.unwrap();
    run.journal.write(crate::worker::steps::journal::Write { entries, known: 0, marks: Default::default(), parks_after: None, stay: None });
    assert!(run.entries().iter().all(|name| name.starts_with("<sealed>")));
    let (result, _) = replay(&run.journal.settled, coding().await, |job| three_rounds(job, Tries::default())).await;
    assert_eq!(result, r#"["old pay:1","old pay (rerun):2","old pay:3"]"#);
    std::fs::remove_dir_all(folder).unwrap();
}
