/** Tests of releases that may fail with this build. A break that no release has shipped yet does not belong here: mend the build. */
import type { Exemption } from './results.ts';

const WORKER = 'workers/src/worker.test.ts';
const INTERCEPTORS = 'workers/src/interceptors/interceptors.test.ts';

export const exemptions: readonly Exemption[] = [
  {
    until: '66f18899',
    reason: 'It expects the refusal of a clean-up by a guess from the source, which also refused right ones.',
    tests: [
      'tests/test_models.py::test_clean_ups_are_checked_when_the_job_comes_second',
      'tests/test_step_habits.py::test_a_clean_up_that_parking_would_run_is_refused',
      ...[
        'async with AsyncExitStack() as stack:\\n  stack.callback(release, hold)\\n  await rest(job)',
        'async with AsyncExitStack() as stack:\\n  stack.callback(lambda: release(hold))\\n  await rest(job)',
        'body2',
        'async with AsyncExitStack() as stack:\\n  stack.push_async_callback(release_soon)\\n  await rest(job)',
        'async with AsyncExitStack() as stack:\\n  stack.push(release)\\n  await rest(job)',
        'async with AsyncExitStack() as stack:\\n  stack.push_async_exit(Releasing(hold))\\n  await rest(job)',
        'async with AsyncExitStack() as stack:\\n  stack.enter_context(releasing(hold))\\n  await rest(job)',
        'body7',
        'async with AsyncExitStack() as stack:\\n  register(stack)\\n  await rest(job)',
        "with ExitStack() as s:\\n  for _ in 'ab':\\n    await rest(job)\\n    s.callback(release)",
        's = ExitStack()\\ns.callback(release)\\ntry: await rest(job)\\nfinally: s.close()',
        'with releasing(hold): await rest(job)',
        'manager = Releasing(hold)\\nasync with manager: await rest(job)',
        'await Saga(job).run()',
        'try: await rest(job)\\nfinally: await release_soon(job)',
        'try: await rest(job)\\nfinally: answer = release(hold)',
        'try: pass\\nexcept KeyError: pass\\nelse: await rest(job)\\nfinally: release()',
        'async def inner():\\n  try: await rest(job)\\n  finally: release()\\nawait inner()',
      ].map((body) => `tests/test_clean_ups.py::test_what_parking_would_release_is_refused[${body}]`),
    ],
  },
  {
    until: '66f18899',
    reason: 'It expects the refusal of a tag that begins with a digit or has a space, which runs may now have.',
    tests: [
      'release/clients/go/outbox > TestBadRowsAreRefusedBeforeTheStatement',
      'test/outbox/rows.test.ts > the options {"tags":["a b"]} of a run are refused before the commit',
    ],
  },
  {
    until: '66f18899',
    reason: 'It expects the refusal of an id within a sequence, which works now.',
    tests: [
      'dev.millrace.testing.OperationTest$Calls > optionsOfRunsReachTheBroker',
      'test/outbox/rows.test.ts > the options {"id":"a","sequence":"b"} of a run are refused before the commit',
    ],
  },
  {
    until: '66f18899',
    reason: "It reads the release's own sources, which are deleted here, and runs nothing of this build.",
    tests: ['clients/typescript/src/loading.test.ts > no module is loaded on demand, which Jest cannot do by default'],
  },
  {
    until: '66f18899',
    reason: 'It expects the message that a job "still runs" while it is delayed by a day.',
    tests: ['tests/test_enqueue.py::test_a_job_gives_its_result_or_its_incident'],
  },
  {
    until: '66f18899',
    reason: 'It waits until a full push worker gives back jobs beyond its max. The broker no longer sends those.',
    tests: [
      'tests/test_jobs.py::test_a_worker_that_is_behind_its_push_stream_gives_the_unread_jobs_back',
      'release/clients/go/worker > TestJobsDoNotHarmEachOther',
      'release/clients/go/worker > TestJobsDoNotHarmEachOther/a_worker_that_is_behind_its_push_stream_gives_the_unread_jobs_back',
      'dev.millrace.testing.AttemptsTest > aWorkerThatIsBehindItsPushStreamGivesTheUnreadJobsBack',
      'tests/jobs.rs > a_worker_that_is_behind_its_push_stream_gives_the_unread_jobs_back',
    ],
  },
  {
    until: '66f18899',
    reason: 'It asserts a real time, which a busy machine exceeds.',
    tests: [
      `${WORKER} > thousands of job types the start takes time in proportion to their number`,
      'clients/typescript/src/grpc-transport.test.ts > several gateways asks another gateway when one does not answer',
    ],
  },
  {
    until: '323d9dbb',
    reason: 'It ignores the promise of `lease.extend`, which rejects if the cancellation overtakes the answer.',
    tests: ['agent/src/agent.test.ts > events and cancellation cancelling the instance aborts the model call'],
  },
  {
    until: '323d9dbb',
    reason: "It expects the refusal of a duration that is valid now: '1h30m', '5s' in a header, or a negative delay.",
    tests: [
      'clients/typescript/src/duration.test.ts > parseDuration refuses 1h30m',
      'http-tasks/src/http-task.test.ts > a header that is not valid stops the job before the call',
      'workers/src/testing/broker/enqueued-jobs.test.ts > the options {"delay":-1} are refused',
    ],
  },
  {
    until: '323d9dbb',
    reason: 'Its example of an unknown option is `retry.attempts`, which exists now.',
    tests: ['clients/typescript/src/client.test.ts > programs in JavaScript unknown names are refused in what belongs to a request, too'],
  },
  {
    until: '323d9dbb',
    reason: 'It expects the refusal of a call that works now.',
    tests: ['workers/src/steps/steps.test.ts > a call of a job with a delay is an incident that says why'],
  },
  {
    until: '323d9dbb',
    reason: 'It expects the refusal of a join that may wait for ever. Programs of 4f4a237c define such processes, so they get a warning.',
    tests: [
      'test/builder/events.test.ts > refuses a mistake: wait for ever',
      ...[
        'an error',
        'a timer',
        'a condition',
        'an inclusive condition',
        'an event',
        'a step of a loop',
        'the only joined branch of an inner gateway',
        'an error in a sub-process that only catches errors',
        'an error in a boundary branch',
        'an error before the terminate end event that would stop the wait',
        'an error in each of two paths that terminate',
      ].map((cause) => `test/builder/endings.test.ts > refuses a branch that ends by ${cause}`),
    ],
  },
  {
    until: '4f4a237c',
    reason: '323d9dbb gives up a handler that was told to stop, and its own version of this test demands the opposite.',
    tests: [
      `${WORKER} > leases a handler that never ends is told as a leak`,
      `${INTERCEPTORS} > dead letter of a job whose lease is ended: 1`,
      'workers/src/drain.test.ts > at the deadline a handler may still complete its job, raise an error, or choose its retries',
      'workers/src/rx/rx.test.ts > jobs that wait for their turn are not begun after the worker has closed',
    ],
  },
  {
    until: '4f4a237c',
    reason: "323d9dbb gives back the jobs that a closing worker holds, so their end is 'given-back' and not 'unknown'.",
    tests: ['workers/src/rx/rx.test.ts > a job is settled once also when the worker has closed before'],
  },
  {
    until: '4f4a237c',
    reason: '323d9dbb fails a job whose response holds a secret as a number, and its own version of this test demands that.',
    tests: [
      'http-tasks/src/secrets.test.ts > a secret comes back neither as a number, nor in a later job, nor as the path of a secret URL',
    ],
  },
  {
    until: '4f4a237c',
    reason: '323d9dbb fails a job whose raw result is not UTF-8, and its own version of this test demands that.',
    // Go also fails the tests around a subtest.
    tests: ['', '/a_handler_fails_only_its_job', '/a_handler_fails_only_its_job/cut-raw-result'].map(
      (subtest) => `release/clients/go/worker > TestJobsDoNotHarmEachOther${subtest}`,
    ),
  },
  {
    until: '4f4a237c',
    reason: 'It pins the order of `left`. The version of this test in 323d9dbb demands the same jobs in the other order.',
    tests: ['workers/src/drain.test.ts > the report names handlers that go on, and answers the broker never confirmed'],
  },
  {
    until: '4f4a237c',
    reason: 'It expects a rate limit of the model to cost a retry. The tests of 323d9dbb demand that the job keeps its retries.',
    tests: ['agent/src/agent.test.ts > failures of the model are repeated by the broker alone, when the provider allows it'],
  },
  {
    until: '4f4a237c',
    reason:
      'The tests of acknowledgements ignore the promise of `report`. If closing overtakes the answer, it rejects during the next test.',
    tests: ['acknowledges a batch at once if a job still runs', 'subscribes, takes jobs, acknowledges them and grants credits'].map(
      (title) => `clients/typescript/src/job-stream.test.ts > job stream ${title}`,
    ),
  },
  {
    until: 'adbfbacb',
    reason: "It pins the words 'no gRPC port'. The version of this test in later releases demands 'not a gRPC port'.",
    tests: [
      'clients/typescript/src/grpc-transport.test.ts > several gateways says when the port belongs to a server without gRPC, such as the management server',
    ],
  },
  {
    until: 'adbfbacb',
    reason: 'It lists all attributes of a span, and 3a0ea5a9 has added `error.type`.',
    tests: [`${INTERCEPTORS} > metrics and traces see begin and end`],
  },
  {
    until: 'e6c3c09e',
    reason: 'adbfbacb has changed the first backoff from 1 s to 10 s, and the tests of all later releases demand that.',
    tests: [`${WORKER} > outcomes returned variables complete, thrown errors choose`],
  },
  {
    until: 'e6c3c09e',
    reason: 'Its fake worker expects the deadline as an argument. From adbfbacb on, the worker applies the same 10 s itself.',
    tests: [
      'workers/src/sigterm.test.ts > with 0 jobs left the process exits with 0',
      'workers/src/sigterm.test.ts > with 2 jobs left the process exits with 1',
    ],
  },
  {
    until: 'e6c3c09e',
    reason: 'It pins the wording of a failed assertion, which says more from adbfbacb on.',
    tests: [
      'workers/src/testing/broker/test-broker.test.ts > a test broker an assertion that does not hold says where the instance stands',
    ],
  },
  {
    until: 'e6c3c09e',
    reason: 'Later releases count an unconfirmed completion as unknown and also list it as left, and their tests demand both.',
    tests: ['poll {}', 'auto {}', 'auto { jobStream: true }'].map(
      (source) =>
        `workers/src/testing/fault-gateway/faults.test.ts > source ${source} unanswered completion: close returns within its deadline`,
    ),
  },
  {
    until: '323d9dbb',
    reason: 'It expects no warning for a name that repeats without a key, and for a step that is added in the replayed past.',
    tests: ['', '/replay'].map((part) => `release/clients/go/worker > TestJobsStepsAndSchedules${part}`),
  },
];
