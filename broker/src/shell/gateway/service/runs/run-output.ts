/**
 * Reads the output of a run (an enqueued job), the numbered items that its handler emits, and waits for more. Output is grouped in *parts*,
 * each closed by the journal entry that follows it. A *discard* item withdraws a part, or marks a gap.
 */

import type { LastOutputs } from '@millrace/proto/v1/runs';
import { counterOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { WATCH_MS } from '../../../../core/protocol/values/instance-watch.ts';
import {
  discardOf,
  entryHash,
  isDiscard,
  OPEN,
  type OutputItem,
  type OutputPage,
  outputPage,
  PARTS_LEVEL,
  runOutput,
} from '../../../../core/protocol/values/run-output.ts';
import { OutputAnswer, OutputQuery, type RunToRestart } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import { refusalOfScope } from '../authorization/command-limits.ts';
import { KEEPS_NONE } from '../commands/failed-runs.ts';
import { type CommandRpc, type CommandSteps, expectRecord } from '../context/command-rpc.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import { type Requester, submitCommand } from '../context/submit.ts';
import { SharedWaits } from '../dispatch/shared-waits.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { RunHistory } from './run-history.ts';
import { hasHistory } from './state-only-runs.ts';

/** A page with the keys of the command's answer. */
export interface KeyedPage extends OutputPage, Omit<OutputAnswer, 'page'> {}

export const NO_RUN = refuse(
  status.NOT_FOUND,
  'Expected a run to follow, but there never was one, or it has ended and was deleted. To find an ended run in a sequence by its id, name the sequence',
);

function stepsOf(intent: 'READ' | 'FOLLOW'): Omit<CommandSteps<OutputQuery, OutputAnswer>, 'name'> {
  return {
    prepare: ({ processInstanceKey, after, seen }) => ({
      valueType: 'RUN_OUTPUT',
      intent,
      key: counterOfKey(processInstanceKey),
      value: runOutput.codec.complete({ after: Number(after), seen }),
    }),
    respond(record, partition) {
      const answer = expectRecord(record, 'RUN_OUTPUT');
      if (isProblem(answer)) return answer;
      const { origin, page } = answer.value;
      return { key: wireKey(partition.number, answer.key), origin: origin < 0n ? 0n : origin, page: JSON.stringify(page) };
    },
  };
}

const codec = commandCodec(OutputQuery, OutputAnswer);
const keyOf = ({ processInstanceKey }: OutputQuery): bigint => processInstanceKey;

export const outputByKey: CommandRpc<OutputQuery, OutputAnswer> = {
  ...stepsOf('READ'),
  name: 'OutputByKey',
  operation: operations.outputByKey,
  codec,
  keyOf,
};
export const awaitOutput: CommandRpc<OutputQuery, OutputAnswer> = {
  ...stepsOf('FOLLOW'),
  name: 'AwaitOutput',
  operation: operations.awaitOutput,
  codec,
  keyOf,
  resultTimeoutOf: () => BigInt(WATCH_MS),
};

function pageOf(answer: OutputAnswer | Refusal): KeyedPage | Refusal {
  if (isProblem(answer)) return answer;
  return { ...outputPage.complete(JSON.parse(answer.page) as Partial<OutputPage>), key: answer.key, origin: answer.origin };
}

/** Follows moves. NOT_FOUND if the engine has nothing that the caller may see. */
export async function readOutput(key: bigint, after: number, context: ServiceContext, requester: Requester): Promise<KeyedPage | Refusal> {
  const page = pageOf(await submitCommand(outputByKey, { processInstanceKey: key, after: BigInt(after), seen: '' }, context, requester));
  // The command was limited only by the cluster's access rules. Those of a proxy may be narrower, so they are applied here.
  const isHidden = !isProblem<Refusal>(page) && refusalOfScope(operations.followRun, requester.caller, page.tenantId, page.bpmnProcessId);
  return isHidden ? NO_RUN : page;
}

const waits = new SharedWaits<KeyedPage | Refusal>();

/**
 * Waits until the run has more than the reader has seen. Readers share the wait, which checks no permission, so the caller must have read
 * the run before. Undefined: the signal has aborted.
 */
export function nextOutput(
  { key, after, seen }: { readonly key: bigint; readonly after: number; readonly seen: string },
  context: ServiceContext,
  signal: AbortSignal,
): Promise<KeyedPage | Refusal | undefined> {
  const begin = async () => pageOf(await submitCommand(awaitOutput, { processInstanceKey: key, after: BigInt(after), seen }, context));
  return waits.join(context, `${key} ${after} ${seen}`, begin, signal);
}

/** Undefined if the run has none. */
export async function lastOutputs(key: bigint, context: ServiceContext, requester: Requester): Promise<LastOutputs | Refusal | undefined> {
  const page = await readOutput(key, -1, context, requester);
  if (isProblem<Refusal>(page)) return KEEPS_NONE.has(page.code) ? undefined : page;
  return page.items.length === 0 ? undefined : { items: page.items.map(({ name, data }) => ({ name, data })) };
}

/**
 * The output that a retry must take over from an ended run, because it skips the code that emitted it. A JSON list, or empty if there is
 * none. It has the newest items that fit into `bytesMax`, after a discard if earlier output is missing. It checks no permission.
 */
export async function keptOutput(
  key: bigint,
  { journal, checkpoint }: Pick<RunToRestart, 'journal' | 'checkpoint'>,
  bytesMax: number,
  context: ServiceContext,
): Promise<string | Refusal> {
  const [items, closers] = [[] as OutputItem[], new Map<number, number>()];
  let isCut = false;
  for (let [after, last] = [0, 1]; after < last;) {
    const page = await readOutput(key, after, context, {});
    if (isProblem<Refusal>(page)) return KEEPS_NONE.has(page.code) ? await gapIfExpired(key, context) : page;
    items.push(...page.items);
    for (const { number, closedBy } of page.parts) closers.set(number, closedBy);
    isCut ||= page.first > after + 1;
    [after, last] = [page.first - 1 + page.items.length, page.last];
  }
  const discarded = new Set(items.filter(isDiscard).map(({ part }) => part));
  const [entries, steps] = [new Set(journal.map(entryHash)), new Set(journal.map(({ name }) => name))];
  const hasCheckpoint = checkpoint !== '' && checkpoint !== '{}';
  // Whether the retry skips an item's code: it does if it keeps the entry that closed the part. Early parts of many, and those before a
  // checkpoint, are not listed, and are judged by their step.
  const isSkipped = ({ part, step }: OutputItem): boolean =>
    closers.has(part) ? entries.has(closers.get(part) ?? OPEN) : hasCheckpoint || part === 0 || step === '' || steps.has(step);
  const texts = items
    .filter((item) => !discarded.has(item.part) && isSkipped(item))
    .map((item) => JSON.stringify({ ...item, closedBy: closers.get(item.part) }));
  let bytes = 0;
  const dropped = texts.findLastIndex((text) => (bytes += Buffer.byteLength(text) + 1) > bytesMax);
  const all = [...(isCut || dropped >= 0 ? [JSON.stringify(discardOf(0))] : []), ...texts.slice(dropped + 1)];
  return all.length === 0 ? '' : `[${all.join()}]`;
}

async function gapIfExpired(key: bigint, context: ServiceContext): Promise<string | Refusal> {
  const hasExpired = await hasOutputExpired(key, context);
  if (isProblem<Refusal>(hasExpired)) return hasExpired;
  return hasExpired ? JSON.stringify([discardOf(0)]) : '';
}

/** For an ended instance whose output the engine lacks. Only a history knows that there was any. It checks no permission. */
export async function hasOutputExpired(key: bigint, context: ServiceContext): Promise<boolean | Refusal> {
  if (!hasHistory(context) || (context.cluster.upgrade?.level ?? 0) < PARTS_LEVEL) return false;
  const hasExpired = await new RunHistory(context, operations.followRun, {}).hasOutputExpired(key);
  return isProblem<Refusal>(hasExpired) && KEEPS_NONE.has(hasExpired.code) ? false : hasExpired;
}
