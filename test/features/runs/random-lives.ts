/** Random commands for runs, on two partitions. They act on the runs of the first. */

import { Engine } from '../../../broker/src/core/engine/engine.ts';
import { randomNumbersOf } from '../../../broker/src/core/engine/processing/random-numbers.ts';
import { ControlledCluster } from '../../../broker/src/core/engine/testing/suspension.suite.ts';
import { ENVELOPE_MEMBER } from '../../../broker/src/core/feel/envelope.ts';
import { jobResource, SEQUENCE_PREFIX } from '../../../broker/src/core/protocol/job-definition.ts';
import { LEVELS } from '../../../broker/src/core/protocol/levels.ts';
import type { Value } from '../../../broker/src/core/protocol/value-types.ts';
import { jobOptions } from '../../../broker/src/core/protocol/values/job-options.ts';
import { newEntry } from '../../../broker/src/core/protocol/values/journal.ts';
import { callJob, receive, restart, UNDO } from './run-engines.ts';

const DOCUMENTS = [
  '{}',
  '{"a":1}',
  '{"a":2,"b":{"c":[12345678901234567890.10,"}"]},"é😀":null}',
  '{ "b" : [1, 2],\n"a": "x y" }',
  '{"a":1,"b":2,"a":3}',
  '{"\\u0061":1,"q\\"":2,"__proto__":3}',
  '{"millrace:result":{"old":true}}',
  `{"a":{"${ENVELOPE_MEMBER}":{"object":"${'ab'.repeat(16)}","digest":"${'c'.repeat(99)}"}}}`,
];
const OPTIONS = [{}, {}, {}, { delayMs: 1_500 }, { priority: 5 }, { attempts: 1, failsWhenExhausted: true }, { queue: 'q' }];
const ID_OPTIONS = [{}, { keepIdMs: 0 }, { ifExists: 'REPLACE' }, { ifExists: 'AFTER' }, { debounceMs: 2_000 }] as const;
const ENTRIES = [newEntry.complete({ name: 'step', durationMs: 0 }), receive('mail', 1_000), restart(), callJob(), UNDO];
const OWN_PROCESS = new TextDecoder().decode(jobResource('work').resource).replace('"millrace:job"', '"own"').replaceAll('job.work', 'own');

export class RandomLives extends ControlledCluster {
  readonly random: () => number;

  constructor(seed: number, hasPlainRuns: boolean) {
    super([], 2);
    this.random = randomNumbersOf(seed, undefined);
    for (const [index, { config }] of this.engines.entries()) this.engines[index] = new Engine({ ...config, hasPlainRuns });
  }

  begin(): void {
    for (const id of [1, 2]) this.ask('PARTITION', 'CONFIGURE', -1, { level: LEVELS.max }, id);
    this.deployResource('own.bpmn', new TextEncoder().encode(OWN_PROCESS));
    this.#deployJobs();
  }

  playCommand(): void {
    const job = this.#pick([...(this.engines[0]?.state.jobs.table.entries() ?? [])]);
    if (job === undefined || this.random() < 0.25) this.#enqueue();
    else if (this.random() < 0.1) this.#pick(this.#operations())();
    else if (this.random() < 0.5) this.#pick(this.#usualWork(job[0], job[1].value))();
    else this.#pick([...this.#rareWork(job[0], job[1].value), ...this.#interventions(job[1].value)])();
  }

