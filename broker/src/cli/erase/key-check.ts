/**
 * Decides whether an erasure may destroy the keys of its value. A key store knows neither the name of its subject nor its tenant, so the
 * sealed values in the cluster must prove both.
 */
import type { Client, Erasure, ErasureRequest } from '@millrace/client';
import type { Problem } from '../../core/protocol/problem.ts';
import type { KeyFolder } from './key-folder.ts';
import { type Holder, holdersOf, PartialView } from './sealed-values.ts';

/** Instances, messages and schedules that are read to learn whether the variable is the subject: so many of the value, and of any. */
const SAMPLES_MAX = 50;

/** `skip`: there is no key, and the mark of a deletion might lock out another customer with that id. */
export type KeyVerdict = 'delete' | 'skip' | Problem;

export class KeyCheck {
  readonly #client: Client;
  readonly #folder: KeyFolder;
  readonly #variable: string;
  readonly #subject: string;

  constructor(client: Client, folder: KeyFolder, { variable, value }: ErasureRequest) {
    this.#client = client;
    this.#folder = folder;
    this.#variable = variable;
    this.#subject = String(value);
  }

  /** `planned`: the result of a dry run. */
  async judge(planned: Erasure): Promise<KeyVerdict> {
    const state = await this.#folder.stateOf(this.#subject);
    if (state === 'deleted') return 'delete';
    try {
      const problem = await this.#harm(planned, state === 'present');
      if (problem !== undefined) return { problem };
      const balance = (await this.#balance(this.#subject)) + (await this.#balance());
      if (balance < 0)
        return { problem: `'${this.#variable}' is not the codec's subject: the sealed values beside it belong to other ids` };
      if (balance > 0 && planned.seesAllTenants === true) return 'delete';
      if (state === 'absent') return 'skip';
      if (balance === 0)
        return { problem: `the sealed values in this cluster do not show that '${this.#variable}' is the codec's subject` };
      return { problem: 'another tenant may use the same key, and the broker does not confirm that you may read all tenants' };
    } catch (error) {
      if (error instanceof PartialView) return { problem: `not all who use the key can be seen: ${error.message}` };
      throw error;
    }
  }

  /** Says who else would lose values, or that the folder is the wrong one. */
  async #harm(planned: Erasure, hasKey: boolean): Promise<string | undefined> {
    const erased = {
      instance: new Set<string>(planned.instances.map(({ processInstanceKey }) => processInstanceKey)),
      message: new Set<string>(planned.messages.map(({ messageKey }) => messageKey)),
      schedule: new Set(planned.schedules),
    };
    let ownTenant = this.#client.tenantId || undefined;
    for await (const holder of holdersOf(this.#client, this.#subject)) {
      const { kind, id, tenantId } = holder;
      const usesKey = hasKey && (await this.#mayOpen(holder));
      const isErased = erased[kind].has(id) && tenantId === (ownTenant ?? tenantId);
      if (isErased && !usesKey) return `the folder does not have the key that has sealed the values of ${kind} ${id}`;
      if (!usesKey) continue;
      ownTenant ??= tenantId;
      if (tenantId !== ownTenant) return `the tenants ${ownTenant} and ${tenantId} share the key, which ${kind} ${id} needs`;
      const problem = isErased ? undefined : await this.#harmToRemaining(holder, planned);
      if (problem !== undefined) return problem;
    }
    return undefined;
  }

  /** A stored or cut value cannot be tried, so it counts. */
  async #mayOpen({ seals }: Holder): Promise<boolean> {
    const envelope = seals.find((seal) => seal.envelope !== undefined)?.envelope;
    return envelope === undefined || (await this.#folder.opens(envelope));
  }

  /** Work that stays may lose the values of this customer, but no others. */
  async #harmToRemaining(holder: Holder, { sharedInstanceKeys }: Erasure): Promise<string | undefined> {
    const { kind, id, isStep } = holder;
    if (kind === 'instance') {
      const { endDate, rootProcessInstanceKey } = await this.#client.instances.get(id);
      // A job for several customers seals all its steps for one of them.
      if (isStep && endDate === null) return `instance ${id} keeps running, and needs the key for its steps`;
      if (sharedInstanceKeys.some((key) => key === (rootProcessInstanceKey ?? id))) return undefined;
    }
    if ((await holder.ids()).some(({ path, text }) => text === this.#subject && path.endsWith(`.${this.#variable}`))) return undefined;
    return `${kind} ${id} needs the key and does not have the value in '${this.#variable}', so the key may be another customer's`;
  }

  /** Counts the holders that are sealed for the value of their variable, less those that are sealed only for other values. */
  async #balance(subject?: string): Promise<number> {
    const samples = new Map<string, { readonly holder: Holder; readonly subjects: Set<string> }>();
    for await (const holder of holdersOf(this.#client, subject)) {
      const sample = samples.get(holder.id) ?? { holder, subjects: new Set<string>() };
      for (const seal of holder.seals) sample.subjects.add(seal.subject);
      if (samples.set(holder.id, sample).size === SAMPLES_MAX) break;
    }
    let balance = 0;
    for (const { holder, subjects } of samples.values()) {
      // Those of the value are counted on their own.
      if (subject === undefined && subjects.has(this.#subject)) continue;
      const named = (await holder.ids()).filter(({ path }) => path.endsWith(`.${this.#variable}`));
      const exact = named.filter(({ path }) => path === `.${this.#variable}`);
      if (named.length > 0) balance += (exact.length > 0 ? exact : named).some(({ text }) => subjects.has(text)) ? 1 : -1;
    }
    return balance;
  }
}
