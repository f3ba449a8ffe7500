/** What a story works with, both in the release that begins it and in the build that ends it. */
import assert from 'node:assert/strict';
import { inspect, isDeepStrictEqual } from 'node:util';
import type { Client, EnqueueOptions, RunState } from '@millrace/client';
import { until } from '../../features/cluster/until.ts';
import { type Author, itemsOf, type Sdk, type Sealing, VALUES, WAIT_MS_MAX } from '../jobs/application.ts';

/** The programs of one build. */
export interface Cast extends Sealing {
  readonly by: Author;
  readonly sdk: Sdk;
  readonly client: Client;
  /** Keys and other texts that the release leaves to later builds. */
  readonly notes: Record<string, string>;
  /** In a later build: the feature level of the release that has begun the stories. */
  readonly releaseLevel?: number;
}

export class Stage {
  readonly cast: Cast;
  readonly client: Client;
  /** The job type of this story alone. It also names the story's queue, sequence, schedule or process. */
  readonly job: string;
  /** The broker's time while the release begins the story. */
  readonly begunMs: number;
  /** What the handler has done in this build. */
  readonly effects: unknown[] = [];

  constructor(cast: Cast, job: string, begunMs: number) {
    this.cast = cast;
    this.client = cast.client;
    this.job = job;
    this.begunMs = begunMs;
  }

  note(label: string, text: string): void {
    this.cast.notes[`${this.job} ${label}`] = text;
  }

  noted(label: string): string {
    return this.cast.notes[`${this.job} ${label}`] ?? assert.fail(`Expected a note '${label}' of ${this.job}`);
  }

  /** Enqueues a run with its label in the input, notes its key, and waits for a state. */
  async start(label: string, state: RunState, options: EnqueueOptions = {}, input: object = VALUES): Promise<void> {
    this.note(label, (await this.client.enqueue(this.job, { ...input, label }, options)).key);
    await this.reaches(label, state);
  }

  /** It asks the history, because `runs.get` would turn a plain run into ordinary rows. */
  reaches(label: string, state: RunState): Promise<void> {
    const list = () => itemsOf(this.client.runs.list({ job: this.job }));
    return this.sees(async () => ({ [label]: (await list()).find(({ key }) => key === this.noted(label))?.state }), { [label]: state });
  }

  /** Waits until the run, or its retry, has this result. */
  returns(label: string, result: object): Promise<void> {
    const outcome = async () => {
      const run = await this.client.runs.get(this.noted(label));
      return run?.state === 'completed' ? run.result : run;
    };
    return this.sees(outcome, result);
  }

  /** Waits until the answer equals `expected`. */
  async sees(ask: () => unknown, expected: unknown): Promise<void> {
    let answer: unknown;
    const fits = async (): Promise<boolean> => {
      answer = structuredClone(await ask());
      return isDeepStrictEqual(answer, expected);
    };
    await until(fits, WAIT_MS_MAX, () => `${inspect(expected, { depth: 5 })} of ${this.job}, but got ${inspect(answer, { depth: 5 })}`);
  }

  /** Throws in the release only. */
  failInRelease(): void {
    if (this.cast.by === 'release') throw new Error('refused by the release');
  }
}
