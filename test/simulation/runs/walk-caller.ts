/** Makes the calls of the table, and compares their answers with the model. */
import { EnqueueJobRequest, IfExists, JobsService } from '@millrace/proto/v1/jobs';
import { RetryRunRequest, RunFilter, RunRef, RunsService, SendToRunRequest } from '@millrace/proto/v1/runs';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { status } from '../../../broker/src/core/protocol/status.ts';
import type { CallFailure } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import { type Draft, type IdModel, isOpen, type ModelRun, shownState } from './id-model.ts';
import {
  type BulkCall,
  type Call,
  type Cell,
  callsFor,
  type Effect,
  isBulk,
  isDebounce,
  isOption,
  isOrEnqueue,
  isSend,
  nameOf,
  type Option,
  STATES,
  type State,
} from './table.ts';
import { FOREVER_MS, labelOf, stateOf, type WalkClient, wireState } from './walk-client.ts';

export const MESSAGE_NAME = 'mail';

type FirstCall = Exclude<Option, 'requestId'>;

const OPTIONS: Readonly<Record<FirstCall, Partial<EnqueueJobRequest>>> = {
  keep: {},
  fail: { ifExists: IfExists.IF_EXISTS_FAIL },
  replace: { ifExists: IfExists.IF_EXISTS_REPLACE },
  after: { ifExists: IfExists.IF_EXISTS_AFTER },
  debounce: { debounceMs: FOREVER_MS },
  'after + debounce': { debounceMs: FOREVER_MS },
  'after + latest': { ifExists: IfExists.IF_EXISTS_AFTER },
  sequence: { id: '' },
  'sequence + keep': {},
  'sequence + fail': { ifExists: IfExists.IF_EXISTS_FAIL },
};
const LASTING = { lastingRequest: true, requestPart: 2_000 };
const BULK_METHODS = { cancelAll: 'cancelRuns', retryAll: 'retryRuns', deleteAll: 'deleteRuns' } as const;
const REFUSALS: Partial<Record<Effect, number>> = {
  refuses: status.ALREADY_EXISTS,
  misses: status.NOT_FOUND,
  declines: status.FAILED_PRECONDITION,
};
const STARTING: readonly Effect[] = ['starts', 'replaces', 'follows', 'joins'];
/** They have no request id, and the answer to a repeat tells of the state that the first try has left. */
const ANSWERED_ANEW: readonly Call[] = ['cancel', 'delete', 'retry + input'];
const ALIAS_SENDS: readonly Call[] = ['send + alias', 'orEnqueue + alias'];
const SHOWN_STATES = [...new Set((Object.keys(STATES) as State[]).map(shownState))].filter((state) => state !== 'none');
/** One in so many calls has a delay, if it can. */
const DELAY_ODDS = 5;

interface Answer {
  readonly key: bigint | undefined;
  /** Whether the call says that it has started or deleted the run. */
  readonly hasActed: boolean;
}

/** A call with a lasting request id that was confirmed. */
interface Remembered {
  readonly call: FirstCall;
  readonly requestId: string;
  readonly label: number;
  readonly answer: Answer;
}

export class WalkCaller {
  readonly #walk: WalkClient;
  readonly #model: IdModel;
  readonly #remembered: Remembered[] = [];
  #label = 0;

  constructor(walk: WalkClient, model: IdModel) {
    this.#walk = walk;
    this.#model = model;
  }

