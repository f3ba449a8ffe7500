/** Limits the wait for the database. After a failover, a connection can stay open and never answer. */
import type { Queryable } from './table.ts';

const LIMIT_MS_MAX = 600_000;

/**
 * A statement that is given up may still run, which is as safe as a relay that dies. It also keeps its connection, so the limit
 * doubles until one is answered: a locked table must not use up the pool.
 */
export function withTimeLimit(pool: Queryable, firstLimitMs: number): Queryable {
  let limitMs = firstLimitMs;
  return {
    async query(text, values) {
      let timer: NodeJS.Timeout | undefined;
      const silence = new Promise<never>((_, reject) => {
        timer = setTimeout(() => {
          const remedy = 'Check the network and the locks of the table. With `query_timeout`, a pool of pg closes such a connection';
          reject(new Error(`Expected an answer of the database within ${limitMs} ms, but none came. ${remedy}`));
          limitMs = Math.min(2 * limitMs, LIMIT_MS_MAX);
        }, limitMs);
      });
      try {
        const answer = await Promise.race([pool.query(text, values), silence]);
        limitMs = firstLimitMs;
        return answer;
      } finally {
        clearTimeout(timer);
      }
    },
  };
}
