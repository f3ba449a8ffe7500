/** Waits for the signals that stop a server. */

/** Resolves with the next SIGTERM, SIGINT or SIGHUP. Later ones of SIGHUP are ignored, because a terminal that closes can cause two. */
export function nextSignal(): Promise<NodeJS.Signals> {
  return firstOf(['SIGTERM', 'SIGINT', 'SIGHUP'], () => process.on('SIGHUP', () => undefined));
}

/** Resolves with the next SIGTERM or SIGINT, by which somebody cuts a stop short. */
export function secondSignal(): Promise<NodeJS.Signals> {
  return firstOf(['SIGTERM', 'SIGINT']);
}

/** Resolves with the first of these signals. `came` runs before the handlers are removed, so it can install others without a gap. */
function firstOf(names: readonly NodeJS.Signals[], came?: () => void): Promise<NodeJS.Signals> {
  return new Promise((resolve) => {
    const received = (signal: NodeJS.Signals): void => {
      came?.();
      for (const name of names) process.off(name, received);
      resolve(signal);
    };
    for (const name of names) process.on(name, received);
  });
}
