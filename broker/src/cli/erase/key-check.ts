/**
 * Decides whether `millrace erase --keys` may delete the encryption keys of the erased value, which cannot be undone.
 *
 * The payload codec encrypts ("seals") data with one key for each subject, such as a customer id. Deleting a key is safe only if the erased
 * variable is the one that the codec takes subjects from, and nobody else needs the key. There are two kinds of evidence. Writers record
 * each key's uses beside it: variable name, tenant and cluster. Earlier releases record none, so the sealed values in the cluster are
 * inspected too, and can refute or replace that record. A holder is an instance, message or schedule with sealed values.
 */
import type { Client, Erasure, ErasureRequest } from '@millrace/client';
import type { Problem } from '../../core/protocol/problem.ts';
import { isSameCluster } from '../../shell/downstream/archive/format/timelines.ts';
import type { KeyFolder, KeyUse } from './key-folder.ts';
import { type Holder, holdersOf, PartialView } from './sealed-values.ts';

/** Most holders that are sampled to learn whether the variable names the subject: this many for the erased value, and this many for any. */
const SAMPLES_MAX = 50;

/** `skip`: there is no key to delete. Deleting anyway would leave a tombstone, which might lock out another customer with the same id. */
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

  /** Returns why deleting the key would harm other data, or why the key folder is the wrong one. Undefined if neither is found. */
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

  /**
   * Whether a key of this folder may have sealed the holder. An offloaded or truncated value cannot be test-decrypted, so it counts as yes.
   */
  async #mayOpen({ seals }: Holder): Promise<boolean> {
    const envelope = seals.find((seal) => seal.envelope !== undefined)?.envelope;
    return envelope === undefined || (await this.#folder.opens(envelope));
  }

  /**
   * Checks a holder that uses the key but is not erased. If it is still active, it needs the key. If it has ended, it may lose this
   * customer's values, but not another's. `isNamed`: the recorded uses show that the key belongs to the erased variable.
   */
  async #harmToRemaining(holder: Holder, { sharedInstanceKeys }: Erasure, isNamed: boolean): Promise<string | undefined> {
    const { kind, id, isWaiting } = holder;
    const instance = kind === 'instance' ? await this.#client.instances.get(id) : undefined;
    if (isWaiting || instance?.endDate === null) return stillNeeded(kind, id);
    if (isNamed || (instance && sharedInstanceKeys.some((key) => key === (instance.rootProcessInstanceKey ?? id)))) return undefined;
    if ((await holder.ids()).some(({ path, text }) => text === this.#subject && path.endsWith(`.${this.#variable}`))) return undefined;
    return `${kind} ${id} needs the key and does not have the value in '${this.#variable}', so the key may be another customer's`;
  }

  /**
   * Weighs the evidence that the variable names the subject, over a sample of holders. It adds one for each that this folder has sealed for
   * the value of its variable, and subtracts one for each that is sealed only for other subjects.
   */
  async #balance(subject?: string): Promise<number> {
    const samples = new Map<string, { readonly holder: Holder; readonly subjects: Set<string> }>();
    for await (const holder of holdersOf(this.#client, subject)) {
      const sample = samples.get(holder.id) ?? { holder, subjects: new Set<string>() };
      for (const seal of holder.seals) sample.subjects.add(seal.subject);
      if (samples.set(holder.id, sample).size === SAMPLES_MAX) break;
    }
    let balance = 0;
    for (const { holder, subjects } of samples.values()) {
      // Holders of the erased value are counted by the other call, which passes `subject`.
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
