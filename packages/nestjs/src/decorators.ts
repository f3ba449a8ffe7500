/** The NestJS decorators: `@OnJob` marks a method as a job handler, and `@InjectClient` injects the client. */
import type { Handler, JobDefinition, StepContext, TaskOptions } from '@millrace/worker';
import { Inject } from '@nestjs/common';
import { MILLRACE_CLIENT } from './options.ts';

/** The marks are on the prototype and not on the method, which another decorator may replace. */
const MARKS = Symbol.for('millrace.nestjs.handlers');

export interface Mark {
  readonly method: string | symbol;
  readonly job: string | JobDefinition<unknown, unknown>;
  readonly options: TaskOptions<unknown, unknown>;
}

/** It compiles only on a method that is a handler of the type `H`. */
export type OnJobDecorator<H> = <M extends H>(prototype: object, method: string | symbol, descriptor: TypedPropertyDescriptor<M>) => void;

/** Includes the marks of base classes. */
export function marksOf(prototype: unknown): readonly Mark[] {
  const marks: unknown = Reflect.get(Object(prototype), MARKS);
  return Array.isArray(marks) ? (marks as Mark[]) : [];
}

/**
 * Makes a method of a provider or controller the handler of a job type. It gets `(job, ctx)`, and `options` are those of `task`.
 * Throws a TypeError on a static method or a property.
 */
export function OnJob<I, O>(job: JobDefinition<I, O, unknown>, options?: TaskOptions<I, O>): OnJobDecorator<Handler<I, O, StepContext>>;
export function OnJob(type: string, options?: TaskOptions<unknown, unknown>): OnJobDecorator<Handler<never, object, StepContext>>;
export function OnJob(job: Mark['job'], options: Mark['options'] = {}): OnJobDecorator<unknown> {
  return (prototype, method, descriptor?: PropertyDescriptor) => {
    if (typeof prototype === 'function' || typeof descriptor?.value !== 'function')
      throw new TypeError(`Expected @OnJob on a method that is not static, with experimentalDecorators, but it is on ${String(method)}`);
    if (!job)
      throw new TypeError(`Expected a job for @OnJob on ${String(method)}, but got none: look for a circular import of its definition`);
    // The mark of an overriding method replaces the inherited one.
    const inherited = marksOf(Object.getPrototypeOf(prototype));
    const kept = marksOf(prototype).filter((mark) => mark.method !== method || !inherited.includes(mark));
    Object.defineProperty(prototype, MARKS, { value: [...kept, { method, job, options }], configurable: true });
  };
}

/** Injects the application's `Client`. The module closes it. */
export function InjectClient(): PropertyDecorator & ParameterDecorator {
  return Inject(MILLRACE_CLIENT);
}
