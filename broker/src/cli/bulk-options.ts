/** Checks the options of commands that change many things at once. A condition that was dropped would widen what they change. */
import { type Command, Option } from 'commander';
import type { ClientCommand } from './client-command.ts';
import { UsageError } from './exit.ts';

/** These options do not select what is changed, so they may be repeated, for example to override the value in a script or an alias. */
const OVERRIDABLE: ReadonlySet<string> = new Set(['address', 'rate', 'limit', 'timeout']);
/** An empty `--prefix` is valid: it means the root of an S3 bucket. */
const MAY_BE_EMPTY: ReadonlySet<string> = new Set(['prefix']);

/** Makes a command line fail if a flag is empty, or has two values of which commander would keep the last. */
export function guardFlags(command: Command): void {
  for (const option of command.options.filter((one) => one.required && !OVERRIDABLE.has(one.name()))) {
    let first: string | undefined;
    command.on(`option:${option.name()}`, (value: string) => {
      expectValue(option, value);
      first ??= value;
      if (option.variadic || value === first) return;
      const remedy = option.flags.endsWith('<list>')
        ? 'give it once, with commas between the values'
        : 'run the command once for each value';
      throw new UsageError(`${option.long} is given more than once: ${remedy}`);
    });
  }
}

/** Throws a {@link UsageError} if a program passes an option that is unknown, empty, or of a type that the command would not read. */
export function checkOptions({ name: command, options = [] }: ClientCommand, given: Readonly<Record<string, unknown>>): void {
  const known = options.map(([flags]) => new Option(flags));
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined) continue;
    const option = known.find((one) => one.attributeName() === name);
    if (option === undefined)
      throw new UsageError(`'${name}' is not an option of ${command}: use ${known.map((one) => one.attributeName()).join(', ')}`);
    const [fits, expected] = option.variadic
      ? [Array.isArray(value), 'a list']
      : option.required
        ? [typeof value === 'string' || typeof value === 'number', 'one text or number']
        : [typeof value === 'boolean', 'true or false'];
    if (!fits) throw new UsageError(`the option '${name}' has the wrong type: use ${expected}`);
    for (const one of [value as string | number | boolean | string[]].flat()) expectValue(option, String(one));
  }
}

function expectValue(option: Option, value: string): void {
  if (value.trim() === '' && !MAY_BE_EMPTY.has(option.name())) throw new UsageError(`${option.long} is empty: give it a value`);
}
