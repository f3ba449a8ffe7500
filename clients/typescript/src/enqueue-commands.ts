/** The client's commands for plain jobs. */
import type { EnqueueCommands } from './job-definition.ts';
import type { Transport } from './transport.ts';

/** Creates the commands on top of a transport. Their code is loaded with the first call. */
export function createEnqueueCommands(transport: Transport): EnqueueCommands {
  let loading: Promise<EnqueueCommands> | undefined;
  let loaded: EnqueueCommands | undefined;
  const call = <A>(use: (commands: EnqueueCommands) => Promise<A>): Promise<A> => {
    if (loaded !== undefined) return use(loaded);
    loading ??= import('./enqueue-calls.ts').then(({ enqueueCalls }) => (loaded = enqueueCalls(transport)));
    return loading.then(use);
  };
  return {
    enqueue: (job, variables, options) => call((commands) => commands.enqueue(job, variables, options)),
    enqueueAll: (items, options) => call((commands) => commands.enqueueAll(items, options)),
    result: (key, options) => call((commands) => commands.result(key, options)),
  };
}
