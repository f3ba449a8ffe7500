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
  events: [await: pay:1, cancel, kill, expect: { state: incident, error: pay, effects: 'hold:1, pay:1, hold:1:undo' }, retry]
  expect: { state: canceled, effects: 'hold:1, pay:1, hold:1:undo' }

- case: a failed undo names those that a second cancellation would skip
  event: undo fails
  next: ending
  answers: { 'b:1:undo': [410] }
  plan: [{ step: a, undo: true }, { step: b, undo: true }, { step: c, undo: true }, receive: [never]]
  events: [expect: { state: sleeping }, cancel]
  expect: { state: incident, error: "without the undo of 'b', 'a'" }
