use super::*;
use crate::worker::steps::requests::Role;
use crate::worker::steps::waiting::IDLE_TIME;

/// Whether the machine parks a handler that has been idle for so many seconds at a wait.
fn parks_after(seconds: u64, rules: Rules) -> bool {
    let replay = Replay::new(Arc::default(), Coding::default(), rules);
    let _wait = replay.ask(EntryKind::Wait, "paid", Stage::Open, Role::Sequel, None);
    let idle = Idle { since: Instant::now() - Duration::from_secs(seconds), time: IDLE_TIME, is_draining: false };
    matches!(replay.with(|run, journal| run.advance(journal, &idle)), Action::Write(Write { parks_after: Some(_), .. }))
}

#[tokio::test(start_paused = true)]
async fn every_worker_parks_after_the_idle_time() {
    tokio::time::advance(Duration::from_secs(60)).await;
    for (is_strict, has_edition) in [(false, false), (true, false), (true, true)] {
        let rules = Rules { is_strict, has_edition, ..Rules::default() };
        assert_eq!([parks_after(59, rules), parks_after(60, rules)], [false, true]);
    }
}

/// All that `legacy` offers needs a `Legacy`, and only `with_legacy` has one.
#[test]
fn a_run_of_the_edition_enters_nothing_in_legacy() {
    for (of_worker, of_journal, enters) in [(true, None, false), (false, Some(true), false), (true, Some(false), true)] {
        let journal = Arc::<Journal>::default();
        journal.lock().has_edition = of_journal;
        let replay = Replay::new(journal, Coding::default(), Rules { has_edition: of_worker, ..Rules::default() });
        assert_eq!(replay.lock().with_legacy(|_, _| ()).is_some(), enters);
    }
    let sources = |folder: &str| {
        let files = std::fs::read_dir(format!("{}/src/worker/{folder}", env!("CARGO_MANIFEST_DIR"))).unwrap();
        files.filter_map(|file| std::fs::read_to_string(file.unwrap().path()).ok()).collect::<Vec<_>>()
    };
    let outside = sources("steps").concat();
    assert_eq!(outside.matches("legacy::").count(), 1, "only `replay` may name the folder");
    let inside = sources("steps/legacy").concat();
    for offer in inside.split("pub(in crate::worker::steps) ").skip(1).filter(|offer| !offer.starts_with("struct Legacy")) {
        let head = offer.split([',', ')']).next().unwrap();
        assert!(head.ends_with("self"), "it needs no Legacy: {head}");
    }
    for way in ["pub fn", "pub(crate)", "pub(in crate::worker)", "impl Run", "impl Replay", "impl Use", "impl Session"] {
        assert!(!inside.contains(way), "another way in: {way}");
    }
}
