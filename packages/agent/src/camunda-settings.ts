/**
 * Reads the nested settings of an agent in a BPMN diagram by their dotted names, such as `data.limits.maxModelCalls`. It remembers which
 * were read, so that an unsupported setting can be reported instead of being ignored silently.
 */
import { readDurationMs } from '@millrace/client/internal';
import { NonRetryable } from '@millrace/worker';
import { isObject } from './conversation.ts';
import { asText } from './json.ts';

/** A setting that has no effect here. `detail` follows the name in a message. */
interface Unsupported {
  readonly name: string;
  readonly detail: string;
}

/** Each reader returns undefined for an empty setting, and throws `NonRetryable` for a value of another type. */
export class DiagramSettings {
  readonly #root: object;
  /** Names of the values that are set and were not read. */
  readonly #unread: Set<string>;
  readonly #refused: Unsupported[] = [];

  constructor(root: object) {
    this.#root = root;
    this.#unread = new Set(Object.entries(root).flatMap(([name, value]) => (isObject(value) ? leavesOf(name, value) : [])));
  }

  text(name: string): string | undefined {
    return this.#read(name, 'a text', (value) => typeof value === 'string');
  }

  /** A text for the model; another value becomes JSON. Secrets are not filled in, because model and transcript would get them. */
  prompt(name: string): string | undefined {
    const value = this.#read(name, 'a value', (given): given is unknown => given !== undefined);
    const text = value === undefined ? undefined : asText(value);
    if (text?.includes('{{secrets.')) this.#refused.push({ name, detail: ' (a secret in it)' });
    return text;
  }

  number(name: string): number | undefined {
    return this.#read(name, 'a number', (value) => typeof value === 'number');
  }

  count(name: string): number | undefined {
    return this.#read(name, 'a whole number of 1 or more', (value): value is number => Number.isInteger(value) && Number(value) >= 1);
  }

  flag(name: string): boolean {
    return this.#read(name, 'true or false', (value) => typeof value === 'boolean') ?? false;
  }

  object(name: string): Readonly<Record<string, unknown>> | undefined {
    return this.#read(name, 'a context', isObject);
  }

  /** A text of which only some values are supported. */
  choice(name: string, supported: readonly string[]): string | undefined {
    const value = this.text(name);
    if (value !== undefined && !supported.includes(value)) this.#refused.push({ name, detail: ` = ${value}` });
    return value;
  }

  /** Counts settings as read. */
  skip(matches: (name: string) => boolean): void {
    for (const name of this.#unread) if (matches(name)) this.#unread.delete(name);
  }

  /** What was refused or never read. Values of unknown settings are left out, because they may be credentials. */
  unsupported(): readonly Unsupported[] {
    return [...this.#refused, ...[...this.#unread].map((name) => ({ name, detail: '' }))];
  }

  #read<T>(name: string, expected: string, fits: (value: unknown) => value is T): T | undefined {
    this.skip((other) => `${other}.`.startsWith(`${name}.`));
    const value = name.split('.').reduce<unknown>((at, member) => (isObject(at) ? at[member] : undefined), this.#root);
    if (isEmpty(value)) return undefined;
    if (fits(value)) return value;
    throw new NonRetryable(`Expected the setting ${name} to be ${expected}, but it is not. Correct the input mapping of the agent`);
  }
}

/** Reads a duration such as PT1M30S. Throws `NonRetryable` for another text. */
export function durationSettingMs(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  // Earlier releases accepted an empty time part, as in P1DT, so deployed diagrams may have one.
  const ms = readDurationMs(text.trim().replace(/(?<=^P\d+D)T$/i, ''));
  if (ms === undefined) throw new NonRetryable(`Expected the setting ${name} to be a duration such as PT30S, but it is '${text}'`);
  return ms;
}

function isEmpty(value: unknown): boolean {
  return value === undefined || value === null || value === '' || (Array.isArray(value) && value.length === 0);
}

/** The dotted names of the values below `name` that are set. A switch that is false requests nothing, and is left out. */
function leavesOf(name: string, value: unknown): readonly string[] {
  if (isObject(value)) return Object.entries(value).flatMap(([member, inner]) => leavesOf(`${name}.${member}`, inner));
  return isEmpty(value) || value === false ? [] : [name];
}
