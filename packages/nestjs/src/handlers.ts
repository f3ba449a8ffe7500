/** Finds the `@OnJob` methods of a NestJS application's providers and controllers, and wraps each as a job handler. */
import type { Handler, Job, StepContext } from '@millrace/worker';
import { ContextIdFactory, type DiscoveryService, type ModuleRef } from '@nestjs/core';
import { type Mark, marksOf } from './decorators.ts';

/** What `@Inject(REQUEST)` gives to a request-scoped provider while it serves a job. */
export interface JobRequest {
  readonly job: Job<unknown>;
  readonly ctx: StepContext;
}

type AnyHandler = Handler<unknown, unknown, StepContext>;
type Wrapper = ReturnType<DiscoveryService['getProviders']>[number];

export interface FoundHandler extends Mark {
  readonly handler: AnyHandler;
}

/** Throws if a job type has two handlers. */
export function findHandlers(discovery: DiscoveryService, moduleRef: ModuleRef): readonly FoundHandler[] {
  const places = new Map<string, string>();
  const instances = new Set<unknown>();
  // A factory or a value can give an existing provider a second token, as an alias does.
  const isFirst = ({ instance }: Wrapper): boolean => !instance || (!instances.has(instance) && Boolean(instances.add(instance)));
  const wrappers = [...discovery.getProviders(), ...discovery.getControllers()].filter((one) => !one.isAlias && isFirst(one));
  return wrappers.flatMap((wrapper) =>
    marksOf(wrapper.instance ? Object.getPrototypeOf(wrapper.instance) : wrapper.metatype?.prototype).map((mark) => {
      const type = typeof mark.job === 'string' ? mark.job : mark.job.type;
      const place = `${String(wrapper.name)}.${String(mark.method)} in ${wrapper.host?.name}`;
      if (places.has(type))
        throw new RangeError(`Expected one handler for '${type}', but found ${places.get(type)} and ${place}: remove one`);
      places.set(type, place);
      return { ...mark, handler: handlerOf(wrapper, mark, moduleRef) };
    }),
  );
}

function handlerOf(wrapper: Wrapper, { method }: Mark, moduleRef: ModuleRef): AnyHandler {
  const call = (instance: object, { job, ctx }: JobRequest): unknown =>
    (Reflect.get(instance, method) as AnyHandler).call(instance, job, ctx);
  if (wrapper.isDependencyTreeStatic() && !wrapper.isTransient) return (job, ctx) => call(wrapper.instance as object, { job, ctx });
  return async (job, ctx) => {
    const contextId = ContextIdFactory.create();
    moduleRef.registerRequestByContextId<JobRequest>({ job, ctx }, contextId);
    return call(await moduleRef.resolve<object>(wrapper.token, contextId, { strict: false }), { job, ctx });
  };
}
