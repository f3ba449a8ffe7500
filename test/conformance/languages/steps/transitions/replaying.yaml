# The handler gets the entries that have settled. An old failure without `retried` or `final` is as release 323d9dbb wrote it.
- case: finished steps do not run again
  event: handler ends
  next: ending
  stored: step hold:1, sleep rest:1, step pay:1
  plan: [step: hold, { sleep: rest, ms: 3600000 }, step: pay]
  expect: { state: completed, effects: '', value: [old hold:1, null, old pay:1], warnings: [] }

- case: a loop with keys that comes in another order starts nothing new
  event: check refuses
  next: ending
  stored: step pay[a]:1, step pay[b]:1
  plan: [{ step: pay, key: c }, { step: pay, key: b }, { step: pay, key: a }]
  expect: { state: handed back, error: patched, effects: '' }

- case: in an old journal, a loop with keys may come in another order
  event: new operation
  next: running
  old: step pay[a]:1, step mail[a]:1, step pay[b]:1
  answers: { 'pay[c]:1': [503] }
  plan:
    - { step: pay, key: c, attempts: 2, backoffMs: 10 }
    - { step: mail, key: c }
    - { step: pay, key: a }
    - { step: mail, key: a }
    - { step: pay, key: d }
    - { step: pay, key: b }
    - { step: mail, key: b }
    - step: close
  expect:
    state: completed
    effects: 'pay[c]:1, pay[c]:1, mail[c]:1, pay[d]:1, mail[b]:1, close:1'
    value: ['pay[c]:1', 'mail[c]:1', 'old pay[a]:1', 'old mail[a]:1', 'pay[d]:1', 'old pay[b]:1', 'mail[b]:1', 'close:1']

- case: in an old journal, another order does not hide a renamed step
  event: check refuses
  next: ending
  old: step pay[a]:1, step mail[a]:1
  plan: [{ step: pay, key: b }, { step: notify, key: b }, { step: pay, key: a }, { step: notify, key: a }]
  expect: { state: stopped, error: patched, effects: 'pay[b]:1, notify[b]:1' }

- case: in an old journal, a step that is renamed beside another does not run twice
  event: check refuses
  next: ending
  old: step mail:1, step pay:1
  plan: [ctxAll: [[step: notify], [step: pay]]]
  expect: { state: stopped, error: patched, effects: '' }

- case: the first entry wins a race
  event: settled use
  next: replaying
  old: step second:1, step first:1
  plan: [ctxRace: [[step: first], [step: second]]]
  expect: { state: completed, effects: '', value: [1] }

- case: a new step waits for the replay of another branch
  event: new operation
  next: running
  stored: step right:1, step further:1
  plan: [ctxAll: [[step: left], [step: right, step: further]]]
  expect: { state: completed, effects: left:1, value: [[[left:1], [old right:1, old further:1]]] }

- case: an old entry that nobody asks for blocks nothing
  event: settled use
  next: replaying
  old: step removed:1, step pay:1
  plan: [step: pay, step: ship]
  expect: { state: completed, effects: ship:1 }

- case: an added step hands the run back, and a patch fixes it
  event: check refuses
  next: ending
  run: { onExhausted: fail }
  stored: step pay:1
  plan: [step: fee, step: pay, step: ship]
  events:
    - expect: { state: handed back, error: patched, effects: '', journal: step pay:1 }
    - deploy: [{ patched: fee, branches: [[step: fee], []] }, step: pay, step: ship]
  expect: { state: completed, effects: ship:1, journal: 'step pay:1, step ship:1' }

- case: an added step stops a run with an old journal
  event: check refuses
  next: ending
  old: step pay:1
  plan: [step: added, step: pay]
  expect: { state: stopped, error: patched, effects: '' }

- case: a bad deployment undoes nothing
  event: check refuses
  next: ending
  run: { onExhausted: fail }
  plan: [{ step: hold, undo: true }, step: pay, receive: [go]]
  events:
    - expect: { state: sleeping }
    - deploy: [{ step: hold, undo: true }, step: renamed, receive: [go]]
    - send: go
  expect: { state: handed back, error: patched, effects: 'hold:1, pay:1' }

- case: a step is missing in a round that has passed
  event: check refuses
  next: ending
  stored: step fee[a]:1, step pay[a]:1, step pay[b]:1
  plan: [{ step: fee, key: a }, { step: pay, key: a }, { step: fee, key: b }, { step: pay, key: b }]
  expect: { state: handed back, error: patched, effects: '' }

- case: an added sleep
  event: check refuses
  next: ending
  stored: step pay:1
  plan: [{ sleep: rest, ms: 10 }, step: pay]
  expect: { state: handed back, error: patched, journal: step pay:1 }

