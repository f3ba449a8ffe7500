/** `millrace admin exporter`: shows the exporters, and pauses, resumes or drops one of them. */

import { UsageError } from './exit.ts';
import { type BrokerExporters, exporterRows } from './exporter-rows.ts';
import { callManagement, managementUrl } from './management-call.ts';
import { printTable } from './output.ts';

/** Longest wait for the answer, in milliseconds. A broker waits for the others for up to 10 s. */
const ANSWER_MS_MAX = 15_000;
const REMEDY = 'name its management port with --management. It is 9600 by default, and the broker prints it at its start';

interface Answer {
  readonly error?: string;
  readonly brokers?: readonly BrokerExporters[];
}

/** What the command was called with. */
export interface ExporterCommand {
  /** `host:port` of the HTTP endpoints of a broker, or their URL. */
  readonly management: string;
  /** Undefined: only shows the exporters. */
  readonly name: string | undefined;
  readonly action: string | undefined;
  readonly json: boolean;
}

/** Asks a broker, which changes the exporter on all others, too. Prints the exporters of all brokers then. */
export async function runExporterCommand({ management, name, action, json }: ExporterCommand): Promise<void> {
  if (name !== undefined && action === undefined) throw new UsageError(`missing: what to do with '${name}': pause, resume, drop or skip`);
  const url = managementUrl('/exporters', management, '--management');
  if (name !== undefined && action !== undefined) url.search = new URLSearchParams({ name, action }).toString();
  url.searchParams.set('brokers', 'all');
  const response = await callManagement(
    name === undefined ? 'GET' : 'POST',
    url,
    ANSWER_MS_MAX,
    `no broker answers at ${url.host}: ${REMEDY}`,
  );
  const answer = (await response.json().catch(() => null)) as Answer | null;
  if (typeof answer?.error === 'string') throw new Error(answer.error);
  if (answer?.brokers === undefined) throw new Error(`${url.host} is not the management port of a broker: ${REMEDY}`);
  if (json) process.stdout.write(`${JSON.stringify(answer)}\n`);
  else printTable(['EXPORTER', 'STATE', 'BEHIND', 'REASON'], exporterRows(answer.brokers));
}
