/** One seed: three customers, their work in two tenants, and what random callers do to it. It knows what must be left. */
import type { Client, ClientOptions } from '@millrace/client';
import { folderKeys, type sweep } from '@millrace/codec';
import { expect } from 'vitest';
import type { CommandOutput, CommandRequest } from '../../../broker/src/cli/run-command.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { type Caller, type Site, TENANTS } from './site.ts';
import { fileOf, KINDS, type Plan, type Work } from './works.ts';

/** What deletes. A planted bug replaces a part. */
export interface Tools {
  readonly sweep: typeof sweep;
  erase(options: NonNullable<CommandRequest['options']>, connection: ClientOptions): Promise<CommandOutput>;
}

export const HOUR = { olderThan: '1h' } as const;
const WORKS = 3;

interface Entry extends Plan, Work {
  /** `garbage`: it has dropped its file long before the backup. `dropped` and `erased`: after the backup. */
  state: 'whole' | 'garbage' | 'dropped' | 'erased';
}

export class Story {
  readonly seed: number;
  readonly #random: Random;
  readonly #site: Site;
  readonly #tools: Tools;
  readonly #entries: Entry[] = [];
  #withoutKey: Plan | undefined;

  constructor(seed: number, site: Site, tools: Tools) {
    this.seed = seed;
    this.#random = createSeededRandom(seed);
    this.#site = site;
    this.#tools = tools;
  }

  async begin(): Promise<void> {
    const ids = ['a', 'b', 'c'].map((letter) => `id${this.seed}${letter}`);
    for (let index = 0; index < WORKS; index++) {
      const [kind, customerId] = [this.#pick(Object.keys(KINDS) as Plan['kind'][]), this.#pick(ids)];
      const plan: Plan = {
        tag: `work-${this.seed}-${index}`,
        kind,
        tenant: this.#pick(['north', ...TENANTS]),
        customerId,
        otherId: this.#pick(ids.filter((id) => id !== customerId)),
        isShared: kind === 'loop' || (kind !== 'mention' && this.#oneIn(5)),
        padding: this.#pick([0, 1_200]),
      };
      this.#entries.push({ ...plan, ...(await KINDS[kind](this.#site.client(plan.tenant), plan)), state: 'whole' });
    }
    if (this.#oneIn(2)) await this.#drop('garbage');
  }

  /** `stranger`: a client of another cluster. */
  async disturb(stranger: Client): Promise<void> {
    // A sweep reaches the objects of all seeds of its round.
    const acts = [() => this.#drop('dropped')];
    if (this.#oneIn(5)) acts.push(() => this.#sweep(stranger));
    if (this.#oneIn(2)) acts.push(() => this.#erase());
    while (acts.length > 0) await acts.splice(this.#random.integer(acts.length), 1)[0]?.();
  }

  /** Call it after a sweep. */
  expectNoGarbage(): void {
    const files = [...this.#site.objects.values()];
    const left = this.#entries.filter(({ state, tag }) => state === 'garbage' && files.some(({ content }) => fileOf(tag).equals(content)));
    expect(
      left.map(({ tag }) => tag),
      'garbage stays',
    ).toEqual([]);
  }

  async finish(isRestored: boolean): Promise<void> {
    for (const entry of this.#entries) {
      const { state, tenant, kind, tag } = entry;
      const hasKeys = tenant !== this.#withoutKey?.tenant || !serves(entry, this.#withoutKey.customerId);
      if (state === 'whole' || (isRestored && state !== 'garbage' && hasKeys))
        await entry.finish(this.#site.client(tenant)).catch((error: Error) => {
          throw new Error(`the ${kind} ${tag} does not end right${isRestored ? ' after the restore' : ''}: ${error.message}`);
        });
    }
  }

  async #drop(state: 'garbage' | 'dropped'): Promise<void> {
    const entry = this.#pick(this.#entries);
    if (entry.state !== 'whole' || entry.drop === undefined) return;
    await entry.drop(this.#site.client(entry.tenant));
    entry.state = state;
  }

  async #sweep(stranger: Client): Promise<void> {
    const caller = this.#pick(['root', 'north', 'clerk', 'stranger'] as const);
    const swept = this.#tools.sweep(caller === 'stranger' ? stranger : this.#site.client('north', caller), this.#site.store, HOUR);
    await swept.catch((error: Error) => {
      if (caller === 'root' || !/--access hide|another cluster's/.test(error.message)) throw error;
    });
  }

  async #erase(): Promise<void> {
    const target = this.#pick(this.#entries);
    const { tenant, customerId: id } = target;
    const caller = this.#pick<Caller>(['root', 'root', 'root', tenant, ...TENANTS, 'clerk']);
    const [isOrder, hasKeys, includeMentions] = [this.#oneIn(5), this.#oneIn(2), this.#oneIn(2)];
    const options = {
      variable: [`${isOrder ? 'orderId' : 'customerId'}=${id}`],
      includeMentions,
      keys: hasKeys ? this.#site.keyFolder : undefined,
    };
    const { text, succeeded } = await this.#tools.erase(options, this.#site.connection(tenant, caller));
    const said = `${caller} in ${tenant}, ${JSON.stringify(options)}: ${text}`;
    if (caller !== 'root' && caller !== tenant) return expect(text, said).toContain('--access');
    if (text.startsWith('Refused to delete keys')) {
      const isSafe = this.#entries.every((one) => !serves(one, id) || (one.tenant === tenant && !one.isShared));
      return expect(isOrder || !isSafe, `a safe erasure is refused: ${said}`).toBe(true);
    }
    expect(text, said).toMatch(/^Erased/);
    const matching = this.#entries.filter(
      (one) => one.tenant === tenant && (isOrder ? one.otherId === id && !one.isShared && one.kind !== 'mention' : one.customerId === id),
    );
    const erased = matching.filter(({ isShared, kind }) => !isShared && (kind !== 'mention' || includeMentions));
    for (const entry of erased) if (entry.state !== 'garbage') entry.state = 'erased';
    // Success vouches for all that matches.
    const left = await this.#site.inHistory((succeeded ? matching : erased).map(({ tag }) => tag));
    expect(left, `the history has bytes: ${said}`).toEqual([]);
    if (!text.includes('cannot be read in any copy')) return;
    await expect(folderKeys(this.#site.keyFolder).get(id, '1'), said).rejects.toThrow('were deleted');
    if (!isOrder) this.#withoutKey = target;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.integer(items.length)] as T;
  }

  #oneIn(count: number): boolean {
    return this.#random.integer(count) === 0;
  }
}

function serves({ customerId, otherId, isShared }: Plan, id: string): boolean {
  return customerId === id || (isShared && otherId === id);
}
