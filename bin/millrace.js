#!/usr/bin/env node
/** The command of the package `millrace`: the broker of this clone, or the one inside an installation from git. */
import { existsSync } from 'node:fs';

const program = ['../broker/bin/millrace.js', '../dist/suite/node_modules/@millrace/broker/bin/millrace.js']
  .map((path) => new URL(path, import.meta.url))
  .find((url) => existsSync(url));
if (program === undefined) {
  process.stderr.write(
    'Expected a built Millrace, but npm skipped its build because ignore-scripts is set. Install it again with --ignore-scripts=false, or use the packed packages, which need no script.\n',
  );
  process.exit(1);
}
await import(program.href);
