/** Reads the file of `--access`: who may connect, and what they may do. */

import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { jobProcessId, jobTypeProblem } from '../../../core/protocol/job-definition.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { AccessRule } from '../../gateway/service/authorization/caller.ts';
import type { RateRule } from '../../gateway/service/authorization/command-rates.ts';
import type { Permission } from '../../gateway/service/operations/operations.ts';
import { isTenantId } from '../../gateway/service/requests/request-fields.ts';
import { type Environment, expandPath, expandText, refuseReference } from '../../platform/expansion.ts';
import { readTextFile, readYamlFile } from '../../platform/text-file.ts';
import { isHash } from './password.ts';
import { PERMISSIONS } from './permissions.ts';

/** Where bearer tokens come from (OpenID Connect). */
export interface TokenSettings {
  readonly issuer: string;
  /** A token must be for one of these. */
  readonly audience: readonly string[];
  /** Address of the public keys. Undefined: the issuer tells it. */
  readonly keys?: string | undefined;
  /** Claims with the name of the caller. The first one that a token has counts. */
  readonly name: readonly string[];
  /**
   * Claims with the name of a program, for tokens without {@link name}. Undefined: `client_id` and the like, unless the token is a
   * person's.
   */
  readonly clientId?: readonly string[] | undefined;
  /** Claims with the groups of the caller. All of them count. */
  readonly groups: readonly string[];
}

/** How people sign in to the web page, at the issuer of the tokens. */
export interface SignInSettings {
  /** The origin at which people open the page. */
  readonly url: string;
  /** False if cookies cross a network without TLS. */
  readonly isEncrypted: boolean;
  readonly clientId: string;
  /** Undefined: the broker is a public client. */
  readonly clientSecret: string | undefined;
  /** Encrypts the cookies. All brokers behind {@link url} need the same. */
  readonly cookieSecret: string;
  readonly scopes: readonly string[];
  /** The files that the secrets were read from. */
  readonly secretFiles: readonly string[];
}

/** The content of the file. */
export interface AccessSettings {
  /** Hashes of passwords, by name. `millrace hash-password` makes one. */
  readonly users: Readonly<Record<string, string>>;
  /** The names of the members, by group. They count besides the groups of a token. */
  readonly groups?: Readonly<Record<string, readonly string[]>> | undefined;
  readonly tokens?: TokenSettings | undefined;
  readonly signIn?: SignInSettings | undefined;
  /** Whether a scrape without credentials gets the metrics of processes. Undefined: it does not. */
  readonly publicMetrics?: boolean | undefined;
  /** The rules, with the permission `tasks` taken out of them. */
  readonly rules: readonly AccessRule[];
  /**
   * The rules for the permission `tasks`, which lets people work on their own user tasks. They are kept apart, because they must not grant
   * what every other rule implies, such as reading the list of brokers.
   */
  readonly taskRules?: readonly AccessRule[] | undefined;
  /** Commands a second for callers and tenants. Undefined: any number. */
  readonly rates?: readonly RateRule[] | undefined;
}

/** Permissions that a rule cannot limit to processes: jobs and files of all processes come together. */
const OF_ALL_PROCESSES: ReadonlySet<Permission> = new Set(['work', 'deploy', 'administer', 'forward']);
/** Permissions that a rule cannot limit to tenants. */
const OF_ALL_TENANTS: ReadonlySet<Permission> = new Set(['administer', 'forward']);

/** Shortest secret for cookies, characters. */
const COOKIE_SECRET_CHARACTERS_MIN = 32;
const SCOPES_DEFAULT = ['profile', 'email'];
const THIS_MACHINE = /^(127\.[\d.]+|\[::1\]|(.+\.)?localhost)$/;

type Members = Readonly<Record<string, unknown>>;

