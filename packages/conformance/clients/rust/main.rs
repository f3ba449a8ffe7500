//! The client program of the crate `zeebe`, written as its documentation shows: `cargo build --release`.

use std::{env, time::Duration};

use serde_json::{Value, json};
use zeebe::{Client, ClientConfig, Job};

fn setting(name: &str) -> String {
    env::var(format!("MILLRACE_CONFORMANCE_{name}")).expect("a setting of the conformance tests")
}

fn number(name: &str) -> u64 {
    setting(name).parse().expect("a number")
}

/// Computes without a pause.
fn compute(span: Duration) {
    let began = std::time::Instant::now();
    while began.elapsed() < span {
        std::hint::spin_loop();
    }
}

async fn work(client: Client, job: Job) {
    let Some(wish) = job.variables_as::<Value>() else {
        let retries = u32::try_from(job.retries() - 1).unwrap_or(0);
        let _ = client.fail_job().with_job_key(job.key()).with_retries(retries).with_error_message("no JSON").send().await;
        return;
    };
    let span = Duration::from_millis(wish["ms"].as_u64().unwrap_or(0));
    let result = match wish["do"].as_str() {
        Some("fail") => {
            let retries = u32::try_from(job.retries() - 1).unwrap_or(0);
            let _ = client.fail_job().with_job_key(job.key()).with_retries(retries).with_error_message("asked to").send().await;
            return;
        }
        Some("error") => {
            let _ = client.throw_error().with_job_key(job.key()).with_error_code("REFUSED").send().await;
            return;
        }
        Some("echo") => json!({ "value": wish["value"] }),
        Some("sleep") => {
            tokio::time::sleep(span).await;
            json!({ "done": true })
        }
        Some("compute") => {
            compute(span);
            json!({ "done": true })
        }
        _ => json!({ "done": true }),
    };
    let _ = client.complete_job().with_job_key(job.key()).with_variables(result).send().await;
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let slots = u32::try_from(number("MAX"))?;
    // The variables of other clients name an address without a scheme, which this one needs.
    let endpoints = vec![format!("http://{}", setting("ADDRESS"))];
    Client::from_config(ClientConfig { endpoints, ..ClientConfig::from_env()? })?
        .job_worker()
        .with_job_type(setting("TYPE"))
        .with_timeout(Duration::from_millis(number("LEASE_MS")))
        .with_request_timeout(Duration::from_millis(number("POLL_MS")))
        .with_max_jobs_active(slots)
        .with_concurrency(slots)
        .with_handler(work)
        .run()
        .await?;
    Ok(())
}
