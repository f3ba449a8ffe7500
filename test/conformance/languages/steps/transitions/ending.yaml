# Nothing begins any more. The worker awaits running steps and its writes.
- case: all steps in flight of a canceled run are written and undone
  event: step ends
  next: ending
  answers: { 'left:1': [hold], 'right:1': [hold] }
  plan: [ctxAll: [[{ step: left, undo: true }, step: never], [{ step: right, undo: true }]]]
  events: [await: left:1, await: right:1, cancel, release: left:1, release: right:1]
  expect: { state: canceled, effectsInAnyOrder: 'left:1, right:1, left:1:undo, right:1:undo' }

- case: the result does not wait for the loser of a race
  event: all written
  next: ended
  answers: { 'slow:1': [never] }
  plan: [ctxRace: [[step: slow], [step: fast]]]
  expect: { state: completed, effects: fast:1, value: [1] }

- case: in an old journal, a failure that is thrown after a clean-up runs again after a retry
  event: all written
  next: ended
  old: step hold:1
  answers: { 'pay:1': [503] }
  plan: &cleaned-up [step: hold, finally: [[step: pay], [step: tidy]], step: ship]
  events: &retried [expect: { state: incident, effects: 'pay:1, tidy:1' }, retry]
  expect: { state: completed, effects: 'pay:1, tidy:1, pay:1, ship:1' }

- case: a rerun may fail, too
  event: all written
  next: ended
  old: step hold:1
  answers: { 'pay:1': [503, 503] }
  plan: *cleaned-up
  events: *retried
  expect: { state: completed, effects: 'pay:1, tidy:1, pay:1, pay:1, ship:1' }

- case: a failure that is not retryable gets no rerun
  event: all written
  next: ended
  answers: { 'pay:1': [410] }
  plan: *cleaned-up
  expect: { state: incident, journal: 'step hold:1, step pay:1 NonRetryable, step tidy:1' }

- case: a step with its own tries gets no rerun
  event: all written
  next: ended
  answers: { 'pay:1': [503, 503] }
  plan: [finally: [[{ step: pay, attempts: 2 }], [step: tidy]]]
  expect: { state: incident, journal: 'step pay:1 failed retried, sleep pay:1, step pay:2 failed final, step tidy:1' }

- case: a completion waits for a losing step with an undo
  event: step ends
  next: ending
  answers: { 'book:1': [hold] }
  plan: [ctxRace: [[{ step: book, undo: true }], [receive: [stop]]], step: last]
  events: [await: book:1, send: stop, await: last:1, release: book:1]
  expect: { state: completed, effects: 'book:1, last:1', journalHas: 'step book:1' }
