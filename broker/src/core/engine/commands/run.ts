/** Processors of RUN: they get, cancel, retry and send to a run that has not ended. The gateway reads any other from the history. */

import { verdict } from '../../protocol/claim.ts';
import { documentOfVariables } from '../../protocol/document.ts';
import { isProblem } from '../../protocol/problem.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import type { RunView } from '../../protocol/values/run.ts';
import { creationWith, freeId, holderOf } from '../enqueue/held-ids.ts';
import { entriesBefore, withoutFinalFailures } from '../enqueue/kept-entries.ts';
import { advanceLine } from '../enqueue/lines.ts';
import { isUndoing, type OpenRun, openRun, openRunsWith, stateOfRun, viewOfRun, waitsForTurn } from '../enqueue/open-run.ts';
import { enqueueAndSend, recipientAmong, sendTo } from '../enqueue/send.ts';
import { refuseEra } from '../lifecycle/claims.ts';
import { announceJob } from '../lifecycle/jobs.ts';
import { withdrawEntries } from '../lifecycle/journal.ts';
import { journalHeader, openEntriesOf } from '../lifecycle/journal-header.ts';
import { putBack } from '../lifecycle/mailbox.ts';
import { redirectMessage } from '../lifecycle/routing.ts';
import { endRun } from '../lifecycle/run-end.ts';
import { finishUndo } from '../lifecycle/undo.ts';
import { replaceLocal, visibleVariables } from '../lifecycle/variables.ts';
import type { Processing, Processor, Processors } from '../processing.ts';
import { isAllowed } from '../schedules/views.ts';
import type { Entry } from '../state/journals.ts';

type Command = RecordOf<'RUN'>;
type Asked = Command['value'];

const NO_RUN = rejection('NOT_FOUND', 'Expected a run that has not ended, but there is none');

export const runCommands: Processors<'RUN'> = {
  GET: withRuns((p, asked, newest) => answer(p, newest, viewFor(p, asked, newest))),
  CANCEL: withRuns(cancel),
  RETRY: withRuns((p, asked, newest, runs) => retry(p, asked, runs.findLast((run) => !waitsForTurn(run)) ?? newest)),
  SEND: send,
  GET_JOURNAL: withRuns((p, _asked, newest) => answerJournal(p, newest)),
  FREE(p, { value }) {
    const creation = creationWith(value, value.otherKey);
    const refused = refuseCaller(value) ?? (holderOf(p, creation) ? redirectMessage(p, value.businessId) : notHere(p, value));
    if (refused !== undefined) return refused;
    freeId(p, creation);
    p.answer(p.compose('RUN', 'ANSWERED', -1, {}));
    return undefined;
  },
  LINK(p, { key, value }) {
    const { tenantId, bpmnProcessId, otherKey } = value;
    if (key > p.state.partition.lastKey) return NO_RUN;
    const refused = refuseCaller(value);
    if (refused === undefined) p.answer(p.emit('RUN', 'LINKED', key, { processInstanceKey: key, tenantId, bpmnProcessId, otherKey }));
    return refused;
  },
  ADVANCE(p, { value }) {
    advanceLine(p, value);
    return undefined;
  },
};

/** Makes a processor that finds the runs of its command. For an id without one, it answers with the key that holds the id. */
function withRuns(
  act: (p: Processing, asked: Asked, newest: OpenRun, runs: readonly OpenRun[]) => Rejection | undefined,
): Processor<'RUN'> {
  return (p, { key, value: asked }) => {
    if (asked.businessId === '') {
      const run = openRun(p, key);
      if (run === undefined || !isAllowed(asked.scopes, run.instance.tenantId, run.instance.bpmnProcessId)) return NO_RUN;
      return asked.states.length === 0 || asked.states.includes(stateOfRun(p, run)) ? act(p, asked, run, [run]) : NO_RUN;
    }
    const refused = refuseCaller(asked);
    if (refused !== undefined) return refused;
    const runs = openRunsWith(p, asked);
    const newest = runs.at(-1);
    if (newest !== undefined) return act(p, asked, newest, runs);
    const otherKey = holderOf(p, creationWith(asked))?.runKey;
    if (otherKey === undefined) return notHere(p, asked);
    p.answer(p.compose('RUN', 'ANSWERED', -1, { otherKey }));
    return undefined;
  };
}

const sendToOpen = withRuns((p, asked, _newest, runs) => {
  const run = recipientAmong(p, runs);
  return run === undefined ? NO_RUN : sendTo(p, asked, run, false);
});

function send(p: Processing, command: Command): Rejection | undefined {
  const { value: asked } = command;
  const refused = asked.businessId === '' ? undefined : refuseCaller(asked);
  if (refused !== undefined) return refused;
  const earlier = p.state.enqueueRequests.findSent(asked);
  if (earlier !== undefined) {
    p.answer(p.compose('RUN', 'SENT', earlier.key, { isEnqueued: earlier.isEnqueued }));
    return undefined;
  }
  const starts = asked.businessId !== '' && asked.orEnqueue.input !== '' && recipientAmong(p, openRunsWith(p, asked)) === undefined;
  return starts ? enqueueAndSend(p, asked) : sendToOpen(p, command);
}

function answerJournal(p: Processing, { instance, jobKey, job }: OpenRun): Rejection | undefined {
  if (job === undefined) return NO_RUN;
  const entries = p.state.journals.of(jobKey);
  const journal = journalHeader(entries.settledAfter(0), job.value.parkDelayMs, openEntriesOf(entries));
  const variables = documentOfVariables(visibleVariables(p, job.value.elementInstanceKey));
  p.answer(p.compose('RUN', 'ANSWERED', instance.key, { jobKey, journal, variables }));
  return undefined;
}

