/** One HTTP request to a token endpoint, which may have a certificate of a private authority. */

import type { IncomingMessage } from 'node:http';
import { Agent, request as httpsRequest } from 'node:https';
import { timerMs } from '../calls/cancellation.ts';
import { pem } from '../connection/tls.ts';
import { isUntrusted, proxyEnv } from '../connection/tls-fetch.ts';
import { MillraceError, messageOf } from '../errors/errors.ts';

export interface TokenRequest {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  readonly timeoutMs: number;
  /** Authorities to trust besides those of the system. */
  readonly ca: Uint8Array | string | undefined;
}

export interface TokenResponse {
  readonly status: number;
  readonly text: string;
}

/** Largest answer that is read, in characters. */
const ANSWER_CHARACTERS_MAX = 1_000_000;

/** Rejects with UNAVAILABLE when there is no answer, and with the reason of `stop` when that aborts. */
export async function postForm(request: TokenRequest, fetch: typeof globalThis.fetch, stop: AbortSignal): Promise<TokenResponse> {
  const { url, headers, body, ca } = request;
  const timeout = AbortSignal.timeout(timerMs(request.timeoutMs));
  const signal = AbortSignal.any([timeout, stop]);
  try {
    try {
      const response = await fetch(url, { method: 'POST', body, headers, signal });
      return { status: response.status, text: await response.text() };
    } catch (error) {
      // Node's fetch accepts no custom CA, so retry with `https`. That is safe: the handshake failed, so nothing was sent.
      if (ca === undefined || !isUntrusted(error)) throw error;
      return await postTrusting(request, signal);
    }
  } catch (error) {
    stop.throwIfAborted();
    // Reading `timeout` here also keeps it alive: `AbortSignal.any` holds its sources weakly.
    const problem = messageOf(timeout.aborted ? timeout.reason : error);
    const { message } = causeOf(error);
    const remedy = isUntrusted(error) ? '. Name its certificate authority in auth.ca or MILLRACE_TLS_CA' : '';
    const reason = `Expected the token endpoint to answer, but ${problem}${message ? `: ${message}` : ''}${remedy}`;
    throw new MillraceError('UNAVAILABLE', reason, { retryable: true, details: { reason, notWritten: true }, cause: error });
  }
}

/** What is behind "fetch failed". */
function causeOf(error: unknown): { readonly message?: string } {
  return (error as { cause?: object } | undefined)?.cause ?? {};
}

async function postTrusting({ url, headers, body, ca }: TokenRequest, signal: AbortSignal): Promise<TokenResponse> {
  const options = { method: 'POST', headers, signal, agent: new Agent({ ca: pem('auth.ca', ca) ?? [], proxyEnv: proxyEnv() }) };
  const response = await new Promise<IncomingMessage>((resolve, reject) =>
    httpsRequest(url, options, resolve).on('error', reject).end(body),
  );
  let text = '';
  for await (const part of response.setEncoding('utf8')) {
    text += String(part);
    if (text.length > ANSWER_CHARACTERS_MAX) throw new Error(`its answer has more than ${ANSWER_CHARACTERS_MAX} characters`);
  }
  return { status: response.statusCode ?? 0, text };
}
