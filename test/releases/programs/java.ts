/** Runs the Java tests outside the client's package and the template of a release, and compiles its example, in the modules of this build. */
import { cpSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { root } from '../../../tools/scripts/run.mjs';
import { completeProject, filesIn, pathIn } from './checkout.ts';
import { type Runner, type TestResult, withExit } from './results.ts';
import { innerTests, runWithTools } from './tool-chain.ts';

const PROGRAMS = ['templates/java/service/src/main/java', 'templates/java/service/src/test/java', 'examples/five-languages'];
/** In a report of Surefire. */
const TEST_CASE = /<testcase name="([^"]*)" classname="([^"]*)"[^>]*?(?:\/>|>(.*?)<\/testcase>)/gs;

export const runJava: Runner = async (tree) => {
  const [old, current] = [join(tree, 'clients/java'), join(root, 'clients/java')];
  const inner = filesIn(old, /./).filter((file) => /\/src\/main\/|^client\//.test(relative(old, file)));
  const leftOut = innerTests(old, inner, /@(?:Test|ParameterizedTest)\b.*?void (\w+)/gs);
  for (const file of inner) rmSync(file);
  cpSync(current, old, { recursive: true, filter: (path) => !['target', 'test'].includes(basename(path)) });
  for (const folder of PROGRAMS.map((name) => join(tree, pathIn(tree, name))).filter(existsSync))
    cpSync(folder, join(old, 'testing/src/test/java'), { recursive: true });
  completeProject(tree, 'clients/java');
  const exit = await runWithTools('java', old, 'build; maven test -Dprotobuf.skip -Dmaven.test.failure.ignore');
  const results = filesIn(old, /^TEST-.*\.xml$/).flatMap((file) =>
    [...readFileSync(file, 'utf8').matchAll(TEST_CASE)].map(([, name, owner, body = '']): TestResult => {
      const failure = /<(?:failure|error)\b.*/s.exec(body)?.[0];
      const state = failure !== undefined ? 'failed' : body.includes('<skipped') ? 'skipped' : 'passed';
      return { name: `${owner} > ${name}`, state, detail: failure };
    }),
  );
  // Failed tests do not change the exit code, so they cannot account for it.
  return [...leftOut, ...results, ...withExit([], 'Maven', exit)];
};
