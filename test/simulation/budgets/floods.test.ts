/** No command that stores users' bytes can exhaust the memory or the disk, and work goes on after each. */
import { expect, test, vi } from 'vitest';
import { commandIntents, isRead } from '../../../broker/src/core/protocol/command-intents.ts';
import type { Field } from '../../../broker/src/core/protocol/field.ts';
import type { AnyCommand, AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { type Value, type ValueTypeName, valueTypes } from '../../../broker/src/core/protocol/value-types.ts';
import { newEntry } from '../../../broker/src/core/protocol/values/journal.ts';
import { outputItem } from '../../../broker/src/core/protocol/values/run-output.ts';
import { reserveBytesFor } from '../../../broker/src/shell/partition/log/disk-budget.ts';
import { CLASS_LIMITS } from '../../../broker/src/shell/partition/replica/budgets/admission-class.ts';
import { DiskClaims } from '../../../broker/src/shell/partition/replica/budgets/disk-claims.ts';
import { FLOODS, type Flood, WITHOUT_FLOOD } from './floods.ts';
import { commandOf, EXEMPT, enqueue, type Held, type Limits, MIB, TrialPartition } from './trial-partition.ts';

const SMALL_DISK: Limits = { memoryBytes: 1024 * MIB, diskBytes: 16 * MIB };
const SMALL_MEMORY: Limits = { memoryBytes: MIB, diskBytes: 1024 * MIB };
/** Either flood brings more than its budget holds. */
const DROPS = 200;
const DROP_BYTES = { disk: 100_000, memory: 20_000 };
/** The jobs that get the commands of a flood in turn, unless each needs another. */
const TARGETS = 20;

const COMMANDS = Object.entries(commandIntents).flatMap(([type, intents]) =>
  intents.map((intent) => ({ valueType: type as ValueTypeName, intent, codec: valueTypes[type as ValueTypeName].codec as Field<unknown> })),
);

function carriesPayload({ kind, method, item, fields }: Field<unknown>): boolean {
  return kind === 'bytes' || method === 'longText' || (item ? [item] : Object.values(fields ?? {})).some(carriesPayload);
}

function nameOf({ command }: Flood): string {
  const held = { key: 1, job: valueTypes.JOB.codec.initial, leaseToken: '' };
  const { valueType, intent } = command({ index: 0, text: '', variables: '{}', held, besideKey: 1 });
  return `${valueType} ${intent}`;
}

test("each command with a field for users' bytes has a flood in floods.ts, or a reason why it needs none", () => {
  const known = new Set([...FLOODS.map(nameOf), ...WITHOUT_FLOOD.flatMap(([, names]) => names)]);
  const missing = COMMANDS.filter(
    ({ valueType, intent, codec }) => carriesPayload(codec) && !known.has(valueType) && !known.has(`${valueType} ${intent}`),
  );
  expect(missing.map(({ valueType, intent }) => `${valueType} ${intent}`)).toEqual([]);
});

/** The values of a field that have a large text in one place, one for each such place. */
function largeValues({ kind, initial, item, fields }: Field<unknown>): unknown[] {
  if (kind === 'text' || kind === 'document') return [JSON.stringify({ text: 'x'.repeat(2_000) })];
  if (kind === 'bytes') return [new Uint8Array(2_000)];
  if (item) return largeValues(item).map((value) => (Array.isArray(initial) ? [value] : { name: value }));
  return Object.entries(fields ?? {}).flatMap(([name, field]) =>
    largeValues(field).map((value) => ({ ...(initial as object), [name]: value })),
  );
}

test('past the allowance, the disk takes no large text in any field of any command, exempt or not', async ({ onTestFinished }) => {
  const trial = await TrialPartition.open(SMALL_DISK, ['work']);
  const claims = vi.spyOn(DiskClaims.prototype, 'bytes', 'get').mockReturnValue(4 * SMALL_DISK.diskBytes);
  onTestFinished(() => claims.mockRestore());
  await trial.pass(2_000);
  const admitted = new Set<string>();
  for (const { valueType, intent, codec } of COMMANDS.filter((command) => !isRead(command)))
    for (const value of largeValues(codec))
      for (const options of [{}, EXEMPT]) {
        const answer = await trial.simulated.partition.submit({ valueType, intent, key: 1, value } as AnyCommand, options);
        // One that needs a later feature level is rejected without a place in the log.
        if (answer.kind === 'record' ? answer.position > 0 : answer.kind !== 'exhausted') admitted.add(`${valueType} ${intent}`);
      }
  expect([...admitted]).toEqual([]);
});

async function startTargets(trial: TrialPartition, { model, endsAttempt }: Flood): Promise<Held[]> {
  const resources = model === undefined ? [] : [{ resourceName: 'a.bpmn', resource: Buffer.from(model) }];
  if (model !== undefined) await trial.insist(commandOf('DEPLOYMENT', 'CREATE', { resources }));
  const start = model === undefined ? enqueue('work') : commandOf('PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId: 'process' });
  const count = endsAttempt ? DROPS : TARGETS;
  for (let index = 0; index < count; index++) await trial.insist(start);
  return trial.activate('work', count);
}

async function besideKeys(trial: TrialPartition): Promise<Map<number, number>> {
  const reader = trial.simulated.partition.readRecords(1);
  const keys = new Map<number, number>();
  for (let position = 0, end = trial.simulated.partition.status().committedPosition; position < end;)
    for (const record of (await trial.simulated.all([reader.next(1_000)])).flat()) {
      const { elementId, processInstanceKey } = record.value as Partial<Value<'USER_TASK'>>;
      const isBeside = elementId === 'beside' && (record.valueType === 'USER_TASK' || !keys.has(processInstanceKey ?? -1));
      if (isBeside && record.recordType === 'EVENT') keys.set(processInstanceKey ?? -1, record.key);
      position = record.position;
    }
  reader.close();
  return keys;
}

/** Returns the remedies for what the flood has stored. */
async function pour(trial: TrialPartition, flood: Flood, dropBytes: number): Promise<AnyCommand[]> {
  const targets = await startTargets(trial, flood);
  for (const { key, leaseToken } of flood.needsIncident ? targets : [])
    await trial.insist(commandOf('JOB', 'FAIL', { leaseToken, retries: 0 }, key), EXEMPT);
  const beside = await besideKeys(trial);
  const remedies = targets.map(({ job }) => commandOf('PROCESS_INSTANCE', 'CANCEL', {}, job.processInstanceKey));
  for (let index = 0; index < DROPS; index++) {
    const held = targets[index % targets.length] as Held;
    const text = `${index} `.padEnd(dropBytes, 'x');
    const besideKey = beside.get(held.job.processInstanceKey) ?? -1;
    const command = flood.command({ index, text, variables: JSON.stringify({ [`v${index}`]: text }), held, besideKey });
    const answer = await (index === 0 ? trial.insist(command, flood.options) : trial.give(command, flood.options));
    if (typeof answer !== 'string' && flood.remedy) remedies.push(flood.remedy(answer, index, held));
    await trial.pass(100);
  }
  return remedies;
}

/** After a kill, a job that was accepted before the flood ends, all remedies are accepted, and then new work runs. */
async function recover(trial: TrialPartition, remedies: readonly AnyCommand[], witness: Held): Promise<void> {
  await trial.restart();
  await trial.complete(witness);
  for (const remedy of remedies) {
    // As the gateway submits them: see `endsWork` in its operations.
    const options = { exempt: remedy.intent === 'CANCEL' || remedy.intent === 'REMOVE' };
    if (typeof (await trial.give(remedy, options)) !== 'string') continue;
    // The events of earlier remedies repeat large rows, and fill the log until the next flush.
    await trial.pass(6_000);
    expect(await trial.give(remedy, options)).not.toBeTypeOf('string');
  }
  await trial.pass(6_000);
  for (const type of ['work', 'idle'])
    for (let jobs = await trial.activate(type, 5); jobs.length > 0; jobs = await trial.activate(type, 5))
      for (const job of jobs) await trial.complete(job);
  await trial.pass(120_000);
  await trial.insist(enqueue('witness'));
  expect(await trial.activate('witness', 9)).toHaveLength(1);
}

async function runTrial(limits: Limits, flood: Flood, dropBytes: number): Promise<TrialPartition['worst']> {
  const trial = await TrialPartition.open(limits, ['work', 'idle', 'witness']);
  await trial.insist(enqueue('witness'));
  const [witness] = await trial.activate('witness', 1);
  const remedies = await pour(trial, flood, dropBytes);
  await recover(trial, remedies, witness as Held);
  return trial.worst;
}

const CASES = FLOODS.map((flood) => [flood.name, nameOf(flood), flood] as const);

test.each(CASES)('%s (%s) leave the disk room for a flush and a start', { timeout: 120_000 }, async (_name, _command, flood) => {
  const { freeBytes } = await runTrial(SMALL_DISK, flood, DROP_BYTES.disk);
  expect(freeBytes).toBeGreaterThan(reserveBytesFor({ totalBytes: SMALL_DISK.diskBytes }));
});

test.each(CASES)('%s (%s) stay within the heap', { timeout: 120_000 }, async (_name, _command, flood) => {
  const { memoryBytes } = await runTrial(SMALL_MEMORY, flood, DROP_BYTES.memory);
  expect(memoryBytes).toBeLessThan(2 * SMALL_MEMORY.memoryBytes);
});

test.each([false, true])(
  'running jobs whose steps fill the memory give up their attempts without using them, and all end (they emit: %s)',
  { timeout: 120_000 },
  async (emits) => {
    const trial = await TrialPartition.open(SMALL_MEMORY, ['work']);
    for (let index = 0; index < TARGETS; index++) await trial.insist(enqueue('work'));
    const written = new Map<number, number>();
    const attempts: number[] = [];
    let running: Held[] = [];
    let ended = 0;
    for (let round = 0; round < 100 && ended < TARGETS; round++) {
      const given: Held[] = [];
      // One by one, because a whole activation would be larger than this budget.
      for (let next = await trial.activate('work', 1); next.length > 0; next = await trial.activate('work', 1)) given.push(...next);
      attempts.push(...given.map(({ job }) => job.attempt));
      running = [...running.filter(({ key }) => !given.some((one) => one.key === key)), ...given];
      for (const held of [...running]) {
        const { key, leaseToken } = held;
        const count = written.get(key) ?? 0;
        const entries = [newEntry.complete({ name: `step ${count}`, value: `"${key} ${count} ${'x'.repeat(20_000)}"`, durationMs: 0 })];
        const items = [outputItem.complete({ name: 'a', data: `{"a":"${'x'.repeat(20_000)}"}` })];
        // A worker writes no step before its output is stored.
        if (emits && typeof (await trial.give(commandOf('RUN_OUTPUT', 'EMIT', { leaseToken, offset: count, items }, key))) === 'string')
          continue;
        const answer = await trial.give(commandOf('JOURNAL', 'WRITE', { leaseToken, entries, known: count }, key), EXEMPT);
        if (typeof answer === 'string') continue;
        const isWritten = answer.recordType === 'EVENT';
        if (isWritten) written.set(key, count + 1);
        if (isWritten && count < 9) continue;
        running = running.filter((one) => one !== held);
        if (isWritten) await trial.complete(held).then(() => ended++);
      }
      await trial.pass(500);
    }
    expect([ended, attempts.length > TARGETS, new Set(attempts)]).toEqual([TARGETS, true, new Set([1])]);
  },
);

/** Fills the disk with the output of one job type. Resolves with the answer to a step of another job. */
async function stepAfterOutput(): Promise<AnyRecord | string> {
  const trial = await TrialPartition.open(SMALL_DISK, ['work', 'witness']);
  await trial.insist(enqueue('witness'));
  const [{ key, leaseToken }] = (await trial.activate('witness', 1)) as [Held];
  await pour(trial, FLOODS.find(({ name }) => name === 'output') as Flood, DROP_BYTES.disk);
  expect(await trial.give(enqueue('work'))).toBeTypeOf('string');
  const entries = [newEntry.complete({ name: 'step', value: `"${'x'.repeat(DROP_BYTES.disk)}"`, durationMs: 0 })];
  return trial.give(commandOf('JOURNAL', 'WRITE', { leaseToken, entries }, key), EXEMPT);
}

test('output that fills the disk leaves room for the steps of other jobs', { timeout: 120_000 }, async () => {
  expect(await stepAfterOutput()).toMatchObject({ recordType: 'EVENT' });
});

// This is the reason for the fourth admission class, `progress`.
test('output that fills the disk would stop those steps if both had one class', { timeout: 120_000 }, async ({ onTestFinished }) => {
  const { add, progress } = CLASS_LIMITS;
  onTestFinished(() => void Object.assign(CLASS_LIMITS, { add }));
  Object.assign(CLASS_LIMITS, { add: progress });
  expect(await stepAfterOutput()).toContain('accepted work has used up its allowance');
});
