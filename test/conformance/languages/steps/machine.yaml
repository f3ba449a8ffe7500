# The step machine of all SDKs: for each state, its events and the state that follows. Each has a case in transitions/STATE.yaml.
replaying:
  settled use: replaying
  new operation: running
  check refuses: ending
  journal says undo: undoing
  handler ends: ending
running:
  step ends: running
  handler goes on after a failure: committing
  only open uses: waiting
  check refuses: ending
  run is canceled: ending
  handler ends: ending
  attempt times out: ended
  worker dies: ended
committing:
  failure is written: running
  run is canceled: ending
waiting:
  entries come: running
  parked: ended
undoing:
  undo ends: undoing
  undo fails: ending
  check refuses: ending
  all undone: ended
  worker dies: ended
ending:
  step ends: ending
  all written: ended
ended:
  job comes again: replaying
