/** Says what a user can do about an error of PostgreSQL. */
import type { PostgresAddress } from './address.ts';

/** Codes of the network: nobody answers at the address. */
const UNREACHABLE: ReadonlySet<string> = new Set([
  'ECONNREFUSED',
  'ECONNRESET',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ENOTFOUND',
  'EAI_AGAIN',
  'ETIMEDOUT',
  'EPIPE',
]);

/** Codes of PostgreSQL. */
export const MISSING_TABLE = '42P01';
export const UNTRANSLATABLE_CHARACTER = '22P05';

/** Where the user wanted to connect. The password is left out. */
interface Place {
  readonly host: string;
  readonly user: string;
  readonly database: string;
  /** Where the address is written. */
  readonly source: string;
}

/** By the codes of PostgreSQL. */
const remedies: Readonly<Record<string, (place: Place) => string>> = {
  '28P01': ({ user, host, source }) => `PostgreSQL at ${host} refuses the password of '${user}': correct it in ${source}`,
  '28000': ({ user, host, source }) =>
    `PostgreSQL at ${host} does not let '${user}' in: correct the name in ${source}, or pg_hba.conf of the server`,
  '3D000': ({ database, host, source }) =>
    `PostgreSQL at ${host} has no database '${database}': create it, or name another one in ${source}`,
  '42501': ({ user, database }) =>
    `'${user}' may not write to the database '${database}': grant it the tables, or if they are missing, GRANT CREATE ON DATABASE "${database}" (for an exporter, ON SCHEMA public) TO "${user}"`,
  '25006': ({ host, source }) => `PostgreSQL at ${host} is read-only: name the primary in ${source}, or all hosts`,
  '53300': ({ host }) => `PostgreSQL at ${host} has no connection left: raise its max_connections`,
  '55P03': ({ host }) => `another session of PostgreSQL at ${host} holds a lock: look for it in pg_stat_activity`,
  '57P03': ({ host }) => `PostgreSQL at ${host} is starting`,
};

/** The code of PostgreSQL, or that of Node; empty if there is none. */
export function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}

export function isUnreachable(error: Error): boolean {
  const code = codeOf(error);
  return UNREACHABLE.has(code) || (code === '' && /timeout|terminated|not queryable/i.test(error.message));
}

/** Returns an error whose message names the cause and the remedy. */
export function explainedError(thrown: unknown, { hosts, settings }: PostgresAddress, source: string): Error {
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  const { user = '', dbname: database = user } = settings;
  const host = hosts.map(({ name, port }) => `${name}:${port}`).join(',');
  const code = codeOf(error);
  const explained = (message: string): Error => new Error(message, { cause: error });
  const remedy = remedies[code];
  if (remedy !== undefined) return explained(remedy({ host, user, database, source }));
  if (error.message.includes('password must be a string'))
    return new Error(`PostgreSQL at ${host} asks for a password: write it into ${source}, as in postgres://user:password@host/database`);
  if (isUnreachable(error))
    return explained(`PostgreSQL at ${host} does not answer (${code || error.message}): start it, or correct the address in ${source}`);
  if (error.message.includes('does not support SSL'))
    return explained(
      `PostgreSQL at ${host} does not support SSL: turn on ssl in the server, or on a network that you trust write sslmode=disable into ${source}`,
    );
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return explained(
      `the certificate of PostgreSQL at ${host} is refused (${error.message}): use a host that it names in ${source}, or sslmode=verify-ca with sslrootcert`,
    );
  if (/CERT|UNABLE_TO_VERIFY/.test(code))
    return explained(
      `the certificate of PostgreSQL at ${host} is refused (${error.message}): name its authority with sslrootcert in ${source}`,
    );
  return error;
}
