/** Escapes a secret that replaces a placeholder in a URL, a form, JSON or XML, so that the server of an HTTP task reads it unchanged. */

/** The text around a placeholder. */
export interface Place {
  /** The text before it, with earlier placeholders already replaced. */
  readonly before: string;
  readonly after: string;
}

export type Escape = (secret: string, place: Place) => string;

/** A URL that has not reached its path, query or fragment. */
const UP_TO_HOST = /^[^/?#]*(?:\/\/[^/?#]*)?$/;

/** A secret at the beginning or in the position of the host is a piece of URL, and stays as it is. Anywhere else it is percent-encoded. */
export const inUrl: Escape = (secret, { before, after }) => {
  const isUserInfo = before.trim() !== '' && /^[^/?#]*@/.test(after);
  if (UP_TO_HOST.test(before) && !isUserInfo) return secret;
  // A colon may separate user and password, and means nothing in a path or query.
  return encodeURIComponent(secret).replaceAll('%3A', ':');
};

/** A secret that is the whole body is the form itself. */
const inForm: Escape = (secret, { before, after }) => (before + after === '' ? secret : encodeURIComponent(secret));

/** Outside of quotes, a secret is JSON itself, such as a number. */
const inJson: Escape = (secret, { before }) => {
  const quotes = before.replace(/\\.|[^"]/gs, '').length;
  return quotes % 2 === 0 ? secret : JSON.stringify(secret).slice(1, -1);
};

const inXml: Escape = (secret, { before, after }) => {
  if (before + after === '') return secret;
  if (before.lastIndexOf('<![CDATA[') > before.lastIndexOf(']]>')) return secret.replaceAll(']]>', ']]]]><![CDATA[>');
  return secret.replace(/[&<>"'\t\r\n]/g, (character) => `&#${character.charCodeAt(0)};`);
};

/** For a body that the model gives as a string. Undefined if its content type has no escapes that are known here. */
export function inBody(contentType: string): Escape | undefined {
  if (/^\s*application\/x-www-form-urlencoded/i.test(contentType)) return inForm;
  if (/^[^;]*json/i.test(contentType)) return inJson;
  return /^[^;]*[/+]xml\b/i.test(contentType) ? inXml : undefined;
}