function refuseCaller({ scopes, tenantId, bpmnProcessId }: Asked): Rejection | undefined {
  if (isAllowed(scopes, tenantId, bpmnProcessId)) return undefined;
  return rejection(
    'FORBIDDEN',
    `Expected a rule of --access that allows this for '${bpmnProcessId}' in tenant ${tenantId}, but there is none`,
  );
}

function notHere(p: Processing, asked: Asked): Rejection {
  return redirectMessage(p, asked.businessId) ?? refuseEra(p, asked) ?? (asked.claim === 'IF_HELD' ? verdict('notHeld') : NO_RUN);
}

function viewFor(p: Processing, { readScopes, states }: Asked, run: OpenRun): RunView {
  // Only the commands for many runs name states, and nobody reads their answers.
  return viewOfRun(p, run, states.length === 0 && isAllowed(readScopes, run.instance.tenantId, run.instance.bpmnProcessId));
}

function answer(p: Processing, { instance }: OpenRun, view: RunView): undefined {
  p.answer(p.compose('RUN', 'ANSWERED', instance.key, { view }));
}

function cancel(p: Processing, asked: Asked, newest: OpenRun, runs: readonly OpenRun[]): Rejection | undefined {
  const { key, parentProcessInstanceKey } = newest.instance;
  if (parentProcessInstanceKey >= 0 && !p.state.journals.isCalled(key))
    return rejection('INVALID_STATE', 'Expected to cancel a run, but a call activity waits for it: cancel the instance of that');
  const view = viewFor(p, asked, newest);
  for (const run of runs)
    if (isUndoing(p, run) && stateOfRun(p, run) === 'FAILED') finishUndo(p, run.jobKey);
    else endRun(p, run.instance.key);
  return answer(p, newest, { ...view, state: 'CANCELED', isUndoing: isUndoing(p, newest) });
}

function retry(p: Processing, asked: Asked, run: OpenRun): Rejection | undefined {
  const { instance, jobKey, job } = run;
  if (p.state.partition.isBanned(instance.key))
    return rejection('INVALID_STATE', 'Expected to retry a run, but it is banned after an error of the engine: cancel it first');
  const state = stateOfRun(p, run);
  if (asked.fromStep !== '' && isUndoing(p, run))
    return rejection('INVALID_STATE', 'Expected to repeat steps of a run, but they are being undone: retry it without a step');
  if (asked.fromStep !== '' && state !== 'FAILED')
    return rejection(
      'INVALID_STATE',
      `Expected to repeat steps of a run that has failed or ended, but it is ${state.toLowerCase()}: cancel it first`,
    );
  if (job !== undefined && state === 'FAILED') {
    const refused = isUndoing(p, run) ? undefined : rewind(p, jobKey, job.value, asked.fromStep);
    if (refused !== undefined) return refused;
    resolve(p, jobKey, job.value);
  } else if (job?.state === 'FAILED')
    announceJob(p, p.emit('JOB', 'RECURRED_AFTER_BACKOFF', jobKey, { ...job.value, recurringTime: -1 }).value);
  return answer(p, run, viewFor(p, asked, { ...run, job: p.state.jobs.get(jobKey) }));
}

function resolve(p: Processing, jobKey: number, job: Value<'JOB'>): void {
  const { incidents } = p.state;
  const incidentKey = incidents.ofJob(jobKey) ?? -1;
  // A run from before feature level 4 does not know its attempts, and may not be safe to repeat.
  p.emit('JOB', 'RETRIES_UPDATED', jobKey, { ...job, retries: job.enqueuedAt < 0 ? 1 : job.run.attempts });
  p.emit('INCIDENT', 'RESOLVED', incidentKey, { ...incidents.get(incidentKey)?.value });
  announceJob(p, job);
}

/** Takes the entries out of the journal that run again. */
function rewind(p: Processing, jobKey: number, job: Value<'JOB'>, fromStep: string): Rejection | undefined {
  const { journals } = p.state;
  const settled = journals.of(jobKey).settledAfter(0);
  const kept = fromStep === '' ? withoutFinalFailures(settled) : entriesBefore(settled, fromStep);
  if (isProblem(kept)) return rejection('INVALID_STATE', kept.problem);
  if (fromStep !== '') {
    withdrawEntries(p, jobKey);
    // A checkpoint may be from behind that step.
    replaceLocal(p, job, job.elementInstanceKey, '{}');
  }
  const keys = new Map(
    journals
      .of(jobKey)
      .keys()
      .map((key) => [journals.entries.get(key)?.value.order, key]),
  );
  const keyOf = ({ order }: Entry): number => keys.get(order) ?? -1;
  const staying = new Set(kept);
  const dropped = settled.filter((entry) => !staying.has(entry));
  putBack(p, dropped);
  for (const [key, receive] of dropped.length === 0 ? [] : journals.of(jobKey).receives())
    p.emit('JOURNAL_ENTRY', 'OPENED', key, {
      ...receive,
      openedAfter: kept.findLastIndex(({ order }) => order <= receive.openedAfter) + 1,
    });
  for (const entry of dropped) p.emit('JOURNAL_ENTRY', 'WITHDRAWN', keyOf(entry), { ...entry, value: '' });
  for (const [index, entry] of kept.entries())
    if (entry.order !== index + 1) p.emit('JOURNAL_ENTRY', 'SETTLED', keyOf(entry), { ...entry, order: index + 1 });
  return undefined;
}
