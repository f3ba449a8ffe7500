/** The checksum of an upload to S3. */
import { createHash, getFips } from 'node:crypto';

/** A bucket with Object Lock refuses an upload without a checksum. All S3-compatible services know MD5, but Node in FIPS mode lacks it. */
export function checksumOf(content: Uint8Array): { ContentMD5: string } | { ChecksumSHA256: string } {
  const digest = (algorithm: string): string => createHash(algorithm).update(content).digest('base64');
  return getFips() ? { ChecksumSHA256: digest('sha256') } : { ContentMD5: digest('md5') };
}
