/** Gives each check a fault that it must find, and the corrected form, which it must accept. */
import { describe, expect, it } from 'vitest';
import { findImpurity, findRepeatedNames, findSilentFiles } from './comments.ts';
import { findDeadLinks, findHomelessRpcs, findUndocumentedCodes, findUnprovenElements } from './completeness.ts';
import { findAvoidedWords, findUnusedTerms } from './glossary.ts';
import { findDeadTests, findImportsAcrossPackages, findRxjsInternals } from './imports.ts';
import { findUnkeptNames, findUnlistedPages } from './promised-names.ts';
import { fileLinesMax, findLongFiles, findLongFunctions, functionLinesMax } from './size.ts';
import { type Finding, inOneLine, type SourceFile } from './source-file.ts';
import { findBrokenTables } from './tables.ts';
import { findEmptyNames, findLeftovers, findMachinePaths } from './words.ts';

type Check = (files: readonly SourceFile[]) => Finding[];
type Files = Readonly<Record<string, string>>;

/** What `findUnkeptNames` compares pages with: one name of each kind. */
const kept: Files = {
  'test/bench/open.ts': '',
  'broker/src/cli/program.ts': "program.command('broker').option('--json')",
  'broker/src/app/config/options/process.ts': "flag: 'data-dir',",
  'broker/src/shell/api/management/management.ts': "'GET /cluster': answerCluster,",
};
const told = (text: string): Files => ({ ...kept, 'docs/a.md': text });

const functionOf = (lines: number): string =>
  `/** A file that holds one function. */\nfunction long() {\n${'  work();\n'.repeat(lines - 2)}}\n`;
const commented = (lines: number): string => functionOf(lines).replaceAll('work();', '// Why.\n\n/**\n * How.\n */\nwork(); // When.');
const closure = (lines: number): string => `const inner = () => {\n${'  work();\n'.repeat(lines - 2)}};\n`;
/** With a glossary of one term and one word to avoid. */
const glossed = (files: Files): Files => ({
  ...files,
  'docs/internals/glossary.md':
    '| Term | Meaning |\n|---|---|\n| process | - |\n\n## Words to avoid\n\n| Avoid | Use |\n|---|---|\n| workflow | process |\n',
});
const rejectionTypes = "export const REJECTION_TYPES = ['NOT_FOUND', 'NULL_VAL'] as const;";
const codes: Check = (files) => findUndocumentedCodes(files, [{ path: 'broker/src/core/protocol/record.ts', list: 'REJECTION_TYPES' }]);