  /** The calls that it can make now. */
  get calls(): readonly Call[] {
    return callsFor(this.#model.isSequence).filter((call) => call !== 'requestId' || this.#remembered.length > 0);
  }

  /** `subject`: the run that the call is about, if its kind can name one. Resolves with the cells that it has met. */
  async call(call: Call, subject?: ModelRun, given: Partial<Draft> = {}): Promise<readonly Cell[]> {
    const { random } = this.#walk.client.world;
    const isDelayed = isDebounce(call) || (isOption(call) && random.integer(DELAY_ODDS) === 0);
    const draft = { label: ++this.#label, endsAsFailed: random.integer(2) === 0, isDelayed, ...given };
    if (isBulk(call)) return await this.#bulk(call, subject, draft);
    if (call === 'requestId') return [await this.#repeat(draft)];
    return [await this.#single(call, isOption(call) || isOrEnqueue(call) ? undefined : subject, draft)];
  }

  /** The model hears of a call after its answer, because a full broker may refuse it. */
  async #single(call: Exclude<Call, BulkCall | 'requestId'>, byKey: ModelRun | undefined, draft: Draft): Promise<Cell> {
    const walk = this.#walk;
    const ref = RunRef.create(byKey === undefined ? { type: walk.type, id: walk.id } : { key: byKey.key });
    const answer = await this.#send(call, ref, draft, (byKey ?? this.#model.subjectOf(call))?.state ?? 'none');
    const { cell, effect, run } = this.#model.call(call, draft, byKey);
    const step = nameOf(cell);
    walk.client.tell(`${walk.id}: ${step} ${effect}, by ${byKey?.key ?? 'id'} with ${JSON.stringify(draft)}`);
    if (walk.isInDoubt && ANSWERED_ANEW.includes(call)) return cell;
    walk.expect('wrong answer', step, isProblem<CallFailure>(answer) ? answer.code : status.OK, REFUSALS[effect] ?? status.OK);
    if (isProblem<CallFailure>(answer)) return cell;
    walk.expect('wrong answer', `${step}, whether it acts`, answer.hasActed, STARTING.includes(effect) || effect === 'deletes');
    if (run !== undefined && STARTING.includes(effect)) run.key = answer.key ?? 0n;
    if (answer.key === run?.key) return cell;
    // A deleted run can still have the id.
    const label = run && (this.#model.runs.includes(run) ? run.label : 'deleted');
    walk.expect('wrong answer', step, answer.key && (labelOf((await walk.get(answer.key))?.input) ?? 'deleted'), label);
    return cell;
  }

  /** The options of a repeat do not count. Its id and its sequence do, and another input is refused. */
  async #repeat(draft: Draft): Promise<Cell> {
    const walk = this.#walk;
    const { world } = walk.client;
    const first = world.anyOf(this.#remembered) as Remembered;
    const call = this.#model.isSequence ? first.call : (world.anyOf([first.call, 'replace', 'fail'] as const) as FirstCall);
    const isChanged = world.random.integer(2) === 0;
    const answer = await this.#enqueue(call, isChanged ? draft : { ...draft, label: first.label }, {
      requestId: first.requestId,
      ...LASTING,
    });
    const { cell } = this.#model.call('requestId', draft);
    const textOf = (one: Answer | CallFailure): string =>
      isProblem<CallFailure>(one) ? `status ${one.code}` : `${one.key} ${one.hasActed}`;
    const [seen, expected] = [textOf(answer), isChanged ? `status ${status.INVALID_ARGUMENT}` : textOf(first.answer)];
    walk.expect('request forgotten', `${nameOf(cell)}, as ${first.requestId}`, seen, expected);
    return cell;
  }

  /** `state`: of the run that the call will meet. */
  async #send(call: Exclude<Call, BulkCall | 'requestId'>, ref: RunRef, draft: Draft, state: State): Promise<Answer | CallFailure> {
    const walk = this.#walk;
    const requestId = `${walk.id}-${draft.label}`;
    if (isOption(call)) {
      const isLasting = this.#remembered.length === 0 || walk.client.world.random.integer(2) === 0;
      const answer = await this.#enqueue(call, draft, { requestId, ...(isLasting && LASTING) });
      if (isLasting && !isProblem<CallFailure>(answer)) this.#remembered.push({ call, requestId, label: draft.label, answer });
      return answer;
    }
    if (isSend(call)) {
      const job = this.#jobOf(draft);
      const name = ALIAS_SENDS.includes(call) ? { nameUnderEdition: MESSAGE_NAME } : { name: MESSAGE_NAME };
      const request = { ref, ...name, data: job.variables, requestId, orEnqueue: isOrEnqueue(call) ? job : undefined };
      const answer = await walk[isOrEnqueue(call) ? 'addWork' : 'change'](RunsService.sendToRun, SendToRunRequest.fromPartial(request));
      return isProblem<CallFailure>(answer) ? answer : { key: answer.key, hasActed: answer.enqueued };
    }
    if (call === 'get') return { key: (await walk.client.insist(RunsService.getRun, { ref })).run?.key, hasActed: false };
    if (call === 'delete') {
      const answer = await walk.change(RunsService.deleteRun, { ref });
      return isProblem<CallFailure>(answer) ? answer : { key: undefined, hasActed: answer.deleted };
    }
    const answer = await (call === 'cancel' ? walk.change(RunsService.cancelRun, { ref }) : this.#retry(call, ref, draft, state));
    return isProblem<CallFailure>(answer) ? answer : { key: answer.run?.key, hasActed: false };
  }

  #jobOf({ label, endsAsFailed }: Draft) {
    const { type, id, isBrief } = this.#walk;
    const options = { failWhenExhausted: endsAsFailed, ...(isBrief && { keepCompletedMs: 0n, keepFailedMs: 0n }) };
    return { type, id, variables: JSON.stringify({ label }), tags: { values: [id] }, options };
  }

  async #enqueue(call: FirstCall, draft: Draft, given: Partial<EnqueueJobRequest>): Promise<Answer | CallFailure> {
    const delayMs = draft.isDelayed && !isDebounce(call) ? FOREVER_MS : 0n;
    const sequence = this.#model.isSequence ? this.#walk.id : undefined;
    const job = this.#jobOf(draft);
    const options = { ...job.options, edition: call === 'after' || call === 'debounce' ? 0 : undefined };
    const request = EnqueueJobRequest.fromPartial({ ...job, options, delayMs, sequence, ...OPTIONS[call], ...given });
    const answer = await this.#walk.addWork(JobsService.enqueueJob, request);
    return isProblem<CallFailure>(answer) ? answer : { key: answer.processInstanceKey, hasActed: !answer.repeated };
  }

