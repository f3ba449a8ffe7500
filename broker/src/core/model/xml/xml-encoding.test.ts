/** Files in other encodings than UTF-8 are decoded, or refused with the name of the encoding. */
import { describe, expect, it } from 'vitest';
import { isProblem } from '../../protocol/problem.ts';
import { decodeStoredXml, decodeXml } from './xml-encoding.ts';

const xml = (encoding: string, text: string): string => `<?xml version="1.0" encoding="${encoding}"?><x>${text}</x>`;
const latin1 = (text: string): Uint8Array => Uint8Array.from(text, (character) => character.charCodeAt(0));
const utf16 = (text: string, isBigEndian: boolean): Uint8Array => {
  const view = new DataView(new ArrayBuffer(text.length * 2));
  for (let at = 0; at < text.length; at += 1) view.setUint16(at * 2, text.charCodeAt(at), !isBigEndian);
  return new Uint8Array(view.buffer);
};
const decoded = (bytes: Uint8Array): string => {
  const result = decodeXml(bytes);
  return isProblem(result) ? result.problem : result;
};

describe('the text of a file', () => {
  it.each(['ISO-8859-1', 'iso-8859-1', 'windows-1252'])('in %s', (name) => {
    expect(decoded(latin1(xml(name, 'für \u0080 \u0092')))).toBe(xml(name, 'für € ’'));
  });
  it('in ISO-8859-15', () => expect(decoded(latin1(xml('ISO-8859-15', '\u00a4 ü')))).toBe(xml('ISO-8859-15', '€ ü')));
  it.each([true, false])('in UTF-16, which needs its mark unless it is deployed, big endian: %s', (isBigEndian) => {
    const text = xml('UTF-16', 'für € \u{1F600}');
    expect(decoded(utf16(`\uFEFF${text}`, isBigEndian))).toBe(text);
    expect(decoded(utf16('<x/>', isBigEndian))).toContain('UTF-16 without a byte order mark');
    for (const mark of ['', '\uFEFF']) expect(decodeStoredXml(utf16(mark + text, isBigEndian))).toBe(text);
  });
  it('in UTF-8 with a mark, without a declaration, and where a program declared UTF-16', () => {
    const { encode } = { encode: (text: string) => new TextEncoder().encode(text) };
    expect(decoded(encode(`\uFEFF${xml('ISO-8859-1', 'für')}`))).toBe(xml('ISO-8859-1', 'für'));
    expect(decoded(encode('<x>für</x>'))).toBe('<x>für</x>');
    expect(decoded(encode(xml('utf-16', 'für')))).toBe(xml('utf-16', 'für'));
  });
});

describe('refused, with the remedy', () => {
  it.each([
    ['an unknown encoding', latin1(xml('Shift_JIS', 'a')), "declares the encoding 'Shift_JIS': save it in UTF-8"],
    ['bytes that are no UTF-8', latin1('<x>für</x>'), 'is not valid UTF-8 at line 1, column 5'],
    ['bytes that are not what is declared', latin1(xml('UTF-8', 'für')), 'Expected a file in UTF-8, but it is not valid'],
    ['two marks of UTF-16', utf16('\uFEFF\uFEFF<x/>', false), 'the file has several'],
    ['half a character', utf16('\uFEFF<x/>', true).subarray(0, 7), 'UTF-16BE, but is cut off'],
  ])('%s', (_, bytes, message) => expect(decoded(bytes)).toContain(message));

  it('but read as before where it was deployed by an earlier version', () => {
    expect(decodeStoredXml(latin1('<x>für</x>'))).toBe('<x>f\uFFFDr</x>');
    expect(decodeStoredXml(new TextEncoder().encode(xml('Shift_JIS', '日')))).toBe(xml('Shift_JIS', '日'));
    expect(decodeStoredXml(latin1(xml('latin-9', '\u00a4')))).toBe(xml('latin-9', '€'));
  });
});
