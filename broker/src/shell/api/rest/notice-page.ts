/** A small page for a person who cannot get the web page: they are signed out, or may not read. */
import type { ServerResponse } from 'node:http';

export interface Notice {
  readonly title: string;
  readonly text: string;
  /** A link, or a button that posts to an address. */
  readonly action?: { readonly text: string } & ({ readonly href: string } | { readonly post: string });
}

const STYLE = `:root{color-scheme:light dark}body{font:15px/1.5 system-ui,sans-serif;max-width:36rem;margin:18vh auto;padding:0 16px}
h1{font-size:22px}p{overflow-wrap:anywhere}button{font:inherit;padding:4px 12px}`;

export function sendNotice(response: ServerResponse, httpStatus: number, { title, text, action }: Notice): void {
  response.writeHead(httpStatus, {
    'content-type': 'text/html; charset=utf-8',
    'content-security-policy': "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'",
    'x-content-type-options': 'nosniff',
    // With no-referrer, a browser would not tell the origin of the form.
    'referrer-policy': 'same-origin',
    'cache-control': 'no-store',
  });
  response.end(`<!doctype html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>${escaped(title)} · Millrace</title><style>${STYLE}</style>
<main><b>Millrace</b><h1>${escaped(title)}</h1><p>${escaped(text)}</p>${action === undefined ? '' : controlOf(action)}</main></html>`);
}

/** Tells a person that no rule lets them in. */
export function sendForbidden(response: ServerResponse, reason: string, action?: Notice['action']): void {
  sendNotice(response, 403, { title: 'You have no access to this page', text: reason, ...(action && { action }) });
}

function controlOf(action: NonNullable<Notice['action']>): string {
  return 'href' in action
    ? `<p><a href="${escaped(action.href)}">${escaped(action.text)}</a></p>`
    : `<form method="post" action="${escaped(action.post)}"><button>${escaped(action.text)}</button></form>`;
}

function escaped(text: string): string {
  return text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
}
