/**
 * Reads client options from environment variables. Names of Zeebe's clients count, too, so that a
 * program written for them finds its gateway.
 */
import type { AuthOptions } from './auth/auth.ts';
import type { TlsOptions } from './connection/tls.ts';
import { invalidArgument } from './errors/errors.ts';
import type { ClientOptions } from './options.ts';
import type { Duration } from './values/duration.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Converts an environment to options; those that it does not mention are undefined. Throws
 * MillraceError INVALID_ARGUMENT for settings that contradict each other.
 */
export function optionsFromEnvironment(
  env: Environment,
): Pick<ClientOptions, 'addresses' | 'restAddress' | 'auth' | 'tls' | 'tenantId' | 'deadline' | 'keepalive'> {
  const auth = authFrom(env);
  return {
    addresses: addressesFrom(env),
    restAddress: firstSet(env, 'MILLRACE_REST_ADDRESS', 'CAMUNDA_REST_ADDRESS', 'ZEEBE_REST_ADDRESS'),
    auth,
    tls: tlsFrom(env, auth),
    tenantId: firstSet(
      env,
      'MILLRACE_TENANT_ID',
      'ZEEBE_TENANT_ID',
      'CAMUNDA_TENANT_ID',
      'CAMUNDA_DEFAULT_TENANT_ID',
      'ZEEBE_DEFAULT_TENANT_ID',
    ),
    deadline: firstSet(env, 'MILLRACE_DEADLINE') as Duration | undefined,
    keepalive: keepaliveFrom(env),
  };
}

function addressesFrom(env: Environment): readonly string[] | undefined {
  const list = firstSet(env, 'MILLRACE_ADDRESS', 'ZEEBE_GRPC_ADDRESS', 'CAMUNDA_GRPC_ADDRESS', 'ZEEBE_ADDRESS', 'ZEEBE_GATEWAY_ADDRESS');
  if (list !== undefined) return list.split(',').map((address) => address.trim());
  const host = firstSet(env, 'ZEEBE_HOST');
  return host === undefined ? undefined : [`${host}:${firstSet(env, 'ZEEBE_PORT') ?? '26500'}`];
}

function authFrom(env: Environment): AuthOptions | undefined {
  const strategy = firstSet(env, 'MILLRACE_AUTH', 'CAMUNDA_AUTH_STRATEGY')?.toLowerCase();
  switch (strategy) {
    case undefined:
      return oauthFrom(env);
    case 'none':
      return { kind: 'none' };
    case 'basic':
      return {
        kind: 'basic',
        username: required(env, 'MILLRACE_BASIC_USERNAME', 'CAMUNDA_BASIC_AUTH_USERNAME'),
        password: required(env, 'MILLRACE_BASIC_PASSWORD', 'CAMUNDA_BASIC_AUTH_PASSWORD'),
      };
    case 'bearer':
      return { kind: 'bearer', token: required(env, 'MILLRACE_TOKEN', 'CAMUNDA_OAUTH_TOKEN') };
    case 'oauth':
      return oauthFrom(env) ?? incompleteOAuth();
    default:
      throw invalidArgument(
        `Expected MILLRACE_AUTH or CAMUNDA_AUTH_STRATEGY to be none, basic, bearer or oauth, but got ${JSON.stringify(strategy)}`,
      );
  }
}

function oauthFrom(env: Environment): AuthOptions | undefined {
  const url = firstSet(
    env,
    'MILLRACE_OAUTH_URL',
    'CAMUNDA_OAUTH_URL',
    'ZEEBE_AUTHORIZATION_SERVER_URL',
    'CAMUNDA_AUTHORIZATION_SERVER_URL',
  );
  const clientId = firstSet(env, 'MILLRACE_CLIENT_ID', 'ZEEBE_CLIENT_ID', 'CAMUNDA_CLIENT_ID');
  const clientSecret = firstSet(env, 'MILLRACE_CLIENT_SECRET', 'ZEEBE_CLIENT_SECRET', 'CAMUNDA_CLIENT_SECRET');
  if (url === undefined || clientId === undefined || clientSecret === undefined) return undefined;
  // Camunda's JavaScript clients send this audience by default, and environments written for them rely on it.
  const defaultAudience = firstSet(env, 'MILLRACE_OAUTH_URL') === undefined ? 'zeebe.camunda.io' : undefined;
  return {
    kind: 'oauth',
    url,
    clientId,
    clientSecret,
    audience:
      firstSet(env, 'MILLRACE_OAUTH_AUDIENCE', 'CAMUNDA_ZEEBE_OAUTH_AUDIENCE', 'ZEEBE_TOKEN_AUDIENCE', 'CAMUNDA_TOKEN_AUDIENCE') ??
      defaultAudience,
    scope: firstSet(env, 'MILLRACE_OAUTH_SCOPE', 'ZEEBE_TOKEN_SCOPE', 'CAMUNDA_TOKEN_SCOPE'),
    resource: firstSet(env, 'MILLRACE_OAUTH_RESOURCE', 'ZEEBE_TOKEN_RESOURCE', 'CAMUNDA_TOKEN_RESOURCE'),
    clientAuth: firstSet(env, 'MILLRACE_OAUTH_CLIENT_AUTH')?.toLowerCase() as 'post' | 'basic' | undefined,
    ca: certificatesFrom(env)?.ca,
  };
}

