/** Prints the plan of `.ci/run changed [COMMIT]`: a line for each gate that need not run in full, with its test files behind tabs. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { testFiles } from '../../support/tiers.ts';
import { narrowedGates } from './affected.ts';
import { ImportGraph } from './import-graph.ts';

const pathsFromGit = (command: string, ...args: string[]): string[] =>
  execFileSync('git', [command, '-z', ...args], { encoding: 'utf8' })
    .split('\0')
    .filter(Boolean);

const untracked = pathsFromGit('ls-files', '--others', '--exclude-standard');
const changed = [...pathsFromGit('diff', '--name-only', '--no-renames', '--merge-base', process.argv[2] ?? 'main', '--'), ...untracked];
const graph = new ImportGraph([...pathsFromGit('ls-files'), ...untracked].filter(existsSync), (path) => readFileSync(path, 'utf8'));
for (const [gate, files] of narrowedGates(changed, graph, testFiles('.'))) console.log([gate, ...files].join('\t'));
