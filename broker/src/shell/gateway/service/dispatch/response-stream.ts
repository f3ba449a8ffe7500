/** What the streams that a reader can resume have in common, whether gRPC or server-sent events carry them. */
import { status } from '../../../../core/protocol/status.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

/** Streams of one gateway. A reader that does not read keeps one response in memory. */
const READERS_MAX = 10_000;

/** Status codes of transient failures, after which the next try may work. */
export const PASSING: ReadonlySet<number> = new Set([status.UNAVAILABLE, status.DEADLINE_EXCEEDED, status.RESOURCE_EXHAUSTED]);

export interface Reader<Response> {
  /** Aborts when the reader has gone, or the gateway shuts down. */
  readonly signal: AbortSignal;
  /** Resolves when the reader has room for more, or the signal aborts. */
  send(response: Response): Promise<void>;
}

/** Resolves when there is nothing more to send, or the signal has aborted. */
export type Streamed<Request, Response> = (
  request: Request,
  reader: Reader<Response>,
  context: ServiceContext,
  requester: Requester,
) => Promise<Refusal | undefined>;

const readers = new WeakMap<ServiceContext, number>();

/**
 * Runs one stream, unless the gateway has too many. `transport.send` writes a response, and `transport.gone` aborts when the connection
 * ends.
 */
export async function serveStream<Response>(
  run: (reader: Reader<Response>) => Promise<Refusal | undefined>,
  transport: { readonly gone: AbortSignal; send(response: Response, signal: AbortSignal): Promise<void> },
  context: ServiceContext,
): Promise<Refusal | undefined> {
  const count = (change: number): void => void readers.set(context, (readers.get(context) ?? 0) + change);
  if ((readers.get(context) ?? 0) >= READERS_MAX)
    return refuse(status.RESOURCE_EXHAUSTED, `Expected at most ${READERS_MAX} readers of runs at one gateway: retry later, or use another`);
  const over = new AbortController();
  const [{ signal }, end, causes] = [over, () => over.abort(), [transport.gone, context.shuttingDown]];
  for (const cause of causes) cause.addEventListener('abort', end);
  if (causes.some(({ aborted }) => aborted)) end();
  count(1);
  try {
    const refusal = await run({ signal, send: (response) => transport.send(response, signal) });
    return signal.aborted ? refuse(status.UNAVAILABLE, 'the gateway is shutting down: ask another one') : refusal;
  } finally {
    count(-1);
    for (const cause of causes) cause.removeEventListener('abort', end);
  }
}
