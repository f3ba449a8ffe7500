/** The modules: a global one for the client, which closes last, and one for the worker, which stops first. */
import { type Client, createClient } from '@millrace/client';
import { checkNames } from '@millrace/client/internal';
import type { DynamicModule, OnApplicationShutdown } from '@nestjs/common';
import { DiscoveryModule, DiscoveryService, ModuleRef, ModulesContainer } from '@nestjs/core';
import { findHandlers } from './handlers.ts';
import { MILLRACE_CLIENT, type MillraceAsyncOptions, type MillraceOptions, OPTIONS } from './options.ts';
import { HostedWorker, MillraceWorker } from './worker.ts';

const CONNECTION = Symbol('millrace.nestjs.connection');

interface Connection extends OnApplicationShutdown {
  readonly client: Client;
}

class MillraceWorkerModule {}

/** Import it once, in the root module. All modules can then inject the client and `MillraceWorker`, and have `@OnJob` methods. */
// biome-ignore lint/complexity/noStaticOnlyClass: a module of Nest is a class.
export class MillraceModule {
  /** Invalid options, and two handlers of one job type, fail the start of the application. A broker that is down does not. */
  static forRoot(options: MillraceOptions = {}): DynamicModule {
    return MillraceModule.forRootAsync({ useFactory: () => options });
  }

  /** The same with options from a factory. */
  static forRootAsync({ imports = [], inject = [], useFactory }: MillraceAsyncOptions): DynamicModule {
    const ofWorker = [OPTIONS, MILLRACE_CLIENT, DiscoveryService, ModuleRef, ModulesContainer];
    const workerModule: DynamicModule = {
      module: MillraceWorkerModule,
      imports: [DiscoveryModule],
      providers: [{ provide: MillraceWorker, inject: ofWorker, useFactory: hostWorker }],
      exports: [MillraceWorker],
    };
    return {
      module: MillraceModule,
      global: true,
      imports: [...imports, workerModule],
      providers: [
        { provide: OPTIONS, inject, useFactory },
        { provide: CONNECTION, inject: [OPTIONS], useFactory: connect },
        { provide: MILLRACE_CLIENT, inject: [CONNECTION], useFactory: ({ client }: Connection) => client },
      ],
      exports: [OPTIONS, MILLRACE_CLIENT, MillraceWorkerModule],
    };
  }
}

function connect(options: MillraceOptions): Connection {
  checkNames('options of MillraceModule', options, { client: true, worker: true });
  const client = createClient(options.client);
  return { client, onApplicationShutdown: () => client.close() };
}

function hostWorker(
  options: MillraceOptions,
  client: Client,
  discovery: DiscoveryService,
  moduleRef: ModuleRef,
  modules: ModulesContainer,
): MillraceWorker {
  const own = [...modules.values()].filter(({ metatype }) => metatype === MillraceWorkerModule);
  if (own.length > 1) throw new Error(`Expected one import of MillraceModule, but found ${own.length}: keep that of the root module`);
  // Nest orders lifecycle hooks by a module's distance from the root. With -1, the worker starts after everything that its handlers use,
  // and drains before any of it is destroyed.
  for (const one of own) one.distance = -1;
  return new HostedWorker(options.worker, client, () => findHandlers(discovery, moduleRef));
}
