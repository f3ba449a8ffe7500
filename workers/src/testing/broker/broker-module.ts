/**
 * Loads the broker, which users of the test kit install beside the worker. Nothing else here
 * imports its code.
 */
import type { InProcessBroker, InProcessOptions } from '@millrace/broker/in-process';
import type { BpmnModel, Diagram } from '@millrace/broker/model';
import { isError } from '../../job/errors.ts';

/** What the kit uses of `@millrace/broker`. */
export interface BrokerModule {
  startInProcessBroker(options?: InProcessOptions): Promise<InProcessBroker>;
  readBpmn(xml: string): BpmnModel;
  readDiagram(xml: string): Diagram;
}

/** Loads it. Rejects with what to install when it is not there. */
export async function loadBroker(): Promise<BrokerModule> {
  // Bundlers must see that the package may be missing: webpack looks for a `try` around the import,
  // esbuild for a `catch` behind it.
  try {
    const [{ startInProcessBroker }, { readBpmn, readDiagram }] = await Promise.all([
      import('@millrace/broker/in-process').catch(rethrow),
      import('@millrace/broker/model').catch(rethrow),
    ]);
    return { startInProcessBroker, readBpmn, readDiagram };
  } catch (error) {
    if (!isError(error) || !('code' in error) || error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
    throw new Error(
      'Expected @millrace/broker to be installed beside @millrace/worker, but it cannot be found. docs/guide/installing.md says how to install it',
      { cause: error },
    );
  }
}

function rethrow(error: unknown): never {
  throw error;
}
