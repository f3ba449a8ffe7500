/** Engines with the calls of a worker that writes journals. For tests only. */
import { between, file, serviceTask } from '../../model/testing/bpmn-xml.ts';
import type { AnyCommand } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { type NewEntry, newEntry } from '../../protocol/values/journal.ts';
import type { State } from '../state/state.ts';
import type { Delivery } from './engine-cluster.suite.ts';
import { ControlledCluster } from './suspension.suite.ts';

export type Job = ReturnType<ControlledCluster['activate']>[number];

export const ONE_TASK = file(between('work', serviceTask('work')));

/** The same model as the process `child`. */
export function asChild(xml: string): string {
  return xml.replace('id="process"', 'id="child"');
}

export const step = (name: string, value = '', more: Partial<NewEntry> = {}): NewEntry =>
  newEntry.complete({ name, value, durationMs: 0, ...more });
export const sleep = (name: string, durationMs: number): NewEntry => newEntry.complete({ kind: 'SLEEP', name, durationMs });
export const wait = (name: string, durationMs = -1, correlationKey = 'a'): NewEntry =>
  newEntry.complete({ kind: 'WAIT', name, target: 'paid', correlationKey, durationMs });
export const call = (name: string, target = 'child', value = '{}'): NewEntry => newEntry.complete({ kind: 'CALL', name, target, value });

export class JournalCluster extends ControlledCluster {
  readonly instanceKey: number;

  constructor(files: readonly string[] = [ONE_TASK], count = 1, delivery?: (sent: AnyCommand) => Delivery) {
    super(files, count, delivery);
    this.instanceKey = this.create();
  }

  get state(): State {
    const [first] = this.engines;
    if (first === undefined) throw new Error('Expected a partition, but the cluster has none');
    return first.state;
  }

  /** The jobs that a worker with fenced attempts gets. */
  offered(type = 'work'): readonly Job[] {
    return this.activate(type, { lostLeasesMax: 5 });
  }

  attempt(type = 'work'): Job {
    const [job] = this.activate(type, { lostLeasesMax: 5, maxJobsToActivate: 1 });
    if (job === undefined) throw new Error(`Expected a job of type ${type}, but there is none`);
    return job;
  }

  /** Returns the settled entries as text, and 'parked' if the job is; or the type and the text of the rejection. */
  write({ key, leaseToken }: Job, entries: readonly NewEntry[] = [], more: Partial<Value<'JOURNAL'>> = {}): string[] {
    const answer = this.ask('JOURNAL', 'WRITE', key, { leaseToken, entries, ...more });
    if (answer?.valueType !== 'JOURNAL' || answer.recordType !== 'EVENT') return [`${answer?.rejectionType}`, `${answer?.rejectionReason}`];
    const texts = answer.value.settled.map(({ name, value, failureType, failureCode }) => [name, value, failureType, failureCode]);
    return [...texts.map((parts) => parts.filter(Boolean).join(' ')), ...(answer.value.isParked ? ['parked'] : [])];
  }

  /** Begins an attempt and parks it. */
  park(...entries: readonly NewEntry[]): Job {
    const job = this.attempt();
    const answer = this.write(job, entries, { park: true, known: this.state.journals.of(job.key).settledCount });
    if (answer[0] !== 'parked') throw new Error(`Expected a parked job, but the answer is ${answer.join()}`);
    return job;
  }

  /** Begins the next attempt, and reads its journal. */
  replay(): string[] {
    return this.write(this.attempt());
  }

  publish(variables: string, timeToLive = 0, partitionId = 1, correlationKey = 'a'): void {
    this.ask('MESSAGE', 'PUBLISH', -1, { name: 'paid', correlationKey, variables, timeToLive }, partitionId);
  }

  /** The names of the tables of journals and of what they open, as far as they have rows. */
  leftovers(): string[] {
    const tables = this.engines.flatMap(({ state }) => [
      ...[state.journals.entries, state.journals.calls, state.timers.table, state.elements.table, state.variables.table],
      ...[state.processMessageSubscriptions.table, state.messageSubscriptions.table],
    ]);
    return tables.filter(({ size }) => size > 0).map(({ name }) => name);
  }
}
