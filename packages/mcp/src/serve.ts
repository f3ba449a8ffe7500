/** The server behind `millrace mcp`, on standard input and output or over HTTP. */
import { StdioServerTransport, serveStdio } from '@modelcontextprotocol/server/stdio';
import { type McpHttpOptions, serveHttp } from './http.ts';
import { exactLines } from './long-integers.ts';
import { processToolName } from './process-tools.ts';
import { createServer, type Offer } from './server.ts';
import type { Connection } from './tool.ts';

/** What the server offers, and how. */
export interface McpOptions {
  /** Gateways, host:port. Default: those of the environment, else 127.0.0.1:26500. */
  readonly addresses?: readonly string[] | undefined;
  /** Also offer the tools that change something. Default false. */
  readonly allowWrites?: boolean | undefined;
  /** Ids of processes to offer as tools. They need `allowWrites`. */
  readonly processes?: readonly string[] | undefined;
  /** Serve HTTP, with the credentials of each request. Default: standard input and output, with those of the environment. */
  readonly http?: McpHttpOptions | undefined;
  /** The settings of the client, such as `MILLRACE_TLS`. Default `process.env`. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  /** Takes the address of the server and its warnings. Default: standard error. */
  readonly log?: ((line: string) => void) | undefined;
}

/** Serves until the signal aborts, or standard input ends if it serves that. Rejects with RangeError for an option that is not valid. */
export async function serveMcp(options: McpOptions, signal: AbortSignal): Promise<void> {
  const { addresses, env, allowWrites = false, log = (line) => process.stderr.write(`${line}\n`) } = options;
  const processes = [...new Set(options.processes)];
  if (processes.length > 0 && !allowWrites)
    throw new RangeError('Expected --allow-writes with --process-tool, because such a tool starts instances');
  if (new Set(processes.map(processToolName)).size < processes.length)
    throw new RangeError(`Expected a tool name for each process, but some of ${processes.join(', ')} would share one: change an id`);
  const offer: Offer = { allowWrites, processes, log };
  // An assistant waits for the answer, so a gateway that is down is reported soon.
  const gateway: Connection = { addresses, env, userAgent: 'millrace-mcp', retry: { unsentBudget: '2s' } };
  if (options.http !== undefined) return await serveHttp(options.http, offer, gateway, signal);
  const lines = process.stdin.pipe(exactLines());
  const transport = new StdioServerTransport(lines);
  const served = serveStdio(() => createServer(offer, gateway), { transport, onerror: (error) => log(error.message) });
  await new Promise((resolve) => {
    process.stdin.once('end', resolve).once('close', resolve);
    // The transport pauses its input when it gives up, as after a message that is too long.
    lines.once('pause', resolve).once('close', resolve);
    signal.addEventListener('abort', resolve, { once: true });
    if (signal.aborted) resolve(undefined);
  });
  process.stdin.unpipe(lines).pause();
  await served.close();
}
