/**
 * Declares the records that delete finished process instances from the history (the database that answers queries), and those of an
 * erasure, which removes other remains of their data on request.
 */
import { flag, int, key, list, remoteKey, since } from '../field.ts';
import { valueType } from '../value-type.ts';

/**
 * HISTORY_DELETION: DELETE removes a finished process instance, and all that it called, from the history. The engine has forgotten the
 * instance and only writes the event, so that every replica and exporter gets it.
 *
 * ERASE removes data that outlives an instance. It has only keys, so that the value to erase does not enter the log again.
 *
 * - `erasedMessages`: messages to remove from the buffer and the history.
 * - `erasedRefusals`: the log positions of rejected commands whose refusal is removed from the audit trail.
 * - `erasedItems`: instances whose variables and errors are removed from batch operations.
 * - `erasedEvaluations`: evaluations of decisions that belong to no instance.
 * - `rewritesHistory`: each replica then writes its history into a new file, and later purges its log and its store.
 */
export const historyDeletion = valueType({
  number: 220,
  level: 1,
  intents: { DELETE: 0, DELETED: 1, ERASE: 2, ERASED: 3 },
  intentLevels: { ERASE: 3, ERASED: 3 },
  fields: {
    processInstanceKey: key(),
    erasedMessages: since(3, list(key())),
    erasedRefusals: since(3, list(int())),
    erasedItems: since(3, list(remoteKey())),
    rewritesHistory: since(3, flag()),
    erasedEvaluations: since(3, list(key())),
  },
});
