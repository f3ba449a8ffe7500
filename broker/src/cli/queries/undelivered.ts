/**
 * Warns the user of `millrace publish` when a message reached nobody. The gateway's answer does not show that, so this searches the
 * history.
 */
import { type Client, type MessageSubscription, MillraceError, type PositionToken, type SearchPage } from '@millrace/client';
import { firstPage } from './first-page.ts';
import { ofOwnTenant } from './own-tenant.ts';
import { OPEN_SUBSCRIPTION } from './waiting.ts';

/** Longest wait for the history, ms. The message is published already. */
const LOOKUP_MS_MAX = 3_000;
/** Most subscriptions that are read for a hint, and most names in it. */
const SUBSCRIPTIONS_MAX = 200;
const NAMES_SHOWN = 5;

/** A message as it was published. */
export interface SentMessage {
  readonly name: string;
  readonly correlationKey: string;
  readonly timeToLive: string | undefined;
  readonly positions: readonly PositionToken[];
}

/** Undefined if somebody may have got the message, or the history cannot tell. */
export async function undeliveredRemark(client: Client, message: SentMessage): Promise<string | undefined> {
  const { name: messageName, correlationKey, timeToLive, positions: after } = message;
  const signal = AbortSignal.timeout(LOOKUP_MS_MAX);
  const find = async (filter: object): Promise<SearchPage<MessageSubscription>> => {
    const request = { filter: { ...ofOwnTenant(client), ...filter }, pageSize: SUBSCRIPTIONS_MAX, after, signal };
    return await firstPage(client.messageSubscriptions.search(request));
  };
  try {
    const [waited, starting, open] = await Promise.all([
      // Subscriptions in any state, because one that has received the message is closed by now.
      find({ messageName, correlationKey }),
      find({ messageName, processInstanceKey: { $exists: false }, ...OPEN_SUBSCRIPTION }),
      find(OPEN_SUBSCRIPTION),
    ]);
    if (waited.items.length + starting.items.length > 0 || waited.missingClusters !== undefined) return undefined;
    const fate =
      timeToLive === undefined
        ? 'Without --ttl it is kept for an hour, only for instances that are open now.'
        : `It is kept for ${timeToLive}.`;
    const cause = `no instance waits for '${messageName}' with correlation key '${correlationKey}', and no process starts with it`;
    return `Nobody got the message: ${cause}. ${fate}${hint(open.items, messageName)}`;
  } catch (error) {
    // Other gateways have no history, and some callers may publish but not read.
    if (MillraceError.is(error) || signal.aborted) return undefined;
    throw error;
  }
}

function hint(open: readonly MessageSubscription[], name: string): string {
  const keys = open.filter(({ messageName }) => messageName === name).map(({ correlationKey }) => correlationKey ?? '');
  if (keys.length > 0) return ` Correlation keys that are waited for: ${listed(keys)}`;
  return open.length === 0 ? '' : ` Messages that are waited for: ${listed(open.map(({ messageName }) => messageName))}`;
}

function listed(texts: readonly string[]): string {
  const all = [...new Set(texts)].map((text) => `'${text}'`);
  return [...all.slice(0, NAMES_SHOWN), ...(all.length > NAMES_SHOWN ? ['...'] : [])].join(', ');
}
