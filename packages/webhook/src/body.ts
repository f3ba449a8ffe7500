/** Reads the body of a webhook. */
import { parseJson } from '@millrace/client/internal';

type Fields = Readonly<Record<string, string | readonly string[]>>;

/** A request that is answered with a status, and is no fault of the program. */
export class Refusal extends Error {
  override readonly name = 'WebhookRefusal';
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** Counts while it reads, because `Content-Length` may be missing or wrong. */
export async function readBody(request: Request, bytesMax: number, signal: AbortSignal): Promise<Uint8Array> {
  if (request.bodyUsed) throw new Error('Expected the raw body, but it was read already: put no body parser before the webhook');
  const tooLarge = (): Refusal => new Refusal(413, `The body has more than ${bytesMax} bytes`);
  if (Number(request.headers.get('content-length')) > bytesMax) throw tooLarge();
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  const sink = new WritableStream<Uint8Array>({
    write(chunk) {
      bytes += chunk.length;
      if (bytes > bytesMax) throw tooLarge();
      chunks.push(chunk);
    },
  });
  // Some servers close the connection when the body is cancelled, and the sender would get no status.
  await request.body?.pipeTo(sink, { signal, preventCancel: true }).catch((error: unknown) => {
    throw error instanceof Refusal ? error : new Refusal(408, 'The body did not arrive in full');
  });
  return Buffer.concat(chunks);
}

/** A request that is made behind a body parser, as in Express, has an empty or rewritten body without `bodyUsed`. */
export function hintOfChange(bytes: Uint8Array, headers: Headers): string {
  const sent = Number(headers.get('content-length') ?? bytes.length);
  if (sent === bytes.length || headers.has('content-encoding')) return '';
  return `. The body has ${bytes.length} bytes, but Content-Length is ${sent}: put no body parser before the webhook`;
}

/** Reads JSON, or the fields of a form. curl calls everything a form, so a JSON object is never read as one. */
export function parseBody(bytes: Uint8Array, headers: Headers): unknown {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    const isForm = /^application\/x-www-form-urlencoded/i.test(headers.get('content-type') ?? '') && !/^\s*[{[]/.test(text);
    return isForm ? unwrapped(fieldsOf(text)) : parseJson(text);
  } catch {
    throw new Refusal(400, 'The body is neither JSON nor a form in UTF-8');
  }
}

/** A repeated field becomes a list. */
function fieldsOf(form: string): Fields {
  const fields = new Map<string, string | string[]>();
  for (const [name, value] of new URLSearchParams(form)) {
    const earlier = fields.get(name);
    if (Array.isArray(earlier)) earlier.push(value);
    else fields.set(name, earlier === undefined ? value : [earlier, value]);
  }
  return Object.fromEntries(fields);
}

/** GitHub by default, and Slack for interactions, send a JSON object as the only field `payload`. */
function unwrapped(fields: Fields): unknown {
  const { payload } = fields;
  try {
    return Object.keys(fields).length === 1 && typeof payload === 'string' && /^\s*\{/.test(payload) ? parseJson(payload) : fields;
  } catch {
    return fields;
  }
}
