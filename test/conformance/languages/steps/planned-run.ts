/** A run whose handler reads its plan from a file, so that writing the file is a deployment. */
import { ok } from 'node:assert';
import { randomUUID } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Run, RunState, RunSummary } from '@millrace/client';
import type { Child, Stage } from './stage.ts';
import type { WorkerProcess } from './worker-process.ts';

/** Actions as in docs/conformance.md. */
export type Plan = readonly object[];
/** `failed` is only a run that has ended. */
export type Standing = RunState | 'incident' | 'handed back';

export interface RunSettings {
  readonly attempts?: number;
  readonly onExhausted?: 'fail';
}

/** A run hangs if no handler has made a request for so long. While others do, it may only be waiting for the processor. */
const SILENCE_MS_MAX = 120_000;
const WAIT_MS_MAX = 600_000;
const FINAL: readonly Standing[] = ['completed', 'canceled', 'failed', 'incident'];

export function standingOf({ state, hasIncident, waitingFor }: RunSummary): Standing {
  if (hasIncident) return 'incident';
  return waitingFor === 'no fitting worker' ? 'handed back' : state;
}

export const isStopped = (run: RunSummary): boolean => ['incident', 'handed back'].includes(standingOf(run));

export const isFinal = (run: RunSummary): boolean => FINAL.includes(standingOf(run));

export class PlannedRun {
  readonly ref: { readonly job: string; readonly id: string };
  readonly variables: { readonly do: 'plan'; readonly planFile: string };
  readonly worker: WorkerProcess;
  readonly #stage: Stage;

  constructor(stage: Stage, worker: WorkerProcess, child: Child) {
    const id = `run-${randomUUID()}`;
    this.ref = { job: worker.type, id };
    this.variables = { do: 'plan', planFile: join(stage.folder, `${id}.json`) };
    this.worker = worker;
    this.#stage = stage;
    stage.children.set(id, child);
  }

  deploy(plan: Plan): void {
    const { planFile } = this.variables;
    writeFileSync(`${planFile}.new`, JSON.stringify(plan));
    renameSync(`${planFile}.new`, planFile);
  }

  async enqueue(settings: RunSettings = {}): Promise<void> {
    const { job, id } = this.ref;
    await this.#stage.client.enqueue(job, this.variables, {
      id,
      tags: [id],
      backoff: { from: 10, to: 10 },
      onExhausted: 'incident',
      ...settings,
    });
  }

  async get(): Promise<Run> {
    const run = await this.#stage.client.runs.get(this.ref);
    ok(run, 'Expected the run to exist, but the broker does not have it');
    return run;
  }

  /** Throws as soon as the run cannot get there any more. */
  async until(what: string, isReached: (run: Run) => boolean): Promise<Run> {
    const startMs = Date.now();
    for (;;) {
      await this.#stage.turnToPoll();
      const run = await this.get();
      if (isReached(run)) return run;
      this.worker.checkAlive();
      const endMs = Math.min(startMs + WAIT_MS_MAX, Math.max(startMs, this.#stage.effects.lastRequestAtMs) + SILENCE_MS_MAX);
      ok(!isFinal(run) && Date.now() < endMs, `Expected ${what}, but the state is '${standingOf(run)}'. ${run.error ?? ''}`);
    }
  }
}
