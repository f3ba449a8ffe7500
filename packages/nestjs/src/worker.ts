/** Runs the job worker of a NestJS application: starts it at the bootstrap, and drains it at the shutdown. */
import type { Client } from '@millrace/client';
import { type JobDefinition, type RunningWorker, type WorkerBuilder, type WorkerHealth, worker } from '@millrace/worker';
import type { OnApplicationBootstrap, OnModuleDestroy } from '@nestjs/common';
import type { FoundHandler } from './handlers.ts';
import { nestLogger } from './log.ts';
import type { MillraceOptions } from './options.ts';

/** Inject it for the health of the worker that runs all `@OnJob` methods. */
export abstract class MillraceWorker {
  /** For `pause`, `metrics` and an early `drain`. Undefined before the bootstrap, and in a process that runs no handlers. */
  abstract readonly running: RunningWorker | undefined;
  /** For a readiness probe; it makes no call. A process without handlers is ready from its bootstrap until it closes. */
  abstract health(): WorkerHealth;
}

/** Nest calls its hooks. */
export class HostedWorker implements MillraceWorker, OnApplicationBootstrap, OnModuleDestroy {
  running: RunningWorker | undefined;
  #health: WorkerHealth = { ready: false, problem: 'the application has not started yet' };
  readonly #options: MillraceOptions['worker'];
  readonly #client: Client;
  readonly #findHandlers: () => readonly FoundHandler[];

  constructor(options: MillraceOptions['worker'], client: Client, findHandlers: () => readonly FoundHandler[]) {
    this.#options = options;
    this.#client = client;
    this.#findHandlers = findHandlers;
  }

  health(): WorkerHealth {
    return this.running?.health() ?? this.#health;
  }

  onApplicationBootstrap(): void {
    const handlers = this.#options === false ? [] : this.#findHandlers();
    if (handlers.length > 0) {
      let declared: WorkerBuilder = worker({ log: nestLogger(), ...this.#options, client: this.#client });
      // One overload takes a type and another a definition, but none their union.
      for (const { job, options, handler } of handlers) declared = declared.task(job as JobDefinition<unknown, unknown>, options, handler);
      this.running = declared.run();
    }
    this.#health = { ready: true };
  }

  async onModuleDestroy(): Promise<void> {
    this.#health = { ready: false, problem: 'the application is closing' };
    await this.running?.drain();
  }
}
