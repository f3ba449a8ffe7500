/** Headers of a job name deployed files by wire keys. Their counters are the same in all clusters of a fleet. */
import { counterOfKey, partitionOfKey, wireKey } from './key.ts';

type Headers = Readonly<Record<string, string>>;

export const FORM_KEY_HEADER = 'io.camunda.zeebe:formKey';
const LINKED_KEY = /(?<=[[,]\{"resourceKey":")\d{1,19}(?=")/g;

function keyIn(partition: number, key: string): string {
  return String(wireKey(partition, counterOfKey(BigInt(key))));
}

/** Gives the linked files the keys that they have in a deployment partition. */
export function withLinksOf(headers: Headers, partition: number): Headers {
  const linkedResources = headers.linkedResources?.replace(LINKED_KEY, (key) => keyIn(partition, key));
  return linkedResources === undefined ? headers : { ...headers, linkedResources };
}

/** The same for the form, if its key is one of `formerPartition`. A model can put any other text there. */
export function withFormOf(headers: Headers, partition: number, formerPartition: number): Headers {
  const key = headers[FORM_KEY_HEADER] ?? '';
  const isDeployed = /^\d{1,19}$/.test(key) && partitionOfKey(BigInt(key)) === formerPartition;
  return isDeployed ? { ...headers, [FORM_KEY_HEADER]: keyIn(partition, key) } : headers;
}
