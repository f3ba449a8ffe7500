/** How a secret is written into a text that has a syntax of its own, so that the server reads it whole. */

/** The text around a placeholder. */
export interface Place {
  /** With the secrets that are already in it. */
  readonly before: string;
  readonly after: string;
}

export type Escape = (secret: string, place: Place) => string;

/** A URL that has not reached its path, query or fragment. */
const UP_TO_HOST = /^[^/?#]*(?:\/\/[^/?#]*)?$/;

/** A secret at the beginning or in the place of the host is a piece of URL. Anywhere else it is one value. */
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
