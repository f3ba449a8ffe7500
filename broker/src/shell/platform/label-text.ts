/** Bounds the texts of users that become labels of metrics. A job type can be a variable of megabytes. */
import { createHash } from 'node:crypto';
import { type SharedLimit, TenantUse } from '../../core/protocol/shared-limit.ts';

/** Most characters of a label that are kept. */
const LABEL_LENGTH_MAX = 200;
const HASH_DIGITS = 8;

/** Returns the text, or its beginning with a hash of the whole, so that two long texts stay apart. */
export function labelText(text: string): string {
  if (text.length <= LABEL_LENGTH_MAX) return text;
  // Joining copies the characters: a slice would keep the whole text in memory.
  const kept = Array.from(text.slice(0, 2 * LABEL_LENGTH_MAX)).slice(0, LABEL_LENGTH_MAX);
  return `${kept.join('')}...${createHash('sha256').update(text).digest('hex').slice(0, HASH_DIGITS)}`;
}

/** Limits on the number of label sets in one metric, in all and for each tenant. Any client can make up label values. */
export const LABEL_SETS: SharedLimit = { sharedMax: 1_000, tenantShare: 100, totalMax: 2_000 };

/** The sets of labels that have their own samples in one metric. Each counts for the tenant that used it first. */
export class LabelSets {
  readonly #ids = new Set<string>();
  readonly #use = new TenantUse();

  /** Returns false if the set is new, and there is no room for it. */
  admit(id: string, tenantId: string): boolean {
    if (this.#ids.has(id)) return true;
    if (!this.#use.hasRoom(LABEL_SETS, tenantId, 1)) return false;
    this.#ids.add(id);
    this.#use.add(tenantId, 1);
    return true;
  }
}