/** Reads the file. Throws an Error that names the place and the remedy. */
export function readAccessFile(path: string, environment: Environment = process.env): AccessSettings {
  const fault = (text: string): Error => new Error(`--access ${path}: ${text}`);
  let content: unknown;
  try {
    content = readYamlFile(path);
  } catch (error) {
    throw fault(error instanceof Error ? error.message : String(error));
  }
  try {
    const whole = expanded(content, '', dirname(path), environment);
    const { users, groups, tokens, signIn, publicMetrics, rules, rates } = members(whole, 'the file', [
      'users',
      'tokens',
      'signIn',
      'publicMetrics',
      'rules',
      'rates',
      'groups',
    ]);
    if (signIn !== undefined && tokens === undefined) throw new Error("'signIn' needs 'tokens', which names the issuer and the claims");
    if (!Array.isArray(rules) || rules.length === 0) throw new Error("'rules' is missing: without one, nobody may do anything");
    return {
      users: Object.fromEntries(Object.entries(members(users ?? {}, "'users'")).map(([name, hash]) => [name, passwordHash(name, hash)])),
      groups: groups === undefined ? undefined : readGroups(groups),
      tokens: tokens === undefined ? undefined : readTokens(tokens),
      signIn: signIn === undefined ? undefined : readSignIn(signIn, dirname(path)),
      publicMetrics: publicMetrics === undefined ? undefined : flag(publicMetrics, "'publicMetrics'"),
      ...splitRules(rules.map((rule, index) => readRule(rule, `rule ${index + 1}`))),
      rates: rates === undefined ? undefined : [rates].flat().map((rate, index) => readRate(rate, `entry ${index + 1} of 'rates'`)),
    };
  } catch (error) {
    throw fault(error instanceof Error ? error.message : String(error));
  }
}

/** Replaces environment variables in all values, and `~` in the paths of secrets. `key` is the one that holds the value. */
function expanded(value: unknown, key: string, folder: string, environment: Environment): unknown {
  if (Array.isArray(value)) return value.map((item) => expanded(item, key, folder, environment));
  if (typeof value === 'object' && value !== null)
    return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, expanded(member, name, folder, environment)]));
  if (typeof value !== 'string') return value;
  const text = key.endsWith('SecretFile')
    ? expandPath(value, environment, (path) => existsSync(resolve(folder, path)))
    : expandText(value, environment);
  if (isProblem(text)) throw new Error(`'${key}' ${text.problem}`);
  return text;
}

/** Returns the names of a list. Throws for a pattern, which would match nothing. */
function withoutPatterns<Names extends readonly string[] | undefined>(names: Names, key: string, what: string): Names {
  const pattern = names?.find((name) => name !== '*' && name.includes('*'));
  if (pattern === undefined) return names;
  throw new Error(`'${key}' of ${what} has '${pattern}', but patterns are not supported: list the names, or use '*' alone for all`);
}

function members(value: unknown, what: string, names?: readonly string[]): Members {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw new Error(`${what} must hold keys and values`);
  const unknown = names === undefined ? undefined : Object.keys(value).find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`${what} has the unknown key '${unknown}': use ${names?.join(', ')}`);
  return value as Members;
}

function passwordHash(name: string, hash: unknown): string {
  if (typeof hash === 'string' && isHash(hash)) return hash;
  throw new Error(`the password of '${name}' is not a complete hash: make one with millrace hash-password`);
}

function flag(value: unknown, what: string): boolean {
  if (typeof value === 'string' && /^(true|false)$/i.test(value)) return value.toLowerCase() === 'true';
  throw new Error(`${what} must be true or false`);
}

function textIn(section: Members, key: string, what: string): string {
  const found = section[key];
  if (typeof found !== 'string' || found === '') throw new Error(`${what} needs '${key}' as a string`);
  return found;
}

/** One text, or a list of them. Undefined if the key is absent. */
function textsIn(section: Members, key: string, what: string): readonly string[] | undefined {
  const found = section[key];
  if (found === undefined || found === null) return undefined;
  const all: readonly unknown[] = [found].flat();
  if (all.length > 0 && all.every((item): item is string => typeof item === 'string')) return all;
  throw new Error(`'${key}' of ${what} must be a string or a list of strings`);
}

