/** Reads the failed runs that the partitions keep in their state. They need no history. */
import type { Run } from '@millrace/proto/v1/runs';
import { jobProcessId } from '../../../../core/protocol/job-definition.ts';
import { counterOfKey, partitionOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { type FailedRun, failedRun } from '../../../../core/protocol/values/failed-run.ts';
import { runView } from '../../../../core/protocol/values/run.ts';
import { FailedRunsAnswer, FailedRunsQuery } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import { refusalOfScope } from '../authorization/command-limits.ts';
import { commandCodec } from '../command-codec.ts';
import { type CommandRpc, expectRecord } from '../command-rpc.ts';
import type { ServiceContext } from '../gateway-context.ts';
import { type Operation, operations } from '../operations.ts';
import { type Refusal, refuse } from '../refusal.ts';
import { type Requester, submitCommand } from '../submit.ts';
import type { Target } from './run-commands.ts';
import { runOfView } from './run-messages.ts';

/** The answers of a partition that keeps none: it is gone, below the feature level, or of an earlier release. */
const KEEPS_NONE: ReadonlySet<number> = new Set([status.NOT_FOUND, status.FAILED_PRECONDITION, status.UNIMPLEMENTED]);

/** A failed run with the keys that clients know. `nextKey`: it was retried, and nothing else is left of it. */
export interface KeptRun extends Omit<FailedRun, 'processInstanceKey' | 'nextKey' | 'options'> {
  readonly key: string;
  readonly nextKey: string | undefined;
  readonly options: Omit<FailedRun['options'], 'runKey' | 'inSequence'>;
}

interface Found {
  readonly runs: readonly KeptRun[];
  /** Of the next page. */
  readonly cursor: number | undefined;
}

export const failedRunsAt: CommandRpc<FailedRunsQuery, FailedRunsAnswer> = {
  name: 'FailedRunsAt',
  operation: operations.failedRunsAt,
  codec: commandCodec(FailedRunsQuery, FailedRunsAnswer),
  keyOf: ({ key }) => key,
  permissionOf: ({ permission }) =>
    permission === 'read' ? operations.getRun : permission === 'operate' ? operations.retryRun : operations.failedRunsAt,
  prepare({ key, type, id, tenantId, cursor, withJournal }) {
    const named = { processInstanceKey: counterOfKey(key), tenantId, bpmnProcessId: type && jobProcessId(type) };
    const value = failedRun.codec.complete({
      ...named,
      view: runView.complete({ businessId: id }),
      cursor: Number(cursor ?? -1),
      withJournal,
    });
    return { valueType: 'FAILED_RUN', intent: 'GET', key: -1, value };
  },
  respond(record, partition) {
    const answer = expectRecord(record, 'FAILED_RUN');
    if (isProblem(answer)) return answer;
    const { found, cursor } = answer.value;
    const runs = found.map((run) => JSON.stringify(keptRunOf(partition.number, run)));
    return { runs, cursor: cursor < 0 ? undefined : BigInt(cursor) };
  },
};

function keptRunOf(partition: number, run: FailedRun): KeptRun {
  const { processInstanceKey, nextKey, tenantId, bpmnProcessId, view, endedAt, expiresAt, jobId, checkpoint, entries, isSuperseded } = run;
  const { runKey: _runKey, inSequence: _inSequence, ...options } = run.options;
  const keys = { key: String(wireKey(partition, processInstanceKey)), nextKey: nextKey < 0n ? undefined : String(nextKey) };
  return { ...keys, tenantId, bpmnProcessId, view, endedAt, expiresAt, options, jobId, checkpoint, entries, isSuperseded };
}

/** The failed runs that the caller may use an operation on. */
export class FailedRuns {
  readonly #context: ServiceContext;
  readonly #operation: Operation;
  readonly #requester: Requester;

  constructor(context: ServiceContext, operation: Operation, requester: Requester) {
    this.#context = context;
    this.#operation = operation;
    this.#requester = requester;
  }

  /** A run stays where it has failed when its id gets another owner, so all partitions are asked for an id. */
  async find(
    { processInstanceKey, type = '', id = '', tenantId = '' }: Target,
    withJournal = false,
  ): Promise<KeptRun | Refusal | undefined> {
    const keys = processInstanceKey === undefined ? this.#context.repairs.partitionNumbers().map(firstKeyOf) : [processInstanceKey];
    const answers = await Promise.all(keys.map((key) => this.#ask({ key, type, id, tenantId, withJournal })));
    const runs = answers.flatMap((answer) => (isProblem<Refusal>(answer) ? [] : answer.runs));
    return (
      answers.find((answer) => isProblem<Refusal>(answer)) ?? runs.sort((one, other) => other.view.enqueuedAt - one.view.enqueuedAt)[0]
    );
  }

  /** One page of all partitions, which may be empty. `token`: that of the page before, or empty; the last page has an empty one. */
  async page(token: string, withJournal = false): Promise<{ readonly runs: readonly KeptRun[]; readonly nextToken: string } | Refusal> {
    if (!/^(\d{1,19})?$/.test(token))
      return refuse(status.INVALID_ARGUMENT, 'Expected the page token of an earlier response, but got another text');
    // A token is a key: its counter is the cursor within its partition.
    const place = BigInt(token);
    const [partition, next] = this.#context.repairs
      .partitionNumbers()
      .filter((number) => number >= partitionOfKey(place))
      .sort((one, other) => one - other);
    if (partition === undefined) return { runs: [], nextToken: '' };
    const cursor = BigInt(partition === partitionOfKey(place) ? counterOfKey(place) : 0);
    const found = await this.#ask({ key: firstKeyOf(partition), cursor, withJournal });
    if (isProblem<Refusal>(found)) return found;
    const nextPlace = found.cursor === undefined ? next && wireKey(next, 0) : wireKey(partition, found.cursor);
    return { runs: found.runs.filter(({ nextKey }) => nextKey === undefined), nextToken: String(nextPlace ?? '') };
  }

  async #ask(query: Partial<FailedRunsQuery>): Promise<Found | Refusal> {
    const request = FailedRunsQuery.fromPartial({ ...query, permission: this.#operation.permission.join() });
    const answer = await submitCommand(failedRunsAt, request, this.#context, this.#requester);
    if (isProblem<Refusal>(answer)) return KEEPS_NONE.has(answer.code) ? { runs: [], cursor: undefined } : answer;
    // A command takes only the cluster's rules along, and those of a proxy may be narrower.
    const runs = answer.runs
      .map((text) => JSON.parse(text) as KeptRun)
      .filter(
        ({ tenantId, bpmnProcessId }) => refusalOfScope(this.#operation, this.#requester.caller, tenantId, bpmnProcessId) === undefined,
      );
    return { runs, cursor: answer.cursor === undefined ? undefined : Number(answer.cursor) };
  }
}

function firstKeyOf(partition: number): bigint {
  return wireKey(partition, 1);
}

export function runOfKept({ key, view, endedAt }: KeptRun): Run {
  const run = runOfView(partitionOfKey(BigInt(key)), counterOfKey(BigInt(key)), view);
  return { ...run, hasIncident: false, unreadMessages: undefined, endedAtMs: BigInt(endedAt) };
}
