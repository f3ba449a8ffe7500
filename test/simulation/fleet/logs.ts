/** What has really happened in a fleet, read from the logs of all its partitions. */
import { wireKey } from '../../../broker/src/core/protocol/key.ts';
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import type { Partition } from '../../../broker/src/shell/replica/partition.ts';
import { FIRST_POSITION } from '../../../broker/src/shell/replica/raft/raft-entries.ts';

const READ_RECORDS_MAX = 10_000;

export interface Instance {
  readonly key: bigint;
  readonly processId: string;
  /** Those of its process scope. */
  readonly variables: { label?: number; key?: string; businessId?: string; paid?: number; signal?: number };
  readonly startedMs: number;
  endedMs: number | undefined;
  /** The key of its job, and when it was activated, if that is its last record. */
  job: { readonly key: bigint; readonly leasedMs?: number } | undefined;
}

/** A version of a process in the log of a partition. */
export interface Version {
  readonly partition: number;
  readonly processId: string;
  readonly version: number;
  readonly model: string;
}

export class Logs {
  readonly instances = new Map<bigint, Instance>();
  readonly versions: Version[] = [];
  /** For each signal that a partition has handled: its variables. */
  readonly signals: { readonly partition: number; readonly variables: string }[] = [];
  /** By partition number. */
  readonly #nextPositions = new Map<number, number>();
  /** Variables may come before their instance. */
  readonly #variables = new Map<bigint, Instance['variables']>();

  /** Reads what is new. No process may have crashed since the last call. */
  async catchUp(leaders: readonly Partition[]): Promise<void> {
    for (const partition of leaders) {
      const position = this.#nextPositions.get(partition.number) ?? FIRST_POSITION;
      if (partition.status().committedPosition < position) continue;
      const reader = partition.readRecords(position);
      if (reader.firstPosition > position) throw new TypeError(`Expected the whole log of partition ${partition.number}`);
      for (let records = await reader.next(READ_RECORDS_MAX); records.length > 0; records = await reader.next(READ_RECORDS_MAX))
        for (const record of records) if (record.recordType === 'EVENT') this.#note(partition.number, record);
      this.#nextPositions.set(partition.number, reader.nextPosition);
      reader.close();
    }
  }

  of(processId: string): readonly Instance[] {
    return [...this.instances.values()].filter((instance) => instance.processId === processId);
  }

  #note(partition: number, record: AnyRecord): void {
    if (record.valueType === 'PROCESS_INSTANCE' && record.key === record.value.processInstanceKey) {
      const key = wireKey(partition, record.key);
      const begun = { key, processId: record.value.bpmnProcessId, startedMs: record.timestampMs, endedMs: undefined, job: undefined };
      if (record.intent === 'ELEMENT_ACTIVATING') this.instances.set(key, { ...begun, variables: this.#variablesOf(key) });
      if (record.intent === 'ELEMENT_COMPLETED') Object.assign(this.instances.get(key) ?? {}, { endedMs: record.timestampMs });
    } else if (record.valueType === 'VARIABLE' && record.value.scopeKey === record.value.processInstanceKey) {
      Object.assign(this.#variablesOf(wireKey(partition, record.value.scopeKey)), { [record.value.name]: JSON.parse(record.value.value) });
    } else if (record.valueType === 'JOB') {
      const job = { key: wireKey(partition, record.key) };
      Object.assign(this.instances.get(wireKey(partition, record.value.processInstanceKey)) ?? {}, { job });
    } else if (record.valueType === 'JOB_BATCH') {
      const keys = record.value.jobKeys.map((key) => wireKey(partition, key));
      for (const instance of this.instances.values())
        if (instance.job !== undefined && keys.includes(instance.job.key)) instance.job = { ...instance.job, leasedMs: record.timestampMs };
    } else if (record.valueType === 'PROCESS' && record.intent === 'CREATED') {
      const { bpmnProcessId: processId, version, resource } = record.value;
      this.versions.push({ partition, processId, version, model: Buffer.from(resource).toString() });
    } else if (record.valueType === 'SIGNAL' && record.intent === 'BROADCASTED') {
      this.signals.push({ partition, variables: record.value.variables });
    }
  }

  #variablesOf(instanceKey: bigint): Instance['variables'] {
    const variables = this.#variables.get(instanceKey) ?? {};
    this.#variables.set(instanceKey, variables);
    return variables;
  }
}
