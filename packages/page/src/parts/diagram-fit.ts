/**
 * Computes the scale and the viewport of a BPMN diagram. The whole diagram is shown as long as its labels stay readable; otherwise a part
 * of it is shown.
 */

/** In units of the diagram. */
export interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/** In pixels. */
interface Room {
  readonly width: number;
  readonly heightMax: number;
}

export interface Fitted {
  /** Of the canvas, in pixels. */
  readonly height: number;
  readonly view: Box;
  readonly isPartial: boolean;
}

/** The largest scale: a process of three elements does not fill the screen. */
const SCALE_MAX = 1.3;
/** Labels have 11 and 12 pixels at scale 1. */
const SCALE_READABLE = 0.8;
/** A diagram that fits at this scale is still better seen whole. */
const SCALE_WHOLE_MIN = 0.7;
/** Pixels around the diagram, for the badges at its edges. */
const MARGIN = 20;
const HEIGHT_MIN = 170;

/** Without `focus`, all of the diagram is seen, however small that makes it. */
export function fitted(content: Box, { width, heightMax }: Room, focus?: Box): Fitted {
  const whole = Math.min(SCALE_MAX, (width - 2 * MARGIN) / content.width, (heightMax - 2 * MARGIN) / content.height);
  const isPartial = focus !== undefined && whole < SCALE_WHOLE_MIN;
  const scale = isPartial ? SCALE_READABLE : whole;
  const height = Math.max(HEIGHT_MIN, Math.min(heightMax, Math.round(content.height * scale + 2 * MARGIN)));
  const view = { width: width / scale, height: height / scale };
  /** The focus is in the middle, unless that would show emptiness beside the diagram. */
  const startOf = (at: 'x' | 'y', size: 'width' | 'height'): number => {
    const [first, last] = [content[at] - MARGIN / scale, content[at] + content[size] + MARGIN / scale - view[size]];
    if (focus === undefined || last <= first) return (first + last) / 2;
    return Math.min(last, Math.max(first, focus[at] + (focus[size] - view[size]) / 2));
  };
  return { height, view: { ...view, x: startOf('x', 'width'), y: startOf('y', 'height') }, isPartial };
}
