/** Reads `s3://bucket/prefix?endpoint=URL&region=NAME&path-style=on`. */
import type { Problem } from '../../../../core/protocol/problem.ts';

const SETTINGS: readonly string[] = ['endpoint', 'region', 'path-style'];

export interface S3Address {
  readonly bucket: string;
  /** Empty, or with a `/` at its end. */
  readonly prefix: string;
  readonly endpoint: string | undefined;
  readonly region: string | undefined;
  /** Whether the bucket is named in the path, and not in the host. */
  readonly isPathStyle: boolean | undefined;
}

/** Whether the value of `--archive` is meant as a URL, and not as a folder. */
export function isUrl(location: string): boolean {
  return /^[a-z][a-z\d+.-]+:\//i.test(location);
}

/** The problem does not repeat the URL, which may have a password. */
export function parseS3Address(location: string): S3Address | Problem {
  const [, bucket = '', path = '', query = ''] = /^s3:\/\/([^/?]*)([^?]*)(?:\?(.*))?$/i.exec(location) ?? [];
  if (`${bucket}${path}`.includes('@') && bucket.includes(':'))
    return { problem: 'the URL must not have credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY' };
  if (!/^[\w.-]+$/.test(bucket))
    return { problem: 'expected a folder, or s3://bucket/prefix with an optional ?endpoint=https://host:port' };
  const settings = new URLSearchParams(query);
  const unknown = [...settings.keys()].find((name) => !SETTINGS.includes(name));
  if (unknown !== undefined) return { problem: `the URL has the unknown setting "${unknown}": use ${SETTINGS.join(', ')}` };
  const [endpoint, region, style] = SETTINGS.map((name) => settings.get(name) ?? undefined);
  if (endpoint !== undefined && !(/^https?:\/\/[^@]+$/.test(endpoint) && URL.canParse(endpoint)))
    return { problem: 'the endpoint must be a URL without credentials, such as https://s3.example.com' };
  if (style !== undefined && style !== 'on' && style !== 'off') return { problem: 'path-style must be on or off' };
  const parts = path.split('/').filter((part) => part !== '');
  if (parts.includes('.') || parts.includes('..')) return { problem: 'the prefix must not have the parts . and ..' };
  const prefix = parts.map((part) => `${part}/`).join('');
  return { bucket, prefix, endpoint, region, isPathStyle: style === undefined ? undefined : style === 'on' };
}
