/** What the cases of a real server share. They call an exporter as its thread does, without a broker. */
import assert from 'node:assert/strict';
import type { Exporter, ExporterModule } from '../../../broker/src/shell/downstream/exporters/exporter.ts';
import { type TestBatch, testBatch } from '../../../broker/src/shell/downstream/exporters/test-batch.ts';
import type { Target } from './target.ts';

export type Cases = NonNullable<Target['cases']>;

export const PARTITION = { partitionId: 1, number: 1, deploymentPartition: 1 };

/** Creates an exporter, uses it and closes it. */
export async function withExporter<T>(
  createExporter: ExporterModule['createExporter'],
  options: Readonly<Record<string, string>>,
  use: (exporter: Exporter) => Promise<T>,
): Promise<T> {
  // An exporter that gets on only in a weaker way says so.
  const log = { info: () => undefined, warn: (message: string) => assert.fail(message) };
  const exporter = await createExporter({ name: 'trial', folder: '.', options, log, trustedNowMs: Date.now });
  try {
    return await use(exporter);
  } finally {
    await exporter.close?.();
  }
}

/** One published message for each text of variables. */
export function messages(variables: readonly string[], firstPosition = 1, timestampMs = 0): TestBatch {
  const events = variables.map((text) => ({ valueType: 'MESSAGE', intent: 'PUBLISHED', value: { variables: text }, timestampMs }));
  return testBatch(events, firstPosition);
}

/** Runs the cases one after the other, prints each result, and resolves with whether all hold. */
export async function runCases(name: string, cases: Cases): Promise<boolean> {
  let isRight = true;
  for (const [title, run] of Object.entries(cases)) {
    const problem = await run().then(() => undefined, String);
    console.log(`${name}: ${title}: ${problem === undefined ? 'holds' : `FAILS: ${problem}`}`);
    isRight &&= problem === undefined;
  }
  return isRight;
}
