/** The check of the public API finds planted changes of types that break programs of the last release, and only those. */
import { expect, it } from 'vitest';
import { readGrowth, typeBreaks } from '../../tools/scripts/released-types.mjs';

/** A name, its released declaration, and the change. `X` stands for the name. */
type Change = readonly [name: string, released: string, from: string, to: string];

const BREAKS: readonly Change[] = [
  ['RequiredMember', 'export interface X { a: string; }', '}', 'b: number; }'],
  ['MadeOptional', 'export interface X { send(): void; }', 'send', 'send?'],
  ['MadeRequired', 'export interface X { a?: string; }', '?', ''],
  ['GrownUnion', "export type X = 'a' | 'b';", ';', " | 'c';"],
  ['GrownMember', "export interface X { why: { code: 'a' }[]; }", "'a'", "'a' | 'b'"],
  ['NarrowedMethod', 'export interface X { run(a: string | number): void; }', ' | number', ''],
  ['NarrowedConstructor', 'export class X { constructor(a: string | number); }', ' | number', ''],
  ['WiderClassMember', "export class X { readonly why: 'a'; }", "'a'", "'a' | 'b'"],
  ['FurtherParameter', 'export function X(a: string): void;', 'string', 'string, b: number'],
  ['WiderResult', 'export function X(): string;', 'string', 'string | undefined'],
  ['Generic', 'export interface X<T extends object = object> { a: T; }', 'a: T;', 'a: T; b: T;'],
  ['NotExported', 'interface X { a: string; }', '}', 'b: number; }'],
  ['SourceOfUnion', 'const X: { a: 1; };', '}', 'b: 2; }'],
  ['Aliased', 'interface X_2 { a: string; }\nexport { X_2 as X }', 'a:', 'a?:'],
  ['ThroughImport', 'export interface X { a: Imported; }', 'Imported', 'Imported | 2'],
  ['Filled', "interface XBase { a?: 1; }\nexport type X = Required<Omit<XBase, 'c'>>;", '}', 'b?: 1; }'],
  ['Keys', 'interface XBase { a?: 1; }\nexport type X = keyof XBase;', '}', 'b?: 1; }'],
  ['OwnLosesCertainty', 'export interface X { a(): void; }', 'a(', 'a?('],
  ['OpenLosesValue', "export type X = 'a' | 'b';", " | 'b'", ''],
  ['BesideOpenMember', "export interface X { type: 'a'; state: 'a'; }", "state: 'a'", "state: 'a' | 'b'"],
  ['CallsAskMore', 'export namespace X { export interface GetRequest { a?: 1; } }', '1;', '1; b: 1;'],
  ['CallsGiveOther', 'export namespace X { export interface Run { at: number; } }', 'number', 'Date'],
];
const HARMLESS: readonly Change[] = [
  [
    'Calls',
    'export namespace X { export interface Run { a: State; } export type State = 1; }',
    '} export type State = 1',
    'b: 1; } export type State = 1 | 2',
  ],
  ['OptionalMember', 'export interface X { readonly [mark]: true; a: Own; }', '}', 'b?: number; }'],
  ['OptionalParameter', 'export function X(a: string): void;', 'string', 'string | number, b?: number'],
  ['ClassMethod', 'export class X<T> { constructor(a: T); a(): T; }', '}', 'b(): void; }'],
  ['Own', 'export interface X { a(): X; }', '}', 'b(): void; }'],
  ['Open', "export type X = 'a';", ';', " | 'b';"],
  ['openList', "export const X: readonly ['a'];", "'a'", "'b', 'a'"],
  ['OpenMember', "export interface X { type: 'a'; }", "'a'", "'a' | 'b'"],
  [
    'KeptOptional',
    'interface XBase { a?: 1; }\nexport type X = Required<XBase>;',
    '}\nexport type X = Required<XBase>',
    "b?: 1; }\nexport type X = Required<Omit<XBase, 'b'>> & { b?: 1 }",
  ],
  ['Inlined', 'export interface X { a: Imported; }', 'Imported', '1'],
];
const growth = readGrowth(`
| \`@millrace/p\` | members | \`Own\`, \`OwnLosesCertainty\`, \`Calls\`, \`CallsAskMore\`, \`CallsGiveOther\` |
| \`@millrace/p\` | values | \`Open\`, \`openList\`, \`OpenLosesValue\`, \`OpenMember.type\`, \`BesideOpenMember.type\`, \`Missing\` |`);

function reports(write: (change: Change) => string): Map<string, string> {
  const report = (name: string, code: string) => `## API Report File for "@millrace/${name}"\n\n\`\`\`ts\n${code}\n\`\`\`\n`;
  const declarations = [...BREAKS, ...HARMLESS].map((change) => write(change).replaceAll('X', change[0]));
  return new Map([
    ['q.api.md', report('q', 'export type Imported = 1;')],
    ['p.api.md', report('p', ["import { Imported } from '@millrace/q';", 'const mark: unique symbol;', ...declarations].join('\n'))],
  ]);
}

it('names each broken type, no other, and a row of the table that has no type', { timeout: 120_000 }, () => {
  const problems: string[] = typeBreaks(
    reports(([, released]) => released),
    reports(([, released, from, to]) => released.replace(from, to)),
    growth,
  );
  const named = new Set(problems.flatMap((problem) => /^@millrace\/p (\w+):/.exec(problem)?.[1] ?? []));
  expect([...named]).toEqual(BREAKS.map(([name]) => name));
  expect(problems).toContain('tools/api/README.md lists @millrace/p Missing, which does not exist');
});
