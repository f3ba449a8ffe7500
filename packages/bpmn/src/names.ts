/**
 * Options that take the name of a variable or a FEEL expression. A variable may have any name, which FEEL and Zeebe's
 * mappings cannot always say. Then an attribute of Millrace's extension stands beside Zeebe's, with the text as it was given.
 */
import { isSurelyFeel, KEYWORDS } from './feel-syntax.ts';
import { type Xml, xml } from './xml.ts';

const PLAIN = /^[A-Za-z_]\w*$/;
/** One word, or words with hyphens, which FEEL would read as subtractions. */
const WORDS = /^\p{L}[\p{L}\p{N}_]*(?:-[\p{L}\p{N}_]+)*$/u;

const LITERALS = ['null', 'true', 'false'];
const REFUSED_TARGETS = [...LITERALS, 'function', 'if', 'then', 'else', 'for', 'between', 'instance', 'of'];

/** The attribute `name` for a text that names a variable, or is an expression. `isExact`: the extension names it in any case. */
export function reading(name: string, text: string, isExact = false): Xml['attributes'] {
  if (text.trim().startsWith('=')) return { [name]: text.trim() };
  const exact = { [`millrace:${name}`]: text };
  const quoted = text.includes('`') ? '=null' : `=\`${text}\``;
  const isPlain = PLAIN.test(text) && !KEYWORDS.includes(text);
  // Where a number makes sense and no variable has the name, `a-b` is a subtraction.
  const maySubtract = text.includes('-') && (name === 'source' || name === 'outputElement');
  if ((isPlain || WORDS.test(text)) && !LITERALS.includes(text))
    return { [name]: isPlain ? `=${text}` : quoted, ...((isExact || maySubtract) && exact) };
  // Programs also leave out the `=` of an expression. Only the instance knows whether `a.b` is a variable, so this is a guess.
  return { [name]: isSurelyFeel(text) ? `=${text.trim()}` : quoted, ...exact };
}

/** The attributes that make a variable the target of an input. */
function target(name: string): Xml['attributes'] {
  const isValid = name.split('.').every((part) => PLAIN.test(part)) && !REFUSED_TARGETS.includes(name);
  if (isValid && !name.includes('.')) return { target: name };
  return { target: isValid ? name : `_${name.replace(/\W/g, '_')}`, 'millrace:target': name };
}

/** Throws RangeError unless the value is a string that is not blank. */
export function required(value: unknown, what: string): string {
  if (typeof value === 'string' && value.trim() !== '') return value;
  throw new RangeError(`Expected ${what} as a string that is not blank, but got ${JSON.stringify(value) ?? typeof value}`);
}

/** Undefined without inputs. */
export function inputMapping(id: string, inputs: Readonly<Record<string, string>>): Xml | undefined {
  const mappings = Object.entries(inputs).map(([name, source], at) => {
    // An expression sees the inputs before it, but a name means the variable of the process.
    const isShadowed = Object.keys(inputs).slice(0, at).includes(source);
    return xml('zeebe:input', { ...reading('source', required(source, `the input '${name}' of '${id}'`), isShadowed), ...target(name) });
  });
  return mappings.length === 0 ? undefined : xml('zeebe:ioMapping', {}, ...mappings);
}
