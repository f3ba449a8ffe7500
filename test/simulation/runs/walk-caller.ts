/** Makes the calls of the table, and compares their answers with the model. */
import { EnqueueJobRequest, IfExists, JobsService } from '@millrace/proto/v1/jobs';
import { RetryRunRequest, RunFilter, RunRef, RunsService, SendToRunRequest } from '@millrace/proto/v1/runs';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { status } from '../../../broker/src/core/protocol/status.ts';
import type { CallFailure } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import { type Draft, type IdModel, type ModelRun, shownState } from './id-model.ts';
import { type Call, type Cell, type Effect, isDebounce, isOption, nameOf, type Option } from './table.ts';
import { FOREVER_MS, labelOf, stateOf, type WalkClient, wireState } from './walk-client.ts';

type BulkCall = 'cancelAll' | 'retryAll';

export const MESSAGE_NAME = 'mail';

const OPTIONS: Readonly<Record<Option, Partial<EnqueueJobRequest>>> = {
  keep: {},
  fail: { ifExists: IfExists.IF_EXISTS_FAIL },
  replace: { ifExists: IfExists.IF_EXISTS_REPLACE },
  after: { ifExists: IfExists.IF_EXISTS_AFTER },
  debounce: { debounceMs: FOREVER_MS },
  'after + debounce': { ifExists: IfExists.IF_EXISTS_AFTER, debounceMs: FOREVER_MS },
};
const REFUSALS: Partial<Record<Effect, number>> = { refuses: status.ALREADY_EXISTS, misses: status.NOT_FOUND };
const STARTING: readonly Effect[] = ['starts', 'replaces', 'follows'];

interface Answer {
  readonly key: bigint | undefined;
  /** Whether the call says that it has started the run. */
  readonly isNew: boolean;
}

export class WalkCaller {
  readonly #walk: WalkClient;
  readonly #model: IdModel;
  #label = 0;

  constructor(walk: WalkClient, model: IdModel) {
    this.#walk = walk;
    this.#model = model;
  }

  /** `subject`: the run that the call is about, if its kind can name one. Resolves with the cells that it has met. */
  async call(call: Call, subject?: ModelRun, given: Partial<Draft> = {}): Promise<readonly Cell[]> {
    const endsAsFailed = this.#walk.client.world.random.integer(2) === 0;
    const draft = { label: ++this.#label, endsAsFailed, isDelayed: isDebounce(call), ...given };
    if (call === 'cancelAll' || call === 'retryAll') return await this.#bulk(call, subject, draft);
    return [await this.#single(call, isOption(call) || call === 'orEnqueue' ? undefined : subject, draft)];
  }

  async #single(call: Exclude<Call, BulkCall>, byKey: ModelRun | undefined, draft: Draft): Promise<Cell> {
    const walk = this.#walk;
    const ref = RunRef.create(byKey === undefined ? { type: walk.type, id: walk.id } : { key: byKey.key });
    const { cell, effect, run } = this.#model.call(call, draft, byKey);
    const step = nameOf(cell);
    walk.client.tell(`${walk.id}: ${step} ${effect}, by ${byKey?.key ?? 'id'} with ${JSON.stringify(draft)}`);
    const answer = await this.#send(call, ref, draft);
    // The first try may have canceled the run.
    if (walk.isInDoubt && call === 'cancel') return cell;
    walk.expect('wrong answer', step, isProblem<CallFailure>(answer) ? answer.code : status.OK, REFUSALS[effect] ?? status.OK);
    if (isProblem<CallFailure>(answer)) return cell;
    walk.expect('wrong answer', `${step}, whether it starts a run`, answer.isNew, STARTING.includes(effect));
    if (run !== undefined && STARTING.includes(effect)) run.key = answer.key ?? 0n;
    if (answer.key !== run?.key) walk.expect('wrong answer', step, answer.key && labelOf((await walk.get(answer.key))?.input), run?.label);
    return cell;
  }

  async #send(call: Exclude<Call, BulkCall>, ref: RunRef, { label, endsAsFailed, isDelayed }: Draft): Promise<Answer | CallFailure> {
    const walk = this.#walk;
    const [variables, requestId] = [JSON.stringify({ label }), `${walk.id}-${label}`];
    const options = { failWhenExhausted: endsAsFailed, ...(walk.isBrief && { keepCompletedMs: 0n, keepFailedMs: 0n }) };
    const job = { type: walk.type, id: walk.id, variables, tags: { values: [walk.id] }, options };
    if (isOption(call)) {
      const delayMs = isDelayed && !isDebounce(call) ? FOREVER_MS : 0n;
      const answer = await walk.change(
        JobsService.enqueueJob,
        EnqueueJobRequest.fromPartial({ ...job, requestId, delayMs, ...OPTIONS[call] }),
      );
      return isProblem<CallFailure>(answer) ? answer : { key: answer.processInstanceKey, isNew: !answer.repeated };
    }
    if (call === 'send' || call === 'orEnqueue') {
      const request = { ref, name: MESSAGE_NAME, data: variables, requestId, orEnqueue: call === 'send' ? undefined : job };
      const answer = await walk.change(RunsService.sendToRun, SendToRunRequest.fromPartial(request));
      return isProblem<CallFailure>(answer) ? answer : { key: answer.key, isNew: answer.enqueued };
    }
    if (call === 'get') return { key: (await walk.client.insist(RunsService.getRun, { ref })).run?.key, isNew: false };
    const answer = await (call === 'cancel'
      ? walk.change(RunsService.cancelRun, { ref })
      : walk.change(RunsService.retryRun, RetryRunRequest.fromPartial({ ref })));
    return isProblem<CallFailure>(answer) ? answer : { key: answer.run?.key, isNew: false };
  }

  async #bulk(call: BulkCall, subject: ModelRun | undefined, draft: Draft): Promise<readonly Cell[]> {
    const walk = this.#walk;
    const { world } = walk.client;
    const own = subject && shownState(subject.state);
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
      const page = await walk.change(RunsService[call === 'cancelAll' ? 'cancelRuns' : 'retryRuns'], { filter, pageToken, pageSize });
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
