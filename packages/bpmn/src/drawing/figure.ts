/**
 * Draws one node of a BPMN diagram with its label, its content and its boundary events. Coordinates are relative to the node: its middle is
 * at x = 0, and the line on which its sequence flows enter and leave is at y = 0.
 */
import { type Bounds, type Drawing, type Element, moved, type Part } from './drawing.ts';
import { labelSize } from './label-size.ts';

export interface Figure {
  /** The node comes first. */
  readonly parts: readonly Part[];
  /** How far all parts reach from 0, 0. */
  readonly left: number;
  readonly right: number;
  readonly up: number;
  readonly down: number;
}

/** Sizes as in bpmn-js. */
const EVENT = 36;
const GATEWAY = 50;
const TASK = { width: 100, height: 80 };
/** Around the content of a sub-process. Its name is above, and its markers and boundary events are below. */
const PADDING = { side: 20, top: 14, bottom: 28 };
/** Between the middles of two boundary events, and from the outer ones to the corners. */
const BOUNDARY = { step: 44, margin: 26 };
const LABEL_GAP = 4;

/** `content` is that of a sub-process. The boundary events are drawn from left to right. */
export function figureOf(node: Element, content: Drawing | undefined, boundaryEvents: readonly Element[]): Figure {
  const parts = node.$instanceOf('bpmn:Activity') ? activity(node, content, boundaryEvents) : [symbol(node)];
  const boxes = parts.flatMap(({ bounds, label }) => [bounds, label].filter((box) => box !== undefined));
  const most = (reach: (box: Bounds) => number): number => Math.max(...boxes.map(reach));
  return {
    parts,
    left: most(({ x }) => -x),
    right: most(({ x, width }) => x + width),
    up: most(({ y }) => -y),
    down: most(({ y, height }) => y + height),
  };
}

/** Branches leave a gateway downwards, so its label is above it. */
function symbol(element: Element): Part {
  const isGateway = element.$instanceOf('bpmn:Gateway');
  const side = isGateway ? GATEWAY : EVENT;
  const size = labelSize(element.name);
  const y = isGateway ? -side / 2 - LABEL_GAP - size.height : side / 2 + LABEL_GAP;
  const bounds = { x: -side / 2, y: -side / 2, width: side, height: side };
  return { element, bounds, label: element.name ? { x: -size.width / 2, y, ...size } : undefined };
}

function activity(element: Element, content: Drawing | undefined, events: readonly Element[]): Part[] {
  // The label of each event is right of its flow, and left of the next flow.
  const steps = events.slice(0, -1).map(({ name }) => Math.max(BOUNDARY.step, labelSize(name).width + 3 * LABEL_GAP));
  const span = steps.reduce((sum, step) => sum + step, 0);
  const width = 2 * Math.ceil(Math.max(TASK.width, span + 2 * BOUNDARY.margin, (content?.width ?? 0) + 2 * PADDING.side) / 2);
  const top = PADDING.top + labelSize(element.name, width - PADDING.side).height;
  const [y, height] = content ? [-top - content.axis, top + content.height + PADDING.bottom] : [-TASK.height / 2, TASK.height];
  let x = width / 2 - BOUNDARY.margin - span;
  const attached = events.map((event, at) => {
    const bounds = { x: x - EVENT / 2, y: y + height - EVENT / 2, width: EVENT, height: EVENT };
    const label = event.name ? { x: x + LABEL_GAP, y: bounds.y + EVENT + LABEL_GAP, ...labelSize(event.name) } : undefined;
    x += steps[at] ?? 0;
    return { element: event, bounds, label };
  });
  const inner = content ? moved(content.parts, { x: -Math.round(content.width / 2), y: y + top }) : [];
  return [{ element, bounds: { x: -width / 2, y, width, height } }, ...attached, ...inner];
}
