# The run was canceled or has failed for good, and the worker undoes its steps.
- case: steps are undone in reverse, each with its result
  event: undo ends
  next: undoing
  plan: [{ step: hold, key: a, undo: true }, step: look, { step: pay, undo: true }, receive: [go]]
  events: [expect: { state: sleeping }, cancel]
  expect:
    state: canceled
    effects: hold[a]:1, look:1, pay:1, pay:1:undo, hold[a]:1:undo
    journalHas: step millrace:undo:1, step pay (undo):4, step hold[a] (undo):2

- case: the order is that of the journal, not of the code
  event: undo ends
  next: undoing
  answers: { 'slow:1': [hold], 'next:1': [hold] }
  plan: [ctxAll: [[{ step: slow, undo: true }, step: last], [{ step: fast, undo: true }, step: next]], receive: [go]]
  events: [await: next:1, release: slow:1, await: last:1, release: next:1, expect: { state: sleeping }, cancel]
  expect: { state: canceled, journalHas: 'step slow (undo):3, step fast (undo):2' }

- case: the undo of a later try has the key of the first
  event: undo ends
  next: undoing
  answers: { 'hold:1': [503], 'pay:1': [503], 'ship:1': [410] }
  run: { onExhausted: fail }
  plan: [{ step: hold, attempts: 2, undo: true }, finally: [[{ step: pay, undo: true }], [step: tidy]], step: ship]
  expect: { state: failed, effects: 'hold:1, hold:1, pay:1, pay:1, tidy:1, ship:1, pay:1:undo, hold:1:undo' }

- case: only the last failure undoes, and not the step that has failed
  event: all undone
  next: ended
  run: { attempts: 2, onExhausted: fail }
  answers: { 'pay:1': [503, 410] }
  plan: [{ step: hold, undo: true }, { step: pay, undo: true }]
  expect: { state: failed, effects: 'hold:1, pay:1, pay:1, hold:1:undo' }

- case: an incident is no end, but canceling it is
  event: all undone
  next: ended
  answers: { 'pay:1': [410] }
  plan: [{ step: hold, undo: true }, step: pay]
  events: [expect: { state: incident, effects: 'hold:1, pay:1' }, cancel]
  expect: { state: canceled, effects: 'hold:1, pay:1, hold:1:undo' }

- case: a failed undo is tried again, and a finished one is not
  event: undo fails
  next: ending
  answers: { 'hold:1:undo': [503, 410] }
  plan: &two [{ step: hold, undo: true }, { step: pay, undo: true }, receive: [go]]
  events: [expect: { state: sleeping }, cancel, expect: { state: incident }, retry]
  expect: { state: canceled, effects: 'hold:1, pay:1, pay:1:undo, hold:1:undo, hold:1:undo, hold:1:undo' }

- case: the handler ends before it has named each undo
  event: check refuses
  next: ending
  plan: &booked [{ step: hold, undo: true }, { step: booking, undo: true }, receive: [go]]
  events:
    - expect: { state: sleeping }
    - deploy: [{ step: hold, undo: true }, step: booking]
    - cancel
    - expect: { state: handed back, error: booking, effects: 'hold:1, booking:1' }
    - deploy: *booked
  expect: { state: canceled, effects: 'hold:1, booking:1, booking:1:undo, hold:1:undo' }

- case: the next worker goes on with the undo in flight
  event: worker dies
  next: ended
  answers: { 'hold:1:undo': [hold] }
  plan: *two
  events: [expect: { state: sleeping }, cancel, await: hold:1:undo, kill]
  expect: { state: canceled, effects: 'hold:1, pay:1, pay:1:undo, hold:1:undo, hold:1:undo' }

- case: an undo has the attempts of its step
  event: undo fails
  next: ending
  run: { attempts: 1 }
  answers: { 'hold:1:undo': [503, 503] }
  plan: [{ step: hold, attempts: 3, undo: true }, receive: [go]]
  events: [expect: { state: sleeping }, cancel]
  expect: { state: canceled, effects: 'hold:1, hold:1:undo, hold:1:undo, hold:1:undo' }

- case: the final failure of a step starts the undo
  event: all undone
  next: ended
  run: { attempts: 2, onExhausted: fail }
  answers: { 'pay:1': [503, 503] }
  plan: [{ step: hold, undo: true }, step: pay]
  expect: { state: failed, effects: 'hold:1, pay:1, pay:1, hold:1:undo' }

- case: an incident follows the other undos if the outcome of a step is lost
  event: all undone
  next: ended
  answers: { 'pay:1': [hold] }
  plan: [{ step: hold, undo: true }, { step: pay, undo: true }]
  events: [await: pay:1, cancel, kill, expect: { state: incident, error: pay, effects: 'hold:1, pay:1, hold:1:undo' }, retry, expect: { state: incident, error: pay }, cancel]
  expect: { state: canceled, effects: 'hold:1, pay:1, hold:1:undo' }

- case: a failed undo names those that a second cancellation would skip
  event: undo fails
  next: ending
  answers: { 'b:1:undo': [410] }
  plan: [{ step: a, undo: true }, { step: b, undo: true }, { step: c, undo: true }, receive: [never]]
  events: [expect: { state: sleeping }, cancel]
  expect: { state: incident, error: "without the undo of 'b', 'a'" }

