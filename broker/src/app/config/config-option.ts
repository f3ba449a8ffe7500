/** The type that describes a configuration option, and parsers for the common kinds of values. */
import type { Config } from './config.ts';

/** The option behind each field of `Config`. A file in `options/` has the rows of one subject. */
export type OptionTable = { readonly [Key in keyof Config]-?: ConfigOption<Config[Key]> };

/** One option. `T` is the type of its value in `Config`. */
export interface ConfigOption<T = unknown> {
  /** Name on the command line and in the file, without the leading dashes. */
  readonly flag: string;
  /** Name of the value in the help. */
  readonly argument: string;
  /**
   * Undefined when the default depends on something else. {@link defaultText} then describes it.
   */
  readonly defaultValue: T | undefined;
  /** Description of the default for the help. */
  readonly defaultText?: string;
  readonly description: string;
  readonly repeatable?: boolean;
  /** Description of valid values, for error messages and the documentation. */
  readonly expected: string;
  /** Returns the value, or undefined when the text is not valid. */
  parse(text: string): T | undefined;
}

/** Decimal, hexadecimal or octal, as YAML writes integers. */
const WHOLE_NUMBER = /^(\d{1,9}|0x[\da-fA-F]{1,7}|0o[0-7]{1,9})$/;

/** A whole number between two limits. */
export function integer(minimum: number, maximum: number): Pick<ConfigOption<number>, 'expected' | 'parse'> {
  return {
    expected: `a whole number from ${minimum} to ${maximum}`,
    parse: (text) => (WHOLE_NUMBER.test(text) && Number(text) >= minimum && Number(text) <= maximum ? Number(text) : undefined),
  };
}

/** How YAML and other programs write a switch. */
const SWITCHES: ReadonlyMap<string, string> = new Map(Object.entries({ true: 'on', yes: 'on', false: 'off', no: 'off' }));

/** One of some words, in small or capital letters. */
export function oneOf<const W extends readonly string[]>(words: W): Pick<ConfigOption<W[number]>, 'expected' | 'parse'> {
  return {
    expected: `one of ${words.join(', ')}`,
    parse: (text) => words.find((word) => [text.toLowerCase(), SWITCHES.get(text.toLowerCase())].includes(word.toLowerCase())),
  };
}

/** Matches the password in a URL, and the `password` option of an exporter. */
const PASSWORDS = /(:\/\/[^:/@]*:)[^@]*(?=@)|([?&]password=)[^&]*/g;

/** Masks the secrets in a value, so that a message can show it. The URL of a chat webhook is masked entirely, as it is itself a secret. */
export function withoutPasswords(value: string): string {
  return value.replace(PASSWORDS, '$1$2***').replace(/(webhook\W.*?)https?(:|%3A).*/is, '$1***');
}

/** Any text that is not empty. */
export const text: Pick<ConfigOption<string>, 'expected' | 'parse'> = {
  expected: 'a string',
  parse: (given) => (given === '' ? undefined : given),
};

/** The name or address of one machine. */
export const host: Pick<ConfigOption<string>, 'expected' | 'parse'> = {
  expected: 'one host name or address',
  parse: (given) => (/^[^\s,]+$/.test(given) ? given : undefined),
};

/** Values that are separated by commas. */
export function list(item: RegExp, expected: string): Pick<ConfigOption<readonly string[]>, 'expected' | 'parse' | 'repeatable'> {
  return {
    expected,
    repeatable: true,
    parse: (given) => {
      const items = given === '' ? [] : given.split(',').map((part) => part.trim());
      return items.every((part) => item.test(part)) ? items : undefined;
    },
  };
}