function incompleteOAuth(): never {
  throw invalidArgument(
    'Expected CAMUNDA_OAUTH_URL, ZEEBE_CLIENT_ID and ZEEBE_CLIENT_SECRET (or their MILLRACE names) for oauth, but one of them is missing',
  );
}

function tlsFrom(env: Environment, auth: AuthOptions | undefined): boolean | TlsOptions | undefined {
  const certificates = certificatesFrom(env);
  const secure = booleanFrom(env, 'MILLRACE_TLS') ?? booleanFrom(env, 'CAMUNDA_SECURE_CONNECTION');
  const insecure = booleanFrom(env, 'ZEEBE_INSECURE_CONNECTION');
  const wanted = secure ?? (insecure === undefined ? undefined : !insecure);
  if (wanted === false) return false;
  if (certificates !== undefined) return certificates;
  // OAuth implies TLS unless it is turned off explicitly, so that tokens are not sent in plain text.
  return wanted ?? (auth?.kind === 'oauth' ? true : undefined);
}

export function certificatesFrom(env: Environment): TlsOptions | undefined {
  const ca = firstSet(env, 'MILLRACE_TLS_CA', 'ZEEBE_CA_CERTIFICATE_PATH', 'CAMUNDA_CUSTOM_ROOT_CERT_PATH', 'CAMUNDA_CA_CERTIFICATE_PATH');
  const cert = firstSet(env, 'MILLRACE_TLS_CERT', 'ZEEBE_CLIENT_SSL_CERT_CHAIN_PATH', 'CAMUNDA_CUSTOM_CERT_CHAIN_PATH');
  const key = firstSet(env, 'MILLRACE_TLS_KEY', 'ZEEBE_CLIENT_SSL_PRIVATE_KEY_PATH', 'CAMUNDA_CUSTOM_PRIVATE_KEY_PATH');
  const serverName = firstSet(env, 'MILLRACE_TLS_SERVER_NAME', 'ZEEBE_OVERRIDE_AUTHORITY', 'CAMUNDA_OVERRIDE_AUTHORITY');
  if (ca === undefined && cert === undefined && key === undefined && serverName === undefined) return undefined;
  return { ca, cert, key, serverName };
}

/** The Java client and zbctl read milliseconds or a duration with a unit from this variable. */
function keepaliveFrom(env: Environment): Duration | undefined {
  const text = firstSet(env, 'MILLRACE_KEEPALIVE', 'ZEEBE_KEEP_ALIVE', 'CAMUNDA_KEEP_ALIVE');
  if (text === undefined) return undefined;
  return /^\d+$/.test(text) ? Number(text) : (text as Duration);
}

function firstSet(env: Environment, ...names: readonly string[]): string | undefined {
  for (const name of names) {
    const value = env[name]?.trim();
    if (value !== undefined && value !== '') return value;
  }
  return undefined;
}

function required(env: Environment, ...names: readonly string[]): string {
  const value = firstSet(env, ...names);
  if (value === undefined) throw invalidArgument(`Expected ${names.join(' or ')} in the environment, but found neither`);
  return value;
}

function booleanFrom(env: Environment, name: string): boolean | undefined {
  const text = firstSet(env, name)?.toLowerCase();
  if (text === undefined) return undefined;
  if (text === 'true' || text === '1' || text === 'yes') return true;
  if (text === 'false' || text === '0' || text === 'no') return false;
  throw invalidArgument(`Expected ${name} to be true or false, but got ${JSON.stringify(text)}`);
}
