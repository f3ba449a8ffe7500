/**
 * Reads the address of a PostgreSQL database as libpq does, and so psql: a URI or `keyword=value` pairs, completed by a
 * service file and the environment. See "Connection Strings" in the manual of PostgreSQL. The driver's own reader knows
 * only one host, and gives `sslmode` other meanings.
 */
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';

const PORT_DEFAULT = '5432';

/** The keywords that are used, and the environment variable of each. Others are ignored. */
export const KEYWORDS = {
  host: 'PGHOST',
  hostaddr: 'PGHOSTADDR',
  port: 'PGPORT',
  dbname: 'PGDATABASE',
  user: 'PGUSER',
  password: 'PGPASSWORD',
  passfile: 'PGPASSFILE',
  service: 'PGSERVICE',
  options: 'PGOPTIONS',
  application_name: 'PGAPPNAME',
  connect_timeout: 'PGCONNECT_TIMEOUT',
  target_session_attrs: 'PGTARGETSESSIONATTRS',
  channel_binding: 'PGCHANNELBINDING',
  sslmode: 'PGSSLMODE',
  sslnegotiation: 'PGSSLNEGOTIATION',
  sslrootcert: 'PGSSLROOTCERT',
  sslcrl: 'PGSSLCRL',
  sslcert: 'PGSSLCERT',
  sslkey: 'PGSSLKEY',
  sslpassword: undefined,
  require_auth: 'PGREQUIREAUTH',
  requirepeer: 'PGREQUIREPEER',
  gssencmode: 'PGGSSENCMODE',
} as const;

/** `no-verify` is the driver's word for `require`. */
const WORDS = {
  sslmode: ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full', 'no-verify'],
  target_session_attrs: ['any', 'read-write', 'read-only', 'primary', 'standby', 'prefer-standby'],
  channel_binding: ['disable', 'prefer', 'require'],
  sslnegotiation: ['postgres', 'direct'],
  gssencmode: ['disable', 'prefer'],
} as const;

export type Settings = Readonly<Partial<Record<keyof typeof KEYWORDS, string>>>;
type Pairs = Record<string, string>;

export interface PostgresHost {
  /** Where to connect: a name, an IP address, or the folder of a Unix socket. */
  readonly host: string;
  /** What its certificate must name. */
  readonly name: string;
  readonly port: number;
}

export interface PostgresAddress {
  /** In the order in which they are tried. */
  readonly hosts: readonly PostgresHost[];
  readonly settings: Settings;
}

/** Whether a text is meant as an address: a URI, or pairs that begin with a known keyword. */
export function isPostgresAddress(text: string): boolean {
  return /^postgres(ql)?:\/\//.test(text) || Object.hasOwn(KEYWORDS, /^\s*(\w+)\s*=/.exec(text)?.[1] ?? '');
}

/** An empty text leaves everything to the environment. A problem never contains the password. */
export function readPostgresAddress(text: string, environment: NodeJS.ProcessEnv = process.env): PostgresAddress | Problem {
  const given = /^\w+:\/\//.test(text) ? readUri(text) : readPairs(text);
  if (given === undefined)
    return { problem: "it is no address of PostgreSQL: use postgres://user:password@host/database, or 'host=... dbname=...'" };
  const service = given['service'] ?? environment['PGSERVICE'];
  const ofService = service === undefined ? {} : readService(service, environment);
  if (ofService === undefined)
    return { problem: `there is no service '${service}' in ~/.pg_service.conf, or in the file that PGSERVICEFILE names` };
  const settings: Pairs = {};
  for (const [keyword, variable] of Object.entries(KEYWORDS)) {
    const value = given[keyword] ?? ofService[keyword] ?? (variable && environment[variable]);
    if (value !== undefined && value !== '') settings[keyword] = value;
  }
  for (const [keyword, words] of Object.entries<readonly string[]>(WORDS)) {
    const word = settings[keyword];
    if (word !== undefined && !words.includes(word)) return { problem: `${keyword} is '${word}': use one of ${words.join(', ')}` };
  }
  const unchecked = ['require_auth', 'requirepeer'].find((keyword) => keyword in settings);
  if (unchecked !== undefined) return { problem: `the broker cannot enforce ${unchecked}: remove it, and use sslmode=verify-full` };
  const hosts = hostsOf(settings);
  if (isProblem(hosts)) return hosts;
  // `ssl=true` asks for TLS, and names no mode.
  if (given['sslmode'] === undefined && !['0', 'false'].includes(given['ssl'] ?? '0'))
    settings['sslmode'] = hosts.some(isRemote) ? 'verify-full' : 'require';
  return { hosts, settings };
}

