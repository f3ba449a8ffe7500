#!/usr/bin/env node
/** The program `millrace`. */
import { closeSync, statSync } from 'node:fs';
import { enableCompileCache } from 'node:module';
import { isatty } from 'node:tty';
import { compileCacheFolder } from './shell/platform/compile-cache.ts';

type Program = typeof import('./cli/program.ts');

/**
 * Loads the modules from a few files if `tools/build/bundle-start.mjs` has made them from the last compilation. That
 * halves the time of a start.
 */
function load(): Promise<Program> {
  const timeOf = (path: string): number => statSync(new URL(path, import.meta.url), { throwIfNoEntry: false })?.mtimeMs ?? -1;
  const bundle = './start/program.js';
  const isCurrent = timeOf(bundle) >= Math.max(0, timeOf('./.tsbuildinfo'), timeOf('./core/.tsbuildinfo'));
  return isCurrent ? (import(new URL(bundle, import.meta.url).href) as Promise<Program>) : import('./cli/program.ts');
}

// The reader of the output may close it early, as `head` does. This is not an error.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') process.exit(0);
  // A terminal that was closed has sent SIGHUP, and the stop must go on.
  if (error.code !== 'EIO' || !process.stdout.isTTY) throw error;
});

// At its exit, Node restores the modes of its open terminals, and aborts if one has hung up (`ResetStdio` in its node.cc).
const terminals = [0, 1, 2].filter((descriptor) => isatty(descriptor));
process.once('exit', () => {
  for (const descriptor of terminals) if (!isatty(descriptor)) closeSync(descriptor);
});

const compiled = compileCacheFolder();
if (compiled !== undefined) enableCompileCache(compiled);

const { run } = await load();
process.exitCode = await run(process.argv.slice(2));
