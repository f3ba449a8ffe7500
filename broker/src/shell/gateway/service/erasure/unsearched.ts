/**
 * Lists the kinds of data in a tenant that an erasure cannot search for a customer's value, so that its report does not claim to be
 * complete: encrypted or externally stored values, long step results that the history has cut, and what waits for suspended instances.
 */
import { ENVELOPE_MEMBER } from '../../../../core/feel/envelope.ts';
import { OUTLINED_LENGTH_MAX } from '../../../downstream/read-model/json-ids.ts';
import type { HistorySearch } from './history-search.ts';
import type { Subject } from './subject.ts';

export async function findUnsearched(history: HistorySearch, { text }: Subject): Promise<readonly string[]> {
  const isOutlined = JSON.stringify(text).length - 2 <= OUTLINED_LENGTH_MAX;
  const envelope = { $like: `*"${ENVELOPE_MEMBER}"*` };
  const hasEnvelopes =
    (await history.has('variables', { value: envelope })) ||
    (await history.has('journalEntries', { value: envelope })) ||
    (await history.has('cutEntries', { outline: envelope })) ||
    (await history.has('messages', { variables: envelope }));
  return [
    hasEnvelopes && 'the contents of sealed and offloaded values',
    (await history.has('cutEntries', isOutlined ? { outline: { $exists: false } } : {})) &&
      `steps ${isOutlined ? 'of an earlier release ' : ''}beyond their first 1,000 characters`,
    (await history.has('processInstances', { state: 'SUSPENDED' })) && 'results and signals that suspended instances have not taken yet',
  ].filter((place) => place !== false);
}
