/**
 * The asynchronous half of encoding one set of values, which `pack.ts` has copied into JSON form. It encrypts ("seals") the configured
 * members with the key of their subject, such as a customer, and offloads large values to an object store. Each such value becomes an
 * "envelope" (`Written`), and an offloaded one is a "reference". `nearest` is always the value of the closest subject variable. See
 * "Writing" in docs/reference/codec-format.md.
 */
import { checkVariables } from '@millrace/client';
import { stringifyJson } from '@millrace/client/internal';
import { Contents, type Payload } from './contents.ts';
import type { Members } from './envelope.ts';
import { ofVariable } from './errors.ts';
import { Binary, isMembers, pack, Written } from './pack.ts';
import type { Settings } from './settings.ts';
import type { Subjects } from './subjects.ts';

/** What JSON leaves out or writes as null. */
const isAbsent = (value: unknown): boolean => value === undefined || value === null || typeof value === 'function';

/** The longest list that is offloaded item by item. A longer one would need too many uploads. */
const STORED_ITEMS_MAX = 1_000;
/** A list is offloaded item by item only if this many of its average items together exceed the size threshold. */
const LARGE_ITEMS = 16;

export class Writer {
  readonly #settings: Settings;
  readonly #subjects: Subjects;
  readonly #contents: Contents;

  constructor(settings: Settings, subjects: Subjects) {
    this.#settings = settings;
    this.#subjects = subjects;
    this.#contents = new Contents(settings);
  }

  async variables(packed: Members): Promise<Members> {
    const nearest = this.#subjectIn(packed);
    const written: [string, unknown][] = [];
    for (const [name, value] of Object.entries(packed)) {
      const isKept = isAbsent(value) || name === this.#settings.subjectName;
      const write = () => this.value(value, this.#subjectOf(name, value, nearest), nearest, 'variable');
      written.push([name, isKept ? value : await ofVariable(name, write)]);
    }
    return Object.fromEntries(written);
  }

  /**
   * Seals the value if it has a subject, and offloads it if it is too large. `place` is the size threshold in bytes, or 'variable' for an
   * entire variable, which has the configured threshold and may be offloaded item by item.
   */
  async value(
    packed: unknown,
    subject: string | undefined,
    nearest?: unknown,
    place: 'variable' | number = this.#settings.inlineBytesMax,
  ): Promise<unknown> {
    if (isPassedOn(packed, subject)) return packed;
    const bytesMax = place === 'variable' ? this.#settings.inlineBytesMax : place;
    if (subject !== undefined) {
      const payload = await this.#payloadOf(packed, nearest);
      return new Written(await this.#contents.write(payload, subject, payload.bytes.length > bytesMax));
    }
    const sealed = await this.#sealMembers(packed, nearest);
    if (this.#settings.store === undefined) return sealed;
    const payload = payloadOf(sealed);
    if (payload.bytes.length <= bytesMax) return sealed;
    const count = place === 'variable' && Array.isArray(packed) ? packed.length : 0;
    // Offloading the items separately keeps the variable a list, so that a multi-instance activity can still iterate over it.
    if (count > 0 && count <= STORED_ITEMS_MAX && payload.bytes.length * LARGE_ITEMS > bytesMax * count) {
      const items: unknown[] = [];
      for (const item of packed as unknown[])
        items.push(isAbsent(item) ? null : await this.value(item, undefined, nearest, Math.floor(bytesMax / count)));
      return items;
    }
    const hasReferences = payload.type === 'json' && payload.bytes.includes('"sha256":');
    return new Written(await this.#contents.write(hasReferences ? await this.#payloadOf(packed, nearest) : payload, undefined, true));
  }

  #subjectIn(members: Members): unknown {
    const { subjectName } = this.#settings;
    return subjectName !== undefined && Object.hasOwn(members, subjectName) ? members[subjectName] : undefined;
  }

  /** Undefined for a value that needs no sealing. */
  #subjectOf(name: string, value: unknown, nearest: unknown): string | undefined {
    const isSealedAlready = value instanceof Written && value.fields.subject !== undefined;
    return this.#subjects.isSealed(name) && !isAbsent(value) && !isSealedAlready ? this.#subjects.of(name, nearest) : undefined;
  }

  async #payloadOf(packed: unknown, nearest: unknown): Promise<Payload> {
    return payloadOf(await this.#sealMembers(await this.#withoutReferences(packed), nearest));
  }

  /** Replaces references by their values. Hidden inside another envelope, they would be invisible to the store's garbage collection. */
  async #withoutReferences(packed: unknown): Promise<unknown> {
    if (!(packed instanceof Written)) return mapParts(packed, (part) => this.#withoutReferences(part));
    if (packed.reference === undefined) return packed;
    const loaded = pack(await packed.reference.load());
    const { subject } = packed.fields;
    return subject === undefined ? loaded : new Written(await this.#contents.write(await this.#payloadOf(loaded, subject), subject, false));
  }

  #sealMembers(packed: unknown, around: unknown): Promise<unknown> {
    const nearest = (isMembers(packed) ? this.#subjectIn(packed) : undefined) ?? around;
    return mapParts(packed, async (part, name) => {
      const subject = name === undefined ? undefined : this.#subjectOf(name, part, nearest);
      if (subject === undefined) return typeof part === 'object' ? this.#sealMembers(part, nearest) : part;
      return new Written(await this.#contents.write(await this.#payloadOf(part, nearest), subject, false));
    });
  }
}

function isPassedOn(packed: unknown, subject: string | undefined): boolean {
  return packed instanceof Written && (subject === undefined || packed.fields.subject !== undefined);
}

function payloadOf(value: unknown): Payload {
  if (value instanceof Binary) return { type: 'bytes', bytes: value.bytes };
  // The client cannot check what it gets in an envelope.
  if (typeof value !== 'string') checkVariables({ value });
  return { type: 'json', bytes: Buffer.from(stringifyJson(value) ?? 'null') };
}

/** Changes the items of a list or the members of an object, one after the other. */
async function mapParts(packed: unknown, change: (part: unknown, name?: string) => Promise<unknown>): Promise<unknown> {
  if (Array.isArray(packed)) {
    const items: unknown[] = [];
    for (const item of packed as unknown[]) items.push(typeof item === 'object' ? await change(item) : item);
    return items;
  }
  if (!isMembers(packed)) return packed;
  const members: [string, unknown][] = [];
  for (const [name, member] of Object.entries(packed)) members.push([name, await change(member, name)]);
  return Object.fromEntries(members);
}