  #retry(call: Call, ref: RunRef, draft: Draft, state: State) {
    const walk = this.#walk;
    if (call === 'retry') return walk.change(RunsService.retryRun, RetryRunRequest.fromPartial({ ref }));
    const own = SHOWN_STATES.filter((other) => other === shownState(state));
    const others = SHOWN_STATES.filter((other) => !own.includes(other));
    const ifStates = call === 'retry + ifState' ? others : (walk.client.world.anyOf([[], own, SHOWN_STATES]) ?? []);
    const input = call === 'retry + input' ? this.#jobOf(draft).variables : undefined;
    return walk.change(RunsService.retryRunWith, { ref, fromStep: '', input, ifStates: ifStates.map(wireState) });
  }

  async #bulk(call: BulkCall, subject: ModelRun | undefined, draft: Draft): Promise<readonly Cell[]> {
    const walk = this.#walk;
    const { world } = walk.client;
    // A deletion refuses the states of open runs, but `failed` is also one of ended ones.
    const isRefused = call === 'deleteAll' && subject !== undefined && isOpen(subject) && subject.state !== 'incident';
    const own = subject === undefined || isRefused ? undefined : shownState(subject.state);
    const state = call === 'retryAll' ? (own ?? 'failed') : world.anyOf([own, undefined]);
    const types = (call === 'retryAll' ? undefined : world.anyOf([[], [walk.type, walk.childType]])) ?? [walk.type];
    const filter = RunFilter.fromPartial({ types, tags: [walk.id], states: state === undefined ? [] : [wireState(state)] });
    const pageSize = world.random.integer(2);
    const callers = this.#model.runs.filter((run) => run.state === 'sleeping');
    const { cells, count } = this.#model.bulk(call, { state, namesChildren: types.length > 1 }, draft);
    const step = `${call} of ${state ?? 'any state'} and the types [${types}]`;
    walk.client.tell(`${walk.id}: ${step} changes ${count}, in pages of ${pageSize}`);
    let [counted, pageToken] = [0, ''];
    do {
      const page = await walk.change(RunsService[BULK_METHODS[call]], { filter, pageToken, pageSize });
      if (isProblem<CallFailure>(page)) throw new Error(`refused: ${step} of ${walk.id}: ${page.problem}`);
      [counted, pageToken] = [counted + page.count, page.nextPageToken];
      for (const { key } of callers.filter((run) => run.state === 'canceled')) {
        const found = await walk.get(key);
        if (found !== undefined && stateOf(found) === 'waiting') throw new Error(`caller woken: ${step} of ${walk.id}`);
      }
    } while (pageToken !== '');
    if (!walk.isInDoubt) walk.expect('wrong count', step, counted, count);
    return cells;
  }
}
