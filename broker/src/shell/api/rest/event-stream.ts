/** Carries a stream that its reader can resume as server-sent events. */
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { PASSING, type Streamed, serveStream } from '../../gateway/service/response-stream.ts';
import { refusedRequest } from '../http/problem-document.ts';
import { StreamKeepalive } from '../wire/stream-keepalive.ts';
import { type RestContext, type RestReply, type RestRequest, requesterOf, writeJson } from './operation.ts';

export const EVENT_STREAM = 'text/event-stream';
/** How long a browser waits before it reconnects, ms. */
const RECONNECT_MS = 500;

/** A browser that reconnects repeats its address, so the header comes first. */
export function cursorOf(request: RestRequest): string {
  return request.header('last-event-id') || (request.query.get('after') ?? '');
}

/** `itemsOf` returns what becomes an event each. A stream that ends without any is answered with 204, which stops a browser. */
export function eventStream<Request, Response>(
  { run, asked, itemsOf }: { run: Streamed<Request, Response>; asked: Request; itemsOf(response: Response): readonly { cursor: string }[] },
  request: RestRequest,
  { gateway }: RestContext,
): RestReply {
  const stream = async (out: ServerResponse): Promise<void> => {
    const keepalive = new StreamKeepalive(gateway.timers, () => void (out.headersSent && !out.writableNeedDrain && out.write(':\n\n')));
    const begin = (): void => {
      if (!out.headersSent)
        out.writeHead(200, { 'content-type': EVENT_STREAM, 'x-accel-buffering': 'no' }).write(`retry: ${RECONNECT_MS}\n\n`);
    };
    const send = async (response: Response, signal: AbortSignal): Promise<void> => {
      begin();
      keepalive.sent();
      if (out.req.method === 'HEAD') return void (await once(out.end(), 'close'));
      // JSON has line breaks only between its tokens.
      const events = itemsOf(response).map((item) => `id: ${item.cursor}\ndata: ${writeJson(item).replace(/[\r\n]/g, ' ')}\n\n`);
      if (events.length > 0 && !out.write(events.join(''))) await once(out, 'drain', { signal }).catch(() => undefined);
    };
    const serving = serveStream((reader) => run(asked, reader, gateway, requesterOf(request)), { gone: request.signal, send }, gateway);
    const refusal = await serving.finally(() => keepalive.stop());
    if (out.writableEnded) return;
    if (refusal === undefined) return void (out.headersSent ? out : out.writeHead(204)).end();
    // A browser reconnects after the end of a stream, but never after another status than 200.
    if (!out.headersSent && !(PASSING.has(refusal.code) && request.header('accept') === EVENT_STREAM)) throw refusedRequest(refusal);
    begin();
    out.end(`: ${refusal.problem.replace(/\s+/g, ' ')}\n\n`);
  };
  return { stream };
}
