/** One process instance on the real engine, seen as workers and clients see it. */
import { EngineCluster } from '../../../../broker/src/core/engine/testing/engine-cluster.suite.ts';
import type { AnyCommand, AnyRecord } from '../../../../broker/src/core/protocol/record.ts';
import { type Value, type ValueTypeName, valueTypes } from '../../../../broker/src/core/protocol/value-types.ts';
import type { Variables } from './program.ts';

/** Something that the instance waits for. */
export interface Open {
  readonly kind: 'JOB' | 'USER_TASK' | 'TIMER' | 'MESSAGE' | 'SIGNAL';
  readonly key: number;
  readonly id: string;
  /** The calls and passes around it, and its id. */
  readonly address: string;
  readonly correlationKey?: string;
}

export class EngineInstance {
  readonly cluster = new EngineCluster(1);
  #key = -1;

  /** Returns the warnings. */
  deploy(files: readonly { readonly name: string; readonly content: string }[]): Value<'DEPLOYMENT'>['warnings'] {
    const resources = files.map(({ name, content }) => ({ resourceName: name, resource: new TextEncoder().encode(content) }));
    return this.#send('DEPLOYMENT', 'CREATE', -1, { resources }).warnings;
  }

  start(bpmnProcessId: string, variables: Variables): void {
    const value = { bpmnProcessId, variables: JSON.stringify(variables) };
    this.#key = this.#send('PROCESS_INSTANCE_CREATION', 'CREATE', -1, value).processInstanceKey;
  }

  startBySignal(signalName: string, variables: Variables): void {
    this.#send('SIGNAL', 'BROADCAST', -1, { signalName, variables: JSON.stringify(variables) });
    this.#key = this.cluster.records.find(({ record }) => record.valueType === 'PROCESS_INSTANCE')?.record.key ?? -1;
  }

  /** Migrates to the latest version of the process. Each element keeps its id. */
  migrate(): void {
    const { elements, definitions } = this.#state;
    const target = definitions.latest('<default>', elements.get(this.#key)?.bpmnProcessId ?? '');
    const active = [...elements.table.entries()].filter(([, row]) => row.processInstanceKey === this.#key && row.flowScopeKey >= 0);
    const mappingInstructions = [...new Set(active.map(([, row]) => row.elementId))].map((id) => ({
      sourceElementId: id,
      targetElementId: id,
    }));
    const targetProcessDefinitionKey = target?.value.processDefinitionKey ?? -1;
    this.#send('PROCESS_INSTANCE_MIGRATION', 'MIGRATE', this.#key, {
      processInstanceKey: this.#key,
      targetProcessDefinitionKey,
      mappingInstructions,
    });
  }

  get #state() {
    const [engine] = this.cluster.engines;
    if (engine === undefined) throw new Error('Expected an engine, but the cluster has none');
    return engine.state;
  }

  /** The oldest first. */
  get open(): Open[] {
    const { jobs, userTasks, timers, processMessageSubscriptions: messages, signalSubscriptions: signals } = this.#state;
    const at = (elementId: string, owner: number) => {
      // The start event of an event sub-process waits inside its owner, which may be a pass.
      const id = elementId.replace(/-start$/, '');
      return { id, address: `${this.#pathOf(owner, id !== elementId)}${id}` };
    };
    return [
      ...[...signals.table.entries()]
        .filter(([, { value }]) => value.catchEventInstanceKey >= 0)
        .map(([key, { value }]): Open => ({ kind: 'SIGNAL', key, ...at(value.catchEventId, value.catchEventInstanceKey) })),
      ...[...jobs.table.entries()].map(
        ([key, { value }]): Open => ({ kind: 'JOB', key, ...at(value.elementId, value.elementInstanceKey) }),
      ),
      ...[...userTasks.table.entries()].map(
        ([key, { value }]): Open => ({ kind: 'USER_TASK', key, ...at(value.elementId, value.elementInstanceKey) }),
      ),
      ...[...timers.table.entries()].map(
        ([key, { value }]): Open => ({ kind: 'TIMER', key, ...at(value.targetElementId, value.elementInstanceKey) }),
      ),
      ...[...messages.table.entries()].map(
        ([key, { value }]): Open => ({
          kind: 'MESSAGE',
          key,
          correlationKey: value.correlationKey,
          ...at(value.elementId, value.elementInstanceKey),
        }),
      ),
    ].sort((one, other) => one.key - other.key);
  }

