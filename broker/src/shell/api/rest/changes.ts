/**
 * Tells a page that answers can have changed, by server-sent events. The page then asks again what
 * it shows; so it needs no second way to get its data.
 */
import type { ServerResponse } from 'node:http';
import type { Caller } from '../../gateway/service/authorization/caller.ts';
import type { Cancel } from '../../platform/timers.ts';
import { RequestError } from '../http/problem-document.ts';
import type { RestContext } from './operation.ts';

/** Shortest time between two events, ms. */
const EVENT_INTERVAL_MS = 250;
/** Longest time without a byte, ms. Proxies close a connection that is idle for longer. */
const HEARTBEAT_MS = 15_000;

/** Sends an event `change` with the freshness of answers, until the client goes away or must be checked again. */
export function sendChanges(response: ServerResponse, caller: Caller | undefined, { gateway, readModel, access }: RestContext): void {
  if (readModel === undefined)
    throw new RequestError(501, 'NOT_IMPLEMENTED', 'this broker keeps no history, so it has no changes: start it without --read-model off');
  response.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store', 'x-accel-buffering': 'no' });
  const { timers, shuttingDown } = gateway;
  let isWaiting = false;
  let cancelEvent: Cancel = () => undefined;
  let cancelHeartbeat: Cancel = () => undefined;
  const write = (text: string): void => {
    // Nothing is buffered for a client that does not read. It gets a later event once it has caught up.
    if (!response.writableNeedDrain) response.write(text);
    cancelHeartbeat();
    cancelHeartbeat = timers.schedule(HEARTBEAT_MS, () => write(':\n\n'));
  };
  const sendEvent = (): void => {
    isWaiting = false;
    write(`event: change\ndata: ${JSON.stringify(readModel.freshness())}\n\n`);
  };
  const stopListening = readModel.onChange(() => {
    if (isWaiting) return;
    isWaiting = true;
    cancelEvent = timers.schedule(EVENT_INTERVAL_MS, sendEvent);
  });
  const end = (): void => {
    shuttingDown.removeEventListener('abort', end);
    stopListening();
    cancelEvent();
    cancelHeartbeat();
    cancelWatch?.();
    response.end();
  };
  const cancelWatch = access?.watch(caller, end);
  shuttingDown.addEventListener('abort', end, { once: true });
  response.on('close', end);
  sendEvent();
}
