/** Sends a resumable stream as server-sent events. Each event's id is a cursor, which the browser sends back when it reconnects. */
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { PASSING, type Streamed, serveStream } from '../../gateway/service/dispatch/response-stream.ts';
import type { Refusal } from '../../gateway/service/requests/refusal.ts';
import { RIGHTS_CHANGED } from '../access/stream-expiry.ts';
import { refusedRequest } from '../http/problem-document.ts';
import { StreamKeepalive } from '../wire/stream-keepalive.ts';
import { type RestContext, type RestReply, type RestRequest, requesterOf, writeJson } from './operation.ts';

export const EVENT_STREAM = 'text/event-stream';
/** How long a browser waits before it reconnects, ms. */
const RECONNECT_MS = 500;

/** The cursor to resume from. A browser that reconnects repeats the original URL, so `last-event-id` takes precedence over `after`. */
export function cursorOf(request: RestRequest): string {
  return request.header('last-event-id') || (request.query.get('after') ?? '');
}

/**
 * `itemsOf` splits a response into items, one for each event. A stream that ends without any gets 204, which stops a browser's reconnects.
 */
export function eventStream<Request, Response extends { readonly cursor: string }>(
  { run, asked, itemsOf }: { run: Streamed<Request, Response>; asked: Request; itemsOf(response: Response): readonly { cursor: string }[] },
  request: RestRequest,
  context: RestContext,
): RestReply {
  const { gateway } = context;
  const stream = async (out: ServerResponse): Promise<void> => {
    const keepalive = new StreamKeepalive(gateway.timers, () => {
      keepalive.sent();
      if (out.headersSent && !out.writableNeedDrain) out.write(':\n\n');
    });
    const begin = (): void => {
      if (!out.headersSent)
        out.writeHead(200, { 'content-type': EVENT_STREAM, 'x-accel-buffering': 'no' }).write(`retry: ${RECONNECT_MS}\n\n`);
    };
    const send = async (response: Response, signal: AbortSignal): Promise<void> => {
      begin();
      keepalive.sent();
      if (out.req.method === 'HEAD') return void (await once(out.end(), 'close'));
      // JSON has line breaks only between its tokens.
      const items = itemsOf(response);
      const events = items.map((item) => `id: ${item.cursor}\ndata: ${writeJson(item).replace(/[\r\n]/g, ' ')}\n\n`);
      // An id without data fires no event, but sets the browser's cursor. So a reconnect misses nothing, even before the first event.
      if (items.at(-1)?.cursor !== response.cursor) events.push(`id: ${response.cursor}\n\n`);
      if (events.length > 0 && !out.write(events.join(''))) await once(out, 'drain', { signal }).catch(() => undefined);
    };
    const serve = (gone: AbortSignal) =>
      serveStream((reader) => run(asked, reader, gateway, requesterOf(request)), { gone, send }, gateway);
    const refusal = await whileAuthorized(serve, request, context).finally(() => keepalive.stop());
    if (out.writableEnded) return;
    if (refusal === undefined) return void (out.headersSent ? out : out.writeHead(204)).end();
    // A browser reconnects after a stream ends, but never after a status other than 200. So a transient refusal ends a stream normally.
    if (!out.headersSent && !(PASSING.has(refusal.code) && request.header('accept') === EVENT_STREAM)) throw refusedRequest(refusal);
    begin();
    out.end(`: ${refusal.problem.replace(/\s+/g, ' ')}\n\n`);
  };
  return { stream };
}

/** Ends a stream when its caller must be checked again. */
async function whileAuthorized(
  serve: (gone: AbortSignal) => Promise<Refusal | undefined>,
  request: RestRequest,
  { access }: RestContext,
): Promise<Refusal | undefined> {
  const { caller } = request;
  if (caller === undefined || access === undefined) return await serve(request.signal);
  // The rules may have been replaced while the request arrived.
  if (!caller.rules.every((rule) => access.settings.rules.includes(rule))) return RIGHTS_CHANGED;
  const lapse = new AbortController();
  const cancelWatch = access.watch(caller, (refusal) => lapse.abort(refusal));
  try {
    const refusal = await serve(AbortSignal.any([request.signal, lapse.signal]));
    return (lapse.signal.reason as Refusal | undefined) ?? refusal;
  } finally {
    cancelWatch();
  }
}
