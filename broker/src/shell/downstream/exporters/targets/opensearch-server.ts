/** The HTTP interface that OpenSearch and Elasticsearch share. */
import { request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { text } from 'node:stream/consumers';
import { errorText } from '../error-text.ts';
import { percentDecoded } from '../postgres/address.ts';
import { readTlsFiles } from './tls-files.ts';

/** Longest time of a request with its answer, in milliseconds. */
const REQUEST_MS_MAX = 30_000;
/** Characters of an answer that are shown as a reason. */
const REASON_CHARACTERS_MAX = 500;

const REMEDIES: Readonly<Record<number, string>> = {
  401: "correct the user and the password in the option 'url', or the option 'apiKey'",
  403: 'allow the user to manage index templates, and to create, write, list and delete the indexes',
};

/** An error as the server describes it. */
export interface ServerError {
  readonly type?: string;
  readonly reason?: string;
  readonly caused_by?: ServerError;
}

/** The outer reason alone is often just "failed to parse". */
export function reasonOf({ type = '', reason = '', caused_by: cause }: ServerError): string {
  return `${type}: ${reason.slice(0, REASON_CHARACTERS_MAX)}${cause === undefined ? '' : `, caused by ${reasonOf(cause)}`}`;
}

export class RefusedRequest extends Error {
  readonly status: number;

  constructor(message: string, status: number) {
    super(message);
    this.status = status;
  }
}

export class SearchServer {
  readonly #url: URL;
  readonly #options: Readonly<Record<string, string>>;
  readonly #headers: Record<string, string> = { 'content-type': 'application/json' };

  /** Throws if one of the options `url`, `apiKey`, `ca`, `cert` and `key` is wrong. */
  constructor(options: Readonly<Record<string, string>>) {
    const { url = 'http://127.0.0.1:9200', apiKey } = options;
    if (!/^https?:\/\//i.test(url) || !URL.canParse(url)) throw new Error("option 'url' is not valid: use https://user:password@host:9200");
    this.#url = new URL(url);
    this.#options = options;
    if (readTlsFiles(options) !== undefined && this.#url.protocol === 'http:')
      throw new Error("the options 'ca', 'cert' and 'key' need TLS: write https in the option 'url'");
    const { username, password } = this.#url;
    if (apiKey !== undefined && username !== '')
      throw new Error("option 'apiKey' takes the place of the user in option 'url': remove one of them");
    const base64 = (credentials: string): string => Buffer.from(credentials).toString('base64');
    // Elasticsearch shows a key as `id:secret`, and encoded.
    if (apiKey !== undefined) this.#headers['authorization'] = `ApiKey ${apiKey.includes(':') ? base64(apiKey) : apiKey}`;
    if (username !== '') this.#headers['authorization'] = `Basic ${base64(percentDecoded(`${username}:${password}`))}`;
    this.#url.username = '';
    this.#url.password = '';
  }

  get host(): string {
    return this.#url.host;
  }

  /** Resolves with the JSON of the answer. Rejects with {@link RefusedRequest} if its status is not 2xx. */
  async request(method: string, path: string, body?: string): Promise<unknown> {
    const { status, answer } = await this.#exchange(method, path, body).catch((error: unknown) => Promise.reject(this.#unreached(error)));
    const json = jsonOf(answer);
    if (status < 300 && json !== undefined) return json;
    const reason = typeof json?.error === 'object' ? reasonOf(json.error) : answer.slice(0, REASON_CHARACTERS_MAX);
    const remedy = status < 400 ? "correct the option 'url': this is not the address of the server itself" : REMEDIES[status];
    throw new RefusedRequest(`${this.host} answered ${status} (${reason})${remedy === undefined ? '' : `: ${remedy}`}`, status);
  }

  /** `fetch` takes no authority or client certificate. */
  async #exchange(method: string, path: string, body: string | undefined): Promise<{ readonly status: number; readonly answer: string }> {
    // A proxy may have the server below a path.
    const url = this.#url.href.replace(/\/$/, '') + path;
    const signal = AbortSignal.timeout(REQUEST_MS_MAX);
    const options = { method, headers: this.#headers, signal, ...readTlsFiles(this.#options) };
    return await new Promise((resolve, reject) => {
      const request = (this.#url.protocol === 'https:' ? requestHttps : requestHttp)(url, options, (response) => {
        text(response).then((answer) => resolve({ status: response.statusCode ?? 0, answer }), reject);
      });
      request.on('error', reject).end(body);
    });
  }

  #unreached(error: unknown): Error {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (code === 'ABORT_ERR') return new Error(`${this.host} has not answered within ${REQUEST_MS_MAX / 1_000} s`);
    const remedy = /CERT|UNABLE_TO_VERIFY/.test(code)
      ? "name the authority of its certificate with the option 'ca', and the host as the certificate does"
      : "see whether it runs, and whether it wants http or https in the option 'url'";
    return new Error(`${this.host} cannot be reached (${errorText(error).trim()}): ${remedy}`);
  }
}

function jsonOf(answer: string): { readonly error?: ServerError | string } | undefined {
  try {
    return (JSON.parse(answer) as object | null) ?? undefined;
  } catch {
    return undefined;
  }
}