/** Check, planted fault, repaired form. */
const plants: readonly (readonly [name: string, check: Check, faulty: Files, repaired: Files])[] = [
  ['a file too long', findLongFiles, { 'a.ts': 'x;\n'.repeat(fileLinesMax + 1) }, { 'a.ts': 'x;\n'.repeat(fileLinesMax) }],
  ['a function too long', findLongFunctions, { 'a.ts': functionOf(functionLinesMax + 1) }, { 'a.ts': functionOf(functionLinesMax) }],
  [
    'functions inside a function too long',
    findLongFunctions,
    { 'a.ts': `function make() {\n${closure(23).repeat(3)}}\n` },
    { 'a.ts': `function make() {\n${closure(22).repeat(3)}}\n` },
  ],
  ['a file too long without its comments', findLongFiles, { 'a.ts': commented(fileLinesMax + 1) }, { 'a.ts': commented(fileLinesMax) }],
  [
    'a function too long without its comments',
    findLongFunctions,
    { 'a.ts': commented(functionLinesMax + 1) },
    { 'a.ts': commented(functionLinesMax) },
  ],
  [
    'a private module of RxJS',
    findRxjsInternals,
    { 'a.ts': "export { Subject } from 'rxjs/internal/Subject';" },
    { 'a.ts': "export { Subject } from 'rxjs';" },
  ],
  ['a word to avoid', findAvoidedWords, glossed({ 'docs/a.md': 'Deploy the workflow.' }), glossed({ 'docs/a.md': 'Deploy the process.' })],
  [
    'a word of another engine outside its place',
    findAvoidedWords,
    glossed({ 'test/bench/a.ts': '/** Starts a workflow. */' }),
    glossed({ 'test/bench/peers/a.ts': '/** Starts a workflow. */' }),
  ],
  ['a name with such a word', findAvoidedWords, glossed({ 'a.ts': 'runWorkflows();' }), glossed({ 'a.ts': 'runProcesses();' })],
  ['a term that no code uses', findUnusedTerms, glossed({ 'a.ts': 'run();' }), glossed({ 'a.ts': 'class ProcessRow {}' })],
  ['a file called util', findEmptyNames, { 'broker/src/shell/string-utils.ts': '' }, { 'broker/src/shell/padding.ts': '' }],
  ['an empty name', findEmptyNames, { 'a.ts': 'export class JobManager {}' }, { 'a.ts': 'export interface BrokerInfo {}' }],
  [
    'a broken table',
    findBrokenTables,
    { 'a.md': '| A |\n|---|\n\nText.\n| 1 |\n' },
    { 'a.md': '| A |\n|---|\n| 1 |\n\n```\n| 2 |\n```\n' },
  ],
  ['a leftover', findLeftovers, { 'a.ts': `// ${'TO'}DO later` }, { 'a.ts': '// Done.' }],
  ['a bench that is not there', findUnkeptNames, told('`npm run bench shut`'), told('`npm run bench open`, `npm run bench NAME`')],
  ['a command that is not there', findUnkeptNames, told('`npx millrace stop`'), told('`npx millrace broker`, `millrace help`')],
  ['a flag that is not there', findUnkeptNames, told('with `--data-folder`'), told('with `--data-dir` and `--json`')],
  ['a variable nobody reads', findUnkeptNames, told('`MILLRACE_FOLDER`'), told('`MILLRACE_DATA_DIR`')],
  ['a management page that is not there', findUnkeptNames, told('`GET /topology`'), told('`GET /cluster`')],
  [
    'a management page nobody is told of',
    findUnlistedPages,
    { ...kept, 'docs/reference/management.md': '' },
    { ...kept, 'docs/reference/management.md': '`GET /cluster`' },
  ],
  ['a path of a machine', findMachinePaths, { 'a.ts': `open('/ho${'me/anna/x'}')` }, { 'a.ts': "open('./x')" }],
  ['a file without a first comment', findSilentFiles, { 'a.ts': "import x from 'y';" }, { 'a.ts': '/** Opens and reads the file. */\n' }],
  ['a first comment that says nothing', findSilentFiles, { 'a.ts': '/** File. */\n' }, { 'a.ts': '/** Opens and reads the file. */\n' }],
  [
    'a first comment of another form',
    findSilentFiles,
    { 'a.ts': '// Opens and reads the file.\n' },
    { 'a.ts': '/** Opens and reads the file. */\n' },
  ],
  [
    'a comment that repeats the name',
    findRepeatedNames,
    { 'a.ts': '/** The value types. */\nexport type ValueType = string;' },
    { 'a.ts': '/** What a record is about. */\nexport type ValueType = string;' },
  ],
  [
    'a clock in core',
    findImpurity,
    { 'broker/src/core/a.ts': 'const now = new Date();' },
    { 'broker/src/core/a.ts': 'const then = new Date(atMs);' },
  ],
  [
    'a promise in core',
    findImpurity,
    { 'broker/src/core/a.ts': 'let x: Promise<void>;' },
    { 'broker/src/shell/a.ts': 'let x: Promise<void>;' },
  ],
  [
    'an import through the wall',
    findImportsAcrossPackages,
    { 'workers/src/a.ts': "import { b } from '../../clients/typescript/src/b.ts';" },
    { 'workers/src/a.ts': "import { b } from '@millrace/client';" },
  ],
  [
    'a sleeping test',
    findDeadTests,
    { 'a.test.ts': `it.${'skip'}('x', () => expect(1).toBe(1));` },
    { 'a.test.ts': "it('x', () => expect(1).toBe(1));" },
  ],
  [
    'a test that asserts nothing',
    findDeadTests,
    { 'a.test.ts': "it('x', () => run());" },
    { 'a.test.ts': "it('x', () => expect(run()).toBe(1));" },
  ],
  [
    'an element without a scenario',
    findUnprovenElements,
    { 'broker/src/core/engine/bpmn/elements/end-event.ts': '', 'docs/compatibility.md': '| end event | works |' },
    {
      'broker/src/core/engine/bpmn/elements/end-event.ts': '',
      'docs/compatibility.md': '| end event | works |',
      'test/scenarios/ends.scenario': 'deploy other one\n',
      'test/models/one.bpmn': '<bpmn:endEvent id="end" />',
    },
  ],
  [
    'an element in a model that no scenario deploys',
    findUnprovenElements,
    {
      'broker/src/core/engine/bpmn/elements/end-event.ts': '',
      'docs/compatibility.md': '| end event | works |',
      'test/scenarios/ends.scenario': 'deploy other\n',
      'test/models/one.bpmn': '<bpmn:endEvent id="end" />',
    },
    {
      'broker/src/core/engine/bpmn/elements/end-event.ts': '',
      'docs/compatibility.md': '| end event | works |',
      'broker/src/core/engine/end-event.test.ts': '',
    },
  ],
  [
    'an element without a row',
    findUnprovenElements,
    { 'broker/src/core/engine/bpmn/elements/end-event/none.ts': '', 'broker/src/core/engine/end-event.test.ts': '' },
    {
      'broker/src/core/engine/bpmn/elements/end-event/none.ts': '',
      'docs/compatibility.md': '| end event (none) | works |',
      'broker/src/core/engine/end-event.test.ts': '',
    },
  ],
  [
    'an RPC without a file',
    findHomelessRpcs,
    { 'proto/gateway/gateway.proto': '  rpc CompleteJob(A) returns (B);', 'docs/compatibility.md': '| CompleteJob | works |' },
    {
      'proto/gateway/gateway.proto': '  rpc CompleteJob(A) returns (B);',
      'docs/compatibility.md': '| CompleteJob | works |',
      'broker/src/shell/gateway/service/commands/complete-job.ts': '',
    },
  ],
  [
    'an unexplained code',
    codes,
    { 'broker/src/core/protocol/record.ts': rejectionTypes, 'docs/errors.md': '' },
    { 'broker/src/core/protocol/record.ts': rejectionTypes, 'docs/errors.md': '| `NOT_FOUND` | it is not there |' },
  ],
  ['a link to nowhere', findDeadLinks, { 'a.md': '[b](docs/b.md)' }, { 'a.md': '[b](docs/b.md)', 'docs/b.md': '' }],
  [
    'a link to no heading',
    findDeadLinks,
    { 'a.md': '[b](b.md#end)', 'b.md': '# Start' },
    { 'a.md': '[b](b.md#the-end)', 'b.md': '# The end' },
  ],
];

const asFiles = (files: Files): readonly SourceFile[] => Object.entries(files).map(([path, text]) => ({ path, text }));

describe('the checks of the repository', () => {
  it.each(plants)('find %s', (_, check, faulty, repaired) => {
    expect(check(asFiles(faulty)).map(inOneLine)).toHaveLength(1);
    expect(check(asFiles(repaired)).map(inOneLine)).toEqual([]);
  });

  it.each([
    ['elements', findUnprovenElements],
    ['RPCs', findHomelessRpcs],
    ['codes', codes],
  ] as const)('fail when they see no %s', (_, check) => {
    expect(check([])).toHaveLength(1);
  });
});
