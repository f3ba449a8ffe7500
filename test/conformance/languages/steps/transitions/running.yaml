# The handler begins new steps, sleeps, waits and calls.
- case: a key is part of the name and of the idempotency key
  event: step ends
  next: running
  plan: [{ step: pay, key: 'Zoë:[😀]' }, { sleep: rest, key: a, ms: 10 }, { wait: reply, key: a, ms: 10 }, { call: mail, key: a }]
  expect:
    state: completed
    effects: pay[Zoë:[😀]]:1, child mail
    journal: step pay[Zoë:[😀]]:1, sleep rest[a]:1, wait reply[a]:1, call mail[a]:1

- case: steps of one name run side by side with keys
  event: step ends
  next: running
  answers: { 'pay[a]:1': [hold] }
  plan: [ctxAll: [[{ step: pay, key: a }], [{ step: pay, key: b }, step: next]]]
  events: [await: next:1, release: 'pay[a]:1']
  expect: { state: completed, effectsInAnyOrder: 'pay[a]:1, pay[b]:1, next:1', journalHas: 'step pay[b]:1, step pay[a]:1' }

- case: a step repeats without a key
  event: check refuses
  next: ending
  run: { onExhausted: fail }
  plan: [step: pay, catch: [[step: pay], [step: fallback]]]
  expect: { state: incident, error: key, effects: pay:1 }

- case: a call repeats without a key
  event: check refuses
  next: ending
  plan: [call: mail, call: mail]
  expect: { state: incident, error: key, effects: child mail }

- case: in an old journal, a repeated name counts on
  event: step ends
  next: running
  old: step repeated:1
  plan: [step: repeated, step: repeated, step: repeated]
  expect: { state: completed, effects: 'repeated:2, repeated:3' }

- case: a bad name raises an incident
  event: check refuses
  next: ending
  run: { onExhausted: fail }
  plan: [step: '']
  expect: { state: incident, effects: '' }

- case: tries share an idempotency key, and use no attempt of the run
  event: step ends
  next: running
  run: { attempts: 1 }
  answers: { 'pay:1': [503, 503] }
  plan: [{ step: pay, attempts: 3 }]
  expect:
    state: completed
    effects: pay:1, pay:1, pay:1
    journal: step pay:1 failed retried, sleep pay:1, step pay:2 failed retried, sleep pay:2, step pay:3

- case: a failure that is not retryable ends the tries
  event: handler goes on after a failure
  next: committing
  answers: { 'pay:1': [410] }
  plan: [catch: [[{ step: pay, attempts: 3 }], [step: invoice]]]
  expect: { state: completed, effects: 'pay:1, invoice:1', journal: 'step pay:1 NonRetryable, step invoice:1' }

- case: a step that has timed out does not run later
  event: handler goes on after a failure
  next: committing
  answers: { 'pay:1': [never] }
  plan: [catch: [[{ step: pay, attempts: 2, timeoutMs: 100 }], [step: invoice]], receive: [go]]
  events:
    - await: invoice:1
    - expect: { state: sleeping }
    - deploy: [catch: [[{ step: pay, attempts: 2 }], [step: invoice]], receive: [go]]
    - send: go
  expect:
    state: completed
    effects: invoice:1
    journal: step pay:1 TimeoutError retried, sleep pay:1, step pay:2 TimeoutError final, step invoice:1, wait receive:go:1

- case: a run that completes undoes nothing
  event: handler ends
  next: ending
  answers: { crash: [503] }
  plan: [step: look, { step: hold, undo: true }, probe: crash, { step: pay, undo: true }]
  expect: { state: completed, effects: 'look:1, hold:1, pay:1', journal: 'step look:1, step millrace:undo:1, step hold:1, step pay:1' }

- case: the announcement of undos is written before the step
  event: step ends
  next: running
  answers: { 'hold:1': [410] }
  plan: [{ step: hold, undo: true }]
  events: [expect: { state: incident, journal: 'step millrace:undo:1, step hold:1 NonRetryable' }, retry]
  expect: { state: completed, effects: 'hold:1, hold:1' }

- case: parking reaches neither catch nor finally
  event: only open uses
  next: waiting
  plan: [finally: [[catch: [[step: hold, receive: [go], step: use], [step: fallback]]], [step: release]]]
  events: [expect: { state: sleeping, effects: hold:1 }, send: go]
  expect: { state: completed, effects: 'hold:1, use:1, release:1' }

- case: a message reaches one branch while a step of another runs
  event: step ends
  next: running
  answers: { 'slow:1': [hold] }
  plan: [ctxAll: [[step: slow], [receive: [go], step: react]]]
  events: [await: slow:1, send: go, await: react:1, release: slow:1]
  expect: { state: completed, effects: 'slow:1, react:1' }

- case: a step in flight is written and undone
  event: run is canceled
  next: ending
  answers: { 'hold:1': [hold] }
  plan: [{ step: hold, undo: true }, step: pay]
  events: [await: hold:1, cancel, release: hold:1]
  expect: { state: canceled, effects: 'hold:1, hold:1:undo' }

- case: only the step in flight runs again, with its key
  event: worker dies
  next: ended
  answers: { 'pay:1': [hold] }
  plan: [step: hold, step: pay]
  events: [await: pay:1, kill]
  expect: { state: completed, effects: 'hold:1, pay:1, pay:1', journal: 'step hold:1, step pay:1' }

- case: a step has the attempts of its run, each step its own, and the handler sees no failure that is tried again
  event: step ends
  next: running
  run: { attempts: 2 }
  answers: { 'debit:1': [503], 'credit:1': [503] }
  plan: [step: debit, catch: [[step: credit], [step: refund]]]
  expect:
    state: completed
    effects: debit:1, debit:1, credit:1, credit:1
    journal: step debit:1 failed retried, sleep debit:1, step debit:2, step credit:1 failed retried, sleep credit:1, step credit:2

