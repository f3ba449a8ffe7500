/** Records of callers that wait for the outcome of a process instance. */
import { enumValue, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';
import { scopes } from './schedule.ts';

/** After this time a partition forgets a watch, and its gateway makes a new one. Milliseconds. */
export const WATCH_MS = 5 * 60_000;

/**
 * INSTANCE_WATCH: WATCH is a long poll on the instance with the record's key. It is answered with NOTICED as soon as that instance no
 * longer runs on this partition, or has an incident. GET is answered with NOTICED at once. Answers are never written to the log, and the
 * commands only if the leader cannot answer from its memory.
 */
export const instanceWatch = valueType({
  number: 210,
  level: 3,
  intents: { WATCH: 0, NOTICED: 1, GET: 2 },
  intentLevels: { GET: 4 },
  fields: {
    /** Of GET: what the caller may see. Empty: everything. */
    scopes: since(4, scopes),
    /**
     * Of the answer to GET. UNKNOWN: the leader cannot tell from its memory. The instance is not an enqueued job, has an incident, has
     * ended without completing or too long ago, is only on disk, or is outside the caller's `scopes`.
     */
    outcome: since(4, enumValue(['UNKNOWN', 'RUNNING', 'COMPLETED'], 'UNKNOWN')),
    result: since(4, text()),
  },
});
