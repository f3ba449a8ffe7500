//! The quick start of README.md. test/repository/site.test.ts keeps the copies equal.

mod readme;

use std::time::Duration;

use millrace::{Client, Job, JobError, NewInstance, Worker};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
struct Order {
    total: f64,
}

#[derive(Debug, Serialize, Deserialize)]
struct Receipt {
    charged: f64,
}

async fn charge_card(job: Job<Order>) -> Result<Receipt, JobError> {
    if job.variables.total > 1000.0 {
        return Err(JobError::bpmn("CARD_REFUSED"));
    }
    Ok(Receipt { charged: job.variables.total })
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let client = Client::builder().build()?; // MILLRACE_ADDRESS, or 127.0.0.1:26500
    client.deploy(&[("order.bpmn", include_bytes!("order.bpmn"))]).await?;

    let customer = client.clone();
    tokio::spawn(async move {
        let order = NewInstance::of("order").variables(&Order { total: 12.0 });
        let receipt = customer.run_instance::<Receipt>(order, Duration::from_secs(30)).await;
        println!("the process has ended: {receipt:?}");
    });

    Worker::new(client).handle("charge-card", charge_card).run_until(millrace::shutdown_signal()).await?;
    Ok(())
}

/// The program runs until a signal, so it gets a process of its own.
#[test]
fn prints_the_receipt() -> Result<(), Box<dyn std::error::Error>> {
    use tokio::io::{AsyncBufReadExt, BufReader};

    if std::env::var_os("IS_QUICK_START").is_some() {
        return main();
    }
    tokio::runtime::Runtime::new()?.block_on(async {
        let broker = millrace::testing::Broker::start().await;
        let mut program = tokio::process::Command::new(std::env::current_exe()?)
            .args(["prints_the_receipt", "--nocapture"])
            .envs([("IS_QUICK_START", "1"), ("MILLRACE_ADDRESS", broker.address())])
            .stdout(std::process::Stdio::piped())
            .kill_on_drop(true)
            .spawn()?;
        let mut lines = BufReader::new(program.stdout.take().expect("it is piped")).lines();
        while let Some(line) = lines.next_line().await? {
            if let Some((_, receipt)) = line.split_once("the process has ended: ") {
                assert_eq!(receipt, "Ok(Receipt { charged: 12.0 })");
                return Ok(());
            }
        }
        Err("the program printed no receipt".into())
    })
}
