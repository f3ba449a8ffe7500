/**
 * Assigns the types of the last release to those of this build, and back. A declaration that has changed is compiled beside
 * its successor, where each name in it means the new type. So a break is reported once, at the type that has it.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { readReport } from './api-report.mjs';
import { root } from './run.mjs';

/** Lines of the compiler's explanation that are shown for one break. */
const REASON_LINES_MAX = 4;
const WRITTEN = 'what programs of the last release write does not fit any more';
const READ = 'programs of the last release cannot use what they get';
/** An optional member that is added to the type in such a place changes the type around it, so the name keeps its old meaning. */
const SOURCE_OF_MEMBERS = /(?<=(?:Required<|keyof )(?:(?:Omit|Pick|Readonly)<)*)[\w$]+/g;
const COMPILER_OPTIONS = { strict: true, exactOptionalPropertyTypes: true, skipLibCheck: true, noEmit: true, types: ['node'] };

/**
 * @typedef {{ members: Set<string>, values: Set<string> }} Growth What may get more members or values: `PACKAGE Name`, or
 * `PACKAGE Name.member`
 */

/**
 * Reads the table of the types that may grow.
 * @param {string} page the text of tools/api/README.md
 * @returns {Growth}
 */
export function readGrowth(page) {
  const growth = { members: new Set(), values: new Set() };
  for (const [, packageName, kind, names] of page.matchAll(/^\| `(@[^`]+)` \| (members|values) \|(.*)\|\r?$/gm))
    for (const [, name] of names.matchAll(/`([^`]+)`/g)) growth[kind].add(`${packageName} ${name}`);
  return growth;
}

