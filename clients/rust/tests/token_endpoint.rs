//! Camunda's variables, with a token endpoint that takes the secret by Basic only.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::process::Command;

/// The header for the client `shop` and the secret `a:b c`, each form-encoded.
const KNOWN: &str = "authorization: Basic c2hvcDphJTNBYitj";

/// Answers one request, and returns its form and whether it was accepted.
fn answer(listener: &TcpListener) -> std::io::Result<(String, bool)> {
    let mut stream = BufReader::new(listener.accept()?.0);
    let headers: Vec<_> = stream.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let length = headers.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut form = String::new();
    stream.by_ref().take(length.unwrap_or(0)).read_to_string(&mut form)?;
    let is_known = headers.iter().any(|line| line == KNOWN);
    let status = if is_known { "200 OK" } else { "401 Unauthorized" };
    write!(stream.get_mut(), "HTTP/1.1 {status}\r\nconnection: close\r\n\r\n{{\"access_token\":\"t\",\"expires_in\":0.2}}")?;
    Ok((form, is_known))
}

/// The environment belongs to the process, so the client runs in one of its own.
#[tokio::test]
#[ignore = "basic_is_tried_and_kept runs it"]
async fn client() {
    let client = millrace::Client::builder().build().expect("the variables are right");
    drop(client.topology().await);
}

#[test]
fn basic_is_tried_and_kept() -> std::io::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    // The client repeats its call, with new tokens, because nothing listens there.
    let closed = TcpListener::bind("127.0.0.1:0")?.local_addr()?;
    let mut client = Command::new(std::env::current_exe()?)
        .args(["--ignored", "--exact", "client", "--quiet"])
        .env("MILLRACE_ADDRESS", format!("grpc://{closed}"))
        .env("CAMUNDA_AUTHORIZATION_SERVER_URL", format!("http://{}", listener.local_addr()?))
        .envs([("CAMUNDA_CLIENT_ID", "shop"), ("CAMUNDA_CLIENT_SECRET", "a:b c"), ("CAMUNDA_TOKEN_RESOURCE", "shop")])
        .spawn()?;
    let (done, requests) = std::sync::mpsc::channel();
    std::thread::spawn(move || done.send([answer(&listener), answer(&listener), answer(&listener)]));
    let requests = requests.recv_timeout(std::time::Duration::from_secs(30));
    client.kill()?;
    client.wait()?;
    let [first, second, third] = requests.expect("the client asks three times");
    assert!(first?.0.contains("client_secret=a%3Ab+c"));
    let by_basic = ("grant_type=client_credentials&audience=zeebe.camunda.io&resource=shop".to_owned(), true);
    assert_eq!((second?, third?), (by_basic.clone(), by_basic));
    Ok(())
}
