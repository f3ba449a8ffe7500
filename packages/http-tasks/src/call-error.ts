/** The failure of an HTTP task, as its error expression sees it. */

/** Codes of failures that another attempt would repeat. They become an incident at once. */
const PERMANENT = [
  'INVALID_INPUT',
  'HOST_NOT_ALLOWED',
  'SECRET_MISSING',
  'SECRET_NOT_ALLOWED',
  'RESPONSE_TOO_LARGE',
  'TOO_MANY_REDIRECTS',
  'UNREADABLE_RESPONSE',
  'SECRET_IN_RESPONSE',
] as const;

/** A status code of 400 or more as text, or the name of another failure. */
type Code = (typeof PERMANENT)[number] | 'TIMEOUT' | 'CONNECTION_FAILED' | 'INVALID_RESPONSE' | 'OAUTH_FAILED' | `${number}`;

/** Its message can contain secrets: redact it before it leaves the worker. */
export class CallError extends Error {
  override readonly name = 'CallError';
  readonly code: Code;
  /** What Camunda's connector calls this failure. */
  readonly camundaCode: string;

  constructor(code: Code, message: string, camundaCode: string = code === 'TIMEOUT' || code === 'CONNECTION_FAILED' ? '408' : code) {
    super(message);
    this.code = code;
    this.camundaCode = camundaCode;
  }

  get isPermanent(): boolean {
    return PERMANENT.some((code) => code === this.code);
  }
}

export function invalid(expected: string, found: string): CallError {
  return new CallError('INVALID_INPUT', `Expected ${expected}, but ${found}`);
}
