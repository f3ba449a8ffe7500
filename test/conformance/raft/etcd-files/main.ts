/**
 * Runs the data-driven test files of etcd's raft against core/raft: `node
 * test/conformance/raft/etcd-files/main.ts FOLDER [-v]`, where FOLDER is a
 * clone of its repository. Lines of its logger are not compared.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { createChangeRunner, runQuorumDirective } from './arithmetic.ts';
import { type Directive, parseDirectives } from './directives.ts';
import { createInteractionRunner } from './interaction.ts';

const [folder, flag] = process.argv.slice(2);
if (folder === undefined) {
  console.error('Expected the folder of a clone of etcd-io/raft, but got none.');
  process.exit(2);
}

/**
 * What counts of an output: no lines of a logger, no `ok` for nothing, one format of configuration
 * changes.
 */
function essence(text: string): string {
  return text
    .split('\n')
    .filter((line) => !/^\s*(DEBUG|INFO|WARN|ERROR) /.test(line) && line.trim() !== 'ok')
    .map((line) => line.replace(/EntryConfChangeV2/g, 'EntryConfChange').trimEnd())
    .join('\n')
    .trim();
}

/** Runs a file; returns how many directives passed, and tells of the others. */
function runFile(path: string, run: (directive: Directive) => string): readonly [passed: number, all: number] {
  const directives = parseDirectives(path, readFileSync(path, 'utf8'));
  let passed = 0;
  for (const directive of directives) {
    let output = '';
    try {
      output = run(directive);
    } catch (error) {
      output = String(error);
    }
    if (essence(output) === essence(directive.expected)) {
      passed++;
      continue;
    }
    console.log(`FAILED ${basename(path)}:${directive.line} ${directive.command} ${directive.words.join(' ')}`);
    if (flag === '-v') console.log(`--- expected\n${essence(directive.expected)}\n--- got\n${essence(output)}\n`);
  }
  return [passed, directives.length];
}

const kinds = [
  ['quorum/testdata', () => runQuorumDirective],
  ['confchange/testdata', createChangeRunner],
  ['testdata', createInteractionRunner],
] as const;
let passed = 0;
let all = 0;
for (const [path, createRunner] of kinds) {
  for (const name of readdirSync(join(folder, path)).sort()) {
    const [good, count] = runFile(join(folder, path, name), createRunner());
    console.log(`${good === count ? 'ok    ' : '      '} ${good} of ${count} ${path}/${name}`);
    passed += good;
    all += count;
  }
}
console.log(`${passed} of ${all} directives passed`);
process.exitCode = passed === all ? 0 : 1;