/** Whether a connection to it can leave this machine. */
export function isRemote({ host }: PostgresHost): boolean {
  return !/^(\/|(localhost|127(\.\d+){3}|::1)$)/i.test(host);
}

function readUri(text: string): Pairs | undefined {
  const match = /^\w+:\/\/(?:((?:(?!\?\w+=)[^/])*)@)?([^/?]*)(?:\/([^?]*))?(?:\?(.*))?$/s.exec(text);
  if (match === null) return undefined;
  const [, credentials = '', authority = '', dbname = '', query = ''] = match;
  const [, user = '', password = ''] = /^([^:]*):?(.*)$/s.exec(credentials) ?? [];
  const places = authority.split(',').map((place) => /^(?:\[(.*)\]|([^:]*)):?(.*)$/s.exec(place) ?? []);
  const host = places.map(([, bracketed, plain]) => bracketed ?? plain).join(',');
  const port = places.map(([, , , digits]) => digits).join(',');
  const parts = Object.entries({ user, password, host, port, dbname }).filter(([, value]) => /[^,]/.test(value));
  // An & that begins no parameter belongs to the value before it.
  const parameters = query.split(/&(?=\w+=|$)/).map((one) => /^([^=]*)=?(.*)$/s.exec(one)?.slice(1) ?? []);
  return Object.fromEntries([...parts, ...parameters].map(([name = '', value = '']) => [name, percentDecoded(value)]));
}

/** A percent sign that begins no escape stays. */
export function percentDecoded(text: string): string {
  return text.replace(/(%[0-9a-f]{2})+/gi, (escapes) => Buffer.from(escapes.replaceAll('%', ''), 'hex').toString());
}

function readPairs(text: string): Pairs | undefined {
  const pairs: Pairs = {};
  const rest = text.replace(
    /\s*(\w+)\s*=\s*(?:'((?:\\.|[^'\\])*)'|((?:\\.|[^\s\\])*))/gsy,
    (_all, name: string, quoted?: string, plain?: string) => {
      pairs[name] = (quoted ?? plain ?? '').replace(/\\(.)/gs, '$1');
      return '';
    },
  );
  return rest.trim() === '' ? pairs : undefined;
}

/** Returns undefined if the service file has no such section. */
function readService(name: string, environment: NodeJS.ProcessEnv): Pairs | undefined {
  const path = environment['PGSERVICEFILE'] ?? join(homedir(), '.pg_service.conf');
  const sections = existsSync(path) ? readFileSync(path, 'utf8').split(/^\s*(?=\[)/m) : [];
  const section = sections.find((one) => one.startsWith(`[${name}]`));
  if (section === undefined) return undefined;
  return Object.fromEntries([...section.matchAll(/^[ \t]*(\w+)=(.*)$/gm)].map(([, keyword = '', value = '']) => [keyword, value.trim()]));
}

function hostsOf({ host = '', hostaddr = '', port = '' }: Settings): readonly PostgresHost[] | Problem {
  const [names, addresses, ports] = [host.split(','), hostaddr.split(','), port.split(',')];
  const count = Math.max(names.length, addresses.length);
  if (ports.length > 1 && ports.length !== count)
    return { problem: `it has ${ports.length} ports for ${count} hosts: name one, or one for each` };
  const hosts = Array.from({ length: count }, (_, index) => {
    const name = names[index] || addresses[index] || 'localhost';
    return { host: addresses[index] || name, name, port: Number(ports[ports.length > 1 ? index : 0] || PORT_DEFAULT) };
  });
  const isPort = ({ port: number }: PostgresHost): boolean => Number.isInteger(number) && number > 0 && number < 2 ** 16;
  return hosts.every(isPort) ? hosts : { problem: 'a port is not a number from 1 to 65535. In a password, write %2F for / and %40 for @' };
}
