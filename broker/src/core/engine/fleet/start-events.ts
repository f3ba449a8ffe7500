/** Lists the messages and signals that start a process, for a fleet's proxy. It does not copy those to foreign (Zeebe) clusters. */
import type { State } from '../state/state.ts';

export interface StartEvent {
  /** `message` or `signal`. */
  readonly kind: string;
  readonly tenantId: string;
  readonly name: string;
}

export function startEventsOf({ definitions, messageStarts, signalSubscriptions }: State): StartEvent[] {
  const events: StartEvent[] = [];
  for (const [, { value }] of messageStarts.table.entries())
    events.push({ kind: 'message', tenantId: value.tenantId, name: value.messageName });
  for (const [definitionKey] of definitions.table.entries())
    for (const key of signalSubscriptions.ofProcess(definitionKey)) {
      const value = signalSubscriptions.get(key)?.value;
      if (value !== undefined) events.push({ kind: 'signal', tenantId: value.tenantId, name: value.signalName });
    }
  return events;
}
