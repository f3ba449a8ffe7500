/** Runs the examples of the README and the guides: FEEL, DMN and forms in the engine, and whole programs against a broker. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import ts from 'typescript';
import { expect, onTestFinished, test } from 'vitest';
import { OnePartition } from '../../broker/src/core/engine/testing/one-partition.suite.ts';
import { escaped } from '../../broker/src/core/model/testing/bpmn-xml.ts';
import { startInProcessBroker } from '../../broker/src/in-process.ts';
import { top } from './source-file.ts';

const page = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const guide = (name: string): string => page(`docs/guide/${name}.md`);
const blocksOf = (markdown: string, language: string): string[] =>
  [...markdown.matchAll(new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 'gs'))].map(([, text = '']) => text);
const blocks = (name: string, language: string): string[] => blocksOf(guide(name), language);

function run(element: string, variables: string, files: Readonly<Record<string, string>> = {}): OnePartition {
  const partition = new OnePartition();
  for (const [name, text] of Object.entries(files)) partition.deploy(name, text);
  const flow = `<sequenceFlow id="f" sourceRef="s" targetRef="${/id="(\w+)"/.exec(element)?.[1]}"/>`;
  const namespaces = 'xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"';
  const process = `<process id="p" isExecutable="true"><startEvent id="s"/>${element}${flow}</process>`;
  partition.deploy('p.bpmn', `<definitions ${namespaces} id="d" targetNamespace="t">${process}</definitions>`);
  partition.create({ bpmnProcessId: 'p', variables });
  return partition;
}

test('the expressions have the results that the guide shows', () => {
  const rows = [...guide('feel').matchAll(/^\| `(=.*?)` \| `(.*?)` \|/gm)];
  expect(rows.length).toBeGreaterThan(5);
  for (const [, expression = '', result] of rows) {
    const script = `<zeebe:script expression="${escaped(expression)}" resultVariable="r"/>`;
    const partition = run(`<scriptTask id="t"><extensionElements>${script}</extensionElements></scriptTask>`, '{}');
    expect(partition.last('VARIABLE')?.value, expression).toMatchObject({ value: result });
  }
});

test('the decision gives its discount to the task', () => {
  const [dmn = '', task = ''] = blocks('dmn', 'xml');
  expect(run(task, '{"total":120}', { 'discount.dmn': dmn }).last('VARIABLE')?.value).toMatchObject({ name: 'percent', value: '10' });
});

test('the user task starts with its form', () => {
  const partition = run(blocks('forms', 'xml')[0] ?? '', '{}', { 'approval.form': blocks('forms', 'json')[0] ?? '' });
  expect(partition.last('USER_TASK')?.value).toMatchObject({ candidateGroupsList: ['sales'], formKey: partition.last('FORM')?.key });
});

const [job = '', handlerWithSteps = '', pipeline = '', order = ''] = blocksOf(page('README.md'), 'ts');
const programs = [
  { name: 'the job of the README', program: job },
  { name: 'the RxJS worker of the README', program: pipeline },
  ...['jobs', 'retries'].map((name) => ({ name: `the guide to ${name}`, program: blocks(name, 'ts')[0] ?? '' })),
  { name: 'the process of the README', program: order.replace(/^import \{ chargeCard \} .*$/m, () => handlerWithSteps) },
  ...blocks('coming-from-temporal-or-bullmq', 'ts').map((program, index) => ({ name: `program ${index} for BullMQ or Temporal`, program })),
];

test.each(programs)('$name prints what its comments say', async ({ program }) => {
  const broker = await startInProcessBroker();
  // The broker's clock is controlled, so timers fire only when it is moved.
  const advance = () => fetch(`http://${broker.managementAddress}/clock`, { method: 'POST', body: '{"advance":"PT0.1S"}' });
  const ticks = setInterval(() => void advance().catch(() => {}), 100);
  onTestFinished(async () => {
    clearInterval(ticks);
    await broker.stop();
  });
  const script = ts.transpile(program, { module: ts.ModuleKind.ESNext, target: ts.ScriptTarget.ES2022 });
  const options = { cwd: top, env: { ...process.env, FORCE_COLOR: '0', MILLRACE_ADDRESS: broker.address } };
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script], options);
  expect(stdout.trim().split('\n')).toEqual([...program.matchAll(/console\.log.*\/\/ (.*)/g)].map(([, printed]) => printed));
});

test('the transaction of an abandoned handler neither blocks the next attempt nor leaves a row', async () => {
  const example = blocks('workers', 'ts').find((text) => text.includes('ROLLBACK')) ?? '';
  const program = `${example.slice(0, example.indexOf('\nworker('))}
    import { timeOut } from '@millrace/worker';
    import { runHandler } from '@millrace/worker/testing';
    const book = (db) => db.exec("INSERT INTO bookings VALUES ('A1')");
    let stale;
    await runHandler((_job, ctx) => new Promise(() => book((stale = ctx.db))), {}, { use: [timeOut({ limit: 10 }), transaction] });
    const end = await runHandler((_job, { db }) => {
      try { book(stale); } catch {}
      book(db);
      return { rows: db.prepare('SELECT * FROM bookings').all().length };
    }, {}, { use: [transaction] });
    console.log(JSON.stringify(end));`;
  const script = ts.transpile(program, { module: ts.ModuleKind.ESNext, target: ts.ScriptTarget.ES2022 });
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script], { cwd: top });
  expect(JSON.parse(stdout)).toMatchObject({ kind: 'complete', variables: { rows: 1 } });
});
