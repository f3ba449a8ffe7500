/**
 * Rewrites the keys of deployed files (linked resources and forms) in a job's headers for another cluster of a fleet. A key consists of a
 * partition number and a counter. A deployed file has the same counter in all clusters, so only the partition number is replaced.
 */
import { counterOfKey, partitionOfKey, wireKey } from './key.ts';

type Headers = Readonly<Record<string, string>>;

export const FORM_KEY_HEADER = 'io.camunda.zeebe:formKey';
const LINKED_KEY = /(?<=[[,]\{"resourceKey":")\d{1,19}(?=")/g;

function keyIn(partition: number, key: string): string {
  return String(wireKey(partition, counterOfKey(BigInt(key))));
}

/** Rewrites the keys in the header `linkedResources` to those of the deployment partition with the number `partition`. */
export function withLinksOf(headers: Headers, partition: number): Headers {
  const linkedResources = headers.linkedResources?.replace(LINKED_KEY, (key) => keyIn(partition, key));
  return linkedResources === undefined ? headers : { ...headers, linkedResources };
}

/** Rewrites the key of the form, but only if it is a key of `formerPartition`: a model can put any other text into that header. */
export function withFormOf(headers: Headers, partition: number, formerPartition: number): Headers {
  const key = headers[FORM_KEY_HEADER] ?? '';
  const isDeployed = /^\d{1,19}$/.test(key) && partitionOfKey(BigInt(key)) === formerPartition;
  return isDeployed ? { ...headers, [FORM_KEY_HEADER]: keyIn(partition, key) } : headers;
}
