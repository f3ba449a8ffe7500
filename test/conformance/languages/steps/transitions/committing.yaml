# A failure that the handler has gone on from is being written.
- case: the fallback begins after the write, and has its own attempts
  event: failure is written
  next: running
  answers: { 'card:1': [503], 'invoice:1': [503] }
  plan: [catch: [[{ step: card, attempts: 1 }], [step: invoice]]]
  expect: { state: completed, effects: 'card:1, invoice:1, invoice:1', journalHas: 'step card:1 failed final, step invoice:2' }

- case: a caught failure is written before the job is parked
  event: failure is written
  next: running
  answers: { 'card:1': [503] }
  plan: [catch: [[{ step: card, attempts: 1 }], []], receive: [go]]
  events: [expect: { state: sleeping, journal: step card:1 failed final }, send: go]
  expect: { state: completed, effects: card:1 }

- case: a caught failure is written before a patch
  event: failure is written
  next: running
  answers: { 'card:1': [503] }
  plan: [catch: [[{ step: card, attempts: 1 }], [{ patched: fee, branches: [[step: fee], []] }]]]
  expect: { state: completed, journal: 'step card:1 failed final, step millrace:patch:fee:1, step fee:1' }

- case: the fallback of a canceled run does not begin
  event: run is canceled
  next: ending
  answers: { 'card:1': [503], caught: [hold] }
  plan: [{ step: hold, undo: true }, catch: [[{ step: card, attempts: 1 }], [probe: caught, { sleep: rest, ms: 10 }, step: invoice]]]
  events: [await: caught, cancel, release: caught]
  expect: { state: canceled, effects: 'hold:1, card:1, hold:1:undo' }
