/** The way of one worker to the engines. Journals pass the real code of the client and of the gateway. */
import { FORMAT } from '@millrace/client/internal';
import { clusterOfKey, clustersAway, partitionOfKey, wireKey } from '../../../broker/src/core/protocol/key.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { AnyCommand, AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { readToken } from '../../../broker/src/shell/gateway/service/commands/job-command.ts';
import { journalCommand } from '../../../broker/src/shell/gateway/service/commands/write-journal.ts';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import type { Transport } from '../../../clients/typescript/src/calls/transport.ts';
import { type WriteJournalRequest, type WrittenJournal, writeJournal } from '../../../clients/typescript/src/jobs/journal.ts';
import {
  type CallLimits,
  GatewayError,
  type JobCommand,
  type JobGateway,
  type PollRequest,
  type RawJob,
} from '../../../workers/src/connection/gateway.ts';
import { testJob } from '../../../workers/src/testing/run-handler.ts';
import { pause, type Timing } from '../../../workers/src/time/timing.ts';
import { pick } from '../workers/plan.ts';
import type { SimFleet } from './sim-fleet.ts';

/** Moves that a key is followed through. */
const HOPS_MAX = 10;
const LATENCIES_MS = [0, 1, 1, 5, 40];

export const FIRST_SLEEP = 'begin';

export class SimGateway implements JobGateway {
  readonly #fleet: SimFleet;
  /** That of the worker: it stands still when the worker is killed. */
  readonly #timing: Timing;
  readonly #random: Random;
  /** Called when a journal has been written, before the worker knows. */
  onWritten: () => void = () => {};

  constructor(fleet: SimFleet, timing: Timing, random: Random) {
    this.#fleet = fleet;
    this.#timing = timing;
    this.#random = random;
  }

  async poll(request: PollRequest, { signal }: CallLimits, onJobs: (jobs: readonly RawJob[]) => void): Promise<void> {
    const available = new AbortController();
    const check = () => this.#hasJobs(request.type) && available.abort();
    const cancel = () => available.abort();
    this.#fleet.listeners.add(check);
    signal?.addEventListener('abort', cancel);
    check();
    await pause(this.#timing, request.waitMs, available.signal);
    this.#fleet.listeners.delete(check);
    signal?.removeEventListener('abort', cancel);
    if (signal?.aborted) throw new GatewayError('CANCELLED', 'the poll was cancelled');
    const jobs = await this.#call(() => this.#activate(request));
    if (jobs.length > 0) onJobs(jobs);
  }

  openPush(): never {
    throw new Error('The workers of this simulation poll');
  }

  async sendCommand(jobKey: string, command: JobCommand): Promise<void> {
    const { leaseToken, wasCutOff } = readToken(command.leaseToken ?? '');
    const variables = JSON.stringify(('variables' in command && command.variables) || {});
    if (command.kind === 'complete') await this.#toJob(jobKey, 'JOB', 'COMPLETE', { leaseToken, variables });
    else if (command.kind === 'error')
      await this.#toJob(jobKey, 'JOB', 'THROW_ERROR', { leaseToken, variables, errorCode: command.code, errorMessage: command.message });
    else {
      const errorMessage = command.kind === 'fail' ? command.message : 'given back by the worker';
      await this.#toJob(jobKey, 'JOB', 'FAIL', { leaseToken, variables, errorMessage, retries: command.retries, wasCutOff });
    }
  }

  async extendLease(jobKey: string, timeout: number, _limits: CallLimits, leaseToken?: string): Promise<void> {
    await this.#toJob(jobKey, 'JOB', 'UPDATE_TIMEOUT', { leaseToken, timeout });
  }

  async saveCheckpoint(jobKey: string, leaseToken: string, variables: object): Promise<void> {
    await this.#toJob(jobKey, 'JOB', 'SAVE_CHECKPOINT', { leaseToken, variables: JSON.stringify(variables) });
  }

  writeJournal(request: WriteJournalRequest): Promise<WrittenJournal> {
    const unary = async (_method: unknown, message: never) => {
      const command = Reflect.apply(journalCommand.prepare, journalCommand, [message, { cluster: {} }]) as
        | AnyCommand
        | { readonly problem: string };
      if (isProblem(command)) throw new GatewayError('INVALID_ARGUMENT', command.problem);
      const answer = await this.#toJob(String(request.jobKey), 'JOURNAL', 'WRITE', command.value);
      return (Reflect.apply(journalCommand.respond, journalCommand, [answer]) as { readonly response: unknown }).response;
    };
    return writeJournal({ unary } as unknown as Transport, request);
  }

  /** Gives the waiting job an old journal, whose only entry is the sleep {@link FIRST_SLEEP}. */
  async beginOldJournal(type: string): Promise<void> {
    const request = { type, worker: 'old', leaseMs: 60_000, jobsMax: 1, waitMs: 0, fetch: [], tenantIds: [] };
    for (const { key, leaseToken = '', retries } of await this.#call(() => this.#activate(request))) {
      await this.writeJournal({ jobKey: key, leaseToken, entries: [{ kind: 'sleep', name: FIRST_SLEEP, occurrence: 1, durationMs: 0 }] });
      await this.sendCommand(key, { kind: 'giveBack', retries, leaseToken });
    }
  }

  async close(): Promise<void> {}

  #hasJobs(type: string): boolean {
    const isOpen = ([, job]: readonly [unknown, { state: string; value: { type: string } }]) =>
      job.state === 'ACTIVATABLE' && job.value.type === type;
    return [...this.#fleet.engines.values()].some(({ state }) => [...state.jobs.table.entries()].some(isOpen));
  }

  #activate({ type, worker, leaseMs, jobsMax, lostLeasesMax = 0 }: PollRequest): RawJob[] {
    for (const [number, { config }] of this.#fleet.engines) {
      const request = { type, worker, timeout: leaseMs, maxJobsToActivate: jobsMax, lostLeasesMax, journalEdition: FORMAT };
      const answer = this.#fleet.submit(clustersAway(number), 'JOB_BATCH', 'ACTIVATE', request, config.partitionId);
      if (answer?.valueType !== 'JOB_BATCH' || answer.value.jobs.length === 0) continue;
      return answer.value.jobs.map(({ leaseToken, variables, customHeaders }, at) => {
        // The job's own retries would limit the number of flaky steps.
        const job = testJob({ key: String(wireKey(number, answer.value.jobKeys[at] ?? -1)), type, retries: 100 });
        return { ...job, leaseToken, variablesJson: variables, headersJson: JSON.stringify(customHeaders) };
      });
    }
    return [];
  }

