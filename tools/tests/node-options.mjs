/** The options of Node for processes that run tests or seeds. */

const commonOptions = [
  // Each full collection throws compiled code away that a later test or seed needs again.
  '--no-flush-bytecode',
  // As in a broker of a cluster. The time is spread over a thousand functions, and compiling them takes a third of it.
  '--no-allocation-site-pretenuring',
  '--max-inlined-bytecode-size-cumulative=250',
];

/** For a process that test files share. Sizes are megabytes. */
export const sharedProcessOptions = [
  ...commonOptions,
  // Full collections keep their threads: a long pause would make a cluster in this process elect new leaders.
  '--no-parallel-scavenge',
  '--min-semi-space-size=16',
  '--initial-old-space-size=512',
  // Most code of a test stops running before its optimization has paid off.
  '--invocation-count-for-turbofan=30000',
];

/** For `npm run simulate` and the tests of the simulators. Most objects of a seed die young. */
export const simulatorOptions = [
  ...commonOptions,
  // Threads that collect garbage cost more processor time than they save.
  '--single-threaded-gc',
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  '--initial-old-space-size=256',
];
