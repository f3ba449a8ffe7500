/** Every graph gets a whole diagram that can be read, and the layout changes nothing else. */
import { layOut } from '@millrace/bpmn';
import { expect, test } from 'vitest';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { pick } from '../../simulation/fuzz/choice.ts';
import { newSeed } from '../../support/new-seed.ts';
import { crossings, diagramFaults } from './diagram-faults.ts';
import { Generator } from './random/generator.ts';
import { play } from './random/play.ts';
import { define } from './random/program.ts';
import { namesOf } from './random/vocabulary.ts';

const KINDS = ['task', 'task', 'exclusiveGateway', 'parallelGateway', 'intermediateCatchEvent', 'endEvent', 'subProcess', 'boundaryEvent'];
const NAMES = ['', '', '', 'ok', 'Needs a manager', '需要经理批准这笔很大的报销', 'an_identifier_that_is_much_longer_than_a_line'];

/** Elements with any flows between them: loops, repeated flows, and parts that nothing reaches. */
function graph(seed: number, prefix = 'n'): string {
  const random = createSeededRandom(seed);
  const kinds = ['startEvent', 'task', ...Array.from({ length: 2 + random.integer(7) }, () => pick(random, KINDS))];
  const nodes = kinds.map((kind, at) => {
    const content = kind === 'subProcess' && prefix === 'n' ? graph(seed + at, `n${at}-`) : '';
    return `<${kind} id="${prefix}${at}" name="${pick(random, NAMES)}"${kind === 'boundaryEvent' ? ` attachedToRef="${prefix}1"` : ''}>${content}</${kind}>`;
  });
  const any = (...not: string[]) =>
    `${prefix}${pick(
      random,
      [...kinds.keys()].filter((at) => !not.includes(kinds[at] ?? '')),
    )}`;
  const flows = Array.from(
    { length: kinds.length + random.integer(4) },
    (_, at) =>
      `<sequenceFlow id="${prefix}f${at}" name="${pick(random, NAMES)}" sourceRef="${any('endEvent')}" targetRef="${any('startEvent', 'boundaryEvent')}"/>`,
  );
  return [...nodes, ...flows].join('');
}

const model = (content: string) =>
  `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="d" targetNamespace="t"><process id="p">${content}</process></definitions>`;
const faultsOf = async (xml: string) => (await diagramFaults(xml)).faults;
const FROM = newSeed();

test(`200 random graphs from the seed ${FROM} are drawn without a fault`, { timeout: 60_000 }, async () => {
  for (let seed = FROM; seed < FROM + 200; seed++) expect(await faultsOf(await layOut(model(graph(seed)))), `seed ${seed}`).toEqual([]);
});

test(`200 random programs from the seed ${FROM} are drawn without a fault`, { timeout: 120_000 }, async () => {
  for (let [seed, drawn] = [FROM, 0]; drawn < 200; seed++) {
    const random = createSeededRandom(seed);
    const generator = new Generator(random, namesOf(random), true);
    const program = generator.program();
    // The builder refuses these.
    if (generator.hasTrap) continue;
    expect(await faultsOf(await define('main', program).toXml()), `seed ${seed}`).toEqual([]);
    drawn++;
  }
});

function line(length: number): string {
  const tasks = Array.from({ length }, (_, at) => `<task id="t${at}"/>`);
  const flows = tasks.slice(1).map((_, at) => `<sequenceFlow id="f${at}" sourceRef="t${at}" targetRef="t${at + 1}"/>`);
  return model([...tasks, ...flows].join(''));
}

test('a short process is one line, and a long one wraps', async () => {
  expect(await diagramFaults(await layOut(line(10)))).toEqual({ faults: [], width: 1_324, height: 80 });
  expect(await diagramFaults(await layOut(line(30)))).toEqual({ faults: [], width: 1_372, height: 336 });
});

/** Tasks along these paths. */
function paths(...all: readonly string[]): string {
  const lists = all.map((path) => path.split(' '));
  const flows = lists.flatMap((ids) =>
    ids.slice(1).map((to, at) => `<sequenceFlow id="${ids[at]}-${to}" sourceRef="${ids[at]}" targetRef="${to}"/>`),
  );
  return model([...new Set(lists.flat())].map((id) => `<task id="${id}"/>`).join('') + flows.join(''));
}

test('a bypass does not cross the branches that end inside it', async () => {
  const xml = await layOut(paths('split ask answer join pay paid', 'split join', 'ask remind reminded', 'answer rejected'));
  expect([await crossings(xml), await faultsOf(xml)]).toEqual([[], []]);
});

test('the checker finds a crossing that no drawing can avoid', async () => {
  expect(await crossings(await layOut(paths('a x b y c z a y', 'b z', 'c x')))).not.toEqual([]);
});

test.each([
  ['not drawn: t2', /<bpmndi:BPMNShape id="t2_di".*?<\/bpmndi:BPMNShape>/s, ''],
  ['shapes overlap: t0, t1', 'x="296" y="80"', 'x="200" y="80"'],
  ['flow through a shape: t1, f0', 'x="296" y="120"', 'x="420" y="120"'],
  ['loose end: f0', 'x="296" y="120"', 'x="280" y="120"'],
  ['slanted: f0', 'x="296" y="120"', 'x="296" y="130"'],
])('the checker finds a planted fault: %s', async (fault, right, wrong) => {
  expect(await faultsOf((await layOut(line(3))).replace(right, wrong))).toContain(fault);
});

test('the checker finds a label on a shape and on a flow', async () => {
  const xml = await layOut(line(3).replace('id="f0"', 'id="f0" name="yes"'));
  const moved = xml.replace(/(<bpmndi:BPMNLabel>\s*<dc:Bounds) x="\d+" y="\d+"/, '$1 x="250" y="115"');
  expect(await faultsOf(moved)).toEqual(['label on a shape: t0, f0', 'flow through a label: f0, f0']);
});

test.each([1, 5, 7, 13, 24, 26, 47, 1249, 2011, 2027])('the random program %i keeps its meaning through the layout', async (seed) => {
  expect(await play(seed)).toEqual({ verdict: 'agrees', report: '' });
});
