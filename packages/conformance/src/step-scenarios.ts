/**
 * Conformance scenarios for worker SDKs: enqueued jobs, durable steps, progress and logs. Each job carries a plan of actions for the
 * handler. The gateway records its steps, sleeps, waits and calls in a journal, and "parks" a job that waits, so that no worker holds it.
 * The rules are those of the worker protocol, "Durable steps".
 */
import { BpmnError } from '@millrace/worker';
import { type Harness, JOB_REQUEST_RPCS } from './harness.ts';
import type { Scenario } from './scenario.ts';
import { type Action, type Expectation, gateOf, judgeBy, PlannedJob, RETRIES, WAIT_MS_MAX } from './step-plans.ts';

const HOUR_MS = 3_600_000;
/** How long a worker gets for something that it need not show to the gateway, ms. */
const UNSEEN_MS = 1_000;
/** No lease ends during a scenario, so a job that is leased no more was parked or given back. */
const WITH_JOURNAL = { needsJobStream: true, script: { steps: {} }, settings: { max: 8, leaseMs: 600_000 } } as const;

const step = (name: string, options: Omit<Action, 'op'> = {}): Action => ({ op: 'step', name, ...options });
const sleep = (name: string, ms = HOUR_MS): Action => ({ op: 'sleep', name, ms });
const wait = (name: string, ms = 24 * HOUR_MS): Action => ({ op: 'wait', name, ms });
const all = (...actions: readonly Action[]): Action => ({ op: 'ctxAll', branches: actions.map((action) => [action]) });
const race = (...actions: readonly Action[]): Action => ({ ...all(...actions), op: 'ctxRace' });

/** How often the code of each step has run. */
async function runsOf(harness: Harness, ...steps: readonly string[]): Promise<readonly number[]> {
  // A line is printed before the outcome is sent, but may be read in a later turn of the event loop.
  await harness.wait(10);
  return steps.map((name) => harness.timesPrinted(name));
}

/** Whether the job has an incident whose message has all these words. */
function refusalOf(subject: string, job: PlannedJob, ...words: readonly string[]): Expectation {
  const message = String(job.failures[0]?.['errorMessage']);
  // The protocol allows a number below 0, which raises an incident even in a run that would fail.
  const retriesLeft = job.retriesLeft.map((left) => Math.max(0, left));
  const seen = { retriesLeft, message: words.every((word) => message.includes(word)) ? words : message };
  return [`the end of ${subject}`, seen, { retriesLeft: [0], message: words }];
}

/** Lets the scenario decide when waits and calls are answered. Returns their requests, and a function that answers one by its name. */
function answersOf(harness: Harness) {
  const open = new Map<string, (answer: object | Promise<never>) => void>();
  const asked: unknown[] = [];
  const answerTo = (name: string, ...request: readonly unknown[]): Promise<object> => {
    asked.push(request);
    return new Promise((resolve) => open.set(name, resolve));
  };
  harness.gateway.follow({
    steps: {
      onWait: ({ name, message, correlationKey }) => answerTo(name, message, correlationKey),
      onCall: ({ name, job, variables }) => answerTo(name, job, variables),
    },
  });
  return { asked, answer: (name: string, answer: object | Promise<never>): void => open.get(name)?.(answer) };
}

const attempt: Scenario = {
  name: 'job-attempt',
  shows: "gives the handler the broker's count of attempts, and leaves the wait after a failure to the job's stored backoff",
  needsJobStream: true,
  script: {},
  judge: judgeBy(async (harness) => {
    const plan: readonly Action[] = [{ op: 'fail' }, { op: 'attempt' }];
    const enqueued = new PlannedJob(harness, plan, { 'millrace:attempt': '7', 'millrace:backoff': '60000-3600000' });
    const task = new PlannedJob(harness, plan, {});
    await enqueued.ended();
    await task.until('a failure', () => task.failures.length > 0);
    return [
      ['the values', enqueued.values, [null, 7]],
      ['the retries that are left', enqueued.retriesLeft, [RETRIES - 1]],
      ['the wait of a job with a stored backoff', enqueued.failures[0]?.['backoffMs'], 0],
      ['whether a job without one waits', Number(task.failures[0]?.['backoffMs']) > 0, true],
    ];
  }),
};