- case: a failure that a clean-up has followed is final, also for a plain retry
  event: handler goes on after a failure
  next: committing
  run: { attempts: 2, onExhausted: fail }
  answers: { 'work:1': [503, 503] }
  plan: [step: lock, finally: [[step: work], [step: unlock]]]
  events:
    - expect: { state: failed, effects: 'lock:1, work:1, work:1, unlock:1' }
    - retryIsRefused: step
    - retryFrom: lock
  expect: { state: completed, effects: 'lock:1, work:1, work:1, unlock:1, lock:1, work:1, unlock:1' }

- case: a retry gives its tries back to a step after which nothing began
  event: handler ends
  next: ending
  run: { attempts: 2, onExhausted: fail }
  answers: { 'pay:1': [503, 503, 503] }
  plan: [step: look, step: pay]
  events: [expect: { state: failed, effects: 'look:1, pay:1, pay:1' }, retry]
  expect: { state: completed, effects: 'look:1, pay:1, pay:1, pay:1, pay:1' }

- case: a name and a key are unique
  event: check refuses
  next: ending
  run: { onExhausted: fail }
  plan: [{ step: pay, key: a }, { step: pay, key: a }]
  expect: { state: incident, effects: 'pay[a]:1' }

- case: two messages are awaited at once, and the second is not lost
  event: only open uses
  next: waiting
  plan: [ctxAll: [[receive: [manager], step: first], [receive: [finance], step: second]]]
  events: [expect: { state: sleeping }, send: manager, await: first:1, expect: { state: sleeping }, send: finance]
  expect: { state: completed, effects: 'first:1, second:1' }

- case: a receive that loses a race takes no message
  event: only open uses
  next: waiting
  answers: { 'between:1': [hold] }
  plan: [ctxRace: [[receive: [stop]], [{ sleep: tick, ms: 10 }]], step: between, receive: [stop]]
  events: [await: between:1, { send: stop, data: { n: 1 } }, release: between:1]
  expect: { state: completed, value: [1, 'between:1', { name: stop, data: { n: 1 } }] }

- case: a wait that a native race has abandoned would swallow the message of a second one
  event: check refuses
  next: ending
  run: { onExhausted: fail }
  plan: [race: [[receive: [stop]], [{ sleep: tick, ms: 10 }]], receive: [stop]]
  expect: { state: incident, error: race }

- case: an error that is no failure of a step undoes nothing
  event: handler ends
  next: ending
  run: { attempts: 2, onExhausted: fail }
  plan: [{ step: hold, undo: true }, throw: a bug]
  events: [expect: { state: incident, error: a bug, effects: hold:1 }, deploy: [{ step: hold, undo: true }, step: pay], retry]
  expect: { state: completed, effects: 'hold:1, pay:1' }

- case: after a failure of one operand, the others of all start nothing more
  event: handler goes on after a failure
  next: committing
  answers: { 'pay:1': [410] }
  plan: [catch: [[ctxAll: [[step: pay], [receive: [packed], step: ship]]], [step: refund]], receive: [done]]
  events: [await: refund:1, send: packed, send: done]
  expect: { state: completed, effects: 'pay:1, refund:1' }

- case: a step that a crash has interrupted is not replaced by a new patch
  event: worker dies
  next: ended
  answers: { 'pay:1': [hold] }
  plan: [step: pay]
  events: [await: pay:1, deploy: [{ patched: new, branches: [[step: charge], [step: pay]] }], kill]
  expect: { state: completed, effects: 'pay:1, pay:1' }

- case: a step that a timeout has cut off is not replaced by a new patch
  event: attempt times out
  next: ended
  worker: { timeoutMs: 5000 }
  run: { attempts: 10 } # On a busy machine, an attempt can time out before its request is sent.
  answers: { 'pay:1': [hold] }
  plan: [step: pay]
  events: [await: pay:1, deploy: [{ patched: new, branches: [[step: charge], [step: pay]] }]]
  expect: { state: completed, effects: 'pay:1, pay:1' }

- case: a run that an interruption has sent the old way does not fit a deprecated patch
  event: worker dies
  next: ended
  answers: { 'first:1': [hold], 'pay:1': [hold] }
  plan: [step: first]
  events:
    - await: first:1
    - deploy: &both-ways [{ patched: new, branches: [[step: charge], [step: pay]] }]
    - kill
    - await: pay:1
    - deploy: [{ patched: new, deprecated: true, branches: [[step: charge], []] }]
    - kill
    - expect: { state: handed back, error: both ways }
    - deploy: *both-ways
  expect: { state: completed, effects: 'first:1, pay:1, pay:1' }

- case: the checkpoint of a step reaches its next attempts, and no other step
  event: step ends
  next: running
  answers: { 'a:1@0': [503] }
  plan:
    - { step: a, resumes: true, attempts: 2 }
    - { step: b, resumes: true }
    - { sleep: rest, ms: 50 }
    - { step: c, resumes: true }
    - { step: d, resumes: true }
  expect: { state: completed, effects: 'a:1@0, a:1@1, b:1@0, c:1@0, d:1@0' }

- case: a step beside another operation saves no checkpoint
  event: step ends
  next: running
  answers: { 'a:1@0': [503] }
  plan: [ctxAll: [[{ step: a, resumes: true, attempts: 2 }], [receive: [go]]]]
  events: [expect: { state: sleeping }, send: go]
  expect: { state: completed, effects: 'a:1@0, a:1@0' }
