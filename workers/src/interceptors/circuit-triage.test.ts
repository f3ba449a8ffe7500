/** The cases that the circuit breakers of all SDKs share. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CircuitTriage } from './circuit-triage.ts';

type Step = { job: number; jobs: number; attempt: number } & (
  | { call: 'search' | 'yield'; atMs: number; delayMs: number }
  | { call: 'end'; failed: boolean; counts: boolean }
  | { call: 'trial'; failed: boolean }
);

test('the triage follows the shared cases', () => {
  const file = readFileSync(new URL('../../../proto/circuit-breaker-cases.json', import.meta.url), 'utf8');
  const { cases } = JSON.parse(file) as { cases: { name: string; openMs: number; steps: Step[] }[] };
  for (const { name, openMs, steps } of cases) {
    const triage = new CircuitTriage(openMs);
    for (const step of steps) {
      for (let key = step.job; key < step.job + step.jobs; key += 1) {
        const job = { id: String(key), key: String(key), attempt: step.attempt };
        if (step.call === 'trial') triage.recordTrial(job, step.failed);
        else if (step.call === 'end') expect(triage.record(job, step.failed), `${name}: job ${key}`).toBe(step.counts);
        else expect(triage[`${step.call}Ms`](job, step.atMs), `${name}: job ${key}`).toBe(step.delayMs);
      }
    }
  }
});
