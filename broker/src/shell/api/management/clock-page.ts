/** Moves the clock of a broker that was started with `--clock controlled`. */

import type { IncomingMessage } from 'node:http';
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import type { ClockMove } from '../../gateway/service/context/gateway-context.ts';
import { parseRequestDurationMs } from '../../platform/duration.ts';
import { accepted, invalidRequest } from '../http/problem-document.ts';
import { answerJson, type PageRequest, type ProcessView, startedGateway } from './page-request.ts';

/** Largest request body, bytes. */
const BODY_BYTES_MAX = 4096;
const EXPECTED = '{"advance":"PT3H"}, {"pin":"2026-01-01T00:00:00Z"} or {"reset":true}';

/**
 * Responds with the time after the move. The status is 400 when the body is not valid, and 409 when
 * the broker has no controlled clock.
 */
export async function answerClock(page: PageRequest<ProcessView>): Promise<void> {
  const move = moveOf(await bodyOf(page.request));
  if (isProblem(move)) throw invalidRequest(move.problem);
  const moved = accepted(await startedGateway(page).moveClock(move, page));
  answerJson(page.response, 200, { now: new Date(Number(moved.timeMs)).toISOString() });
}

/** Reads the move from the body. */
function moveOf(body: unknown): ClockMove | Problem {
  const { advance, pin, reset } = (typeof body === 'object' && body !== null ? body : {}) as Record<string, unknown>;
  if (typeof advance === 'string') {
    const byMs = parseRequestDurationMs(advance);
    if (byMs === undefined) return { problem: `"advance" is '${advance}': use a duration such as PT3H` };
    return { kind: 'ADVANCE', byMs };
  }
  if (typeof pin === 'string') {
    const atMs = Date.parse(pin);
    return Number.isNaN(atMs) ? { problem: `"pin" is '${pin}': use a time such as 2026-01-01T00:00:00Z` } : { kind: 'PIN', atMs };
  }
  return reset === true ? { kind: 'RESET' } : { problem: `unknown request: send ${EXPECTED}` };
}

/** Reads the body as JSON. Returns undefined when it is not valid or too long. */
async function bodyOf(request: IncomingMessage): Promise<unknown> {
  let text = '';
  for await (const chunk of request.setEncoding('utf8')) {
    text += String(chunk);
    if (text.length > BODY_BYTES_MAX) return undefined;
  }
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
