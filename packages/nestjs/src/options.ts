/** The options of the module, and its injection tokens. */
import type { ClientOptions } from '@millrace/client';
import type { WorkerOptions } from '@millrace/worker';
import type { FactoryProvider, ModuleMetadata } from '@nestjs/common';

/** The injection token of the `Client`, for factories and for `overrideProvider`. */
export const MILLRACE_CLIENT: unique symbol = Symbol.for('millrace.nestjs.client');
export const OPTIONS: unique symbol = Symbol('millrace.nestjs.options');

/** How an application connects, and how it works on jobs. */
export interface MillraceOptions {
  /** As for `createClient`. Default: those of the environment. */
  readonly client?: ClientOptions | undefined;
  /** As for `worker`. It uses the client, and by default Nest's logger. `false`: this process runs no handlers. */
  readonly worker?: Omit<WorkerOptions, 'address' | 'addresses' | 'client' | 'clusters' | 'connect' | 'gateway'> | false | undefined;
}

/** Makes the options of other providers, such as a `ConfigService`. */
export interface MillraceAsyncOptions
  extends Pick<ModuleMetadata, 'imports'>,
    Pick<FactoryProvider<MillraceOptions>, 'inject' | 'useFactory'> {}
