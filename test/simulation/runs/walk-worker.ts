/** The worker of a walk. It takes a job and ends an attempt only when it is told to. */
import { type ActivatedJob, CompleteJobRequest, FailJobRequest, GatewayService } from '@millrace/proto/gateway';
import { CallEntry, JournalService, NewEntry, WriteJournalRequest, type WriteJournalResponse } from '@millrace/proto/v1/journal';
import { CountRunsRequest, RunsService } from '@millrace/proto/v1/runs';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { CallFailure } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import { hostOfChannel } from '../fleet/sim-grpc.ts';
import { REPEAT_MS } from './client.ts';
import type { IdModel, ModelRun, Outcome } from './id-model.ts';
import type { Delivery, LeaseExemptions } from './lease-exemptions.ts';
import { MESSAGE_NAME } from './walk-caller.ts';
import { FOREVER_MS, labelOf, stateOf, type WalkClient } from './walk-client.ts';

/** An exemption has taken a job from the worker. Leases outlast the seed, so the walk cannot go on. */
export class LostLease extends Error {}

export class WalkWorker {
  readonly #walk: WalkClient;
  readonly #model: IdModel;
  readonly #exemptions: LeaseExemptions | undefined;
  readonly #deliveries = new Map<ModelRun, Delivery>();
  #entries = 0;

  constructor(walk: WalkClient, model: IdModel, exemptions: LeaseExemptions | undefined) {
    this.#exemptions = exemptions;
    this.#walk = walk;
    this.#model = model;
  }

  /** Takes any of the runs that wait for a worker. */
  async take(): Promise<void> {
    const running = this.#model.runs.filter(({ state }) => state === 'running');
    const delivery = await this.#activate(this.#walk.type, running.length);
    for (const run of running) if (run.label === labelOf(delivery.job.variables)) this.#endIfExempt(run);
    const run = this.#runOf(delivery.job, 'waiting');
    run.state = 'running';
    run.wasTaken = true;
    this.#deliveries.set(run, delivery);
  }

  /** Completes any of the children. */
  async completeChild(): Promise<void> {
    const { job } = await this.#activate(this.#walk.childType, 0);
    this.#model.endChild(this.#runOf(job, 'sleeping'), 'completed');
    await this.#report(job, 'complete');
  }

  async end(run: ModelRun, outcome: Outcome): Promise<void> {
    const { job } = this.#deliveries.get(run) as Delivery;
    if (outcome === 'complete') for (const label of run.mail) await this.#receive(job, label);
    if (outcome === 'call') await this.#callChild(job, run);
    else await this.#report(job, outcome);
    this.#model.handled(run, outcome);
  }

  /** Throws {@link LostLease} if the broker rightly offers a run again that this worker has. `earlier`: those before the last step. */
  async endIfTakenBack(earlier: readonly ModelRun[]): Promise<void> {
    this.#endIfStranded();
    // A job that is offered again does not park: its next worker does that.
    const ended = earlier.filter(({ state }) => state === 'canceled' || state === 'sleeping');
    const leased = [...ended, ...this.#model.runs.filter(({ state }) => state === 'running')];
    for (const run of leased) {
      const found = await this.#walk.get(run.key);
      if (found !== undefined && stateOf(found) === 'waiting') this.#endIfExempt(run);
    }
  }

  /** Throws {@link LostLease} if a run that waits was sent to a proxy that is cut off, once it has come back or is known to be lost. */
  async endIfSentAway({ key }: ModelRun): Promise<void> {
    if (this.#exemptions?.coversStaleOffer?.(this.#walk.type, key) !== true) return;
    for (; ; await this.#walk.client.pause(REPEAT_MS)) {
      const found = await this.#walk.get(key);
      if (found !== undefined && stateOf(found) === 'waiting') throw new LostLease();
      this.#endIfStranded();
    }
  }

  #endIfStranded(): void {
    if (this.#exemptions?.coversStrandedJob?.(this.#walk.type) === true) throw new LostLease();
  }

  #endIfExempt(run: ModelRun): void {
    if (this.#exemptions?.coversSecondOffer(this.#deliveries.get(run) as Delivery) === true) throw new LostLease();
  }

  #runOf({ variables, type }: ActivatedJob, state: ModelRun['state']): ModelRun {
    const run = this.#model.runs.find(({ label }) => label === labelOf(variables));
    this.#walk.expect('wrong job', `a job of ${type} with ${variables}`, run?.state, state);
    return run as ModelRun;
  }

  /** `leased`: the jobs of the type that this worker has. */
  async #activate(type: string, leased: number): Promise<Delivery> {
    const { client, id } = this.#walk;
    const request = { type, timeout: FOREVER_MS, maxJobsToActivate: 1, requestTimeout: -1n, withLease: true };
    for (const fromMs = client.world.nowMs; ; await client.pause(REPEAT_MS)) {
      const got: Delivery[] = [];
      await client.poll(request, (jobs, channel) => got.push(...jobs.map((job) => ({ job, channel, atMs: client.world.nowMs }))));
      if (got[0] !== undefined) {
        if (this.#exemptions?.offerMs) await client.pause(this.#exemptions.offerMs);
        this.#exemptions?.polled?.(type, hostOfChannel(got[0].channel), { fromMs, untilMs: client.world.nowMs });
        return got[0];
      }
      client.tell(`${id}: gets no job`);
      // The gateway may have given a partition up, which leases a job later.
      this.#walk.isInDoubt = true;
      const { running } = await client.insist(RunsService.countRuns, CountRunsRequest.fromPartial({ filter: { types: [type] } }));
      // Otherwise the job must come back, or the walk does not end.
      if (running > leased && this.#exemptions?.coversMissingJob(type, fromMs) === true) throw new LostLease();
      if (running > leased) this.#endIfStranded();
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
