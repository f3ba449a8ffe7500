/** Every graph gets a whole diagram, and the layout changes nothing else. */
import { layOut } from '@millrace/bpmn';
import { readDiagram } from '@millrace/broker/model';
import { expect, test } from 'vitest';
import { createSeededRandom } from '../../broker/src/shell/platform/random.ts';
import { pick } from '../fuzz/choice.ts';
import { play } from './random/play.ts';

const KINDS = ['task', 'task', 'exclusiveGateway', 'parallelGateway', 'intermediateCatchEvent', 'endEvent', 'subProcess', 'boundaryEvent'];

/** Elements with any flows between them: loops, repeated flows, and parts that nothing reaches. */
function graph(seed: number, prefix = 'n'): string {
  const random = createSeededRandom(seed);
  const kinds = ['startEvent', 'task', ...Array.from({ length: 2 + random.integer(7) }, () => pick(random, KINDS))];
  const nodes = kinds.map((kind, at) => {
    const content = kind === 'subProcess' && prefix === 'n' ? graph(seed + at, `n${at}-`) : '';
    return `<${kind} id="${prefix}${at}"${kind === 'boundaryEvent' ? ` attachedToRef="${prefix}1"` : ''}>${content}</${kind}>`;
  });
  const any = (...not: string[]) =>
    `${prefix}${pick(
      random,
      [...kinds.keys()].filter((at) => !not.includes(kinds[at] ?? '')),
    )}`;
  const flows = Array.from(
    { length: kinds.length + random.integer(4) },
    (_, at) => `<sequenceFlow id="${prefix}f${at}" sourceRef="${any('endEvent')}" targetRef="${any('startEvent', 'boundaryEvent')}"/>`,
  );
  return [...nodes, ...flows].join('');
}

test.each(Array.from({ length: 60 }, (_, seed) => seed))('draws all of the random graph %i', async (seed) => {
  const content = graph(seed);
  const xml = await layOut(
    `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="d" targetNamespace="t"><process id="p">${content}</process></definitions>`,
  );
  const { shapes, edges } = readDiagram(xml);
  const ids = [...content.matchAll(/ id="([^"]+)"/g)].map(([, id]) => id);
  expect(new Set([...shapes, ...edges].map(({ elementId }) => elementId))).toEqual(new Set(ids));
  expect(edges.filter(({ waypoints }) => waypoints.length < 2)).toEqual([]);
});

test('no shapes overlap and no flow passes through one where the library fails', async () => {
  const flows = ['s a', 'a t', 'a b', 'a d', 't c', 'b c', 'c d', 'd b', 'd e'].map((pair) => pair.split(' '));
  const content = [
    '<startEvent id="s"/><task id="t"/><endEvent id="e"/>',
    ...['a', 'b', 'c', 'd'].map((id) => `<exclusiveGateway id="${id}"/>`),
    ...flows.map(([from, to]) => `<sequenceFlow id="${from}${to}" sourceRef="${from}" targetRef="${to}"/>`),
  ];
  const { shapes, edges } = readDiagram(
    await layOut(
      `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="x"><process id="p">${content.join('')}</process></definitions>`,
    ),
  );
  const segments = edges.flatMap(({ waypoints }) =>
    waypoints.slice(1).map((to, at) => {
      const from = waypoints[at] ?? to;
      return { x: Math.min(from.x, to.x), y: Math.min(from.y, to.y), width: Math.abs(from.x - to.x), height: Math.abs(from.y - to.y) };
    }),
  );
  const boxes = shapes.map(({ bounds }) => bounds);
  const hits = boxes.flatMap((a) =>
    [...boxes, ...segments].filter(
      (b) => a !== b && a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height,
    ),
  );
  expect([boxes.length, edges.length, hits]).toEqual([7, 9, []]);
});

test.each([1, 5, 7, 13, 24, 26, 47, 1249, 2011, 2027])('the random program %i keeps its meaning through the layout', async (seed) => {
  expect(await play(seed)).toEqual({ verdict: 'agrees', report: '' });
});
