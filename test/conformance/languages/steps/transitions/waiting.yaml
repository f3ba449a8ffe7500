# The handler can only go on when an entry settles. The probe `top` counts its runs; a busy machine can end a stay early.
- case: a handler with a long journal stays for short sleeps
  event: entries come
  next: running
  plan: &long-with-sleeps
    - probe: top
    - &long { repeat: [{ step: fill, key: $round }], times: 16 }
    - &sleeps { repeat: [{ sleep: rest, ms: 100 }], times: 8 }
  expect: { state: completed, probes: { top: [1, 3] } }

- case: a handler with a long journal stays for calls
  event: entries come
  next: running
  plan: [probe: top, *long, { repeat: [{ call: mail, key: $round }], times: 8 }]
  expect: { state: completed, probes: { top: [1, 8] } }

- case: a handler with a short journal does not stay
  event: parked
  next: ended
  plan: [probe: top, *sleeps]
  expect: { state: completed, probes: { top: [2, 9] } }

- case: a handler stays in a full worker
  event: entries come
  next: running
  worker: { slots: 1 }
  plan: *long-with-sleeps
  expect: { state: completed, probes: { top: [1, 3] } }

- case: a stay ends when nothing comes
  event: parked
  next: ended
  plan: [probe: top, *long, receive: [go]]
  events: [expect: { state: sleeping }, send: go]
  expect: { state: completed, probes: { top: [2, 2] } }

- case: stored messages come in order, without a replay, and beat a time-out
  event: entries come
  next: running
  answers: { top: [hold] }
  plan: [probe: top, { repeat: [{ receive: [b, a, b], ms: 0 }], times: 2 }, receive: [other]]
  events: [send: other, { send: b, data: { n: 1 } }, { send: a, data: { n: 2 } }, release: top]
  expect:
    state: completed
    journal: wait receive:a,b:1, wait receive:a,b:2, wait receive:other:1
    value: [null, { name: b, data: { n: 1 } }, { name: a, data: { n: 2 } }, { name: other, data: {} }]
    probes: { top: [1, 1] }

- case: a receive times out, and its names are sorted by code point
  event: parked
  next: ended
  plan: [{ receive: [😀, ～, a, B], ms: 10 }]
  expect: { state: completed, journal: 'wait receive:B,a,～,😀:1', value: [null] }

- case: in an old journal, a receive that has lost a race takes no message
  event: parked
  next: ended
  old: step first:1
  plan: [step: first, ctxRace: [[receive: [stop]], [{ sleep: month, ms: 10 }]], step: charge, receive: [stop]]
  events: [await: charge:1, expect: { state: sleeping }, send: stop]
  expect:
    state: completed
    journalHas: wait receive:stop:1 Lost, wait receive:stop:2
    value: [old first:1, 1, charge:1, { name: stop, data: {} }]

- case: a fan-out gives each outcome in the order of the inputs, and wakes its parent once
  event: parked
  next: ended
  answers: { child a: [hold], child b: [410] }
  plan: [probe: top, { callAll: parts, key: k, inputs: [name: a, name: b, name: c] }]
  events: [await: child c, expect: { state: sleeping }, release: child a]
  expect:
    state: completed
    effectsInAnyOrder: child a, child b, child c
    journal: call parts[k]:1
    value: [null, [result: { done: a }, error: Failed, result: { done: c }]]
    probes: { top: [2, 2] }

- case: a fan-out keeps to its concurrency
  event: parked
  next: ended
  answers: { child a: [hold] }
  plan: [{ callAll: parts, inputs: [name: a, name: b], concurrency: 1 }]
  events: [await: child a, expect: { state: sleeping, effects: child a }, release: child a]
  expect: { state: completed, effects: 'child a, child b' }

- case: a large fan-out is sent in parts
  event: parked
  next: ended
  plan: [{ callAll: parts, inputs: [name: a, name: b, name: c], padding: 400000 }]
  expect:
    state: completed
    effectsInAnyOrder: child a, child b, child c
    value: [[result: { done: a }, result: { done: b }, result: { done: c }]]

- case: a fan-out without inputs
  event: entries come
  next: running
  plan: [{ callAll: parts, inputs: [] }]
  expect: { state: completed, value: [[]] }

- case: a restart passes its input, runs nothing after it, and logs no warning
  event: parked
  next: ended
  plan: [finally: [[step: pay, restart: { do: echo, value: [7] }, step: never], [step: tidy]]]
  expect: { state: completed, effects: pay:1, value: [7], warnings: [] }
