/**
 * Makes sure that only one process of a cluster refreshes a web page's sign-in session, because an OpenID issuer may treat a second use of
 * a refresh token as theft. Each process posts its intent, and later the result, to a table in one broker's memory: the board.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isProblem } from '../../core/protocol/problem.ts';
import { type PostRefresh, RefreshBoard } from '../../shell/gateway/service/authorization/refresh-board.ts';
import type { Assembly } from '../assembly.ts';

/** The leader of this partition holds the board: all members agree on who that is, and the partition is never removed. */
const BOARD_PARTITION_ID = 1;
/** Longest wait for that leader's answer, ms. */
const ANSWER_MS_MAX = 2_000;
/** Longest wait for an election, and the polling interval, ms. Without a leader, each process refreshes by itself. */
const ELECTION_MS_MAX = 8_000;
const ELECTION_POLL_MS = 100;

export function sharedRefreshBoard(assembly: Assembly): PostRefresh {
  const member = assembly.get('member');
  const board = new RefreshBoard(assembly.environment.platform.clock);
  member.requests.answer('postRefresh', async (_from, note) => board.post(note));
  return async (note) => {
    for (let waitedMs = 0; waitedMs < ELECTION_MS_MAX && member.leaderOf(BOARD_PARTITION_ID) === undefined; waitedMs += ELECTION_POLL_MS)
      await sleep(ELECTION_POLL_MS, undefined, { ref: false });
    const leader = member.leaderOf(BOARD_PARTITION_ID);
    const state = leader === undefined ? undefined : await member.requests.ask(leader, 'postRefresh', note, ANSWER_MS_MAX);
    return isProblem(state) ? undefined : state;
  };
}
