/**
 * Translates the keys of a foreign cluster, one that speaks only Zeebe's protocol. Its keys name a partition and no cluster, so the proxy
 * adds the cluster's id in the fleet to their upper bits, and removes it again. With the id 0, the keys of Zeebe stay as they are.
 */
import { COUNTER_BITS, PARTITIONS_PER_CLUSTER, partitionOfKey } from '../../../../core/protocol/key.ts';

/** Headers of jobs in which Zeebe names keys. They are JSON text. */
const HEADER_KEYS = /("io\.camunda\.zeebe:(?:userTaskKey|formKey)":")(\d{16,19})"/g;

/** Returns the id of the cluster that has issued a key. Below 0 for numbers that are no keys. */
export function clusterOfKey(key: bigint): number {
  return Math.floor((partitionOfKey(key) - 1) / PARTITIONS_PER_CLUSTER);
}

/** Moves all keys in a message from one cluster id to another. */
export class KeyShift {
  readonly #from: number;
  readonly #by: bigint;

  constructor(from: number, to: number) {
    this.#from = from;
    this.#by = BigInt((to - from) * PARTITIONS_PER_CLUSTER) << COUNTER_BITS;
  }

  /** Returns the first key in a message that another cluster has issued. */
  strangerIn(message: object): bigint | undefined {
    let stranger: bigint | undefined;
    mapKeys(message, (key) => {
      if (clusterOfKey(key) >= 0 && clusterOfKey(key) !== this.#from) stranger ??= key;
      return key;
    });
    return stranger;
  }

  of<Message extends object>(message: Message): Message {
    if (this.#by === 0n) return message;
    return mapKeys(message, (key) => (clusterOfKey(key) === this.#from ? key + this.#by : key)) as Message;
  }
}

/** In Zeebe's protocol, each 64-bit field that is named `key` or ends in `Key` is a key. */
function mapKeys(value: unknown, map: (key: bigint) => bigint, name = ''): unknown {
  if (typeof value === 'bigint') return name === 'key' || name.endsWith('Key') ? map(value) : value;
  if (typeof value === 'string') {
    if (name === 'customHeaders') return value.replace(HEADER_KEYS, (_, start: string, key: string) => `${start}${map(BigInt(key))}"`);
    return name === 'resourceKey' && /^\d+$/.test(value) ? String(map(BigInt(value))) : value;
  }
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map((item) => mapKeys(item, map));
  return Object.fromEntries(Object.entries(value).map(([field, part]) => [field, mapKeys(part, map, field)]));
}
