/**
 * Tells which inputs of an HTTP task the author of the BPMN model has written, and which come from process data, which anybody may control.
 * Data must not name a secret or choose where one is sent. The broker reports the task's input mappings in the job header
 * `millrace:inputs`. A "form" is a value that a mapping can produce: the literal pieces of the model, with gaps where data goes.
 */
import type { Job } from '@millrace/worker';
import { CallError, invalid } from './call-error.ts';
import { isObject, type Members } from './values.ts';
import { type Forms, formsOfInputs, isOpen, isText, type Mapping, memberOf, type TextForm } from './written-forms.ts';

export const INPUTS_HEADER = 'millrace:inputs';

/** The optional inputs of every request. A task that does not map the required `url` can only mean that of the process. */
export const INPUTS = [
  ...['method', 'headers', 'queryParameters', 'authentication', 'authenticationConfiguration', 'clientTls', 'sendBodyWithDelete'],
  ...['followRedirects', 'documentReturnFormat', 'storeResponse', 'connectionTimeoutInSeconds', 'readTimeoutInSeconds'],
];
/** The inputs that count only if a body is sent. */
export const BODY_INPUTS = ['body', 'bodyEncoding', 'ignoreNullValues'];
/** The beginning of a URL, up to the character that ends its host. A secret can stand for scheme and host. */
const PAST_HOST = /^(?:https?:\/\/|(?!https?:))[^/?#]+[/?#]/i;

interface Report {
  /** The variables of the task itself. */
  readonly local: readonly string[];
  /** Empty if none of them names a secret. */
  readonly mappings: readonly Mapping[];
}

/** The names of the secrets that a text refers to. */
type NamesIn = (text: string) => readonly string[];

export class TaskModel {
  readonly #variables: Members;
  /** Undefined for an enqueued job. It has no model, so it inherits no variables, and its entire input counts as data. */
  readonly #report: Report | undefined;
  readonly #forms: Forms;

  constructor({ headers, variables }: Job) {
    const header = headers[INPUTS_HEADER];
    this.#variables = variables;
    this.#report = header === undefined ? undefined : (JSON.parse(header) as Report);
    this.#forms = formsOfInputs(this.#report?.mappings ?? []);
  }

  /** Whether an input mapping names the secret. */
  mentions(name: string): boolean {
    return this.#report?.mappings.some(([, source]) => source.includes(`secrets.${name}`)) === true;
  }

  /** Throws CallError if a variable of the process would shape the request. To ignore it could change a request that relies on it. */
  refuseInherited(inputs: readonly string[]): void {
    const isInherited = (name: string): boolean => this.#report?.local.includes(name) === false && (this.#variables[name] ?? '') !== '';
    const name = inputs.find(isInherited);
    if (name === undefined) return;
    throw invalid(
      `'${name}' from an input mapping of the task`,
      `it is a variable of the process: add an input with the target '${name}', and the source =${name} to use that variable or =null to ignore it`,
    );
  }

  /** Throws CallError unless each placeholder of a secret in these inputs was written there by the model. */
  refuseForeignSecrets(inputs: readonly string[], namesIn: NamesIn): void {
    for (const input of inputs) {
      const name = foreignSecretIn(this.#variables[input], memberOf(this.#forms, input), namesIn);
      if (name === undefined) continue;
      const remedy =
        this.#report === undefined
          ? 'only a BPMN task can use secrets, and only with brokers as new as this worker'
          : `if it is meant, write {{secrets.${name}}} as a text in the mapping of '${input}', outside of functions and of an if whose other branch is a variable. If not, remove it from the variable`;
      throw new CallError(
        'SECRET_NOT_ALLOWED',
        `Expected secrets only from the model, but ${name} in '${input}' can come from data: ${remedy}`,
      );
    }
  }

  /** Whether data can choose the host of the URL at this path. */
  hasOpenHost(...path: readonly string[]): boolean {
    return path.reduce(memberOf, this.#forms).some((form) => isText(form) && isOpen(form) && !PAST_HOST.test(form[0] ?? ''));
  }
}

function foreignSecretIn(value: unknown, forms: Forms, namesIn: NamesIn): string | undefined {
  if (typeof value === 'string') return namesIn(value).find((name) => !isWritten(name, value, forms));
  for (const [key, member] of Array.isArray(value) || isObject(value) ? Object.entries(value) : []) {
    const inner = memberOf(forms, key);
    const isKeyWritten = inner.length > 0 && !forms.some(isOpen);
    const name = (isKeyWritten ? undefined : namesIn(key)[0]) ?? foreignSecretIn(member, inner, namesIn);
    if (name !== undefined) return name;
  }
  return undefined;
}

/** A text contains all pieces of its form. So if the pieces name a secret as often as the text does, data has added none. */
function isWritten(name: string, text: string, forms: Forms): boolean {
  const countIn = (piece: string): number => piece.split(`secrets.${name}`).length - 1;
  const possible = forms.filter(isText).filter((form) => fits(text, form));
  return possible.length > 0 && possible.every((form) => form.reduce((sum, piece) => sum + countIn(piece), 0) >= countIn(text));
}

function fits(text: string, form: TextForm): boolean {
  if (form.length === 1) return text === form[0];
  return text.startsWith(form[0] ?? '') && text.endsWith(form.at(-1) ?? '') && form.every((piece) => text.includes(piece));
}
