/**
 * Writes the XML attributes for builder options that take either the name of a variable or a FEEL expression. A variable may have any name,
 * but FEEL and Zeebe's mappings cannot express every name. In such a case, a `millrace:` attribute with the original string is written
 * beside Zeebe's attribute.
 */
import { isSurelyFeel, KEYWORDS } from './feel-syntax.ts';
import { type Xml, xml } from './xml.ts';

const PLAIN = /^[A-Za-z_]\w*$/;
/** One word, or words with hyphens, which FEEL would read as subtractions. */
const WORDS = /^\p{L}[\p{L}\p{N}_]*(?:-[\p{L}\p{N}_]+)*$/u;

const LITERALS = ['null', 'true', 'false'];
const REFUSED_TARGETS = [...LITERALS, 'function', 'if', 'then', 'else', 'for', 'between', 'instance', 'of'];

/**
 * The attribute `name` for a string that names a variable or is an expression. `isExact`: add the `millrace:` attribute even for a plain
 * name.
 */
export function reading(name: string, text: string, isExact = false): Xml['attributes'] {
  if (text.trim().startsWith('=')) return { [name]: text.trim() };
  const exact = { [`millrace:${name}`]: text };
  const quoted = text.includes('`') ? '=null' : `=\`${text}\``;
  const isPlain = PLAIN.test(text) && !KEYWORDS.includes(text);
  // These attributes can take a number, so `a-b` may mean a subtraction. The broker decides by whether a variable has that name.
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
    // In FEEL, an earlier input hides the process variable of the same name. But a plain name must mean the process variable.
    const isShadowed = Object.keys(inputs).slice(0, at).includes(source);
    return xml('zeebe:input', { ...reading('source', required(source, `the input '${name}' of '${id}'`), isShadowed), ...target(name) });
  });
  return mappings.length === 0 ? undefined : xml('zeebe:ioMapping', {}, ...mappings);
}
