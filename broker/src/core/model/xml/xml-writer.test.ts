/** What is written reads as it was. */
import { expect, test } from 'vitest';
import type { XmlElement } from './xml-element.ts';
import { readXml } from './xml-reader.ts';
import { writeXml } from './xml-writer.ts';

test('line breaks and tabs stay in attributes and in text', () => {
  const written = writeXml(readXml('<header value="a&#10;&#9;b">c\nd</header>') as XmlElement);
  expect(written).toContain('<header value="a&#10;&#9;b">c\nd</header>');
});
