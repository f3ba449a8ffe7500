/** Records of callers that wait for the outcome of a process instance. */
import { enumValue, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';
import { scopes } from './schedule.ts';

/** After this time a partition forgets a watch, and its gateway makes a new one. Milliseconds. */
export const WATCH_MS = 5 * 60_000;

/**
 * INSTANCE_WATCH: WATCH is answered with NOTICED as soon as the instance of its key does not run here, or has an incident.
 * GET is answered with NOTICED at once. The answers are not written, and the commands only if the leader cannot answer from its memory.
 */
export const instanceWatch = valueType({
  number: 210,
  level: 3,
  intents: { WATCH: 0, NOTICED: 1, GET: 2 },
  intentLevels: { GET: 4 },
  fields: {
    /** Of GET: what the caller may see. Empty: everything. */
    scopes: since(4, scopes),
    /** Of the answer to GET. UNKNOWN: it is no run, has an incident, has ended otherwise or earlier, is paged out, or is hidden. */
    outcome: since(4, enumValue(['UNKNOWN', 'RUNNING', 'COMPLETED'], 'UNKNOWN')),
    result: since(4, text()),
  },
});
