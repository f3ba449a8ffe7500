/** Keeps brokers busy with instances of one process, and measures what one of them costs. */

import { cpus } from 'node:os';
import { setTimeout as wait } from 'node:timers/promises';
import { type Client, createClient, type Job, MillraceError } from '@millrace/client';
import type { MeasuredBrokers } from './measured-brokers.ts';
import { documentOf, JOB_TYPE, lastTaskOf, messagesOf, modelOf, PROCESS_ID, type Workload } from './workload.ts';

/** What was seen while the brokers were busy. */
export interface Measured {
  readonly instancesPerSecond: number;
  /** Processor time of all brokers for an instance. */
  readonly cpuMicros: number;
  /** Processors that all brokers used together. */
  readonly cores: number;
  /** What other programs used of all processors, from 0 to 1. */
  readonly othersShare: number;
}

/** Instances that are open at the same time, and in one call. */
const IN_FLIGHT = 256;
const BATCH = 32;
/** Time before the measurement, in which the code of the brokers is compiled. Seconds. */
const WARM_UP_SECONDS = 20;
/** Pause while enough instances are open, in milliseconds. */
const PAUSE_MS = 2;

/** Runs instances for so long, after a warm-up. */
export async function measureLoad(
  brokers: MeasuredBrokers,
  workload: Workload,
  seconds: number,
  warmUpSeconds = WARM_UP_SECONDS,
): Promise<Measured> {
  const { tasks } = workload;
  const client = createClient({ addresses: brokers.gateways, env: {} });
  try {
    await client.deploy({ name: `${PROCESS_ID}.bpmn`, content: modelOf(workload) });
    const work = await openWorker(client, workload);
    const variables = documentOf('input', workload.variableBytes);
    let lastId = 0;
    let created = 0;
    const run = async (durationSeconds: number): Promise<void> => {
      const untilMs = performance.now() + durationSeconds * 1000;
      while (performance.now() < untilMs) {
        if (created - work.ended >= IN_FLIGHT) await wait(PAUSE_MS);
        else created += await create(client, () => ({ id: ++lastId, ...variables }));
      }
    };
    await run(warmUpSeconds);
    const ownMicros = process.cpuUsage();
    const machine = machineMicros();
    const before = { completed: work.completed, cpuMicros: await brokers.cpuMicros(), atMs: performance.now() };
    await run(seconds);
    const cpuMicros = (await brokers.cpuMicros()) - before.cpuMicros;
    const { user, system } = process.cpuUsage(ownMicros);
    const after = machineMicros();
    const othersShare = Math.max(0, after.busy - machine.busy - cpuMicros - user - system) / (after.all - machine.all);
    const tookMs = performance.now() - before.atMs;
    const instances = (work.completed - before.completed) / tasks;
    if (instances === 0) throw new Error('no process instance was completed: the machine has no time for the brokers');
    return {
      instancesPerSecond: (instances / tookMs) * 1000,
      cpuMicros: cpuMicros / instances,
      cores: cpuMicros / 1000 / tookMs,
      othersShare,
    };
  } finally {
    await client.close({ grace: 0 });
  }
}

/** Time of all processors of this machine so far, in microseconds. */
function machineMicros(): { readonly busy: number; readonly all: number } {
  const times = cpus().map(({ times: { user, nice, sys, irq, idle } }) => ({ busy: user + nice + sys + irq, idle }));
  const busy = times.reduce((sum, one) => sum + one.busy, 0) * 1000;
  return { busy, all: busy + times.reduce((sum, one) => sum + one.idle, 0) * 1000 };
}

/** Completes all jobs and publishes the messages. It counts the jobs, and the instances whose last job is completed. */
async function openWorker(client: Client, workload: Workload): Promise<{ readonly completed: number; readonly ended: number }> {
  const work = { completed: 0, ended: 0 };
  const variables = documentOf('result', workload.resultBytes);
  const lastTask = lastTaskOf(workload);
  const messages = messagesOf(workload);
  const stream = await client.openJobStream();
  const complete = async (job: Job): Promise<void> => {
    const isLast = job.elementId === lastTask;
    for (const name of isLast ? messages : [])
      await client.publishMessage({ name, correlationKey: String(job.variables['id']), timeToLive: '10s' });
    await stream.report({ kind: 'complete', jobKey: job.key, variables });
    work.completed++;
    if (isLast) work.ended++;
    subscription.addCredits(1);
  };
  const subscription = await stream.subscribe({
    type: JOB_TYPE,
    lease: '10m',
    onJobs: (jobs) => {
      // The measurement ends before the last jobs are reported.
      for (const job of jobs) complete(job).catch(() => {});
    },
  });
  subscription.addCredits(IN_FLIGHT);
  return work;
}

/** Returns the number of instances that were created. */
async function create(client: Client, nextVariables: () => object): Promise<number> {
  const answers = await client.createInstances(
    Array.from({ length: BATCH }, () => ({ processId: PROCESS_ID, variables: nextVariables() })),
  );
  return answers.filter((answer) => !MillraceError.is(answer)).length;
}
