/**
 * The diagram of a process. bpmn-js draws it; badges, the taken path and the heat map lie on top.
 * Everything it shows is also in a table beside it, for people who cannot see it.
 */
import type NavigatedViewer from 'bpmn-js/lib/Viewer';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { later } from '../later.ts';
import { count, t } from '../words.ts';
import { type Box, fitted } from './diagram-fit.ts';
import { drawableOf } from './drawable.ts';

/** What is shown at one element. */
export interface ElementFigures {
  readonly here?: number;
  readonly incidents?: number;
  /** From 0 to 1: how strong its colour is. */
  readonly heat?: number;
  readonly text?: string;
  /** Where the badges lead. */
  readonly to?: string;
}

interface DiagramProps {
  readonly processDefinitionKey: string;
  readonly figures: ReadonlyMap<string, ElementFigures>;
  /** Ids of elements and sequence flows that the instance has passed. Undefined: the diagram is not about one instance. */
  readonly path?: ReadonlySet<string> | undefined;
  readonly label: string;
  /** The most of the window's height that it takes, from 0 to 1. */
  readonly share: number;
}

/** The services of the viewer that the page uses. */
interface Canvas {
  zoom(to?: number, center?: 'auto'): number;
  viewbox(to?: Box): { readonly inner: Box };
  addMarker(element: string, name: string): void;
  resized(): void;
}
interface Shape extends Partial<Box> {
  readonly id: string;
  /** The BPMN type, such as `bpmn:SubProcess`. */
  readonly type?: string;
  /** Whether a sub-process hides what is in it. */
  readonly collapsed?: boolean;
  readonly waypoints?: unknown;
  readonly labelTarget?: Shape;
  /** The ends of a flow or an association. */
  readonly source?: Shape;
  readonly target?: Shape;
}
interface Registry {
  getAll(): readonly Shape[];
  getGraphics(element: string): SVGElement | undefined;
}
interface Overlays {
  add(element: string, type: string, badge: { readonly position: Readonly<Record<string, number>>; readonly html: HTMLElement }): void;
  remove(of: { readonly type: string }): void;
}

const ZOOM_STEP = 1.3;
const SUB_PROCESS = /SubProcess$|Transaction$/;
/** The type of our overlays. */
const OVERLAY = 'millrace';
/** Width of a figure in the heat map, in units of the diagram. The style has the same. */
const FIGURE_WIDTH = 100;

const COLOURS = {
  defaultFillColor: 'var(--shape)',
  defaultStrokeColor: 'var(--stroke)',
  defaultLabelColor: 'var(--stroke)',
};

/** Without it, labels are in Arial or in whatever wider font stands in for that. */
const FONT = { fontFamily: '"Inter Variable", Arial, sans-serif' };

async function open(container: HTMLElement, processDefinitionKey: string): Promise<NavigatedViewer> {
  // Starting to load the viewer keeps the browser busy for 30 ms, so the rest of the view is painted first.
  await later();
  const [{ default: Viewer }, { default: moveCanvas }, { xml, diagramId }] = await Promise.all([
    import('bpmn-js/lib/Viewer'),
    import('diagram-js/lib/navigation/movecanvas'),
    drawableOf(processDefinitionKey),
    // The viewer measures each label only once, so the font must have loaded.
    document.fonts.ready,
  ]);
  const viewer = new Viewer({
    container,
    bpmnRenderer: COLOURS,
    textRenderer: { defaultStyle: FONT },
    additionalModules: [moveCanvas],
  } as ConstructorParameters<typeof Viewer>[0]);
  await viewer.importXML(xml, diagramId);
  return viewer;
}

/** Where a reader looks first: at the most incidents, at the most that is active, or at the start. */
function focusOf(viewer: NavigatedViewer, figures: DiagramProps['figures']): Box {
  const shapes = viewer
    .get<Registry>('elementRegistry')
    .getAll()
    .filter((shape): shape is Shape & Box => shape.x !== undefined);
  const having = (kind: 'incidents' | 'here') => {
    const figureOf = ({ id }: Shape): number => figures.get(id)?.[kind] ?? 0;
    // A sub-process also counts what is inside it.
    return shapes
      .filter((shape) => figureOf(shape) > 0)
      .sort((one, other) => figureOf(other) - figureOf(one) || one.width - other.width)[0];
  };
  const start = shapes.find(({ type }) => type === 'bpmn:StartEvent');
  return having('incidents') ?? having('here') ?? start ?? viewer.get<Canvas>('canvas').viewbox().inner;
}