const progress: Scenario = {
  ...WITH_JOURNAL,
  name: 'job-progress',
  shows: 'sends progress and log lines while the handler runs and before its outcome, and no line again in a replay',
  judge: judgeBy(async (harness) => {
    const { gate, open } = gateOf(harness, 'work');
    const say = (name: string): readonly Action[] => [
      { op: 'report', name },
      { op: 'log', name },
    ];
    const job = new PlannedJob(harness, [...say('begun'), step('work', { gate }), sleep('rest'), ...say('ended')]);
    await job.until('a log line while the step runs', () => job.journal.lines.length > 0);
    const early = job.journal.progress;
    open();
    await job.parked(1);
    job.journal.advance(HOUR_MS);
    await job.ended();
    return [
      ['the progress while the step runs', early, { done: 1, total: 2, message: 'begun' }],
      ['the last progress', job.journal.progress?.message, 'ended'],
      ['the log', job.journal.lines, ['begun', 'ended']],
      ['whether a line that has waited has an age', (job.journal.lineAgesMs[0] ?? 0) > 0, true],
    ];
  }),
};

const once: Scenario = {
  ...WITH_JOURNAL,
  name: 'steps-once',
  shows: 'does not run a finished step again after the job has failed, nor after the worker was killed',
  judge: judgeBy(async (harness) => {
    const { gate, open } = gateOf(harness, 'cut');
    const job = new PlannedJob(harness, [step('first'), { op: 'fail' }, step('second'), step('cut', { gate })]);
    await job.began('cut');
    await harness.restartProgram();
    open();
    harness.gateway.jobs.putBack(job.key, RETRIES - 1, 0);
    await job.ended();
    return [
      ['the runs of the steps', await runsOf(harness, 'first', 'second', 'cut'), [1, 1, 2]],
      ['the values', job.values, [job.idOf('first'), null, job.idOf('second'), job.idOf('cut')]],
      ['the retries that are left', job.retriesLeft, [RETRIES - 1]],
    ];
  }),
};

const parking: Scenario = {
  ...WITH_JOURNAL,
  name: 'steps-parking',
  shows: 'parks a job for a sleep, a wait and a call, which frees its slot and uses no retry, and goes on with their results',
  settings: { ...WITH_JOURNAL.settings, max: 1 },
  judge: judgeBy(async (harness) => {
    const { asked, answer } = answersOf(harness);
    const job = new PlannedJob(harness, [step('first'), sleep('nap'), wait('paid'), wait('late', HOUR_MS), { op: 'call', name: 'ship' }]);
    const wakes = [
      () => job.journal.advance(HOUR_MS),
      () => answer('paid', { amount: 12 }),
      () => job.journal.advance(HOUR_MS),
      () => answer('ship', { parcel: 7 }),
    ];
    for (const [index, wake] of wakes.entries()) {
      await job.parked(index + 1);
      // This second job needs the worker's only slot, so its end proves that parking has freed the slot.
      await new PlannedJob(harness, []).ended();
      wake();
    }
    await job.ended();
    return [
      ['the values', job.values, [job.idOf('first'), null, { amount: 12 }, null, { parcel: 7 }]],
      ['the runs of the step', await runsOf(harness, 'first'), [1]],
      ['the waits and the call', asked.flat(), ['paid', 'key', 'late', 'key', 'other', { n: 1 }]],
      ['the failures of the job', job.failures, []],
    ];
  }),
};

const errors: Scenario = {
  ...WITH_JOURNAL,
  name: 'steps-errors',
  shows: 'keeps the final failure of a step or call, fails the job for good if the handler does not catch it, and counts tries',
  judge: judgeBy(async (harness) => {
    const { answer } = answersOf(harness);
    const call: Action = { op: 'call', name: 'ship', caught: true };
    const caught = new PlannedJob(harness, [step('caught', { fail: true, attempts: 1, caught: true }), step('undo'), call]);
    const uncaught = new PlannedJob(harness, [step('uncaught', { fail: true, attempts: 1 })]);
    const tried = new PlannedJob(harness, [step('tried', { fail: true, attempts: 2, caught: true }), step('after')]);
    await caught.parked(2);
    answer('ship', Promise.reject(new BpmnError('REFUSED')));
    await tried.parked(1);
    tried.journal.advance(HOUR_MS);
    for (const job of [caught, uncaught, tried]) await job.ended();
    return [
      ['the values after caught errors', caught.values, ['asked to', caught.idOf('undo'), 'REFUSED']],
      ['the journal after caught errors', caught.entries, ['step caught#1!', 'step undo#1', 'call ship#1!']],
      ['the journal after an uncaught error', uncaught.entries, ['step uncaught#1!']],
      ['the journal after two tries', tried.entries, ['step tried#1!', 'sleep tried#1', 'step tried#2!', 'step after#1']],
      ['the runs of the steps', await runsOf(harness, 'caught', 'undo', 'uncaught', 'tried'), [1, 1, 1, 2]],
      ['the retries that are left', [caught.retriesLeft, uncaught.retriesLeft, tried.retriesLeft], [[], [0], []]],
    ];
  }),
};

