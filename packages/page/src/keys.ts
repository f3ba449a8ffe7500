/** The page's global keyboard shortcuts. The keys for table rows are handled in `parts/table.tsx`. */
import { go } from './address.ts';
import { ask } from './parts/dialog.tsx';
import { t } from './words.ts';

/** Views by the key that follows `g`. */
const VIEW_KEYS: Readonly<Record<string, string>> = {
  o: '/',
  r: '/runs',
  p: '/processes',
  i: '/instances',
  e: '/incidents',
  t: '/tasks',
  j: '/jobs',
  w: '/workers',
  l: '/limits',
  s: '/schedules',
  b: '/brokers',
};

const KEYS = [
  ['/', 'Search'],
  ['↑ ↓', 'Move between rows'],
  ['Enter', 'Open the row'],
  [
    'g o, g r, g p, g i, g e, g t, g j, g w, g l, g s, g b',
    'Go to overview, runs, processes, instances, incidents, tasks, jobs, workers, limits, schedules, brokers',
  ],
  ['?', 'Show keyboard shortcuts'],
] as const;

export function showKeys(): void {
  ask({
    title: t('Keyboard shortcuts'),
    preview: KEYS.map(([keys, what]) => `${keys}  ${t(what)}`).join('\n'),
  });
}

/** Begins to listen. Returns a function that ends it. */
export function followKeys(): () => void {
  let isAfterG = false;
  const onKey = (event: KeyboardEvent): void => {
    const { key, target } = event;
    const isTyping = target instanceof HTMLElement && target.matches('input, textarea, select');
    if (isTyping && key === 'Escape') target.blur();
    if (isTyping || event.ctrlKey || event.metaKey || event.altKey || document.querySelector('dialog[open]') !== null) return;
    const view = isAfterG ? VIEW_KEYS[key] : undefined;
    isAfterG = key === 'g';
    if (view !== undefined) go(view);
    else if (key === '?') showKeys();
    else if (key === '/') {
      event.preventDefault();
      document.querySelector<HTMLInputElement>('#find')?.focus();
    }
  };
  document.addEventListener('keydown', onKey);
  return () => document.removeEventListener('keydown', onKey);
}
