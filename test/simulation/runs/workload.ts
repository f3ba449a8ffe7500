/** Clients that enqueue jobs and control schedules, and a worker. They use the public contract, and tell the model all that they see. */

import { type ActivatedJob, CompleteJobRequest, FailJobRequest, GatewayService } from '@millrace/proto/gateway';
import { EnqueueJobRequest, IfExists, JobsService } from '@millrace/proto/v1/jobs';
import { RunRef, RunState, RunsService } from '@millrace/proto/v1/runs';
import {
  BackfillScheduleRequest,
  ScheduleMissed,
  ScheduleOverlap,
  SchedulesService,
  SetScheduleRequest,
} from '@millrace/proto/v1/schedules';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { JOB_ID_HEADER } from '../../../broker/src/core/protocol/values/job.ts';
import type { CallFailure, Channel } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import type { Part, World } from '../world/world.ts';
import { Client, PASSING } from './client.ts';
import { type Answer, type Ask, type Plan, type Run, RunModel, type Work } from './model.ts';

const TYPE = 'run';
/** Virtual milliseconds. */
const RETRY_MS = 1_000;
const JOB_MS_MAX = 2_000;
const DELAY_MS_MAX = 2_000;
const BACKFILL_MS_MAX = 6_000;
/** Calls in a second. */
const ENQUEUE_RATE = 3;
const NEWER_RATE = 3;
const BACKFILL_RATE = 0.3;
/** Of the attempts: those that fail, and those of scheduled runs that raise an incident. */
const FAILURE_SHARE = 0.15;
const INCIDENT_SHARE = 0.15;
/** So few that calls compete for them. */
const KEPT_IDS = ['kept-a', 'kept-b', 'kept-c', 'kept-d', 'kept-e'];
const FREED_IDS = ['freed-a', 'freed-b'];
/** Its runs end as failed, which frees it. */
const FAILING = { id: 'failing', onExhausted: 'fail' } as const;

type Options = Partial<Pick<Ask, 'id' | 'sequence' | 'ifExists' | 'onExhausted'>>;

/** Jobs with options. AFTER is drawn twice as often, because its rules need three calls to meet. */
const NEWER: readonly Options[] = [
  { sequence: 'line-a' },
  { sequence: 'line-a', onExhausted: 'fail' },
  { sequence: 'line-a', onExhausted: 'incident' },
  { sequence: 'line-b' },
  { id: 'replaced', ifExists: 'REPLACE' },
  { id: 'continued', ifExists: 'AFTER' },
  { id: 'continued', ifExists: 'AFTER' },
  { id: 'kept-a', ifExists: 'FAIL' },
  { onExhausted: 'incident' },
  FAILING,
];

export class Workload implements Part {
  /** Is called when a job was confirmed. */
  confirmed: () => void = () => undefined;
  /** Of the runs that have moved. */
  formerKeys: ReadonlyMap<bigint, bigint> = new Map();
  readonly #world: World;
  readonly #client: Client;
  readonly #model: RunModel;
  #phase: 'offline' | 'quiet' | 'busy' = 'offline';
  #label = 0;
  /** The runs that have been given an incident. */
  readonly #stopped = new Map<Run, RunRef>();
  /** Since when all schedules are known to be set, and the earliest time that a backfill may start. */
  #setAtMs = 0;
  #backfillsFromMs = 0;

  constructor(world: World, anyChannel: () => Channel | undefined) {
    this.#world = world;
    this.#client = new Client(world, () => (this.#phase === 'offline' ? undefined : anyChannel()));
    const plans = (['ALLOW', 'QUEUE', 'SKIP'] as const).map((overlap): Plan => {
      const missed = overlap === 'ALLOW' ? 'ALL' : (world.anyOf(['ONCE', 'SKIP', 'ALL'] as const) ?? 'ALL');
      return { id: `${overlap}-${missed}-${world.random.integer(100)}`, everyMs: 1_000 * (1 + world.random.integer(3)), overlap, missed };
    });
    this.#model = new RunModel(plans);
    this.#client.spawn(this.#client.work(TYPE, (job) => this.#work(job)));
  }