  #toJob(jobKey: string, valueType: 'JOB' | 'JOURNAL', intent: string, value: object): Promise<AnyRecord> {
    return this.#call(() => {
      const answer = this.#fleet.to(this.#locate(BigInt(jobKey)), valueType, intent as never, value) as AnyRecord;
      if (answer.recordType === 'COMMAND_REJECTION')
        throw new GatewayError(answer.rejectionType === 'NOT_FOUND' ? 'NOT_FOUND' : 'FAILED_PRECONDITION', answer.rejectionReason);
      if (valueType === 'JOURNAL') this.onWritten();
      return answer;
    });
  }

  /** Follows a key through moves. */
  #locate(first: bigint): bigint {
    let key = first;
    for (let hops = 0; hops < HOPS_MAX; hops++) {
      const partitionId = this.#fleet.engines.get(partitionOfKey(key))?.config.partitionId;
      const answer = this.#fleet.submit(clusterOfKey(key), 'KEY_LOOKUP', 'LOCATE', { keys: [key] }, partitionId);
      if (answer?.valueType !== 'KEY_LOOKUP' || answer.value.place === 'FROZEN') break;
      key = answer.value.keys[0] ?? key;
      if (answer.value.place !== 'LEFT') return key;
    }
    throw new GatewayError('UNAVAILABLE', 'the instance is moving');
  }

  /** A leader that is killed takes requests and answers with it. */
  async #call<T>(commands: () => T): Promise<T> {
    const travel = async () => {
      await pause(this.#timing, pick(this.#random, LATENCIES_MS));
      if (this.#timing.now() < this.#fleet.downUntilMs) throw new GatewayError('UNAVAILABLE', 'the partition has no leader');
    };
    await travel();
    const result = this.#fleet.at(commands);
    await travel();
    return result;
  }
}
