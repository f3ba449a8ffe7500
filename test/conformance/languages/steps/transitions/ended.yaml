# The worker has nothing of the job any more. `2/` marks an idempotency key with the run's second job id.
- case: a restart keeps the mailbox, and has new idempotency keys
  event: job comes again
  next: replaying
  answers: { 'pay:1': [hold] }
  plan: [step: pay, receive: [month], restart: {}]
  events: [send: month, send: month, release: pay:1, await: 3/pay:1]
  expect: { state: sleeping, effects: 'pay:1, 2/pay:1, 3/pay:1' }

- case: a retry of a failed run goes on with its journal and its keys
  event: job comes again
  next: replaying
  run: { onExhausted: fail }
  answers: { 'pay:1': [410] }
  plan: [step: hold, step: pay]
  events: [expect: { state: failed }, retry]
  expect: { state: completed, effects: 'hold:1, pay:1, pay:1' }

- case: a retry after an undo begins at the top, with new keys
  event: job comes again
  next: replaying
  run: { onExhausted: fail }
  answers: { 'pay:1': [410] }
  plan: [{ step: hold, undo: true }, step: pay]
  events: [expect: { state: failed }, retry]
  expect: { state: completed, effects: 'hold:1, pay:1, hold:1:undo, 2/hold:1, 2/pay:1' }

- case: a retry does not run the children of a fan-out again
  event: job comes again
  next: replaying
  answers: { 'ship:1': [410] }
  plan: [{ callAll: parts, inputs: [name: a] }, step: ship]
  events: [expect: { state: incident }, retry]
  expect: { state: completed, effects: 'child a, ship:1, ship:1', value: [[result: { done: a }], ship:1] }

- case: a failure that 323d9dbb has made final runs again after a retry
  event: job comes again
  next: replaying
  old: step pay:1 failed, step tidy:1
  plan: [finally: [[step: pay], [step: tidy]]]
  events: [expect: { state: incident, effects: '' }, retry]
  expect: { state: completed, effects: pay:1 }