/** @returns {Map<string, string>} the text of each report in a folder, by the name of its file */
export function reportsIn(folder) {
  const names = readdirSync(folder).filter((name) => name.endsWith('.api.md'));
  return new Map(names.map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
}

/**
 * @param {Map<string, string>} released reports, by the name of the file
 * @param {Map<string, string>} current
 * @param {Growth} growth
 * @returns {string[]} the problems
 */
export function typeBreaks(released, current, growth) {
  const reports = new Map([...current].filter(([file]) => file.endsWith('.api.md')).map(([file, text]) => [file, readReport(text)]));
  // A name or an entry point that is gone is found by the list of names.
  const trials = [...reports].flatMap(([file, now]) =>
    released.has(file) ? trialsOf(file, readReport(released.get(file)), now, growth) : [],
  );
  const unknown = [...growth.members, ...growth.values].filter((entry) => {
    const [packageName, name] = entry.split(' ');
    return ![...reports.values()].some((report) => report.packageName === packageName && report.declarations.has(name.split('.')[0]));
  });
  const breaks = [...new Set(trials.length === 0 ? [] : failuresOf(trials, reports))];
  const cure =
    'Make a new member optional, and leave unions and old members as they are. tools/api/README.md lists the types that may grow.';
  return [
    ...unknown.map((entry) => `tools/api/README.md lists ${entry}, which does not exist`),
    ...breaks,
    ...(breaks.length > 0 ? [cure] : []),
  ];
}

/** Returns the code to compile for one report, if a declaration has changed, with one assignment on each of its last lines. */
function trialsOf(file, before, now, growth) {
  const locals = new Map([...before.declarations].map(([name, { local }]) => [local, now.declarations.get(name)?.local ?? local]));
  const inNewNames = (text) => text.replace(/[\w$]+/g, (word) => locals.get(word) ?? word);
  const isChanged = (name, { text }) =>
    !text.startsWith('import ') && inNewNames(text) !== (now.declarations.get(name)?.text ?? inNewNames(text));
  const mayGrow = (name) => growth.members.has(`${now.packageName} ${name}`) || growth.values.has(`${now.packageName} ${name}`);
  const changed = new Set(
    [...before.declarations].filter(([name, old]) => isChanged(name, old) && !mayGrow(name)).map(([, { local }]) => locals.get(local)),
  );
  const added = [];
  const assignments = [];
  for (const [name, old] of before.declarations) {
    const successor = now.declarations.get(name);
    const text = inNewNames(old.text).replace(SOURCE_OF_MEMBERS, (word) => (changed.has(word) ? `Released${word}` : word));
    if (successor === undefined) added.push(text);
    else if (successor.text !== text && !text.startsWith('import ')) {
      const { local } = successor;
      added.push(text.replace(/^((?:export |declare |abstract )*(?:interface|type|class|function|const|enum|namespace) )/gm, '$1Released'));
      // Inside the new namespace, the names in an old type mean the new types, too.
      for (const type of old.nodes.flatMap(typesIn))
        added.push(`export namespace ${local} { ${inNewNames(type.getText()).replace(/(interface|type) /, '$&Released')} }`);
      // A name with a number is a type that the entry point does not export, and that may not grow by its namesake's row.
      const path = `${now.packageName} ${name}`;
      for (const { from, to, typeParameters, meaning } of assignmentsOf(old, local, path, growth)) {
        const code = inNewNames(`${typeParameters}(given: ${from}): ${to} => given;`).replace(/\s*\n\s*/g, ' ');
        assignments.push({ code, label: `${path}: ${meaning}` });
      }
    }
  }
  return assignments.length === 0 ? [] : [{ file, declarations: `${now.code}\n${added.join('\n')}`, assignments }];
}

/** Returns what must be assignable to what. */
function assignmentsOf({ nodes, isExported }, local, path, growth) {
  const type = nodes.find((node) => ts.isInterfaceDeclaration(node) || ts.isTypeAliasDeclaration(node) || ts.isClassLike(node));
  const hasValue = nodes.some((node) => !ts.isInterfaceDeclaration(node) && !ts.isTypeAliasDeclaration(node) && typesIn(node).length === 0);
  const found = [];
  const assign = (old, now, { isWritten, isRead }, typeParameters = '') => {
    if (isWritten) found.push({ from: old, to: now, typeParameters, meaning: WRITTEN });
    if (isRead) found.push({ from: now, to: old, typeParameters, meaning: READ });
  };
  if (hasValue) {
    const [old, now] = [`typeof Released${local}`, `typeof ${local}`];
    if (growth.values.has(path)) assign(`(${old})[number]`, `(${now})[number]`, { isWritten: true });
    // The constructor is among the static members, so that the instances are not compared twice.
    else if (type !== undefined && ts.isClassLike(type)) assign(`Omit<${old}, 'prototype'>`, `Omit<${now}, 'prototype'>`, { isRead: true });
    // A constant that is not exported is there because a type is made from it.
    else assign(old, now, { isRead: true, isWritten: !isExported });
  }
  for (const inner of nodes.flatMap(typesIn)) {
    const { text } = inner.name;
    const isWritten = ts.isTypeAliasDeclaration(inner) || /(Request|Input|Filter)$/.test(text);
    const ways = growth.members.has(path) ? { isWritten, isRead: !isWritten } : { isWritten: true, isRead: true };
    assign(`${local}.Released${text}`, `${local}.${text}`, ways);
  }
  if (type === undefined) return found;
  const list = (write) => (type.typeParameters === undefined ? '' : `<${type.typeParameters.map(write).join(', ')}>`);
  const typeParameters = list(({ name, constraint }) => (constraint ? `${name.text} extends ${constraint.getText()}` : name.text));
  const now = local + list(({ name }) => name.text);
  const old = `Released${now}`;
  const open = [...growth.values].filter((entry) => entry.startsWith(`${path}.`)).map((entry) => `'${entry.slice(path.length + 1)}'`);
  const closedPart = (name) => (open.length === 0 ? name : `Omit<${name}, ${open.join(' | ')}>`);
  const ways = { isWritten: !growth.members.has(path) && !ts.isClassLike(type), isRead: !growth.values.has(path) };
  assign(closedPart(old), closedPart(now), ways, typeParameters);
  for (const member of open) assign(`${old}[${member}]`, `${now}[${member}]`, { isWritten: true }, typeParameters);
  return found;
}

/** Returns the declarations of a namespace that has only types, and none for anything else. */
function typesIn(node) {
  const statements = ts.isModuleDeclaration(node) ? [...node.body.statements] : [];
  return statements.every((one) => ts.isInterfaceDeclaration(one) || ts.isTypeAliasDeclaration(one)) ? statements : [];
}

/** Compiles the trials in memory. An import of one of our packages means its new report. */
function failuresOf(trials, reports) {
  const pathOf = (file) => join(root, 'tools/api', file.replace('.api.md', '.ts')).replaceAll('\\', '/');
  const texts = new Map([...reports].map(([file, { code }]) => [pathOf(file), code]));
  for (const { file, declarations, assignments } of trials)
    texts.set(pathOf(file), [declarations, ...assignments.map(({ code }) => code)].join('\n'));
  const options = { ...COMPILER_OPTIONS, target: ts.ScriptTarget.ESNext, module: ts.ModuleKind.NodeNext, lib: ['lib.esnext.d.ts'] };
  const paths = Object.fromEntries(
    [...reports].map(([file, { packageName }]) => [packageName + subpathOf(file, packageName), [pathOf(file)]]),
  );
  const host = ts.createCompilerHost(options);
  const { readFile, fileExists } = host;
  host.getCurrentDirectory = () => root;
  host.readFile = (path) => texts.get(path) ?? readFile(path);
  host.fileExists = (path) => texts.has(path) || fileExists(path);
  const program = ts.createProgram(
    trials.map(({ file }) => pathOf(file)),
    { ...options, paths },
    host,
  );
  return trials.flatMap(({ file, declarations, assignments }) => {
    const source = program.getSourceFile(pathOf(file));
    const firstLine = declarations.split('\n').length;
    // The declarations have errors of their own, such as functions without a body.
    return program.getSemanticDiagnostics(source).flatMap(({ start, messageText }) => {
      const assignment = assignments[source.getLineAndCharacterOfPosition(start).line - firstLine];
      const reason = ts.flattenDiagnosticMessageText(messageText, '\n').split('\n').slice(0, REASON_LINES_MAX);
      return assignment === undefined ? [] : [[assignment.label, ...reason].join('\n  ')];
    });
  });
}

/** '/testing' for worker-testing.api.md. */
function subpathOf(file, packageName) {
  return file.slice(packageName.replace('@millrace/', '').length, -'.api.md'.length).replaceAll('-', '/');
}
