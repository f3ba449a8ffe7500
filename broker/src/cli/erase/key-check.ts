/**
 * Decides whether an erasure may destroy the keys of its value. The uses that writers have noted beside the key say whose it is. Earlier
 * releases note none, so the sealed values in the cluster can refute that, and prove it in their place.
 */
import type { Client, Erasure, ErasureRequest } from '@millrace/client';
import type { Problem } from '../../core/protocol/problem.ts';
import { isSameCluster } from '../../shell/downstream/archive/format/timelines.ts';
import type { KeyFolder, KeyUse } from './key-folder.ts';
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
    const uses = await this.#folder.usesOf(this.#subject);
    const isNamed = uses.length > 0 && uses.every(({ subjectName }) => subjectName !== undefined);
    try {
      const problem = this.#foreignUse(uses, planned) ?? (await this.#harm(planned, state === 'present', isNamed));
      if (problem !== undefined) return { problem };
      const isOfTenant = planned.seesAllTenants === true || (isNamed && uses.every(({ tenantId = '' }) => tenantId === planned.tenantId));
      if (isNamed && isOfTenant && uses.some(({ clusterIdentity }) => clusterIdentity !== undefined)) return 'delete';
      const balance = (await this.#balance(this.#subject)) + (await this.#balance());
      if (balance < 0)
        return { problem: `'${this.#variable}' is not the codec's subject: the sealed values beside it belong to other ids` };
      if (balance > 0 && isOfTenant) return 'delete';
      if (state === 'absent') return 'skip';
      if (balance === 0)
        return {
          problem: `the sealed values in this cluster do not show that '${this.#variable}' is the codec's subject, and this folder its key store`,
        };
      return { problem: 'another tenant may use the same key, and the broker does not confirm that you may read all tenants' };
    } catch (error) {
      if (error instanceof PartialView) return { problem: `not all who use the key can be seen: ${error.message}` };
      throw error;
    }
  }

  #foreignUse(uses: readonly KeyUse[], { tenantId: own, clusterIdentities = [] }: Erasure): string | undefined {
    for (const { subjectName: name, clusterIdentity: cluster } of uses) {
      if (name !== undefined && !`.${this.#variable}`.endsWith(`.${name}`))
        return `'${this.#variable}' is not the codec's subject: the key has sealed values for '${name}', so it may be another customer's`;
      if (cluster !== undefined && !clusterIdentities.some((one) => isSameCluster(one, cluster)))
        return `the key has sealed values of another cluster, whose identity is ${cluster}`;
    }
    const tenants = new Set([own, ...uses.map(({ tenantId }) => tenantId)].filter((id) => id !== undefined));
    return tenants.size > 1 ? `the tenants ${[...tenants].join(' and ')} share this id, so another tenant may need the key` : undefined;
  }

  /** Says who else would lose values, or that the folder is the wrong one. */
  async #harm(planned: Erasure, hasKey: boolean, isNamed: boolean): Promise<string | undefined> {
    const erased = {
      instance: new Set<string>(planned.instances.map(({ processInstanceKey }) => processInstanceKey)),
      message: new Set<string>(planned.messages.map(({ messageKey }) => messageKey)),
      schedule: new Set(planned.schedules),
    };
    let ownTenant = planned.tenantId ?? (this.#client.tenantId || undefined);
    for await (const holder of holdersOf(this.#client, this.#subject)) {
      const { kind, id, tenantId } = holder;
      const usesKey = hasKey && (await this.#mayOpen(holder));
      const isErased = erased[kind].has(id) && tenantId === (ownTenant ?? tenantId);
      if (isErased && !usesKey) return `the folder does not have the key that has sealed the values of ${kind} ${id}`;
      if (!usesKey) continue;
      ownTenant ??= tenantId;
      if (tenantId !== ownTenant) return `the tenants ${ownTenant} and ${tenantId} share the key, which ${kind} ${id} needs`;
      const problem = isErased ? undefined : await this.#harmToRemaining(holder, planned, isNamed);
      if (problem !== undefined) return problem;
    }
    for (const key of hasKey ? (planned.sealedInstanceKeys ?? []) : [])
      if ((await this.#client.instances.get(key)).endDate === null) return stillNeeded('instance', key);
    return undefined;
  }

  /** A stored or cut value cannot be tried, so it counts. */
  async #mayOpen({ seals }: Holder): Promise<boolean> {
    const envelope = seals.find((seal) => seal.envelope !== undefined)?.envelope;
    return envelope === undefined || (await this.#folder.opens(envelope));
  }

  /** What has ended may lose the values of this customer, but no others. `isNamed`: the key is known to be of this variable. */
  async #harmToRemaining(holder: Holder, { sharedInstanceKeys }: Erasure, isNamed: boolean): Promise<string | undefined> {
    const { kind, id, isWaiting } = holder;
    const instance = kind === 'instance' ? await this.#client.instances.get(id) : undefined;
    if (isWaiting || instance?.endDate === null) return stillNeeded(kind, id);
    if (isNamed || (instance && sharedInstanceKeys.some((key) => key === (instance.rootProcessInstanceKey ?? id)))) return undefined;
    if ((await holder.ids()).some(({ path, text }) => text === this.#subject && path.endsWith(`.${this.#variable}`))) return undefined;
    return `${kind} ${id} needs the key and does not have the value in '${this.#variable}', so the key may be another customer's`;
  }

  /** Counts the holders that this folder has sealed for the value of their variable, less those that are sealed only for other values. */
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
      if (named.length === 0) continue;
      if (!(exact.length > 0 ? exact : named).some(({ text }) => subjects.has(text))) balance -= 1;
      else if (await this.#mayOpen(holder)) balance += 1;
    }
    return balance;
  }
}

function stillNeeded(kind: Holder['kind'], id: string): string {
  return `${kind} ${id} is not erased and still needs the key, perhaps for another customer's work: let it end, or remove it first`;
}
