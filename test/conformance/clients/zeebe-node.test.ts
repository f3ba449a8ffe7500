/**
 * Runs zeebe-node, unchanged, against our broker.
 * @isolated because the suite declares a resource with `using`.
 */
import { ZBClient } from 'zeebe-node';
import { nodeClientSuite } from './node-client.suite.ts';
import type { NodeClient } from './node-client.ts';

nodeClientSuite((address) => new ZBClient(address, { useTLS: false, loglevel: 'NONE', longPoll: 10_000 }) as unknown as NodeClient);
