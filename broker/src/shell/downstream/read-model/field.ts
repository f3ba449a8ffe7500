/** The kinds of fields that the collections of the read model are declared with. */

/** One field of a collection. `T` is the type of its value in items and in filters. */
export interface ItemField<T> {
  /**
   * How the value is written. `key`: decimal digits. `date`: ISO 8601 in UTC with milliseconds.
   * `list` and `map`: of texts. `json`: JSON text.
   */
  readonly kind: 'key' | 'text' | 'integer' | 'date' | 'flag' | 'enum' | 'list' | 'map' | 'json';
  /** Whether the value can be null. */
  readonly isNullable: boolean;
  /** Whether only filters have the field, and items do not. */
  readonly isFilterOnly: boolean;
  /** The possible values of an `enum`. */
  readonly enumValues: readonly string[];
  /** Further values that filters may name, because Camunda's API has them. No item has one. */
  readonly unusedValues: readonly string[];
  /** Carries the type; there is no value. */
  readonly type?: T;
}

function field<T>(kind: ItemField<T>['kind'], enumValues: readonly string[] = []): ItemField<T> {
  return { kind, isNullable: false, isFilterOnly: false, enumValues, unusedValues: [] };
}

export const key = field<string>('key');
export const text = field<string>('text');
export const integer = field<number>('integer');
export const date = field<string>('date');
export const flag = field<boolean>('flag');
export const textList = field<readonly string[]>('list');
export const textMap = field<Readonly<Record<string, string>>>('map');
export const json = field<string>('json');

/** One value of an enumeration. */
export function enumValue<const W extends readonly string[]>(enumValues: W, unusedValues: readonly string[] = []): ItemField<W[number]> {
  return { ...field<W[number]>('enum', enumValues), unusedValues };
}

/** A field that can be null. */
export function nullable<T>(of: ItemField<T>): ItemField<T | null> {
  return { ...(of as ItemField<T | null>), isNullable: true };
}

/** A field that only filters have. */
export function filterOnly<T>(of: ItemField<T>): ItemField<T> & { readonly isFilterOnly: true } {
  return { ...of, isFilterOnly: true };
}
