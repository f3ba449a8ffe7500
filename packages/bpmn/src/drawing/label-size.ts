/** The room that a viewer needs for a label. No font can be measured here, so the widths are a little above those of Arial at 11 px. */
import type { Size } from './drawing.ts';

/** Viewers wrap a label beside a shape at this width. */
const LABEL_WIDTH = 90;
const LINE_HEIGHT = 14;

function widthOf(text: string): number {
  let width = 0;
  for (const character of text) {
    if (/[ !"'(),\-./:;I[\]fijlrt|]/.test(character)) width += 4;
    else if (/[%@MWmw]/.test(character) || character > '\u2000') width += 11.5;
    else width += /\p{Lu}/u.test(character) ? 8.5 : 6.5;
  }
  return Math.ceil(width);
}

/** Wraps at spaces, and inside a word that is longer than a line. The width is even, so that a centred label has whole coordinates. */
export function labelSize(text = '', widthMax = LABEL_WIDTH): Size {
  if (text === '') return { width: 0, height: 0 };
  let lines = 0;
  for (const paragraph of text.split('\n')) {
    let used = 0;
    lines++;
    for (const word of paragraph.split(' ')) {
      const width = widthOf(word);
      if (used > 0 && used + width > widthMax) [lines, used] = [lines + 1, 0];
      const breaks = Math.max(0, Math.ceil(width / widthMax) - 1);
      lines += breaks;
      used += width - breaks * widthMax + widthOf(' ');
    }
  }
  return { width: Math.min(widthMax, 2 * Math.ceil(widthOf(text) / 2)), height: lines * LINE_HEIGHT };
}