  /** Sets the schedules, as a service does at each start, and begins to work. */
  async begin(): Promise<void> {
    this.#phase = 'quiet';
    await this.#forEachPlan(({ id, everyMs, overlap, missed }) => {
      const rules = { overlap: ScheduleOverlap[`SCHEDULE_OVERLAP_${overlap}`], missed: ScheduleMissed[`SCHEDULE_MISSED_${missed}`] };
      const settings = { jobType: TYPE, everyMs: BigInt(everyMs), variables: JSON.stringify({ schedule: id }), ...rules };
      return this.#client.insist(SchedulesService.setSchedule, SetScheduleRequest.fromPartial({ id, settings }));
    });
    this.#setAtMs = this.#client.nowMs + 1;
    this.#phase = 'busy';
  }

  /** No call reaches the cluster during `restore`, which resolves with the labels of the jobs that it has kept. */
  async throughRestore(restore: () => Promise<ReadonlySet<number>>): Promise<void> {
    this.#phase = 'offline';
    this.#model.restored(await restore());
    // A backfill would start the times of the lost work again, as it is meant to.
    this.#backfillsFromMs = this.#client.nowMs;
    await this.begin();
    for (const [run, ref] of this.#stopped) this.#client.spawn(this.#retry(run, ref));
  }

  act(stepMs: number): void {
    const world = this.#world;
    const happens = (rate: number): boolean => this.#phase === 'busy' && world.random.fraction() < (rate * stepMs) / 1_000;
    if (happens(ENQUEUE_RATE)) this.#client.spawn(this.#enqueue({ id: world.anyOf(world.anyOf([[], KEPT_IDS, FREED_IDS]) ?? []) ?? '' }));
    if (happens(NEWER_RATE)) this.#client.spawn(this.#enqueue(world.anyOf(NEWER) ?? {}));
    if (!happens(BACKFILL_RATE)) return;
    const fromMs = Math.max(this.#backfillsFromMs, this.#client.nowMs - world.random.integer(BACKFILL_MS_MAX));
    void this.#client.call(
      SchedulesService.backfillSchedule,
      backfillOf(world.anyOf(this.#model.plans) as Plan, fromMs, this.#client.nowMs),
    );
  }

  heal(): void {
    this.#phase = 'quiet';
  }

  async check(): Promise<string> {
    const [world, model] = [this.#world, this.#model];
    await this.#checkTimes();
    await world.retry(() => model.unfinishedJob());
    await world.settled(Promise.all(KEPT_IDS.map((id) => this.#enqueue({ id }))), 'no answer: a healed cluster takes no job');
    for (const freed of [...FREED_IDS.map((id) => ({ id })), FAILING])
      await world.retry(async () => ((await this.#enqueue(freed)).repeated ? `id not freed: ${freed.id}` : undefined));
    await world.retry(() => model.unfinishedJob());
    model.checkRepeated(this.formerKeys);
    return model.digest;
  }

  /** A schedule that may leave nothing out runs all its times by itself. For the others, a backfill starts exactly the rest. */
  async #checkTimes(): Promise<void> {
    const [world, model, fromMs, toMs] = [this.#world, this.#model, this.#setAtMs, this.#client.nowMs];
    const complete = model.plans.filter(({ overlap, missed }) => overlap !== 'SKIP' && missed === 'ALL');
    for (const plan of complete) await world.retry(() => model.missingTime(plan, fromMs, toMs));
    await this.#forEachPlan(async (plan) => {
      await this.#client.insist(SchedulesService.pauseSchedule, { id: plan.id, tenantId: '' });
      world.mark('backfilled', (await this.#client.insist(SchedulesService.backfillSchedule, backfillOf(plan, fromMs, toMs))).added);
    });
    for (const plan of model.plans) await world.retry(() => model.missingTime(plan, fromMs, toMs));
  }

  async #enqueue(given: Options): Promise<Answer> {
    const { id = '', sequence, ifExists, onExhausted } = given;
    const { random } = this.#world;
    // With the format 0, a run that waits with AFTER gets a new input, and keeps its time.
    const [label, delayMs] = [++this.#label, ifExists !== 'AFTER' && random.integer(3) === 0 ? random.integer(DELAY_MS_MAX) : 0];
    const ask = { ...given, label, id, keepsId: KEPT_IDS.includes(id), dueMs: this.#client.nowMs + delayMs };
    const options = { id, requestId: `request-${label}`, delayMs: BigInt(delayMs), keepIdMs: FREED_IDS.includes(id) ? 0n : undefined };
    const newer = {
      sequence,
      ifExists: ifExists && IfExists[`IF_EXISTS_${ifExists}`],
      options: { failWhenExhausted: onExhausted === 'fail', edition: 0 },
    };
    const request = EnqueueJobRequest.fromPartial({ type: TYPE, variables: JSON.stringify({ label }), ...options, ...newer });
    this.#model.asked(ask);
    const first = await this.#client.call(JobsService.enqueueJob, request);
    const { processInstanceKey: key, repeated } = isProblem<CallFailure>(first)
      ? await this.#client.insist(JobsService.enqueueJob, request, { processInstanceKey: undefined, repeated: true })
      : first;
    const answer = { key, repeated, wasResent: isProblem(first) };
    this.#client.tell(
      `job ${label} ${JSON.stringify(given)} ${repeated ? 'repeats' : 'is'} ${key}${answer.wasResent ? ', sent again' : ''}`,
    );
    this.#world.mark(repeated ? 'repeated' : 'enqueued');
    this.#model.answered(ask, answer);
    this.confirmed();
    return answer;
  }

  /** An outcome is sent once. If it is lost, the job comes again after its lease. */
  async #work({ key: jobKey, processInstanceKey, variables, customHeaders, retries, jobId: id }: ActivatedJob): Promise<void> {
    const { random } = this.#world;
    const jobId = id ?? (JSON.parse(customHeaders) as Record<string, string>)[JOB_ID_HEADER] ?? String(jobKey);
    this.#client.tell(`gets ${variables} as job ${jobKey}`);
    const work = JSON.parse(variables) as Work;
    const run = this.#model.delivered(work, jobId, this.#client.nowMs);
    this.#world.mark(jobId.startsWith(String(jobKey)) ? 'delivered' : 'deliveredAfterMove');
    if (this.#phase === 'busy') {
      await this.#client.pause(JOB_MS_MAX ** random.fraction());
      if (random.fraction() < FAILURE_SHARE)
        return void (await this.#client.call(GatewayService.failJob, FailJobRequest.fromPartial({ jobKey, retries, retryBackOff: 200n })));
    }
    const ref = RunRef.create({ key: processInstanceKey });
    const giveUp = (): Promise<unknown> => this.#client.call(GatewayService.failJob, FailJobRequest.fromPartial({ jobKey, retries: 0 }));
    if (run.ask?.onExhausted === 'incident' && !this.#stopped.has(run)) {
      this.#stopped.set(run, ref);
      await giveUp();
      return await this.#retry(run, ref);
    }
    this.#model.ending(run);
    if ('schedule' in work && random.fraction() < INCIDENT_SHARE) {
      this.#world.mark('incidents');
      return void (await giveUp());
    }
    const [fails, wasReplaced] = [run.ask?.onExhausted === 'fail', this.#model.isReplaced(run)];
    if (isProblem(await (fails ? giveUp() : this.#client.call(GatewayService.completeJob, CompleteJobRequest.fromPartial({ jobKey })))))
      return;
    this.#model.ended(run, wasReplaced);
    if (fails) await this.#checkEnded(run, ref);
  }

  async #checkEnded({ name }: Run, ref: RunRef): Promise<void> {
    this.#world.mark('failed');
    const found = await this.#client.call(RunsService.getRun, { ref });
    if (!isProblem<CallFailure>(found) && found.run?.hasIncident) throw new Error(`not ended: ${name} has an incident`);
  }

  /** Goes on until the engine no longer has the run, because the failure may arrive late. No history could start it again. */
  async #retry({ name }: Run, ref: RunRef): Promise<void> {
    for (; ; await this.#client.pause(RETRY_MS)) {
      const result = await this.#client.call(RunsService.retryRun, { ref, fromStep: '' });
      if (isProblem<CallFailure>(result)) {
        if (!PASSING.has(result.code)) return;
      } else if (result.run?.state === RunState.RUN_STATE_FAILED) throw new Error(`not retried: ${name} keeps its incident`);
      else this.#world.mark('retried');
    }
  }

  async #forEachPlan(call: (plan: Plan) => Promise<unknown>): Promise<void> {
    await this.#world.settled(Promise.all(this.#model.plans.map(call)), 'no answer: a call about a schedule');
  }
}

function backfillOf({ id }: Plan, fromMs: number, toMs: number): BackfillScheduleRequest {
  return BackfillScheduleRequest.fromPartial({ id, fromMs: BigInt(fromMs), toMs: BigInt(toMs) });
}