- case: completed calls are undone in order with the steps, and a failed child is not
  event: undo ends
  next: undoing
  answers: { 'child b': [410], 'child y': [410], 'ship:1': [410] }
  run: { onExhausted: fail }
  plan:
    - { call: first, undo: true }
    - { step: hold, undo: true }
    - { call: b, undo: true, caught: true }
    - { callAll: pay, inputs: [name: x, name: y, name: z], concurrency: 1, undo: true }
    - step: ship
  expect:
    state: failed
    effects: >-
      child first, hold:1, child b, child x, child y, child z, ship:1,
      pay#2:1:undo of z=z, pay#0:1:undo of x=x, hold:1:undo, first#0:1:undo of first=first
    journalHas: step pay (undo 2):5, step pay (undo 0):5, step hold (undo):3, step first (undo):2

- case: the next worker goes on with the completed children of a canceled fan-out, which the handler never sees fail
  event: worker dies
  next: ended
  answers: { 'child d': [hold], 'pay#1:1:undo of b=b': [hold] }
  plan: [finally: [[{ callAll: pay, inputs: [name: a, name: b, name: c, name: d, name: e], concurrency: 1, undo: true }], [step: tidy]]]
  events: [await: child d, cancel, await: 'pay#1:1:undo of b=b', kill]
  expect:
    state: canceled
    effects: child a, child b, child c, child d, pay#2:1:undo of c=c, pay#1:1:undo of b=b, pay#1:1:undo of b=b, pay#0:1:undo of a=a

- case: a failure beside an unfinished fan-out undoes its completed children and those of other branches
  event: all undone
  next: ended
  run: { onExhausted: fail }
  answers: { 'child b': [hold], 'child last': [hold], 'ship:1': [410] }
  plan:
    - ctxAll:
        - [{ callAll: pay, inputs: [name: a, name: b], concurrency: 1, undo: true }]
        - [receive: [book], { call: hotel, undo: true }, { call: last, undo: true }]
        - [receive: [go], step: ship]
  events: [await: child b, send: book, await: child last, send: go]
  expect:
    state: failed
    effects: child a, child b, child hotel, child last, ship:1, pay#0:1:undo of a=a, hotel#0:1:undo of hotel=hotel

- case: a fan-out that has lost a race is undone with its run
  event: all undone
  next: ended
  answers: { 'child b': [hold] }
  plan:
    - ctxRace: [[ctxAll: [[{ callAll: pay, inputs: [name: a, name: b], concurrency: 1, undo: true }]]], [receive: [stop]]]
    - step: note
    - receive: [go]
  events: [await: child b, send: stop, await: note:1, cancel]
  expect: { state: canceled, effects: 'child a, child b, note:1, pay#0:1:undo of a=a' }

- case: children are not undone with other inputs than they had
  event: check refuses
  next: ending
  answers: { 'child b': [hold] }
  plan: &paying [{ callAll: pay, inputs: [name: a, name: b], concurrency: 1, undo: true }]
  events:
    - await: child b
    - deploy: [{ callAll: pay, inputs: [name: b, name: a], concurrency: 1, undo: true }]
    - cancel
    - expect: { state: handed back, error: pay, effects: 'child a, child b' }
    - deploy: *paying
  expect: { state: canceled, effects: 'child a, child b, pay#0:1:undo of a=a' }

- case: a failed undo of a child names the children that are left
  event: undo fails
  next: ending
  answers: { 'child c': [hold], 'pay#1:1:undo of b=b': [410] }
  plan: [{ callAll: pay, inputs: [name: a, name: b, name: c], concurrency: 1, undo: true }]
  events: [await: child c, cancel, expect: { state: incident, error: "without the undo of 'pay#1', 'pay#0'" }, retry]
  expect: { state: canceled, effects: 'child a, child b, child c, pay#1:1:undo of b=b, pay#1:1:undo of b=b, pay#0:1:undo of a=a' }

- case: an ordinary error does not undo the children of an open fan-out that an earlier delivery began
  event: all undone
  next: ended
  run: { attempts: 2, onExhausted: fail }
  answers: { 'child b': [hold] }
  plan: [ctxAll: [[{ callAll: pay, inputs: [name: a, name: b], concurrency: 1, undo: true }], [receive: [go], throw: a bug]]]
  events: [await: child b, send: go, expect: { state: incident, error: a bug, effects: 'child a, child b' }, cancel]
  expect: { state: canceled, effects: 'child a, child b, pay#0:1:undo of a=a' }

- case: an ordinary error does not undo the children of an open fan-out that its own delivery began
  event: all undone
  next: ended
  run: { attempts: 1, onExhausted: fail }
  answers: { 'child b': [hold], 'check:1': [hold] }
  plan: [ctxAll: [[{ callAll: pay, inputs: [name: a, name: b], concurrency: 1, undo: true }], [step: check, throw: a bug]]]
  events: [await: child b, await: check:1, release: check:1]
  expect: { state: incident, error: a bug, effectsInAnyOrder: 'check:1, child a, child b' }

- case: a call whose child has failed leaves nothing to undo, so an ordinary error ends the run
  event: all undone
  next: ended
  run: { attempts: 1, onExhausted: fail }
  answers: { 'child b': [410] }
  plan: [{ call: b, undo: true, caught: true }, throw: a bug]
  expect: { state: failed, error: a bug, effects: child b }