const names: Scenario = {
  ...WITH_JOURNAL,
  name: 'steps-names',
  shows: 'tells steps of one name apart by their keys, and refuses a step or wait that repeats without one, even after a lost race',
  judge: judgeBy(async (harness) => {
    const { gate, open } = gateOf(harness, 'twin');
    const loop = new PlannedJob(harness, [step('page', { key: 'a' }), step('page', { key: 'b' }), { op: 'fail' }, step('page')]);
    const twins = new PlannedJob(harness, [all(step('twin', { gate }), step('twin', { gate }))]);
    const again = new PlannedJob(harness, [wait('reply', 0), wait('reply', 0)]);
    const lost = new PlannedJob(harness, [race(wait('reply'), sleep('limit', 0)), step('between'), wait('reply', 0)]);
    for (const job of [loop, again, lost]) await job.ended();
    // A worker may let the first step end before it refuses the job.
    await harness.waitUntil(() => twins.hasEnded, UNSEEN_MS);
    open();
    await twins.ended();
    return [
      ['the values', loop.values, [loop.idOf('page[a]'), loop.idOf('page[b]'), null, loop.idOf('page')]],
      ['the runs of the step', await runsOf(harness, 'page'), [3]],
      refusalOf('two steps at a time', twins, 'twin'),
      refusalOf('a second wait', again, 'reply'),
      refusalOf('a wait after a lost race', lost, 'reply'),
    ];
  }),
};

const parallel: Scenario = {
  ...WITH_JOURNAL,
  name: 'steps-parallel',
  shows: 'runs the steps of branches side by side, writes each result when it is there, and parks the job only after the last',
  judge: judgeBy(async (harness) => {
    const [left, right] = [gateOf(harness, 'left'), gateOf(harness, 'right')];
    const job = new PlannedJob(harness, [all(step('left', { gate: left.gate }), step('right', { gate: right.gate }), sleep('nap'))]);
    await job.began('left', 'right');
    right.open();
    await job.until('the result of one step to be written', () => job.entries.length > 0);
    left.open();
    await job.parked(2);
    job.journal.advance(HOUR_MS);
    await job.ended();
    return [
      ['the values', job.values, [[[job.idOf('left')], [job.idOf('right')], [null]]]],
      ['the journal', job.entries, ['step right#1', 'step left#1', 'sleep nap#1']],
      ['the runs of the steps', await runsOf(harness, 'left', 'right'), [1, 1]],
    ];
  }),
};

const racing: Scenario = {
  ...WITH_JOURNAL,
  name: 'steps-race',
  shows: 'lets the branch win whose entry is first in the journal, in each replay, and waits for no loser',
  judge: judgeBy(async (harness) => {
    const [early, late] = [sleep('early'), sleep('late', 2 * HOUR_MS)];
    const orders = [race(early, late), race(late, early)].map((one) => new PlannedJob(harness, [one, { op: 'fail' }]));
    const nested = new PlannedJob(harness, [race(late, all(early, sleep('soon', 1.5 * HOUR_MS))), { op: 'fail' }]);
    const { gate } = gateOf(harness, 'never');
    const slow = new PlannedJob(harness, [race(step('slow', { gate }), sleep('limit', 0)), step('after')]);
    for (const job of orders) {
      await job.parked(0);
      // Both sleeps end before the job wakes, so only their order in the journal can decide the race.
      job.journal.advance(2 * HOUR_MS);
    }
    await nested.parked(0);
    // A branch with several operations wins when a worker has recorded its end, so the other must not be due yet.
    nested.journal.advance(1.5 * HOUR_MS);
    for (const job of [...orders, nested, slow]) await job.ended();
    return [
      ...orders.flatMap((job, winner): Expectation[] => [
        ['the values of a race of sleeps', job.values, [winner, null]],
        ['its journal', job.entries, ['sleep early#1', 'sleep late#1!']],
      ]),
      ['the values of a race whose winner has branches', nested.values, [1, null]],
      ['its sleeps', nested.entries.filter((entry) => entry.startsWith('sleep')), ['sleep early#1', 'sleep soon#1', 'sleep late#1!']],
      ['the values of a race with a step', slow.values, [1, slow.idOf('after')]],
      ['its journal', slow.entries, ['sleep limit#1', 'step after#1']],
    ];
  }),
};

