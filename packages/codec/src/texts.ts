/**
 * Encrypts ("seals") an entire error message or log line with the key of a subject, such as a customer. The text is replaced by an
 * "envelope", a JSON object with the ciphertext. See "Sealed texts" in docs/reference/codec-format.md.
 */
import { Contents } from './contents.ts';
import { fieldsOf, MEMBER, type Members } from './envelope.ts';
import type { Settings } from './settings.ts';
import { warnOnce } from './warning.ts';

/** Cuts a text after so many bytes, and seals it. */
export type SealText = (text: string, bytesMax?: number) => string;

/** The envelope of this many bytes still fits the broker's limit of 10,000 characters for an error message. */
const MESSAGE_BYTES_MAX = 6_000;
const SEALED_TEXT = /\{"millrace:codec":\{(?:"\w+":(?:1|"(?:[^"\\]|\\.)*"),?){5}\}\}/g;

/** Fetches the key now, because a log line cannot wait for it. */
export async function textSealer(settings: Settings, subject: string): Promise<SealText> {
  const seal = await new Contents(settings).sealer(subject);
  return (text, bytesMax = MESSAGE_BYTES_MAX) => {
    const bytes = Buffer.alloc(bytesMax);
    return JSON.stringify({ [MEMBER]: seal(bytes.subarray(0, bytes.write(text))) });
  };
}

/** Opens each sealed text inside a text. */
export async function openTexts(settings: Settings, text: string): Promise<string> {
  const contents = new Contents(settings);
  const opened: string[] = [];
  for (const found of text.match(SEALED_TEXT) ?? []) opened.push((await contents.read(fieldsOf(JSON.parse(found) as Members))).toString());
  return text.replace(SEALED_TEXT, () => opened.shift() ?? '');
}

/** Texts are not sealed by default, because existing programs read them. So the codec warns until the user has chosen. */
export function warnOfPlainTexts(): void {
  const problem = 'A job with sealed values has sent an error or a log line in plain, with only the recognized values replaced';
  warnOnce('MILLRACE_CODEC_PLAIN_TEXT', `${problem}. Set encrypt.texts to true to seal such texts, or to false to keep them readable`);
}