/** Gives the canvas the height that the diagram needs. Returns whether a part of it is out of sight. */
function fit(viewer: NavigatedViewer, container: HTMLElement, share: number, focus?: Box): boolean {
  const canvas = viewer.get<Canvas>('canvas');
  canvas.resized();
  const { inner } = canvas.viewbox();
  if (inner.width === 0 || inner.height === 0 || container.clientWidth === 0) return false;
  const { height, view, isPartial } = fitted(inner, { width: container.clientWidth, heightMax: Math.round(innerHeight * share) }, focus);
  container.style.height = `${height}px`;
  canvas.resized();
  canvas.viewbox(view);
  return isPartial;
}

/** Calls `refit` now, when the width changes, and when a collapsed sub-process is opened or left. Returns a function that stops this. */
function keepFitted(viewer: NavigatedViewer, container: HTMLElement, refit: () => void): () => void {
  let width = container.clientWidth;
  const observer = new ResizeObserver(() => {
    if (container.clientWidth === width) return;
    width = container.clientWidth;
    // A change of the height inside the observer would be reported as a loop.
    requestAnimationFrame(refit);
  });
  observer.observe(container);
  // After the viewer's own listener, which scrolls to the new plane.
  viewer.on('root.set', 1, refit);
  refit();
  return () => observer.disconnect();
}

function badge(kind: 'here' | 'incidents', figure: number, to: string | undefined): HTMLElement {
  const element = document.createElement(to === undefined ? 'span' : 'a');
  if (to !== undefined) element.setAttribute('href', to);
  element.className = `badge ${kind}`;
  element.textContent = kind === 'here' ? count(figure) : `▲ ${count(figure)}`;
  const words = t(kind === 'here' ? '{n} here now' : '{n} incidents', { n: figure });
  element.title = words;
  if (to !== undefined) element.setAttribute('aria-label', words);
  return element;
}

/** The engine records no flow out of an event-based gateway, and no association with a compensation handler. */
function isPassed({ id, type, source, target }: Shape, path: ReadonlySet<string>): boolean {
  const isUnrecorded = source?.type === 'bpmn:EventBasedGateway' || type === 'bpmn:Association';
  return isUnrecorded ? [source, target].every((end) => path.has(end?.id ?? '')) : path.has(id);
}

/** Colours a shape for the path or the heat map, overriding the colour from the model. Without `colour`, that one is restored. */
function paint(graphics: SVGElement, property: 'fill' | 'stroke', colour: string | undefined): void {
  const outline = graphics.querySelector<SVGElement>('.djs-visual > :is(rect, polygon, circle, path)');
  if (outline === null) return;
  const own = (outline.dataset[property] ??= outline.style[property]);
  outline.style[property] = colour ?? own;
}

function markPath(graphics: SVGElement, shape: Shape, path: DiagramProps['path']): void {
  const isOnPath = path !== undefined && isPassed(shape.labelTarget ?? shape, path);
  graphics.classList.toggle('off', path !== undefined && !isOnPath);
  if (shape.waypoints === undefined) return;
  graphics.classList.toggle('taken', isOnPath);
  paint(graphics, 'stroke', isOnPath ? 'var(--stroke)' : undefined);
}

