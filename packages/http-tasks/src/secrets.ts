/**
 * Replaces the placeholders of secrets in an HTTP task's request by values from the worker's environment. It also tells the redactor which
 * secrets a job has used, so that they are removed from the response. "Model" means the BPMN model.
 */
import { CallError } from './call-error.ts';
import { type HostPattern, hostPattern, splitPair } from './hosts.ts';
import { Redactor } from './redactor.ts';
import type { Escape } from './secret-escapes.ts';
import type { TaskModel } from './task-model.ts';
import { mapLeaves } from './values.ts';

/** `{{secrets.NAME}}`, or Camunda's older `secrets.NAME`, which must not be the end of a longer name. */
const PLACEHOLDER = /\{\{\s*(?:camunda\.)?secrets\.([\w./-]+)\s*\}\}|(?<![\w.-])(?:camunda\.)?secrets\.(\w(?:[\w./-]*\w)?)/g;
/** The environment variable that lists the secrets which are only settings, such as the id of a tenant. */
export const PUBLIC_SECRETS = 'MILLRACE_PUBLIC_SECRETS';
/** Longest name of a secret without braces, in characters. */
const NAME_LENGTH_MAX = 256;

interface Placeholder {
  readonly name: string;
  readonly start: number;
  readonly end: number;
}

/** The secrets of a worker. */
export interface SecretStore {
  readonly prefix: string;
  readonly values: ReadonlyMap<string, string>;
  /** The names of those that are not redacted. */
  readonly publicNames: ReadonlySet<string>;
  /** The hosts of those secrets that are bound to some. */
  readonly hosts: ReadonlyMap<string, readonly HostPattern[]>;
}

/** Reads the variables with the prefix. `bindings` are `NAME=host`. Throws RangeError. */
export function readSecrets(env: Readonly<Record<string, string | undefined>>, prefix: string, bindings: readonly string[]): SecretStore {
  if (prefix === '') throw new RangeError('Expected a prefix for secrets, but it is empty: models could read the whole environment');
  const values = new Map<string, string>();
  for (const [name, value] of Object.entries(env)) if (name.startsWith(prefix) && value) values.set(name.slice(prefix.length), value);
  const hosts = new Map<string, readonly HostPattern[]>();
  for (const [name, host] of bindings.map((text) => splitPair(text, 'API_KEY=api.example.com'))) {
    // A misspelt name would leave the real secret unbound.
    if (!values.has(name))
      throw new RangeError(`Expected the secret ${name} in the environment variable ${prefix}${name}, but it is not set`);
    hosts.set(name, [...(hosts.get(name) ?? []), hostPattern(host)]);
  }
  return { prefix, values, hosts, publicNames: new Set(env[PUBLIC_SECRETS]?.match(/[^\s,]+/g)) };
}

/** The secrets as one job uses them. */
export class JobSecrets {
  readonly redactor = new Redactor();
  readonly #store: SecretStore;
  readonly #model: TaskModel;

  constructor(store: SecretStore, model: TaskModel) {
    this.#store = store;
    this.#model = model;
    for (const [name, value] of store.values) if (!store.publicNames.has(name)) this.redactor.hideIfDistinct(value);
  }

  /** The names of the secrets that a value refers to. */
  namesIn(value: unknown): readonly string[] {
    const names = new Set<string>();
    mapLeaves(value, (leaf) => {
      if (typeof leaf === 'string') for (const { name } of this.#placeholdersIn(leaf)) names.add(name);
      return leaf;
    });
    return [...names];
  }

  /** Replaces the placeholders in a value that is encoded afterwards. */
  resolve(value: unknown): unknown {
    return mapLeaves(value, (leaf) => (typeof leaf === 'string' ? this.resolveText(leaf) : leaf));
  }

  /** Replaces the placeholders in a text, each with its secret as `written` spells it at that place. */
  resolveText(text: string, written: Escape = (secret) => secret): string {
    let [before, end] = ['', 0];
    for (const { name, ...place } of this.#placeholdersIn(text)) {
      before += text.slice(end, place.start);
      end = place.end;
      before += written(this.#use(name), { before, after: text.slice(end) });
    }
    return before + text.slice(end);
  }

  /** Throws unless the secrets in a value may be sent to the URL. */
  checkHost(value: unknown, url: URL): void {
    const refused = this.namesIn(value).find((name) => this.#store.hosts.get(name)?.some((matches) => matches(url)) === false);
    if (refused !== undefined)
      throw new CallError('SECRET_NOT_ALLOWED', `Expected a host that --secret-host names for ${refused}, but the task calls another one`);
  }

  /** Throws unless each secret in a value is public or bound to hosts. For a request whose host is chosen by data. */
  requireBound(value: unknown): void {
    const name = this.namesIn(value).find((one) => !this.#store.hosts.has(one) && !this.#store.publicNames.has(one));
    if (name !== undefined)
      throw new CallError(
        'SECRET_NOT_ALLOWED',
        `Expected the model or the worker to name the host for ${name}, but a variable chooses among the allowed hosts: add --secret-host ${name}=HOST to the worker`,
      );
  }

  /** Redacts the secrets in a value as passwords. */
  hideAsCredentials(value: unknown): void {
    for (const name of this.namesIn(value)) if (!this.#store.publicNames.has(name)) this.redactor.hideCredential(this.#use(name));
  }

  #placeholdersIn(text: string): readonly Placeholder[] {
    return [...text.matchAll(PLACEHOLDER)].flatMap(({ 0: all, 1: braced, 2: bare = '', index: start }) => {
      const name = braced ?? this.#bareName(bare, all === text);
      // If neither the worker nor the model knows the name, this is ordinary text that only looks like a placeholder.
      if (name === undefined || !(this.#store.values.has(name) || this.#model.mentions(name))) return [];
      return [{ name, start, end: start + all.length - (braced === undefined ? bare.length - name.length : 0) }];
    });
  }

  /**
   * The name in a placeholder without braces, which can also be ordinary text such as `secrets.txt`. So it counts only if the worker has
   * that secret (a URL path may follow the name), or if it is the entire value and in capitals, and is then reported as missing.
   */
  #bareName(text: string, isWhole: boolean): string | undefined {
    const parts = text.slice(0, NAME_LENGTH_MAX).split('/');
    const names = parts.map((_, at) => parts.slice(0, parts.length - at).join('/'));
    return names.find((name) => this.#store.values.has(name)) ?? (isWhole && /^[A-Z][A-Z\d_]*$/.test(text) ? text : undefined);
  }

  #use(name: string): string {
    const value = this.#store.values.get(name);
    if (value === undefined)
      throw new CallError(
        'SECRET_MISSING',
        `Expected the secret ${name}, but the worker has no environment variable ${this.#store.prefix}${name}`,
      );
    if (!this.#store.publicNames.has(name)) this.redactor.hide(value);
    return value;
  }
}
