//! Prints the public items that were removed or changed between two JSON files of rustdoc, and fails
//! if there are any. The command `cargo public-api` does the same, but takes minutes to build.

use public_api::diff::PublicApiDiff;
use public_api::{Builder, PublicApi};
use std::process::ExitCode;

fn read(path: Option<String>) -> PublicApi {
    let path = path.expect("usage: compare-api ACCEPTED.json PRESENT.json");
    Builder::from_rustdoc_json(&path).omit_blanket_impls(true).build().unwrap_or_else(|error| panic!("cannot read {path}: {error}"))
}

fn main() -> ExitCode {
    let mut paths = std::env::args().skip(1);
    let diff = PublicApiDiff::between(read(paths.next()), read(paths.next()));
    let gone: Vec<String> = diff
        .removed
        .iter()
        .chain(diff.changed.iter().map(|item| &item.old))
        .map(ToString::to_string)
        // The check of the proto files covers the modules `latest`, which may grow.
        .filter(|item| !item.contains("::latest::"))
        .collect();
    if gone.is_empty() {
        return ExitCode::SUCCESS;
    }
    println!("Removed or changed:\n{}", gone.join("\n"));
    ExitCode::FAILURE
}
