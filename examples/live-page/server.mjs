/**
 * A page that shows the progress and the output of a job, and goes on after a reload. With a broker running:
 * `node examples/live-page/server.mjs`, then open http://127.0.0.1:3000.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createClient } from '@millrace/client';
import { worker } from '@millrace/worker';

const WORDS = 'The broker keeps each word with the run, so reload this page whenever you like.'.split(' ');

const PAGE = `<!doctype html><title>Story</title><progress></progress><p></p><script type="module">
const [bar, text] = document.querySelectorAll('progress, p');
const parts = new Map();
new EventSource(location.pathname + '/events').onmessage = (message) => {
  const { kind, data, part } = JSON.parse(message.data);
  if (kind === 'progress') bar.value = data.done / data.of;
  if (kind === 'state' && data.hasEnded) bar.remove(), message.target.close();
  if (kind === 'output') parts.set(part, (parts.get(part) ?? '') + data.text);
  // The code that has emitted this part runs again, for example on another worker.
  if (kind === 'discard') parts.delete(part);
  text.textContent = [...parts.values()].join('');
};
</script>`;

/** @param {import('@millrace/client').Client} client */
export function tellStories(client, pauseMs = 500) {
  return worker({ client }).task('story', async (_job, ctx) => {
    for (const [index, word] of WORDS.entries()) {
      await ctx.emit('word', { text: `${word} ` });
      ctx.report({ done: index + 1, of: WORDS.length });
      await sleep(pauseMs);
    }
  });
}

/** @param {import('@millrace/client').Client} client */
export function storyServer(client) {
  /** @type {(...all: Parameters<import('node:http').RequestListener>) => Promise<unknown>} */
  async function answer(request, response) {
    if (request.url === '/') {
      const id = randomUUID();
      await client.enqueue('story', {}, { id });
      return response.writeHead(303, { location: `/${id}` }).end();
    }
    // Whoever knows the random id may read. Check your user's session here instead.
    const [, id, events] = /^\/([\w-]{36})(\/events)?$/.exec(request.url ?? '') ?? [];
    if (id === undefined) return response.writeHead(404).end();
    if (events === undefined) return response.writeHead(200, { 'content-type': 'text/html' }).end(PAGE);
    const left = new AbortController();
    const { signal } = left;
    response.on('close', () => left.abort()).setHeader('content-type', 'text/event-stream');
    const after = String(request.headers['last-event-id'] ?? '');
    for await (const event of client.runs.events({ job: 'story', id }, { after, signal }))
      if (!response.write(`id: ${event.cursor}\ndata: ${JSON.stringify(event)}\n\n`)) await once(response, 'drain', { signal });
    return response.end();
  }
  return createServer((request, response) => {
    answer(request, response).catch((error) => {
      // A browser reconnects after the end of a stream, but never after another status than 200.
      const mayReconnect = response.headersSent || (response.hasHeader('content-type') && error.retryable);
      (mayReconnect ? response : response.writeHead(502)).end();
    });
  });
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const client = createClient();
  tellStories(client).run();
  storyServer(client).listen(3000, '127.0.0.1').unref();
}