function addressIn(section: Members, key: string, what: string): string {
  const address = textIn(section, key, what);
  if (/^https?:\/\//.test(address) && URL.canParse(address)) return address;
  throw new Error(`'${key}' of ${what} is '${address}': use an address that begins with https:// or http://`);
}

function readTokens(value: unknown): TokenSettings {
  const what = "'tokens'";
  const tokens = members(value, what, ['issuer', 'audience', 'keys', 'name', 'clientId', 'groups']);
  const keys = tokens['keys'] === undefined ? undefined : addressIn(tokens, 'keys', what);
  const audience = textsIn(tokens, 'audience', what) ?? [textIn(tokens, 'audience', what)];
  if (audience.includes('*'))
    throw new Error(`'audience' of ${what} cannot be '*': name the audience that the issuer gives to tokens for this broker`);
  return {
    // With `keys`, the issuer is only compared, and may be any text.
    issuer: (keys === undefined ? addressIn : textIn)(tokens, 'issuer', what),
    audience,
    keys,
    name: textsIn(tokens, 'name', what) ?? ['sub'],
    clientId: textsIn(tokens, 'clientId', what),
    groups: textsIn(tokens, 'groups', what) ?? ['groups'],
  };
}

/** Paths of secrets are relative to `folder`. */
function readSignIn(value: unknown, folder: string): SignInSettings {
  const what = "'signIn'";
  const signIn = members(value, what, [
    'url',
    'clientId',
    'clientSecret',
    'clientSecretFile',
    'cookieSecret',
    'cookieSecretFile',
    'scopes',
  ]);
  const { origin, href, protocol, hostname } = new URL(addressIn(signIn, 'url', what));
  if (href !== `${origin}/`) throw new Error(`'url' of ${what} has a path, but the page is served at the root: use ${origin}`);
  const secretFiles: string[] = [];
  const secret = (key: string): string | undefined => {
    if (signIn[`${key}File`] === undefined) return signIn[key] === undefined ? undefined : textIn(signIn, key, what);
    if (signIn[key] !== undefined) throw new Error(`${what} has both '${key}' and '${key}File': remove one`);
    const file = resolve(folder, textIn(signIn, `${key}File`, what));
    secretFiles.push(file);
    return secretIn(file, `the '${key}File' ${file}`);
  };
  const cookieSecret = secret('cookieSecret') ?? '';
  if (cookieSecret.length < COOKIE_SECRET_CHARACTERS_MIN)
    throw new Error(
      `${what} needs a 'cookieSecret' or 'cookieSecretFile' with at least ${COOKIE_SECRET_CHARACTERS_MIN} characters, the same on all brokers: make one with openssl rand -hex 32`,
    );
  const scopes = (textsIn(signIn, 'scopes', what) ?? SCOPES_DEFAULT).flatMap((scope) => scope.split(' '));
  return {
    url: origin,
    isEncrypted: protocol === 'https:' || THIS_MACHINE.test(hostname),
    clientId: textIn(signIn, 'clientId', what),
    clientSecret: secret('clientSecret'),
    cookieSecret,
    scopes: [...new Set(['openid', ...scopes])],
    secretFiles,
  };
}

function secretIn(file: string, what: string): string {
  let secret: string;
  try {
    secret = readTextFile(file).trim();
  } catch (error) {
    throw new Error(`${what} ${error instanceof Error ? error.message : String(error)}`, { cause: error });
  }
  refuseReference(secret, what);
  return secret;
}

function readGroups(value: unknown): AccessSettings['groups'] {
  const groups = members(value, "'groups'");
  const membersOf = (group: string): readonly string[] => {
    const names = groups[group];
    if (Array.isArray(names) && names.every((name) => typeof name === 'string' && !/\*|^group:/.test(name))) return names;
    throw new Error(`'${group}' of 'groups' must be a list of names, without patterns and other groups`);
  };
  return Object.fromEntries(Object.keys(groups).map((group) => [group, membersOf(group)]));
}

function splitRules(all: readonly AccessRule[]): Pick<AccessSettings, 'rules' | 'taskRules'> {
  const having = (isTasks: boolean): readonly AccessRule[] =>
    all.map((rule) => ({ ...rule, may: rule.may.filter((one) => (one === 'tasks') === isTasks) })).filter(({ may }) => may.length > 0);
  const taskRules = having(true);
  return { rules: having(false), taskRules: taskRules.length === 0 ? undefined : taskRules };
}

/**
 * The process ids that an item of a rule's `processes` means. Enqueued jobs have the process id `job.TYPE`, with special characters
 * escaped, and an item may give the type escaped or not. An item with several ids is returned unchanged, and the caller refuses it.
 */
function processIdsOf(given: string): readonly string[] {
  const type = /^job\.(.*)$/s.exec(given)?.[1] ?? '';
  if (!/[^\w.-]/.test(type) || /,|\sjob\./.test(type) || jobTypeProblem(type) !== undefined) return [given];
  // A BPMN process can have the unescaped id too, unless it contains white space.
  return /\s/.test(type) ? [jobProcessId(type)] : [given, jobProcessId(type)];
}

function readRule(value: unknown, what: string): AccessRule {
  const rule = members(value, what, ['who', 'may', 'processes', 'tenants']);
  const list = (key: string): readonly string[] => {
    const given = rule[key];
    if (Array.isArray(given) && given.length > 0 && given.every((item) => typeof item === 'string'))
      return withoutPatterns(given, key, what);
    throw new Error(`'${key}' of ${what} must be a list of texts`);
  };
  const limitOf = (key: string): readonly string[] | undefined =>
    rule[key] === undefined || list(key).includes('*') ? undefined : list(key);
  const may = list('may').map((name) => {
    const known = PERMISSIONS.find((permission) => permission === name);
    if (known === undefined) throw new Error(`${what} allows '${name}', which is unknown: use ${PERMISSIONS.join(', ')}`);
    return known;
  });
  const processes = limitOf('processes')?.flatMap(processIdsOf);
  const tenants = limitOf('tenants');
  for (const [limit, given, unlimited] of [
    ['processes', processes, OF_ALL_PROCESSES],
    ['tenants', tenants, OF_ALL_TENANTS],
  ] as const) {
    const permission = given && may.find((one) => unlimited.has(one));
    if (permission !== undefined)
      throw new Error(`${what} limits '${permission}' to ${limit}, which is not possible: give it a rule of its own`);
  }
  const wrong = tenants?.find((tenant) => !isTenantId(tenant));
  if (wrong !== undefined) throw new Error(`${what} has the tenant '${wrong}': use 1 to 31 letters, digits, dots, hyphens and underscores`);
  const joined = processes?.find((id) => /[\s,]/.test(id));
  if (joined !== undefined) throw new Error(`${what} has the process '${joined}', which is no id: give each id an item of its own`);
  return { who: list('who'), may, processes, tenants };
}

function readRate(value: unknown, what: string): RateRule {
  const rate = members(value, what, ['who', 'tenants', 'commandsPerSecond']);
  const [who, tenants] = [withoutPatterns(textsIn(rate, 'who', what), 'who', what), textsIn(rate, 'tenants', what)];
  if ((who === undefined) === (tenants === undefined)) throw new Error(`${what} needs either 'who' or 'tenants'`);
  const wrong = tenants?.find((tenant) => tenant !== '*' && !isTenantId(tenant));
  if (wrong !== undefined) throw new Error(`${what} has the tenant '${wrong}': use the id of a tenant, or '*' for each`);
  const commandsPerSecond = Number(rate['commandsPerSecond']);
  if (commandsPerSecond >= 0.001 && commandsPerSecond <= 1e6) return { who, tenants, commandsPerSecond };
  throw new Error(`${what} needs 'commandsPerSecond' as a number from 0.001 to 1000000`);
}
