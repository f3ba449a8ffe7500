/** The calls of one walk, and what it can see of its runs. */
import { ListRunsRequest, type Run, RunRef, RunState, RunsService } from '@millrace/proto/v1/runs';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { status } from '../../../broker/src/core/protocol/status.ts';
import type { CallFailure, ChannelMethod } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import { type Client, PASSING, REPEAT_MS } from './client.ts';
import { type IdModel, isOpen, type ModelRun, shownState } from './id-model.ts';
import { STATES, type State } from './table.ts';

/** Longer than any seed, so a state changes only by a call. Milliseconds. */
export const FOREVER_MS = 3_600_000n;
/** Before and after the shortest `keep` of 30 s, in virtual milliseconds. */
const STILL_KEPT_MS = 20_000;
const DELETED_MS = 45_000;

export const labelOf = (json: string | undefined): number | undefined => (JSON.parse(json ?? '{}') as { label?: number }).label;
export const wireState = (state: State): RunState => RunState[`RUN_STATE_${state.toUpperCase()}` as keyof typeof RunState];
export const stateOf = (run: Run): string => String((Object.keys(STATES) as State[]).find((state) => wireState(state) === run.state));

/** A broker that is short of memory or disk space has refused new work. */
export class NoRoom extends Error {}

export class WalkClient {
  /** A call has got no answer, and may still arrive. So the walk ends after the check of this step. */
  isInDoubt = false;
  /** Its runs are kept as briefly as the broker allows. */
  isBrief = false;
  readonly client: Client;
  /** No other walk uses it meanwhile. */
  readonly type: string;
  /** It is also the tag of all its runs. */
  readonly id: string;
  /** What each run was like at its last check. */
  readonly #checked = new Map<ModelRun, string>();

  constructor(client: Client, type: string, id: string) {
    this.client = client;
    this.type = type;
    this.id = id;
  }

  get childType(): string {
    return `${this.type}-child`;
  }

  /** Repeats a call until it is confirmed or refused for good. */
  async change<Request, Response>(
    method: ChannelMethod<Request, Response>,
    request: Request,
    isNewWork = false,
  ): Promise<Response | CallFailure> {
    for (; ; await this.client.pause(REPEAT_MS)) {
      const result = await this.client.call(method, request);
      if (!isProblem<CallFailure>(result) || !PASSING.has(result.code)) return result;
      const lacksRoom = result.code === status.RESOURCE_EXHAUSTED;
      if (lacksRoom && isNewWork && !this.isInDoubt) throw new NoRoom();
      this.isInDoubt ||= !result.isUnwritten && !lacksRoom && result.reason?.name !== 'NOT_WRITTEN';
    }
  }

  /** The same for a call that a full broker may refuse. Throws {@link NoRoom}. */
  addWork<Request, Response>(method: ChannelMethod<Request, Response>, request: Request): Promise<Response | CallFailure> {
    return this.change(method, request, true);
  }

  async get(key: bigint): Promise<Run | undefined> {
    return (await this.client.insist(RunsService.getRun, { ref: RunRef.create({ key }) })).run;
  }

  /** Reads the runs that must have changed, and lists all. `step` names what was done last. `runsUntaken` precedes that finding. */
  async check(model: IdModel, step: string, runsUntaken?: (run: ModelRun) => Promise<void>): Promise<void> {
    for (const run of [...this.#checked.keys()].filter((known) => !known.isRetried && !model.runs.includes(known))) {
      this.expect('not deleted', step, (await this.get(run.key))?.key, undefined);
      this.#checked.delete(run);
    }
    for (const run of model.runs) {
      const expected = describe(shownState(run.state), run.state === 'incident', run.label, isOpen(run) ? run.mail.length : 0);
      if (this.#checked.get(run) === expected) continue;
      const found = await this.get(run.key);
      const seen =
        found && describe(stateOf(found), found.hasIncident, labelOf(found.input), isOpen(run) ? (found.unreadMessages ?? 0) : 0);
      if (run.state === 'waiting' && found?.state === RunState.RUN_STATE_RUNNING) await runsUntaken?.(run);
      this.expect('wrong run', step, seen, expected);
      this.#checked.set(run, expected);
      // A former key must do as well as the present one.
      if (found !== undefined && this.client.world.random.integer(2) === 0) run.key = found.key;
    }
    const listed = (await this.#list()).map((run) => `${run.callerKey === undefined ? '' : 'child '}${stateOf(run)}`);
    const expected = [...model.runs.map(({ state }) => shownState(state)), ...model.children.map(({ state }) => `child ${state}`)];
    this.expect('wrong list', step, listed.sort().join(', '), expected.sort().join(', '));
  }

  /** After the end of all runs: none goes early, and then brief ones go with their children, and the others stay. */
  async checkRetention(model: IdModel): Promise<void> {
    await this.client.pause(STILL_KEPT_MS);
    this.#checked.clear();
    await this.check(model, 'a short wait');
    await this.client.pause(DELETED_MS - STILL_KEPT_MS);
    this.#checked.clear();
    if (!this.isBrief) return await this.check(model, 'a long wait');
    for (const { key, state } of model.runs) this.expect('kept too long', `a ${state} run`, (await this.get(key))?.key, undefined);
    this.expect('kept too long', 'the list', (await this.#list()).length, 0);
  }

  async #list(): Promise<readonly Run[]> {
    return (await this.client.insist(RunsService.listRuns, ListRunsRequest.fromPartial({ filter: { tags: [this.id] } }))).runs;
  }

  expect<T>(promise: string, step: string, seen: T, expected: T): void {
    if (seen !== expected) throw new Error(`${promise}: ${step} of ${this.id}: expected ${expected}, but found ${seen}`);
  }
}

function describe(state: string, hasIncident: boolean, label: number | undefined, unread: number): string {
  return `${state}${hasIncident ? ' with an incident' : ''}, input ${label}, ${unread} unread`;
}
