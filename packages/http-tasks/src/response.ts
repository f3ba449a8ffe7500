/** Prepares the response of an HTTP task for the task's FEEL expressions: decodes its body, and redacts its secrets. */
import { CallError } from './call-error.ts';
import type { RawResponse } from './exchange.ts';
import type { Redactor } from './redactor.ts';
import { readBody, type TextFormat } from './response-body.ts';

/** A response as expressions see it. */
export interface HttpResponse extends Pick<RawResponse, 'status' | 'reason' | 'headers'> {
  /** A JSON value, a text or base64; null if it is empty. */
  readonly body: unknown;
  readonly bodyEncoding?: 'base64';
}

/** A response in two readings. They differ if it has a value that equals a short secret, as its echo or by chance. */
export interface Readings {
  /** Without anything that may be a secret. */
  readonly strict: HttpResponse;
  /** Without what surely is one. */
  readonly lenient: HttpResponse;
}

/** What a task wants of the body. */
export interface BodyUse {
  readonly isRead: boolean;
  readonly asText: TextFormat | undefined;
}

/**
 * Throws CallError if the task reads a body that cannot be passed on intact. It does not for a status of 400 or more, so that the task sees
 * that failure instead.
 */
export function readingsOf(raw: RawResponse, { isRead, asText }: BodyUse, redactor: Redactor): Readings {
  const { status, bytes } = raw;
  const isNeeded = isRead && status < 400;
  const { value, isBase64, brokenCharset } = readBody(bytes, raw.contentType, status < 400 ? asText : undefined);
  if (isNeeded && brokenCharset !== undefined)
    throw new CallError(
      'UNREADABLE_RESPONSE',
      `Expected the body of the response (status ${status}) to be a text in ${brokenCharset}, but it is none: ` +
        "set 'documentReturnFormat.encoding' to its character set, and 'documentReturnFormat.choice' to TEXT if the response names a wrong one",
    );
  const head = { status, reason: redactor.redact(raw.reason), headers: redactor.redact(raw.headers) };
  const strictHead = redactor.redactDoubtful(head, false);
  if (isBase64 === undefined) {
    const body = redactor.redact(value);
    return { lenient: { ...head, body }, strict: { ...strictHead, body: redactor.redactDoubtful(body, true) } };
  }
  const hasSecret = [bytes.toString(), bytes.toString('latin1')].some((text) => redactor.redact(text) !== text);
  if (hasSecret && isNeeded)
    throw new CallError(
      'SECRET_IN_RESPONSE',
      `Expected a binary response (status ${status}) without secrets, but it has one, and redaction would damage it: read only its status and headers`,
    );
  const content = hasSecret ? { body: null } : ({ body: value, bodyEncoding: 'base64' } as const);
  return { lenient: { ...head, ...content }, strict: { ...strictHead, ...content } };
}
