/** The elements that a token can reach. */
import { describe, expect, it } from 'vitest';
import { readBpmn } from './bpmn-model.ts';
import type { ExecutableElement } from './executable.ts';
import { reachableElements } from './reachability.ts';
import { file, flow, path, serviceTask, tag, timer } from './testing/bpmn-xml.ts';

function elementsOf(...content: readonly string[]): ReadonlyMap<string, ExecutableElement> {
  const model = readBpmn(file(content));
  if ('problems' in model) throw new Error(JSON.stringify(model.problems));
  return model.processes[0]?.elements ?? new Map();
}

function reached(elements: ReadonlyMap<string, ExecutableElement>, starts: readonly string[], barrier = ''): readonly string[] {
  const found = reachableElements(
    starts.flatMap((id) => elements.get(id) ?? []),
    elements.get(barrier),
  );
  return [...found].map(({ id }) => id).sort();
}

describe('reachability', () => {
  it('follows the flows, around loops, and not through the barrier', () => {
    const elements = elementsOf(
      tag('bpmn:startEvent', { id: 's' }),
      tag('bpmn:inclusiveGateway', { id: 'join', default: 'join-a' }),
      serviceTask('a'),
      tag('bpmn:exclusiveGateway', { id: 'again', default: 'again-end' }),
      tag('bpmn:endEvent', { id: 'end' }),
      path('s', 'join'),
      flow('join', 'a'),
      path('a', 'again', 'end'),
      flow('again', 'join', '=more'),
    );
    expect(reached(elements, ['again', 'a'])).toEqual(['a', 'again', 'end', 'join']);
    expect(reached(elements, ['again'], 'join')).toEqual(['again', 'end']);
    expect(reached(elements, ['s', 'join'], 'join')).toEqual(['s']);
  });

  it('goes from activities to their boundary events and from link throws to their catches', () => {
    const elements = elementsOf(
      tag('bpmn:startEvent', { id: 's' }),
      serviceTask('a'),
      tag('bpmn:boundaryEvent', { id: 'late', attachedToRef: 'a' }, timer('timeDuration', 'PT1S')),
      tag('bpmn:intermediateThrowEvent', { id: 'jump' }, tag('bpmn:linkEventDefinition', { id: 'l1', name: 'l' })),
      tag('bpmn:intermediateCatchEvent', { id: 'land' }, tag('bpmn:linkEventDefinition', { id: 'l2', name: 'l' })),
      tag('bpmn:endEvent', { id: 'end' }),
      path('s', 'a'),
      path('late', 'jump'),
      path('land', 'end'),
    );
    expect(reached(elements, ['s'])).toEqual(['a', 'end', 'jump', 'land', 'late', 's']);
  });
});