- case: an added restart
  event: check refuses
  next: ending
  stored: step pay:1
  plan: [restart: { do: complete }]
  expect: { state: handed back, error: patched, journal: step pay:1 }

- case: an added key
  event: check refuses
  next: ending
  run: { onExhausted: fail }
  old: step pay:1
  plan: [{ step: pay, key: a }]
  expect: { state: stopped, error: patched, effects: '' }

- case: in an old journal, a patch is false for past rounds and true for new ones, in each replay
  event: new operation
  next: running
  old: step pay[1]:1
  answers: { crash: [503] }
  plan:
    - { repeat: [{ patched: fee, branches: [[{ step: fee, key: $round }], []] }, { step: pay, key: $round }], times: 2 }
    - probe: crash
  expect:
    state: completed
    effects: fee[2]:1, pay[2]:1
    journal: step pay[1]:1, step millrace:patch:fee:2, step fee[2]:1, step pay[2]:1
    value: [[], 'old pay[1]:1', ['fee[2]:1'], 'pay[2]:1', null]

- case: an open call is not started again
  event: new operation
  next: running
  stored: call mail:1
  answers: { child mail: [hold] }
  plan: [call: mail]
  events: [expect: { state: sleeping }, release: child mail]
  expect: { state: completed, effects: child mail, journal: call mail:1 }

- case: an open call is renamed
  event: check refuses
  next: ending
  run: { onExhausted: fail }
  stored: call mail:1
  answers: { child mail: [never] }
  plan: [call: letter]
  expect: { state: handed back, error: patched, effects: '' }

- case: a patch is false before an open call
  event: new operation
  next: running
  stored: call mail:1
  answers: { child mail: [hold] }
  plan: [{ patched: letter, branches: [[call: letter], [call: mail]] }]
  events: [expect: { state: sleeping }, release: child mail]
  expect: { state: completed, effects: child mail, journal: call mail:1 }

- case: a further round of calls may begin before an open one
  event: new operation
  next: running
  stored: call mail[a]:1, call mail[b]:1
  answers: { 'child mail[a]': [hold], 'child mail[b]': [hold] }
  plan: [ctxAll: [[{ call: mail, key: c }], [{ call: mail, key: b }], [{ call: mail, key: a }]]]
  events: [await: child mail, release: 'child mail[a]', release: 'child mail[b]']
  expect: { state: completed, effectsInAnyOrder: 'child mail[a], child mail[b], child mail' }

- case: more attempts do not reopen a final failure
  event: settled use
  next: replaying
  old: step pay:1 failed final, step pay:2
  plan: &three-rounds [{ repeat: [catch: [[{ step: pay, attempts: 3 }], []]], times: 3 }]
  expect: { state: completed, effects: pay:3, value: [[], [old pay:2], [pay:3]] }

- case: fewer attempts do not turn a try into a round
  event: settled use
  next: replaying
  old: step pay:1 failed retried, sleep pay:1, step pay:2
  plan: [step: pay, step: pay]
  expect: { state: completed, effects: pay:3, value: [old pay:2, pay:3] }

- case: a loop of 323d9dbb keeps its results and keys
  event: new operation
  next: running
  old: step pay:1 failed, sleep pay:1, step pay:2, step pay:3 failed, sleep pay:2
  plan: *three-rounds
  expect: { state: completed, effects: 'pay:3, pay:5', value: [[old pay:2], [pay:3], [pay:5]] }

- case: a failure of 323d9dbb without a pause stays final with more attempts
  event: settled use
  next: replaying
  old: step pay:1 failed, step pay:2
  plan: *three-rounds
  expect: { state: completed, effects: pay:3, value: [[], [old pay:2], [pay:3]] }

- case: a try of 323d9dbb is not taken for a round with fewer attempts
  event: check refuses
  next: ending
  old: step pay:1 failed, sleep pay:1, step pay:2
  plan: [catch: [[step: pay], []], step: pay]
  expect: { state: stopped, error: attempts, effects: '' }

- case: a finished loop of 323d9dbb needs no keys
  event: settled use
  next: replaying
  old: step pay:1, step pay:2
  plan: [step: pay, step: pay, step: ship]
  expect: { state: completed, effects: ship:1, value: [old pay:1, old pay:2, ship:1] }

- case: a checkpoint between steps stops a run with an old journal
  event: check refuses
  next: ending
  old: step page[a]:1
  plan: &keyed-pages [{ loop: next, branches: [[{ step: page, key: a }], [probe: crash, { step: page, key: b }]] }]
  expect: { state: stopped, error: checkpoint }

