/**
 * Reads failed runs from the state of the partitions. A run (an enqueued job) that has failed for good is *kept* there, with its input and
 * journal, until it expires. So it can be found and retried even without the history.
 */
import type { Run } from '@millrace/proto/v1/runs';
import { jobProcessId } from '../../../../core/protocol/job-definition.ts';
import { counterOfKey, partitionOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { type FailedRun, failedRun } from '../../../../core/protocol/values/failed-run.ts';
import { runView } from '../../../../core/protocol/values/run.ts';
import { FailedRunsAnswer, FailedRunsQuery } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import { refusalOfScope } from '../authorization/command-limits.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import { type Requester, submitCommand } from '../context/submit.ts';
import { type Operation, operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import type { Refusal } from '../requests/refusal.ts';
import { BAD_TOKEN } from '../requests/refusal.ts';
import type { Target } from './run-commands.ts';
import { runOfView } from './run-messages.ts';

/** The status codes that mean "no failed runs here": the partition is gone, or its cluster does not support the query. */
export const KEEPS_NONE: ReadonlySet<number> = new Set([status.NOT_FOUND, status.FAILED_PRECONDITION, status.UNIMPLEMENTED]);
/**
 * The part of a page token for one partition: a key whose counter is the cursor, and the last cursor that the first page has seen there.
 */
const PLACE = /^(\d{1,19})-(\d{1,16})$/;

/** A failed run with the keys that clients know. `nextKey`: the key of its retry. Nothing else is left of a retried run. */
export interface KeptRun extends Omit<FailedRun, 'processInstanceKey' | 'nextKey' | 'options' | 'sealedUntil' | 'sealedBy'> {
  readonly key: string;
  readonly nextKey: string | undefined;
  /** A retry of it has begun, so it accepts no more messages. */
  readonly isSealed: boolean;
  readonly options: Omit<FailedRun['options'], 'runKey' | 'inSequence' | 'retryOf'>;
}

interface Found {
  readonly runs: readonly KeptRun[];
  /** The cursor of the next page. Undefined at the end. */
  readonly cursor: number | undefined;
  readonly lastCursor: number;
}

/** Which runs the pages have. By default all, the earliest failure first, without journals. */
export type Walk = Partial<Pick<FailedRunsQuery, 'withJournal' | 'isBackward' | 'endedUntilMs'>>;

export interface KeptPage {
  readonly runs: readonly KeptRun[];
  /** The token of the page that begins with this run; without a run, of the next page. Empty if nothing is left. */
  tokenAt(run?: KeptRun): string;
}

export const failedRunsAt: CommandRpc<FailedRunsQuery, FailedRunsAnswer> = {
  name: 'FailedRunsAt',
  operation: operations.failedRunsAt,
  codec: commandCodec(FailedRunsQuery, FailedRunsAnswer),
  keyOf: ({ key }) => key,
  permissionOf: ({ permission }) =>
    permission === 'read' ? operations.getRun : permission === 'operate' ? operations.retryRun : operations.failedRunsAt,
  prepare({ key, type, id, tenantId, cursor, withJournal, isBackward, endedUntilMs }) {
    const named = { processInstanceKey: counterOfKey(key), tenantId, bpmnProcessId: type && jobProcessId(type) };
    const value = failedRun.codec.complete({
      ...named,
      view: runView.complete({ businessId: id }),
      cursor: Number(cursor ?? -1),
      withJournal,
      isBackward,
      endedUntil: Number(endedUntilMs ?? -1),
    });
    return { valueType: 'FAILED_RUN', intent: 'GET', key: -1, value };
  },
  respond(record, partition) {
    const answer = expectRecord(record, 'FAILED_RUN');
    if (isProblem(answer)) return answer;
    const { found, cursor, lastCursor } = answer.value;
    const runs = found.map((run) => JSON.stringify(keptRunOf(partition.number, run, answer.timestampMs)));
    return { runs, cursor: cursor < 0 ? undefined : BigInt(cursor), lastCursor: BigInt(lastCursor) };
  },
};

function keptRunOf(partition: number, run: FailedRun, nowMs: number): KeptRun {
  const { processInstanceKey, nextKey, tenantId, bpmnProcessId, view, endedAt, expiresAt, jobId, checkpoint, entries } = run;
  const { isSuperseded, isOutdated, isAway, place, hasLateMail, wasCutOff } = run;
  const { runKey: _runKey, inSequence: _inSequence, retryOf: _retryOf, ...options } = run.options;
  const keys = { key: String(wireKey(partition, processInstanceKey)), nextKey: nextKey < 0n ? undefined : String(nextKey) };
  const standing = { isSuperseded, isOutdated, isAway, place, hasLateMail, wasCutOff, isSealed: nowMs < run.sealedUntil };
  return { ...keys, ...standing, tenantId, bpmnProcessId, view, endedAt, expiresAt, options, jobId, checkpoint, entries };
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

  /** Finds a run by key, or the latest one with an id. A failed run stays in its partition when ids are routed anew, so all are asked. */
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

  /** One page of all partitions, which may be empty. `token`: empty for the first. Runs that fail after that are left out. */
  async page(token: string, walk: Walk = {}): Promise<KeptPage | Refusal> {
    const given = token === '' ? [] : token.split(',').map((part) => PLACE.exec(part));
    const places = given.flatMap((match) => (match === null ? [] : [{ key: BigInt(match[1] as string), last: Number(match[2]) }]));
    if (new Set(places.map(({ key }) => partitionOfKey(key))).size < given.length) return BAD_TOKEN;
    const starts = this.#context.repairs.partitionNumbers().flatMap((partition) => {
      const place = token === '' ? { key: 0n, last: undefined } : places.find(({ key }) => partitionOfKey(key) === partition);
      return place === undefined ? [] : [{ partition, cursor: BigInt(counterOfKey(place.key)), last: place.last }];
    });
    const parts = await Promise.all(
      starts.map(async ({ partition, cursor: first, last }) => {
        const found = await this.#ask({ ...walk, key: firstKeyOf(partition), cursor: first });
        if (isProblem<Refusal>(found)) return found;
        const lastCursor = last ?? found.lastCursor;
        const cursor = (found.cursor ?? 0) <= lastCursor ? found.cursor : undefined;
        return { partition, runs: found.runs.filter(({ place }) => place <= lastCursor), cursor, lastCursor };
      }),
    );
    const found = parts.flatMap((part) => (isProblem<Refusal>(part) ? [] : [part]));
    return parts.find((part) => isProblem<Refusal>(part)) ?? merged(found, walk.isBackward ? -1 : 1);
  }

  async #ask(query: Partial<FailedRunsQuery>): Promise<Found | Refusal> {
    const request = FailedRunsQuery.fromPartial({ ...query, permission: this.#operation.permission.join() });
    const answer = await submitCommand(failedRunsAt, request, this.#context, this.#requester);
    if (isProblem<Refusal>(answer)) return KEEPS_NONE.has(answer.code) ? { runs: [], cursor: undefined, lastCursor: 0 } : answer;
    // The command was limited only by the cluster's access rules. Those of a proxy may be narrower, so they are applied here.
    const runs = answer.runs
      .map((text) => JSON.parse(text) as KeptRun)
      .filter(
        ({ tenantId, bpmnProcessId }) => refusalOfScope(this.#operation, this.#requester.caller, tenantId, bpmnProcessId) === undefined,
      );
    return { runs, cursor: answer.cursor === undefined ? undefined : Number(answer.cursor), lastCursor: Number(answer.lastCursor) };
  }
}

/**
 * Merges the pages of the partitions by the time of failure. The result ends with the last run of any partition that has more, because that
 * partition's next run may precede the remaining runs of the others.
 */
function merged(parts: readonly (Found & { readonly partition: number })[], sign: number): KeptPage {
  const all = parts.flatMap(({ runs }) => runs).sort((one, other) => sign * (one.endedAt - other.endedAt));
  const ends = parts.filter(({ cursor }) => cursor !== undefined).map(({ runs }) => all.findLastIndex((run) => run === runs.at(-1)) + 1);
  const runs = all.slice(0, Math.min(all.length, ...ends));
  return {
    runs,
    tokenAt(run) {
      const left = new Set(all.slice(run === undefined ? runs.length : all.indexOf(run)));
      const places = parts.flatMap(({ partition, runs: own, cursor, lastCursor }) => {
        const next = own.find((one) => left.has(one))?.place ?? cursor;
        return next === undefined ? [] : [`${wireKey(partition, next)}-${lastCursor}`];
      });
      return places.join();
    },
  };
}

export function firstKeyOf(partition: number): bigint {
  return wireKey(partition, 1);
}

export function runOfKept({ key, view, endedAt }: KeptRun): Run {
  const run = runOfView(partitionOfKey(BigInt(key)), counterOfKey(BigInt(key)), view);
  return { ...run, hasIncident: false, unreadMessages: undefined, endedAtMs: BigInt(endedAt) };
}
