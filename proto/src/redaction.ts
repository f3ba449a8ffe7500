/**
 * Finds and redacts credentials in log lines and errors, by their usual names and forms. The input is untrusted, so each pattern must run
 * in linear time.
 */

/** What stands in place of a credential. */
export const REDACTED = '[redacted]';

/** UTF-16 units of a text that are searched and returned: far more than the broker keeps. */
const SEARCHED_LENGTH_MAX = 100_000;
/** Matches the snake-case name of a credential. It skips `tokens`, which is usually a count, and a plain `key`, which is usually an id. */
const CREDENTIAL_NAME =
  /token(?!s|_count)|secret|passw(?:or)?d|passphrase|credential|authori[sz]ation|cookie|session_?id|(?:api|access|private|signing|encryption|hmac|master|ssh)_?key|(?:^|_)(?:auth|auth_?header|bearer|jwt|pwd|otp|pin|cvv|cvc)$/;
/** A name such as `db_pass` is a password, unless its value is a number: then it probably counts the passes of a loop. */
const PASS_NAME = /(?:^|_)pass$/;
/** The value of an Authorization header, and a URL with a password. */
const CREDENTIAL_VALUE = /^(?:Bearer \S+|Basic [\w+/=]{16,})$|^[\w+]+:\/\/[^\s/:@]*:[^\s/@]+@/i;
/** A password in a URL. Digits followed by `?` or `,` are a port instead. Oracle's JDBC URLs have the form `user/password@host`. */
const URL_PASSWORD = /(:\/\/[^\s/:"]*:(?!\d+[?,]))[^\s/"]+(?=@)|(jdbc:oracle:\w+:\w+\/)[^\s/@]+(?=@)/gi;
/** A bearer token. A short word without digits after "bearer" is ordinary prose, and is left alone. */
const BEARER_TOKEN = /\b(bearer +)(?=[a-z._-]*\d|[\w.~+/-]{20})[\w.~+/=-]+/gi;
/**
 * The start of a `name=value` or `name: value` pair. The first alternative skips the Base64 `data` of an encrypted value, whose end may
 * look like a pair, such as `aPin=`.
 */
const PAIR_START = /"data": ?"[A-Za-z\d+/]*=*"|(?<![\w-])([\w-]+)((?:\\*["'])? *(?:=>|=|:) *)/g;
/**
 * The names for which an unquoted value after a colon is redacted. With other names it is probably prose, as in "invalid token: expired".
 */
const HEADER_NAME = /^(?:authorization|cookie|password)$|[_-]|api_?key|.(?:token|secret|password|header)$/i;
const QUOTED_VALUE = /^(?:"(?:[^"\\]|\\.)*"?|'(?:[^'\\]|\\.)*'?|\\".*?(?:(?<!\\)\\"|$)|\[[^\]]*\]?|\{[^}]*\}?)/s;
const PLAIN_VALUE = /^(?:(?:bearer|basic|token|apikey|negotiate|bot) +)?[^\s&;"]+/i;
const COOKIES = /^\S+(?:(?<=;) \S+)*/;

/** Whether a field is a credential as a whole. `text` is how its value would be written. */
export function isCredential(name: string, value: unknown, text: string): boolean {
  return (typeof value !== 'boolean' && isCredentialName(name, typeof value === 'number')) || CREDENTIAL_VALUE.test(text);
}

/**
 * Replaces passwords in URLs, bearer tokens, and the values of pairs such as `password=a` and `"token": "a"`. It drops what follows
 * the first 100,000 characters.
 */
export function withoutCredentials(text: string): string {
  if (text === '') return text;
  const searched = text.slice(0, SEARCHED_LENGTH_MAX);
  return withoutPairs(searched.replace(URL_PASSWORD, `$1$2${REDACTED}`)).replace(BEARER_TOKEN, `$1${REDACTED}`);
}

function withoutPairs(text: string): string {
  let kept = '';
  let from = 0;
  for (const { 0: start, 1: name = '', 2: separator = '', index } of text.matchAll(PAIR_START)) {
    if (index < from) continue;
    const at = index + start.length;
    const credential = credentialAtStart(text.slice(at), name, separator);
    if (credential === undefined) continue;
    kept += text.slice(from, at) + REDACTED;
    from = at + credential.length;
  }
  return kept + text.slice(from);
}

function credentialAtStart(rest: string, name: string, separator: string): string | undefined {
  if (/^(?:true|false|null)\b/.test(rest) || !isCredentialName(name, /^\d+\b/.test(rest))) return undefined;
  const quoted = QUOTED_VALUE.exec(rest)?.[0];
  if (quoted !== undefined || (separator.trim() === ':' && !HEADER_NAME.test(name))) return quoted;
  return (/cookie/i.test(name) ? COOKIES : PLAIN_VALUE).exec(rest)?.[0];
}

function isCredentialName(name: string, hasNumber: boolean): boolean {
  const words = name.replace(/(?<=[a-z])(?=[A-Z])|\W/g, '_').toLowerCase();
  return CREDENTIAL_NAME.test(words) || (!hasNumber && PASS_NAME.test(words));
}
