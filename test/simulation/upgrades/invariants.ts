/** What must hold while builds are mixed, and the checks that compare it with the logs. */
import { wireKey } from '../../../broker/src/core/protocol/key.ts';
import { FIRST_LEVEL } from '../../../broker/src/core/protocol/levels.ts';
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import type { Value } from '../../../broker/src/core/protocol/value-types.ts';
import type { Answer, Partition } from '../../../broker/src/shell/partition/replica/partition.ts';
import type { ReplicaChecks } from '../world/replica-checks.ts';
import type { SimBrokers } from '../world/sim-brokers.ts';
import type { Part, World } from '../world/world.ts';
import { NEW } from './builds.ts';

/** The committed records of each partition from its first one on, by its id. */
type Logs = ReadonlyMap<number, readonly AnyRecord[]>;

/** The keys that a record gives away. Undefined for records that are not compared. */
function keysOf(record: AnyRecord): string | undefined {
  if (record.recordType !== 'EVENT') return undefined;
  const what = `${record.valueType} ${record.intent} ${record.key}`;
  if (record.valueType === 'PROCESS_INSTANCE_CREATION') return `${what} of instance ${record.value.processInstanceKey}`;
  if (record.valueType === 'JOB_BATCH' && record.value.jobKeys.length > 0) return `${what} with jobs ${record.value.jobKeys.join()}`;
  return record.valueType === 'JOB' || record.valueType === 'SIGNAL' ? what : undefined;
}

/** What leaders have answered. */
class Answers {
  readonly #given: { readonly partitionId: number; readonly position: number; readonly keys: string }[] = [];

  get count(): number {
    return this.#given.length;
  }

  add(partitionId: number, answer: Answer): void {
    if (answer.kind !== 'record') return;
    const keys = keysOf(answer.record);
    if (keys !== undefined) this.#given.push({ partitionId, position: answer.position, keys });
  }

  check(logs: Logs): void {
    const logged = new Set(
      [...logs].flatMap(([id, records]) => records.map((record) => `${id} ${record.sourcePosition} ${keysOf(record)}`)),
    );
    const wrong = this.#given.find(({ partitionId, position, keys }) => !logged.has(`${partitionId} ${position} ${keys}`));
    if (wrong === undefined) return;
    const { partitionId, position, keys } = wrong;
    const events = logs.get(partitionId)?.flatMap((record) => (record.sourcePosition === position ? (keysOf(record) ?? []) : []));
    throw new Error(
      `answers agree with the log: partition ${partitionId} answered command ${position} with ${keys}, and has ${events?.[0]}`,
    );
  }
}

/** Each subscription that a leader has asked another partition for is in the log of its own. */
function checkSubscriptions(logs: Logs, sent: readonly Value<'MESSAGE_SUBSCRIPTION'>[]): void {
  const logged = new Set<string>();
  for (const [id, records] of logs)
    for (const { valueType, intent, value } of records)
      if (valueType === 'PROCESS_MESSAGE_SUBSCRIPTION' && intent === 'CREATING')
        logged.add(`${wireKey(id, value.elementInstanceKey)} for ${value.correlationKey}`);
  const wrong = sent.map((value) => `${value.elementInstanceKey} for ${value.correlationKey}`).find((name) => !logged.has(name));
  if (wrong !== undefined) throw new Error(`sent commands agree with the log: no log has the subscription of element ${wrong}`);
}

function checkLevels(logs: Logs): void {
  for (const [id, records] of logs) {
    let level = FIRST_LEVEL;
    for (const record of records) {
      if (record.valueType === 'PARTITION' && record.intent === 'CONFIGURED') level = Math.max(level, record.value.level);
      // Not asked of `NEW.levels`, which is under test.
      if (record.valueType === 'SIGNAL' && level < NEW.levels.max)
        throw new Error(`no record above its level: partition ${id} has a signal at position ${record.position}, at level ${level}`);
    }
  }
}

/** Notes what leaders answer and send, and compares it with the logs at the end. */
export class LogChecks implements Part {
  readonly #world: World<SimBrokers>;
  readonly #replicas: ReplicaChecks;
  readonly #answers = new Answers();
  readonly #subscriptions: Value<'MESSAGE_SUBSCRIPTION'>[] = [];

  /** `promised` is called right after a leader has answered that an instance is created, or has sent a subscription. */
  constructor(world: World<SimBrokers>, replicas: ReplicaChecks, promised: (node: number, event: 'created' | 'sent') => void) {
    this.#world = world;
    this.#replicas = replicas;
    world.cluster.replicaOpened = (node, replica) => this.#listenTo(node, replica, () => promised(node, 'created'));
    world.cluster.commandSent = (node, command) => {
      if (command.valueType !== 'MESSAGE_SUBSCRIPTION' || command.intent !== 'CREATE') return;
      this.#subscriptions.push(command.value);
      promised(node, 'sent');
    };
  }

  async check(): Promise<undefined> {
    const { story } = this.#world.cluster;
    await this.#replicas.whole();
    const logs = await this.#logs();
    this.#answers.check(logs);
    checkSubscriptions(logs, this.#subscriptions);
    checkLevels(logs);
    const warning = story.find((line) => line.includes('processes its last commands again'));
    if (warning !== undefined) throw new Error(`the pinned build ends its commands: ${warning.slice(0, 80)}`);
    this.#world.mark('answers', this.#answers.count);
    this.#world.mark('handOvers', story.filter((line) => line.includes('a replica with that build must lead')).length);
  }

  /** Notes all answers of a replica, also the activations of jobs. */
  #listenTo(node: number, replica: Partition, created: () => void): void {
    const { cluster } = this.#world;
    const platform = cluster.process(node)?.platform;
    const { submit } = replica;
    replica.submit = async (command, options) => {
      const answer = await submit.call(replica, command, options);
      // The promises of a process that was killed go on, and reach nobody.
      if (cluster.process(node)?.platform !== platform) return answer;
      this.#answers.add(replica.id, answer);
      if (answer.kind === 'record' && command.valueType === 'PROCESS_INSTANCE_CREATION') created();
      return answer;
    };
  }

  /** A run is too short for the log to be deleted, but a replica that was copied lacks its beginning. */
  async #logs(): Promise<Logs> {
    const { partitionIds } = this.#replicas;
    const logs = new Map<number, AnyRecord[]>(partitionIds.map((id) => [id, []]));
    const readers = partitionIds.map((id) => {
      const [longest] = this.#replicas.of(id).toSorted((left, right) => left.status().firstPosition - right.status().firstPosition);
      return { id, reader: longest?.readRecords(0) };
    });
    // No virtual time passes meanwhile, so all logs end at the same moment.
    for (const { id, reader } of readers) {
      for (let read = await reader?.next(1_000); read !== undefined && read.length > 0; read = await reader?.next(1_000))
        logs.get(id)?.push(...read);
      reader?.close();
    }
    return logs;
  }
}
