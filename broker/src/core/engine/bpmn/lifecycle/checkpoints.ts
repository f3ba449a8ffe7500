/** Checkpoints and the variables of a failure are local to the element of their job. They must not take its result. */
import { documentMembers } from '../../../protocol/document.ts';
import type { ElementContext } from '../../processing/element-context.ts';
import { localOutputOf } from '../../processing/loop-output.ts';
import { setVariable } from '../../processing/variables.ts';
import { isInnerInstance } from './subscriptions.ts';

/**
 * Prepares the scope of a job for its result, so that this goes where it would go without checkpoints. A merge passes a scope that
 * holds an equal value, so each checkpoint gets the value of the result. Locals that the model declares take the result, as in Zeebe.
 */
export function letResultPass(context: ElementContext, result: string): void {
  const { p, key, instance, element } = context;
  const locals = p.state.variables.of(key);
  if (locals.size === 0 || result === '{}' || element.outputs.length > 0) return;
  const loop = isInnerInstance(context) ? element.loop : undefined;
  const output = loop && localOutputOf(loop);
  const isInput = (name: string): boolean =>
    element.inputs.some(({ target }) => target[0] === name) ||
    (loop !== undefined && (name === loop.inputElement || name === 'loopCounter'));
  const saved = [...locals.values()].filter(({ name, value }) => !isInput(name) && (name !== output || value !== 'null'));
  if (saved.length === 0) return;
  const names = new Set(saved.map(({ name }) => name));
  // The output element begins as null. With the value of the result, it would let that out of its round.
  for (const { name, value } of documentMembers(result))
    if (names.has(name)) setVariable(p, instance, key, name, name === output ? 'null' : value);
}
