/** Engines with plain runs, and random commands for them. For tests only. */

import { JSON_TEXTS } from '../../../../../test/features/history/random-rows.ts';
import { chance, pick } from '../../../../../test/simulation/fuzz/choice.ts';
import { Engine } from '../../../core/engine/engine.ts';
import { ControlledCluster } from '../../../core/engine/testing/suspension.suite.ts';
import { documentOf } from '../../../core/protocol/document.ts';
import { jobResource } from '../../../core/protocol/job-definition.ts';
import { LEVELS } from '../../../core/protocol/levels.ts';
import type { AnyRecord } from '../../../core/protocol/record.ts';
import type { Value } from '../../../core/protocol/value-types.ts';
import { jobOptions } from '../../../core/protocol/values/job-options.ts';
import { newEntry } from '../../../core/protocol/values/journal.ts';
import type { Random } from '../../platform/random.ts';

const OWN_PROCESS = new TextDecoder().decode(jobResource('work').resource).replace('"millrace:job"', '"own"').replaceAll('job.work', 'own');
const OPTIONS = [{}, {}, { delayMs: 1_500 }, { debounceMs: 2_000 }, { failsWhenExhausted: true }, { queue: 'q', keepCompletedMs: 0 }];

export class PlainRunCluster extends ControlledCluster {
  readonly #instances: number[] = [];

  constructor() {
    super([], 2);
    for (const [index, { config }] of this.engines.entries()) {
      this.engines[index] = new Engine({ ...config, hasPlainRuns: true });
      this.ask('PARTITION', 'CONFIGURE', -1, { level: LEVELS.max }, index + 1);
    }
    this.deployResource('own.bpmn', new TextEncoder().encode(OWN_PROCESS));
    this.ask('DEPLOYMENT', 'CREATE', -1, { resources: [jobResource('work')] });
  }

  get state(): Engine['state'] {
    const [engine] = this.engines;
    if (engine === undefined) throw new Error('Expected a partition, but there is none');
    return engine.state;
  }

  /** Those of the first partition since the last call. */
  newRecords(): readonly AnyRecord[] {
    return this.records.splice(0).flatMap(({ partitionId, record }) => (partitionId === 1 ? [record] : []));
  }

  enqueue(variables: string, more: Partial<Value<'PROCESS_INSTANCE_CREATION'>> = {}): void {
    const answer = this.ask('PROCESS_INSTANCE_CREATION', 'ENQUEUE', -1, { bpmnProcessId: 'job.work', variables, ...more });
    if (answer?.valueType === 'PROCESS_INSTANCE_CREATION') this.#instances.push(answer.value.processInstanceKey);
  }

  playCommand(random: Random): void {
    this.nowMs += random.integer(50);
    const jobs = [...this.state.jobs.table.entries()];
    const variables = documentOf(['a', 'A', 'ab', 'b'].filter(() => chance(random, 0.6)).map((name) => [name, pick(random, JSON_TEXTS)]));
    if (jobs.length === 0 || chance(random, 0.3)) {
      const businessId = pick(random, ['', `id${random.integer(20)}`]);
      const enqueued = jobOptions.complete({ ...pick(random, OPTIONS), idScope: businessId && 'job.work' });
      return this.enqueue(variables, { businessId, enqueued, tags: pick(random, [[], ['a']]) });
    }
    const [key, { value }] = pick(random, jobs);
    if (chance(random, 0.3)) this.ask('JOB', 'COMPLETE', key, { leaseToken: value.leaseToken, variables });
    else pick(random, this.#otherCommands(random, key, value, variables))();
  }

  #otherCommands(random: Random, key: number, job: Value<'JOB'>, variables: string): readonly (() => unknown)[] {
    const { leaseToken, processInstanceKey, elementInstanceKey } = job;
    const restart = newEntry.complete({ kind: 'WAIT', name: 'restart', form: 'RESTART', value: variables });
    const migration = {
      processInstanceKey,
      targetProcessDefinitionKey: this.state.definitions.latest(job.tenantId, 'own')?.value.processDefinitionKey ?? -1,
      mappingInstructions: [{ sourceElementId: job.elementId, targetElementId: job.elementId }],
    };
    return [
      () => this.activate('work', { lostLeasesMax: 2, timeout: 2_500, worker: 'a' }),
      () => this.pass(1),
      () => this.ask('JOB', 'FAIL', key, { leaseToken, variables, retries: pick(random, [0, 3]) }),
      () => this.ask('JOB', 'THROW_ERROR', key, { leaseToken, errorCode: 'E' }),
      () => this.ask('JOURNAL', 'WRITE', key, { leaseToken, entries: [restart], park: true }),
      () => this.ask('RUN', pick(random, ['CANCEL', 'RETRY'] as const), processInstanceKey, { processInstanceKey }),
      ...[processInstanceKey, elementInstanceKey].map(
        (scopeKey) => () => this.ask('VARIABLE_DOCUMENT', 'UPDATE', -1, { scopeKey, variables }),
      ),
      () => this.ask('PROCESS_INSTANCE_MIGRATION', 'MIGRATE', processInstanceKey, migration),
      () => this.ask('INSTANCE_MOVE', 'MOVE', processInstanceKey, { clusterId: 0, partitionId: 2 }),
      () => this.ask('HISTORY_DELETION', 'DELETE', -1, { processInstanceKey: pick(random, this.#instances) }),
    ];
  }
}
