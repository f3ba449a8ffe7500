/** Calls the management port of a broker or a standby. */
import { createFetch } from '@millrace/client';
import { UsageError } from './exit.ts';

/** `address`: the value of `flag`, as `host:port` or a URL. */
export function managementUrl(path: string, address: string, flag: string): URL {
  if (/^:?\d+$/.test(address))
    throw new UsageError(`${flag} '${address}' has no host: use 127.0.0.1:${address.replace(':', '')}, for example`);
  const base = address.includes('://') ? address : `http://${address}`;
  if (!URL.canParse(path, base)) throw new UsageError(`${flag} '${address}' is not an address: write HOST:PORT, or a URL`);
  return new URL(path, base);
}

/** Rejects with the text `unanswered` and the cause if there is no response within `waitMsMax`. */
export function callManagement(method: 'GET' | 'POST', url: URL, waitMsMax: number, unanswered: string): Promise<Response> {
  const send = createFetch();
  return send(url, { method, headers: authorization(process.env), signal: AbortSignal.timeout(waitMsMax) }).catch((error: Error) => {
    const { message } = error.cause instanceof Error ? error.cause : error;
    throw new Error(`${unanswered} (${message})`);
  });
}

/** The `authorization` header, from the same environment variables that the client reads. */
function authorization({
  MILLRACE_TOKEN: token,
  MILLRACE_BASIC_USERNAME: user,
  MILLRACE_BASIC_PASSWORD: password = '',
}: NodeJS.ProcessEnv): Readonly<Record<string, string>> {
  if (token !== undefined) return { authorization: `Bearer ${token}` };
  return user === undefined ? {} : { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` };
}