- case: a checkpoint between steps is not saved
  event: settled use
  next: replaying
  answers: { crash: [503] }
  plan: *keyed-pages
  expect:
    state: completed
    effects: page[a]:1, page[b]:1
    value: [[['page[a]:1'], [null, 'page[b]:1']]]

- case: the inputs of a fan-out have changed
  event: check refuses
  next: ending
  run: { onExhausted: fail }
  answers: { child a: [hold] }
  plan: &fan-out [{ callAll: parcels, inputs: [name: a, name: b], concurrency: 1 }, step: ship]
  events:
    - expect: { state: sleeping }
    - deploy: [{ callAll: parcels, inputs: [name: b, name: a] }, step: ship]
    - release: child a
    - expect: { state: handed back, error: parcels, effects: 'child a, child b' }
    - deploy: *fan-out
  expect: { state: completed, effects: 'child a, child b, ship:1' }

- case: a canceled run begins nothing, not even in catch or finally
  event: journal says undo
  next: undoing
  plan: [finally: [[catch: [[{ step: hold, undo: true }, receive: [go], step: pay], [step: fallback]]], [step: tidy]]]
  events: [expect: { state: sleeping }, cancel]
  expect: { state: canceled, effects: 'hold:1, hold:1:undo' }

- case: an undo may be added to a step that has finished
  event: settled use
  next: replaying
  stored: step hold:1
  plan: [{ step: hold, undo: true }, { step: pay, undo: true }, receive: [go]]
  events: [expect: { state: sleeping }, cancel]
  expect: { state: canceled, effects: 'pay:1, pay:1:undo' }

- case: a patch has one answer, also after a wait
  event: new operation
  next: running
  plan: [step: prepay, receive: [go]]
  events:
    - expect: { state: sleeping }
    - deploy: [{ patched: move, branches: [[], [step: prepay]] }, receive: [go], { patched: move, branches: [[step: charge], []] }]
    - send: go
  expect: { state: completed, effects: prepay:1 }

- case: a patch has an answer for each key
  event: new operation
  next: running
  plan: [step: first, receive: [go]]
  events:
    - expect: { state: sleeping }
    - deploy:
        - { patched: fee, key: a, branches: [[{ step: fee, key: a }], []] }
        - step: first
        - receive: [go]
        - { patched: fee, key: b, branches: [[{ step: fee, key: b }], []] }
    - send: go
  expect: { state: completed, effects: 'first:1, fee[b]:1' }

- case: code that lacks a patch of the run hands it back, without an effect or a used attempt
  event: check refuses
  next: ending
  run: { attempts: 1, onExhausted: fail }
  plan: &prepaid [{ patched: prepay, branches: [[step: prepay, receive: [go]], [receive: [go], step: charge]] }]
  events:
    - expect: { state: sleeping }
    - deploy: [receive: [go], step: charge]
    - send: go
    - expect: { state: handed back, effects: prepay:1 }
    - deploy: *prepaid
  expect: { state: completed, effects: prepay:1 }

- case: a deprecated patch accepts an old marker
  event: settled use
  next: replaying
  plan: [{ patched: fee, branches: [[step: fee], []] }, receive: [go], step: pay]
  events:
    - expect: { state: sleeping }
    - deploy: &deprecated [{ patched: fee, deprecated: true, branches: [[step: fee], []] }, receive: [go], step: pay]
    - send: go
  expect: { state: completed, effects: 'fee:1, pay:1' }

- case: code without the patch serves a run that began with it deprecated
  event: settled use
  next: replaying
  plan: *deprecated
  events: [expect: { state: sleeping }, deploy: [step: fee, receive: [go], step: pay], send: go]
  expect: { state: completed, effects: 'fee:1, pay:1' }

- case: a patch that is no longer deprecated after a rollback keeps its answer
  event: settled use
  next: replaying
  plan: *deprecated
  events: [expect: { state: sleeping }, deploy: [{ patched: fee, branches: [[step: fee], [step: other]] }, receive: [go], step: pay], send: go]
  expect: { state: completed, effects: 'fee:1, pay:1' }

- case: a release that throws before it has read the journal causes an incident
  event: handler ends
  next: ending
  run: { attempts: 2, onExhausted: fail }
  plan: &sound [step: hold, receive: [go], step: pay]
  events:
    - expect: { state: sleeping }
    - deploy: [throw: a bug]
    - send: go
    - expect: { state: incident, error: a bug }
    - deploy: *sound
    - retry
  expect: { state: completed, effects: 'hold:1, pay:1' }
