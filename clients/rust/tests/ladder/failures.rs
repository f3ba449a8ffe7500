//! Steps that fail, and misuse.

use millrace::{Client, JobError, NewJob, Tries, Wait};
use serde_json::json;
use tokio::join;

use super::{Case, DAY, MOMENT, Trace};

pub async fn run(client: &Client) {
    join!(uncaught(client), caught(client), tries(client), misuse(client));
}

async fn parse(trace: &Trace, text: &str) -> Result<u8, JobError> {
    trace.add(text);
    Ok(text.parse()?)
}

/// The failed step is tried again, but not the one beside it.
async fn uncaught(client: &Client) {
    let case = Case::start(client, "uncaught", |job, trace| async move {
        let text = if trace.all().is_empty() { "x" } else { "2" };
        let (one, other) = join!(job.step("one", |_| parse(&trace, "1")), job.step("other", |_| parse(&trace, text)));
        Ok(json!({ "sum": one? + other? }))
    });
    let case = case.await;
    assert_eq!(case.result().await, json!({ "sum": 3 }));
    assert_eq!(case.trace.all().iter().filter(|text| *text == "1").count(), 1);
}

/// Each replay gets the same failure. No attempt can change it, so returning it fails the job for good.
async fn caught(client: &Client) {
    let case = Case::start(client, "caught", |job, trace| async move {
        let error = job.step_with("charge", Tries::new(1), |_| parse(&trace, "x")).await.unwrap_err();
        trace.add(&error.step_failure().unwrap().error_type);
        job.step("undo", |_| trace.ran("undo")).await?;
        job.wait_for::<()>("go", Wait::key("caught")).await;
        Err(error)
    });
    let case = case.await;
    case.parked().await;
    case.publish("go").await;
    case.expect_incident("'charge' failed: invalid digit found in string").await;
    assert_eq!(case.trace.all(), ["x", "ParseIntError", "undo", "ParseIntError"]);
}

async fn tries(client: &Client) {
    let case = Case::start(client, "tries", |job, trace| async move {
        let tries = Tries::new(3).backoff(MOMENT, MOMENT);
        let number = job.step_with("flaky", tries, |_| parse(&trace, if trace.all().len() < 2 { "x" } else { "5" })).await?;
        let hopeless = job.step_with("hopeless", tries, |_| async {
            trace.add("no");
            Err::<(), _>(JobError::permanent("no"))
        });
        let error = hopeless.await.unwrap_err();
        Ok(json!({ "number": number, "attempt": job.attempt(), "type": error.step_failure().unwrap().error_type }))
    });
    let case = case.await;
    assert_eq!(case.result().await, json!({ "number": 5, "attempt": 1, "type": "NonRetryable" }));
    assert_eq!(case.trace.all(), ["x", "x", "5", "no"]);
}

/// Each is an incident that the handler cannot catch.
async fn misuse(client: &Client) {
    let cases = [
        ("twice", "has used this name before"),
        ("nested", "inside a step"),
        ("forgotten", "never awaited 'lost'"),
        ("spawned", "not polled by its handler"),
        ("nan", "JSON has no number"),
        ("unnamed", "1 to 256 characters"),
        ("delayed", "without id, delay and debounce"),
        ("full", "the broker refused to write the journal"),
    ];
    for (job_type, part) in cases {
        let case = Case::start(client, job_type, move |job, _| async move {
            let nothing = |_| async { Ok(()) };
            match job_type {
                "twice" => drop(join!(job.step("same", nothing), job.step("same", nothing))),
                "nested" => drop(job.step("outer", |_| job.step("inner", nothing)).await),
                "forgotten" => drop(job.step("lost", nothing)),
                "spawned" => drop(tokio::spawn(async move { job.sleep("away", DAY).await }).await),
                "nan" => drop(job.step("nan", |_| async { Ok(f64::NAN) }).await),
                "unnamed" => job.sleep("", DAY).await,
                "delayed" => drop(job.call("late", NewJob::of("other").delay(DAY)).await),
                _ => drop(job.step("large", |_| async { Ok("x".repeat(2_200_000)) }).await),
            }
            Ok(json!({}))
        });
        case.await.expect_incident(part).await;
    }
}