/** Draws everything that can change while the diagram stays. */
function decorate(viewer: NavigatedViewer, { figures, path }: Pick<DiagramProps, 'figures' | 'path'>): void {
  const overlays = viewer.get<Overlays>('overlays');
  const registry = viewer.get<Registry>('elementRegistry');
  // The viewer has overlays of its own, such as the one that opens a collapsed sub-process.
  overlays.remove({ type: OVERLAY });
  for (const shape of registry.getAll()) {
    const { id, type = '', collapsed, width = 0, waypoints, labelTarget } = shape;
    const graphics = registry.getGraphics(id);
    if (graphics === undefined) continue;
    markPath(graphics, shape, path);
    if (waypoints !== undefined || labelTarget !== undefined) continue;
    const { here = 0, incidents = 0, heat, text, to } = figures.get(id) ?? {};
    graphics.classList.toggle('stopped', path !== undefined && incidents > 0);
    paint(graphics, 'fill', heat === undefined ? undefined : 'var(--shape)');
    if (heat === undefined) graphics.style.removeProperty('--shape');
    else graphics.style.setProperty('--shape', `color-mix(in srgb, var(--heat) ${Math.round(6 + 62 * heat)}%, var(--ground-shape))`);
    // In an open sub-process, the badges are at the elements inside.
    const isOpen = SUB_PROCESS.test(type) && collapsed !== true;
    if (here > 0 && !isOpen) overlays.add(id, OVERLAY, { position: { top: -11, left: -8 }, html: badge('here', here, to) });
    // The label of a gateway or an event may be above it, and that of a gateway's flow beside it.
    const corner = width < FIGURE_WIDTH ? { top: type.endsWith('Gateway') ? 32 : -5, left: width - 19 } : { top: -11, left: width - 24 };
    if (incidents > 0) overlays.add(id, OVERLAY, { position: corner, html: badge('incidents', incidents, to) });
    if (text !== undefined) {
      const figure = document.createElement('span');
      figure.className = 'figure';
      figure.textContent = text;
      // Activities have room below their upper edge; events and gateways only above it.
      const top = width < FIGURE_WIDTH ? -18 : 5;
      overlays.add(id, OVERLAY, { position: { top, left: (width - FIGURE_WIDTH) / 2 }, html: figure });
    }
  }
}

export function Diagram({ processDefinitionKey, figures, path, label, share }: DiagramProps): JSX.Element {
  const container = useRef<HTMLDivElement>(null);
  const [drawn, setDrawn] = useState<{ readonly key: string; readonly by: NavigatedViewer }>();
  // When another definition is chosen, the previous viewer is already destroyed, so it must not be used.
  const viewer = drawn?.key === processDefinitionKey ? drawn.by : undefined;
  const [problem, setProblem] = useState<string>();
  const [isPartial, setPartial] = useState(false);
  // The diagram moves once, when its first figures come, and not when they change.
  const latest = useRef(figures);
  latest.current = figures;
  useEffect(() => {
    const element = container.current;
    let opened: NavigatedViewer | undefined;
    let stopFitting: (() => void) | undefined;
    let isOver = false;
    setProblem(undefined);
    if (element !== null)
      open(element, processDefinitionKey)
        .then((ready) => {
          opened = ready;
          if (isOver) return ready.destroy();
          stopFitting = keepFitted(ready, element, () => {
            if (!isOver) setPartial(fit(ready, element, share, focusOf(ready, latest.current)));
          });
          setDrawn({ key: processDefinitionKey, by: ready });
        })
        .catch((error: unknown) => setProblem(String(error instanceof Error ? error.message : error)));
    return () => {
      isOver = true;
      stopFitting?.();
      opened?.destroy();
      setDrawn(undefined);
    };
  }, [processDefinitionKey, share]);
  useEffect(() => {
    if (viewer !== undefined) decorate(viewer, { figures, path });
  }, [viewer, figures, path]);
  const hasFigures = figures.size > 0;
  useEffect(() => {
    if (viewer !== undefined && container.current !== null && hasFigures)
      setPartial(fit(viewer, container.current, share, focusOf(viewer, latest.current)));
  }, [viewer, hasFigures, share]);
  const zoom = (factor: number): void => {
    const canvas = viewer?.get<Canvas>('canvas');
    canvas?.zoom(canvas.zoom() * factor, 'auto');
  };
  return (
    <div class="diagram" role="group" aria-label={label}>
      {problem !== undefined && <p class="dim">{t('The diagram cannot be shown: {why}', { why: problem })}</p>}
      <div ref={container} class="canvas" />
      <div class="zoom">
        <button type="button" onClick={() => zoom(ZOOM_STEP)} aria-label={t('Larger')}>
          +
        </button>
        <button type="button" onClick={() => zoom(1 / ZOOM_STEP)} aria-label={t('Smaller')}>
          −
        </button>
        <button
          type="button"
          onClick={() => viewer !== undefined && container.current !== null && setPartial(fit(viewer, container.current, share))}
        >
          {t('Fit')}
        </button>
        {isPartial && <span class="dim">{t('Drag to see the rest')}</span>}
      </div>
    </div>
  );
}
