/** Records of callers that wait for the outcome of a process instance. */
import { valueType } from '../value-type.ts';

/** After this time a partition forgets a watch, and its gateway makes a new one. Milliseconds. */
export const WATCH_MS = 5 * 60_000;

/**
 * INSTANCE_WATCH: WATCH is answered with NOTICED as soon as the instance of its key does not run here, or has an incident.
 * The answer is not written.
 */
export const instanceWatch = valueType({ number: 210, level: 3, intents: { WATCH: 0, NOTICED: 1 }, fields: {} });
