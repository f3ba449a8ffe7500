/** The worker of a walk. It takes a job and ends an attempt only when it is told to. */
import { type ActivatedJob, CompleteJobRequest, FailJobRequest, GatewayService } from '@millrace/proto/gateway';
import { CallEntry, JournalService, NewEntry, WriteJournalRequest, type WriteJournalResponse } from '@millrace/proto/v1/journal';
import { CountRunsRequest, RunsService } from '@millrace/proto/v1/runs';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { CallFailure } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import { REPEAT_MS } from './client.ts';
import type { IdModel, ModelRun, Outcome } from './id-model.ts';
import { MESSAGE_NAME } from './walk-caller.ts';
import { FOREVER_MS, labelOf, stateOf, type WalkClient } from './walk-client.ts';

/** A lease was granted, and its job has not arrived. It outlasts the seed, so the walk cannot go on. */
export class LostLease extends Error {}

export class WalkWorker {
  readonly #walk: WalkClient;
  readonly #model: IdModel;
  readonly #jobs = new Map<ModelRun, ActivatedJob>();
  #entries = 0;
  #hasGotTwice = false;

  constructor(walk: WalkClient, model: IdModel) {
    this.#walk = walk;
    this.#model = model;
  }

  /** Takes any of the runs that wait for a worker. */
  async take(): Promise<void> {
    const job = await this.#activate(this.#walk.type, this.#model.runs.filter(({ state }) => state === 'running').length);
    this.#hasGotTwice ||= [...this.#jobs].some(([{ state }, { variables }]) => state === 'running' && variables === job.variables);
    const run = this.#runOf(job, 'waiting');
    run.state = 'running';
    run.wasTaken = true;
    this.#jobs.set(run, job);
  }

  /** Completes any of the children. */
  async completeChild(): Promise<void> {
    const job = await this.#activate(this.#walk.childType, 0);
    this.#model.endChild(this.#runOf(job, 'sleeping'), 'completed');
    await this.#report(job, 'complete');
  }

  async end(run: ModelRun, outcome: Outcome): Promise<void> {
    const job = this.#jobs.get(run) as ActivatedJob;
    if (outcome === 'complete') for (const label of run.mail) await this.#receive(job, label);
    if (outcome === 'call') await this.#callChild(job, run);
    else await this.#report(job, outcome);
    this.#model.handled(run, outcome);
  }

  /** Whether the broker has offered a run again that this worker has. `earlier`: those that it had before the last step. */
  async hasLost(earlier: readonly ModelRun[]): Promise<boolean> {
    const leased = [...earlier.filter(({ state }) => state === 'canceled'), ...this.#model.runs.filter(({ state }) => state === 'running')];
    const found = await Promise.all(leased.map(({ key }) => this.#walk.get(key)));
    return this.#hasGotTwice || found.some((run) => run !== undefined && stateOf(run) === 'waiting');
  }

  #runOf({ variables, type }: ActivatedJob, state: ModelRun['state']): ModelRun {
    const run = this.#model.runs.find(({ label }) => label === labelOf(variables));
    this.#walk.expect('wrong job', `a job of ${type} with ${variables}`, run?.state, state);
    return run as ModelRun;
  }

  /** `leased`: the jobs of the type that this worker has. */
  async #activate(type: string, leased: number): Promise<ActivatedJob> {
    const { client, id } = this.#walk;
    const request = { type, timeout: FOREVER_MS, maxJobsToActivate: 1, requestTimeout: -1n, withLease: true };
    for (; ; await client.pause(REPEAT_MS)) {
      const jobs: ActivatedJob[] = [];
      await client.poll(request, (got) => jobs.push(...got));
      if (jobs[0] !== undefined) return jobs[0];
      client.tell(`${id}: gets no job`);
      // The gateway may have given a partition up, which leases a job later.
      this.#walk.isInDoubt = true;
      const { running } = await client.insist(RunsService.countRuns, CountRunsRequest.fromPartial({ filter: { types: [type] } }));
      if (running > leased) throw new LostLease();
    }
  }

  async #report({ key: jobKey, jobLeaseToken, retries }: ActivatedJob, outcome: Exclude<Outcome, 'call'>): Promise<void> {
    const walk = this.#walk;
    const failure = { errorMessage: outcome, ...(outcome === 'backOff' ? { retries, retryBackOff: FOREVER_MS } : { retries: 0 }) };
    const answer = await (outcome === 'complete'
      ? walk.change(GatewayService.completeJob, CompleteJobRequest.fromPartial({ jobKey, jobLeaseToken }))
      : walk.change(GatewayService.failJob, FailJobRequest.fromPartial({ jobKey, jobLeaseToken, ...failure })));
    if (isProblem<CallFailure>(answer) && !walk.isInDoubt) throw new Error(`refused: ${outcome} of ${walk.id}: ${answer.problem}`);
  }

  async #receive(job: ActivatedJob, label: number): Promise<void> {
    const { settled } = await this.#add(job, { receive: { names: [MESSAGE_NAME], timeoutMs: 0n } }, false);
    this.#walk.expect('wrong message', 'receive', settled[0]?.value, JSON.stringify({ name: MESSAGE_NAME, data: { label } }));
  }

  async #callChild(job: ActivatedJob, { label }: ModelRun): Promise<void> {
    await this.#add(job, { call: CallEntry.fromPartial({ jobType: this.#walk.childType, variables: JSON.stringify({ label }) }) }, true);
  }

  /** It reads the journal first, as a handler replays it. */
  async #add(job: ActivatedJob, kind: Partial<NewEntry>, park: boolean): Promise<WriteJournalResponse> {
    const entries = [NewEntry.fromPartial({ name: `entry-${++this.#entries}`, occurrence: 1, ...kind })];
    return await this.#write(job, { known: (await this.#write(job, {})).settled.length, entries, park });
  }

  async #write({ key: jobKey, jobLeaseToken = '' }: ActivatedJob, given: Partial<WriteJournalRequest>): Promise<WriteJournalResponse> {
    const request = WriteJournalRequest.fromPartial({ jobKey, leaseToken: jobLeaseToken, ...given });
    const answer = await this.#walk.change(JournalService.writeJournal, request);
    if (isProblem<CallFailure>(answer)) throw new Error(`refused: the journal of ${this.#walk.id}: ${answer.problem}`);
    return answer;
  }
}
