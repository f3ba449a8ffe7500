/**
 * The shared state for reading the logic of one DMN file: the types that the file defines, the compiler of its FEEL expressions, and its
 * problems and warnings.
 */
import { unknownFunctionText } from '../feel/calls.ts';
import { compileExpression, compileUnaryTests, type Declarations, type Expression } from '../feel/expression.ts';
import { ANY_TYPE, type FeelType, type NamedTypes } from '../feel/type.ts';
import { about, type ModelProblem, PROBLEMS_MAX, problem } from '../model/problem.ts';
import { attribute, type XmlElement } from '../model/xml/xml-element.ts';
import { isProblem } from '../protocol/problem.ts';
import { child, children, placeInTable, textOf } from './dmn-element.ts';

/**
 * The result for an expression that is refused. It is never evaluated, because the file is not
 * deployed.
 */
const REFUSED_EXPRESSION: Expression = { text: '', names: new Set(), calls: [], evaluate: () => ({ ok: true, value: null, warnings: [] }) };

/** Compiles the expressions of one file and collects its problems. */
export class LogicReader {
  readonly problems: ModelProblem[] = [];
  /** Problems that do not prevent the deployment. */
  readonly warnings: ModelProblem[] = [];
  /**
   * Names that an invocation may call: required knowledge models and decisions, and what the node
   * declares.
   */
  callable: ReadonlySet<string> = new Set();
  readonly #language: string;
  /** Any name or id in the file may be the name of a function. */
  readonly #declarations: Declarations;
  readonly #compiled = new Map<string, Expression>();

  constructor(root: XmlElement) {
    this.#language = attribute(root, 'expressionLanguage').trim();
    const names = namesWithin(root, 'name');
    this.#declarations = {
      functions: new Set([...names, ...namesWithin(root, 'id')]),
      spacedNames: spacedNames(names),
      types: readTypes(root),
    };
  }

  /** Adds the problem `Expected <expected>, but <found>` of an element. */
  refuse(element: XmlElement, expected: string, found: string): void {
    if (this.problems.length < PROBLEMS_MAX) this.problems.push(problem(element, expected, found, placeInTable(element)));
  }

  /** The expression of an element with `<text>`. */
  expression(element: XmlElement): Expression {
    this.checkLanguage(element);
    return this.#compile(element, textOf(element), compileExpression);
  }

  /** The tests of an input entry. An empty text accepts any value. */
  tests(element: XmlElement): Expression {
    this.checkLanguage(element);
    return this.#compile(element, textOf(element) || '-', compileUnaryTests);
  }

  /** The expression for an element that is missing. The problem has been added already. */
  get missing(): Expression {
    return REFUSED_EXPRESSION;
  }

  /** Checks that the expression language is FEEL, the only one that is supported. */
  checkLanguage(element: XmlElement): void {
    const language = attribute(element, 'expressionLanguage').trim() || this.#language;
    if (!isFeel(language)) this.refuse(element, `the expression language 'feel'`, `it is '${language.slice(0, 100)}'`);
  }

  /** The first child of that name. If there is none, this adds a problem. */
  required(element: XmlElement, name: string): XmlElement | undefined {
    const found = child(element, name);
    if (found === undefined) this.refuse(element, `<${name}> to be there`, 'it is not');
    return found;
  }

  #compile(element: XmlElement, text: string, compile: typeof compileExpression): Expression {
    // The same text has different code as a test and as an expression.
    const key = `${compile === compileExpression ? '=' : '?'}${text}`;
    const known = this.#compiled.get(key);
    if (known !== undefined) return known;
    const compiled = compile(text, this.#declarations);
    if (!isProblem(compiled)) {
      this.#keep(element, key, compiled);
      return compiled;
    }
    if (text === '') this.refuse(element, 'FEEL', `there is nothing: write null for no value`);
    else this.refuse(element, 'FEEL', `'${text.slice(0, 200)}' is not: ${compiled.problem}`);
    return REFUSED_EXPRESSION;
  }

  #keep(element: XmlElement, key: string, expression: Expression): void {
    this.#compiled.set(key, expression);
    for (const call of expression.calls) {
      if (call.isKnown || this.warnings.length >= PROBLEMS_MAX) continue;
      this.warnings.push(about(element, unknownFunctionText(call), placeInTable(element)));
    }
  }
}

/** Whether the language is FEEL, by its name or by the URL of any version. */
function isFeel(language: string): boolean {
  return (
    language === '' ||
    language.toLowerCase() === 'feel' ||
    /^https?:\/\/www\.omg\.org\/spec\/(?:FEEL\/\d+|DMN\/\d+\/FEEL\/)$/.test(language)
  );
}

/** The values of one attribute, of an element and everything inside of it. */
export function namesWithin(root: XmlElement, attributeName: 'name' | 'id'): ReadonlySet<string> {
  const names = new Set<string>();
  const visit = (element: XmlElement): void => {
    const name = element.attributes.get(attributeName);
    if (name !== undefined) names.add(name);
    for (const one of element.children) visit(one);
  };
  visit(root);
  return names;
}

const WORD_OPERATORS: ReadonlySet<string> = new Set(['and', 'or', 'in', 'between', 'instance', 'then', 'else', 'return', 'satisfies']);

/** Names of several words that expressions may contain without backticks. */
function spacedNames(names: ReadonlySet<string>): ReadonlySet<string> {
  const words = [...names].map((name) => name.trim().split(/\s+/));
  return new Set(words.filter((name) => name.length > 1 && !isExpression(name)).map((name) => name.join(' ')));
}

/** Whether the words are an expression such as `a and b`. Zeebe 8.6 reads such words as an expression, so they must not count as a name. */
function isExpression(words: readonly string[]): boolean {
  return words.length % 2 === 1 && words.every((word, i) => WORD_OPERATORS.has(word) === (i % 2 === 1));
}

/**
 * The types that the file defines, by name. Allowed values are not part of a type. DMN 1.5, 7.3.3.
 */
function readTypes(root: XmlElement): NamedTypes {
  return new Map(children(root, 'itemDefinition').map((element) => [attribute(element, 'name').trim(), typeOf(element)]));
}

function typeOf(element: XmlElement): FeelType {
  const item = itemOf(element);
  return attribute(element, 'isCollection') === 'true' ? { kind: 'list', item } : item;
}

function itemOf(element: XmlElement): FeelType {
  const called = child(element, 'functionItem');
  if (called !== undefined) {
    const parameters = children(called, 'parameters').map((one) => named(attribute(one, 'typeRef')));
    return { kind: 'function', parameters, result: named(attribute(called, 'outputTypeRef')) };
  }
  const components = children(element, 'itemComponent');
  if (components.length === 0) return named(child(element, 'typeRef')?.text ?? '');
  return { kind: 'context', entries: new Map(components.map((one) => [attribute(one, 'name').trim(), typeOf(one)])) };
}

/**
 * The type that a reference names, without its prefix of DMN 1.1. An empty reference means any
 * type.
 */
function named(reference: string): FeelType {
  const name = reference.trim();
  return name === '' ? ANY_TYPE : { kind: 'named', name: name.slice(name.indexOf(':') + 1) };
}
