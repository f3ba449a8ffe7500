/** A process definition made in code, and the types that it gives to workers and clients. */
import { writeDefinitions } from './definitions.ts';
import { checkJoins } from './endings.ts';
import { type Branch, stepsOf } from './flow.ts';
import { layOut } from './layout.ts';
import { required } from './names.ts';
import type { ProcessOptions, SignalStartOptions } from './options.ts';
import { type Element, element, timerDefinition } from './steps.ts';
import type { JobUse, None, OneOf } from './variables.ts';

/** A file to deploy. */
export interface Resource {
  /** The id of the process, with `.bpmn`. */
  readonly name: string;
  /** BPMN 2.0 XML with a diagram. */
  readonly content: string;
}

/** A process that starts with the variables `V` and has the jobs `J`. */
export interface ProcessDefinition<V = unknown, J = unknown> {
  /** The process id, for `createInstance`. */
  readonly id: string;
  /** For the compiler; never set. */
  readonly types?: { readonly variables: V; readonly jobs: J };
  /** BPMN 2.0 XML with a diagram, the same at each call. Rejects with RangeError above 1,000 elements. */
  toXml(): Promise<string>;
  /** This process and all definitions that it calls: `client.deploy(await order.toResources())`. */
  toResources(): Promise<Resource[]>;
}

/** The variables that a process starts with. */
export type VariablesOf<P> = P extends ProcessDefinition<infer V> ? V : never;

type UsesOf<P> = P extends ProcessDefinition<unknown, infer J> ? Extract<J, JobUse> : never;

/** The job types of a process, or of a union of processes, for `worker<JobTypesOf<typeof order>>()`. */
export type JobTypesOf<P> = {
  readonly [Type in UsesOf<P>['type']]: {
    readonly [Part in 'headers' | 'inputs' | 'outputs']: OneOf<Extract<UsesOf<P>, { readonly type: Type }>[Part]>;
  };
};

/**
 * Job types that only instances of older versions need: `worker<JobTypesOf<typeof order> & RetiredJobTypes<'fax'>>()`. Each needs
 * a handler, whose variables are not known.
 */
export type RetiredJobTypes<Type extends string> = Readonly<
  Record<Type, { readonly headers: Readonly<Record<string, string>>; readonly inputs: object; readonly outputs: object }>
>;

/**
 * Defines a process. It begins with the start event `start`, and a path without an end event gets one. Throws RangeError
 * for an id that is used twice, a step that no path reaches, compensation that cannot work, a parallel join that can wait
 * for ever, and invalid options. The broker checks FEEL at deployment.
 *
 * @example
 * const order = defineProcess('order', { variables: variables<{ total: number }>() }, (flow) =>
 *   flow.serviceTask('charge-card').timer('cool-down', { duration: '1h' }).end('done'),
 * );
 * await client.deploy(await order.toResources());
 */
export function defineProcess<V = None, J = never>(
  id: string,
  options: ProcessOptions<V> | SignalStartOptions<V>,
  body: Branch<NoInfer<V>, unknown, J>,
): ProcessDefinition<V, J> {
  if (typeof options === 'function') throw new TypeError(`Expected options before the flow: defineProcess('${id}', {}, (flow) => ...)`);
  const process = element('process', id, options, ['variables', 'start', 'endlessJoins']);
  const steps = stepsOf(body, id);
  const { text, called } = writeDefinitions(process, startEvent(options), steps);
  checkJoins(steps, options.endlessJoins);
  const toXml = () => layOut(text);
  return {
    id,
    toXml,
    async toResources() {
      const others = await Promise.all(called.map((one) => (one as ProcessDefinition).toResources()));
      const contents = new Map<string, string>();
      for (const { name, content } of [{ name: `${id}.bpmn`, content: await toXml() }, ...others.flat()]) {
        if ((contents.get(name) ?? content) !== content)
          throw new RangeError(`Expected one definition for each process id, but '${id}' leads to two different ones for ${name}`);
        contents.set(name, content);
      }
      return [...contents].map(([name, content]) => ({ name, content }));
    },
  };
}

function startEvent({ start }: ProcessOptions<unknown> | SignalStartOptions<unknown>): Element {
  const event = element('startEvent', 'start', { name: '' });
  if (start === undefined) return event;
  if ('message' in start) return { ...event, name: start.message, message: { name: start.message } };
  if ('signal' in start) return { ...event, name: start.signal, signal: required(start.signal, 'the signal of start') };
  if ('cycle' in start) return { ...event, name: start.cycle, detail: timerDefinition('timeCycle', start.cycle) };
  throw new RangeError(`Expected start to have a message, a signal or a cycle, but got ${JSON.stringify(start)}`);
}
