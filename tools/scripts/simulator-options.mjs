/** The options of Node for a process that runs seeds, for `npm run simulate` and for the tests of the simulators. */

export const simulatorOptions = [
  // Threads that collect garbage cost more processor time than they save, and most objects of a seed die young.
  '--single-threaded-gc',
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  // Each full collection throws compiled code away that a later seed needs again. Sizes are megabytes.
  '--initial-old-space-size=256',
  '--no-flush-bytecode',
  // As in a broker of a cluster. The time is spread over a thousand functions, and compiling them takes a third of it.
  '--no-allocation-site-pretenuring',
  '--max-inlined-bytecode-size-cumulative=250',
  `--import=${new URL('typescript.mjs', import.meta.url)}`,
];
