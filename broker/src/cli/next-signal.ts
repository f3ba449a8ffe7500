/** Waits for the signals that stop a server. */

/** Resolves with the next SIGTERM, SIGINT or SIGHUP. */
export function nextSignal(): Promise<NodeJS.Signals> {
  const names = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const;
  return new Promise((resolve) => {
    const received = (signal: NodeJS.Signals): void => {
      for (const name of names) process.off(name, received);
      resolve(signal);
    };
    for (const name of names) process.on(name, received);
  });
}
