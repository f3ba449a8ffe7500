/** The page's router. The URL (`address`) says which view is shown, and its query string holds the filters of that view. */
import { signal } from '@preact/signals';

/** The parameters of the URL's query string, by name. */
export type Query = Readonly<Record<string, string | undefined>>;

interface Address {
  /** The parts of the path: `['instances', '2251799813685301']`. Empty: the overview. */
  readonly path: readonly string[];
  readonly query: Query;
}

/** A link that was cut off inside an escape stays as it is. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

function read(): Address {
  return {
    path: location.pathname.split('/').filter(Boolean).map(decoded),
    query: Object.fromEntries(new URLSearchParams(location.search)),
  };
}

export const address = signal(read());

addEventListener('popstate', () => (address.value = read()));

/** Returns the URL of a view. Empty values are left out. */
export function link(path: string, query: Query = {}): string {
  const given = Object.entries(query).filter((entry): entry is [string, string] => entry[1] !== undefined && entry[1] !== '');
  return given.length === 0 ? path : `${path}?${new URLSearchParams(given).toString()}`;
}

/** Shows another view. With `pushState`, the browser's Back button returns to the current one. */
export function go(to: string, how: 'pushState' | 'replaceState' = 'pushState'): void {
  const isOtherView = new URL(to, location.href).pathname !== location.pathname;
  history[how](null, '', to);
  address.value = read();
  if (!isOtherView) return;
  const main = document.querySelector('main');
  main?.scrollTo(0, 0);
  main?.focus({ preventScroll: true });
}

/** Follows links inside of the page without loading it again. */
document.addEventListener('click', (event) => {
  const anchor = event.target instanceof Element ? event.target.closest('a') : null;
  if (anchor === null || event.defaultPrevented || event.button !== 0) return;
  if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  const to = anchor.getAttribute('href') ?? '';
  if (!to.startsWith('/') || anchor.hasAttribute('download') || anchor.target !== '') return;
  event.preventDefault();
  go(to);
});