  #pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.random() * items.length)] as T;
  }

  #deployJobs(): void {
    this.ask('DEPLOYMENT', 'CREATE', -1, { resources: ['work', 'child'].map(jobResource) });
  }

  #enqueue(): void {
    const name = this.#pick(['a', 'b', 'c', 'd', 'e', 'f']);
    const [businessId, options] = this.#pick([
      ['', {}],
      ['', {}],
      [name, { idScope: 'job.work', ...this.#pick(ID_OPTIONS) }],
      [SEQUENCE_PREFIX + name, { idScope: SEQUENCE_PREFIX, ifExists: 'AFTER', keepIdMs: 0 }],
    ] as const);
    const requestId = this.#pick(['', `r${Math.floor(this.random() * 40)}`]);
    this.ask('PROCESS_INSTANCE_CREATION', 'ENQUEUE', -1, {
      bpmnProcessId: 'job.work',
      variables: this.#pick(DOCUMENTS),
      tags: this.#pick([[], [], ['t']]),
      businessId,
      requestId,
      enqueued: jobOptions.complete({ ...this.#pick(OPTIONS), ...options, requestPart: requestId && !businessId ? 1 : 0 }),
    });
  }

  #usualWork(key: number, { type, leaseToken }: Value<'JOB'>): (() => unknown)[] {
    return [
      () =>
        this.activate(type, { lostLeasesMax: this.#pick([2, 2, -1]), timeout: 2_500, fetchVariables: this.#pick([[], ['b', 'a', 'z']]) }),
      () => this.ask('JOB', 'COMPLETE', key, { leaseToken, variables: this.#pick(DOCUMENTS) }),
    ];
  }

  #rareWork(key: number, { leaseToken }: Value<'JOB'>): (() => unknown)[] {
    const variables = this.#pick(['{}', this.#pick(DOCUMENTS)]);
    return [
      () => this.ask('JOB', 'FAIL', key, { leaseToken, variables, retries: this.#pick([0, 3]) }),
      () => this.ask('JOB', 'THROW_ERROR', key, { leaseToken, errorCode: 'E' }),
      () => this.ask('JOB', 'YIELD', key, { leaseToken }),
      () => this.ask('JOB', 'UPDATE_RETRIES', key, { retries: 4 }),
      () => this.ask('JOB', 'UPDATE_TIMEOUT', key, { leaseToken, timeout: 9_000 }),
      () => this.ask('JOB', 'SAVE_CHECKPOINT', key, { leaseToken, variables }),
      () => this.ask('JOB_PROGRESS', 'REPORT', key, { leaseToken }),
      ...ENTRIES.map((entry) => () => this.ask('JOURNAL', 'WRITE', key, { leaseToken, entries: [entry], park: this.random() < 0.5 })),
    ];
  }

  #interventions({ processInstanceKey: key, elementInstanceKey }: Value<'JOB'>): (() => unknown)[] {
    const run = { processInstanceKey: key };
    const targetProcessDefinitionKey = this.#definitionKey('own');
    const mappingInstructions = [{ sourceElementId: 'job', targetElementId: 'job' }];
    const activateInstructions = [{ elementId: 'job', ancestorScopeKey: -1, variableInstructions: [], ancestorScopeKeys: [] }];
    const change = this.#pick([{ activateInstructions }, { terminateInstructions: [{ elementInstanceKey, elementId: '' }] }]);
    return [
      ...(['GET', 'CANCEL', 'RETRY', 'GET_JOURNAL'] as const).map((intent) => () => this.ask('RUN', intent, key, run)),
      () => this.ask('RUN', 'SEND', key, { ...run, messageName: 'a', variables: '{}' }),
      () => this.ask('INSTANCE_WATCH', 'WATCH', this.#pick([key, key, elementInstanceKey])),
      () => this.ask('PROCESS_INSTANCE', 'CANCEL', this.#pick([key, elementInstanceKey]), run),
      () =>
        this.ask('VARIABLE_DOCUMENT', 'UPDATE', -1, { scopeKey: this.#pick([key, elementInstanceKey]), variables: this.#pick(DOCUMENTS) }),
      () => this.ask('PROCESS_INSTANCE_MODIFICATION', 'MODIFY', key, { ...run, ...change }),
      () => this.ask('PROCESS_INSTANCE_MIGRATION', 'MIGRATE', key, { ...run, targetProcessDefinitionKey, mappingInstructions }),
      () => this.ask('INSTANCE_MOVE', 'MOVE', key, { clusterId: 0, partitionId: 2 }),
      () => this.random() < 0.3 && this.suspend(this.#pick([key, 'job.work'])),
    ];
  }

  #operations(): (() => unknown)[] {
    const suspended = Array.from(this.engines[0]?.state.suspensions.table.entries() ?? [], ([, { value }]) => value);
    const goOn = (): void => {
      for (const { name, processInstanceKey } of suspended) this.resume(name || processInstanceKey);
      this.pass(2);
    };
    return [
      goOn,
      goOn,
      goOn,
      () => this.ask('JOB_LIMIT', this.#pick(['SET', 'REMOVE']), -1, { type: 'work', concurrency: 6, by: this.#pick(['', '=a']) }),
      () => [this.ask('RESOURCE_DELETION', 'DELETE', -1, { resourceKey: this.#definitionKey('job.work') }), this.#deployJobs()],
    ];
  }

  #definitionKey(processId: string): number {
    return this.engines[0]?.state.definitions.latest('<default>', processId)?.value.processDefinitionKey ?? -1;
  }
}
