/**
 * Decodes one set of values: replaces each "envelope" by the value that it stands for. An envelope is a JSON object that holds binary or
 * encrypted data, or refers to a value in an object store (a "reference"). See "Reading" in docs/reference/codec-format.md.
 */
import { parseJson } from '@millrace/client/internal';
import { Contents } from './contents.ts';
import { type Fields, fieldsOf, INHERITED, MEMBER, type Members, malformed, unescaped } from './envelope.ts';
import { CodecError, ofVariable } from './errors.ts';
import { Binary, Written } from './pack.ts';
import { leaveUnopened, standInFor } from './reference.ts';
import type { Settings } from './settings.ts';
import type { Subjects } from './subjects.ts';

/** What to do with a reference: load its value, put a lazy placeholder in its position, or reject it as malformed. */
type References = 'load' | 'stand-in' | 'refuse';

/** An envelope, and where its value goes. */
interface Place {
  readonly fields: Fields;
  /** The name of the nearest enclosing member. */
  readonly name: string;
  readonly isInList: boolean;
  readonly holder: object;
  readonly key: string | number;
  put(value: unknown): void;
}

export class Reader {
  readonly #settings: Settings;
  readonly #subjects: Subjects;
  readonly #contents: Contents;

  constructor(settings: Settings, subjects: Subjects) {
    this.#settings = settings;
    this.#subjects = subjects;
    this.#contents = new Contents(settings);
  }

  async variables(variables: object, references: References, skipsErased = false): Promise<Record<string, unknown>> {
    const read: [string, unknown][] = [];
    for (const [name, value] of Object.entries(variables))
      if (name !== INHERITED) read.push([unescaped(name), await ofVariable(name, () => this.value(value, name, references, skipsErased))]);
    return Object.fromEntries(read);
  }

  /**
   * With `skipsErased`, a list item whose key is deleted or missing throws only when it is accessed. The list may also have the data of
   * other people, which must stay usable.
   */
  async value(value: unknown, name: string, references: References, skipsErased = false): Promise<unknown> {
    const { root, places } = copyWithPlaces(value, name);
    for (const place of places) {
      const { fields } = place;
      if (fields.subject !== undefined) this.#subjects.arrived(place.name, fields.subject);
      if (fields.object !== undefined && references === 'refuse') throw malformed('its content has a reference');
      const isLeft = fields.object !== undefined && references === 'stand-in';
      try {
        place.put(isLeft ? this.#standIn(place) : await this.#open(place));
      } catch (error) {
        const isErased = CodecError.is(error) && (error.failure === 'key-deleted' || error.failure === 'key-missing');
        if (!isErased || !skipsErased || !place.isInList) throw error;
        leaveUnopened(place.holder, place.key, fields, new CodecError(error.failure, `Variable '${name}': ${error.message}`));
      }
    }
    return root.value;
  }

  /** Restores the binary values in a JSON copy of a value. It calls no store: other envelopes become placeholders. */
  unpack(packed: unknown): unknown {
    const { root, places } = copyWithPlaces(packed, '');
    for (const place of places) {
      const { data, subject } = place.fields;
      place.put(data === undefined || subject !== undefined ? this.#standIn(place) : Buffer.from(data, 'base64'));
    }
    return root.value;
  }

  #standIn(place: Place): unknown {
    // A new reader fetches the key again, because the key may have been deleted by the time of the load.
    const load = () => ofVariable(place.name, () => new Reader(this.#settings, this.#subjects).#open(place));
    return standInFor({ fields: place.fields, load }, place.name);
  }

  async #open({ fields, name }: Place): Promise<unknown> {
    const payload = await this.#contents.read(fields);
    if (fields.type === 'bytes') return payload;
    const value = jsonOf(payload);
    if (fields.subject !== undefined) this.#subjects.secrets.add(value, name);
    return this.value(value, name, 'refuse');
  }
}

function jsonOf(payload: Buffer): unknown {
  try {
    return parseJson(payload.toString());
  } catch {
    // The parser's message would quote the value.
    throw malformed('its content is no JSON');
  }
}

/** Copies a value of JSON with its names unescaped, and lists its envelopes. */
function copyWithPlaces(given: unknown, ownName: string): { root: { value: unknown }; places: readonly Place[] } {
  const places: Place[] = [];
  const root = { value: given };
  const visit = (holder: object, key: string | number, value: unknown, name: string, isInList: boolean): void => {
    if (typeof value !== 'object' || value === null) return;
    // The result of `encode` has these classes in place of envelopes, until it is written as JSON.
    if (value instanceof Written || value instanceof Binary) return visit(holder, key, value.toJSON(), name, isInList);
    // A member named `__proto__` exists already, so this sets no prototype.
    const put = (part: unknown): void => void Reflect.set(holder, key, part);
    if (Object.hasOwn(value, MEMBER)) return void places.push({ fields: fieldsOf(value as Members), name, isInList, holder, key, put });
    if (Array.isArray(value)) {
      const items = [...(value as unknown[])];
      put(items);
      for (const [index, item] of items.entries()) visit(items, index, item, name, true);
      return;
    }
    const members = Object.fromEntries(Object.entries(value).map(([member, part]) => [unescaped(member), part]));
    put(members);
    for (const [member, part] of Object.entries(members)) visit(members, member, part, member, isInList);
  };
  visit(root, 'value', given, ownName, false);
  return { root, places };
}
