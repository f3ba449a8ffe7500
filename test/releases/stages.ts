/** Gives the stories of a broker their jobs. */

import assert from 'node:assert/strict';
import type { Client, Job } from '@millrace/client';
import { until } from '../features/cluster/until.ts';
import { PAYLOAD, type Stage } from './stories.ts';

const WAIT_MS_MAX = 30_000;
const JOBS_MAX = 100;

/** Stories share types of jobs. So one may activate the job of another, which finds it here. */
export class Stages {
  readonly #client: Client;
  readonly #jobs: Job[] = [];

  constructor(client: Client) {
    this.#client = client;
  }

  of(key: string, orderId: string): Stage {
    const client = this.#client;
    const job = (type: string): Promise<Job> => until(() => this.#take(type, orderId), WAIT_MS_MAX, `a job '${type}' of ${orderId}`);
    return { client, key, orderId, job, work: async (type) => void (await client.completeJob({ jobKey: (await job(type)).key })) };
  }

  async #take(type: string, orderId: string): Promise<Job | undefined> {
    for await (const job of this.#client.activateJobs({ type, lease: '1h', max: JOBS_MAX, requestTimeout: '-1ms' })) this.#jobs.push(job);
    const index = this.#jobs.findIndex((job) => job.type === type && job.variables['orderId'] === orderId);
    const [job] = index < 0 ? [] : this.#jobs.splice(index, 1);
    if (job !== undefined) assert.deepEqual(job.variables['payload'], PAYLOAD);
    return job;
  }
}