  #pathOf(key: number, isInside = false): string {
    const { elements } = this.#state;
    const row = elements.get(key);
    const outer = isInside ? row : row && elements.get(row.flowScopeKey < 0 ? row.parentElementInstanceKey : row.flowScopeKey);
    if (outer === undefined) return '';
    const isPass = outer.elementType === 'SUB_PROCESS' && outer.loopCounter > 0;
    const step = isPass ? `${outer.elementId}#${outer.loopCounter}/` : outer.elementType === 'CALL_ACTIVITY' ? `${outer.elementId}/` : '';
    return `${this.#pathOf(outer.key)}${step}`;
  }

  get incidents(): string[] {
    return [...this.#state.incidents.table.entries()].map(([, { value }]) => `${value.elementId}: ${value.errorMessage}`);
  }

  /** The variables at the end; undefined until then. */
  get result(): Variables | undefined {
    if (this.#state.elements.get(this.#key) !== undefined) return undefined;
    const written = this.cluster.records.flatMap(({ record }) =>
      record.valueType === 'VARIABLE' && record.intent !== 'MIGRATED' && record.value.scopeKey === this.#key ? [record.value] : [],
    );
    return Object.fromEntries(written.map(({ name, value }) => [name, JSON.parse(value)]));
  }

  /** Activates the jobs of a type. Returns the variables of each by its key. */
  activate(type: string): Map<number, unknown> {
    const { jobKeys, jobs } = this.#send('JOB_BATCH', 'ACTIVATE', -1, { type, worker: 'w', timeout: 1e12, maxJobsToActivate: 1_000 });
    return new Map(jobKeys.map((key, at) => [key, JSON.parse(jobs[at]?.variables ?? '')]));
  }

  throwError({ key }: Open, errorCode: string, variables: Variables): void {
    this.#send('JOB', 'THROW_ERROR', key, { errorCode, variables: JSON.stringify(variables) });
  }

  /** Returns the key of what has got the variables: of several subscriptions with one key, the engine chooses. */
  finish({ kind, key, id, correlationKey = '' }: Open, brought: Variables): number {
    const variables = JSON.stringify(brought);
    const from = this.cluster.records.length;
    if (kind === 'TIMER') {
      this.cluster.nowMs += 3_600_000;
      this.#send(kind, 'TRIGGER', key, this.#state.timers.table.get(key)?.value ?? {});
    } else if (kind === 'MESSAGE') this.#send(kind, 'PUBLISH', -1, { name: id, correlationKey, timeToLive: 0, variables });
    else if (kind === 'SIGNAL') this.#send(kind, 'BROADCAST', -1, { signalName: id, variables });
    else this.#send(kind, 'COMPLETE', key, { variables });
    const isTaken = ({ valueType, intent }: AnyRecord) => valueType === 'PROCESS_MESSAGE_SUBSCRIPTION' && intent === 'CORRELATED';
    return this.cluster.records.slice(from).find(({ record }) => isTaken(record))?.record.key ?? key;
  }

  /** Returns the value of the answer. Throws for a rejection. */
  #send<T extends ValueTypeName>(valueType: T, intent: string, key: number, part: Partial<Value<T>>): Value<T> {
    const value = (valueTypes[valueType].codec as { complete(part: object): object }).complete(part);
    const answer = this.cluster.run(1, { valueType, intent, key, value } as AnyCommand);
    if (answer?.recordType === 'COMMAND_REJECTION') throw new Error(`${valueType} ${intent}: ${answer.rejectionReason}`);
    this.cluster.deliver();
    return answer?.value as Value<T>;
  }
}