const duplicate: Scenario = {
  ...WITH_JOURNAL,
  name: 'steps-duplicate',
  shows: 'gets a job again while a step runs, runs the step once, and writes its result with the token of the second delivery',
  judge: judgeBy(async (harness) => {
    const { jobs } = harness.gateway;
    const { gate, open } = gateOf(harness, 'long');
    const job = new PlannedJob(harness, [step('first'), step('long', { gate }), step('last')]);
    await job.began('long');
    jobs.putBack(job.key, RETRIES, 0);
    await job.until('the job to be taken again', () => jobs.leased === 1);
    // This empty job is delivered after the duplicate, so its end proves that the worker has received the duplicate.
    await new PlannedJob(harness, []).ended();
    open();
    await job.ended();
    return [
      ['the journal', job.entries, ['step first#1', 'step long#1', 'step last#1']],
      ['the runs of the steps', await runsOf(harness, 'first', 'long', 'last'), [1, 1, 1]],
      ['the failures of the job', job.failures, []],
    ];
  }),
};

const drain: Scenario = {
  ...WITH_JOURNAL,
  name: 'steps-drain',
  shows: 'lets a running step end after SIGTERM, writes its result, and gives the job back before the next step',
  judge: judgeBy(async (harness) => {
    const { gate, open } = gateOf(harness, 'running');
    const job = new PlannedJob(harness, [step('running', { gate }), step('next')]);
    await job.began('running');
    const exit = harness.stopProgram(WAIT_MS_MAX);
    const asksNoMore = (): boolean => harness.calls(JOB_REQUEST_RPCS).every(({ end, request }) => end ?? request['unsubscribed']);
    await job.until('the worker to ask for no more jobs', asksNoMore);
    open();
    const { code } = await exit;
    return [
      ['the journal', job.entries, ['step running#1']],
      ['the runs of the steps', await runsOf(harness, 'running', 'next'), [1, 0]],
      ['the job', { leased: harness.gateway.jobs.leased, hasEnded: job.hasEnded }, { leased: 0, hasEnded: false }],
      ['the failures of the job', job.failures, []],
      ['the exit code', code, 0],
    ];
  }),
};

const noJournal: Scenario = {
  name: 'steps-no-journal',
  shows:
    'raises an incident that names the remedy if the broker has no journal, although the handler catches errors, and runs no more steps',
  script: {},
  judge: judgeBy(async (harness) => {
    const first = new PlannedJob(harness, [step('first', { caught: true }), step('never')]);
    await first.ended();
    const second = new PlannedJob(harness, [step('never', { caught: true })]);
    await second.ended();
    return [
      refusalOf('the first job', first, 'journal', 'Millrace broker'),
      refusalOf('the next job', second, 'journal', 'Millrace broker'),
      ['the runs of later steps', await runsOf(harness, 'never'), [0]],
    ];
  }),
};

/** Skips a scenario if it cannot inspect and steer the gateway's journals, as with the real broker of `npm run try -- proxy`. */
function ifJournalsAreKept(scenario: Scenario): Scenario {
  const notAsked = { faults: [], figures: 'the gateway shows no journals', notApplicable: true };
  return { ...scenario, judge: async (harness) => (harness.gateway.journalOf ? scenario.judge(harness) : notAsked) };
}

export const stepScenarios: readonly Scenario[] = [
  attempt,
  ...[progress, once, parking, errors, names, parallel, racing, duplicate, drain, noJournal].map(ifJournalsAreKept),
];
