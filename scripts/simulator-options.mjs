/** The options of Node for a process that runs seeds, for `npm run simulate` and for the tests of the simulators. */

export const simulatorOptions = [
  // Threads that collect garbage cost more processor time than they save, and most objects of a seed die young.
  '--single-threaded-gc',
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  // Each full collection throws compiled code away that a later seed needs again. Sizes are megabytes.
  '--initial-old-space-size=256',
  '--no-flush-bytecode',
  `--import=${new URL('typescript.mjs', import.meta.url)}`,
];
