/** Nothing of a model is lost between its parts, and only its layout is left out. */
import { expect, test } from 'vitest';
import { PART_BYTES_MAX, partsOf, withoutShapes } from '../../../packages/mcp/src/model-parts.ts';

test.each(['<a/>\n', 'a😀日'])('the parts of many %j make the text', (piece) => {
  const text = `x${piece.repeat(30_000)}`;
  const parts = partsOf(text);
  expect(parts.join('')).toBe(text);
  expect(Math.max(...parts.map((part) => Buffer.byteLength(part)))).toBeLessThanOrEqual(PART_BYTES_MAX);
});

test('diagrams go with any prefix, and text that looks like one stays', () => {
  const kept = '<!-- <d:BPMNDiagram> --><a><![CDATA[<BPMNDiagram/>]]></a>';
  const xml = `${kept}<t z:modelerTemplateIcon="data:x"/><d:BPMNDiagram id="a"><d:Plane/></d:BPMNDiagram><b/><BPMNDiagram id="c"/><c/>`;
  expect(withoutShapes(xml).replaceAll(/<!-- The shapes .*?-->/g, '|')).toBe(`${kept}<t/>|<b/>|<c/>`);
});
