/** The version of this package, read from its manifest. */
import { readFileSync } from 'node:fs';
import { engineFingerprint } from '../../gen/engine.ts';

const manifest: { readonly version: string } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'));

/** Version of the broker, as semantic version. */
export const brokerVersion: string = manifest.version;

/**
 * The version with a fingerprint of the engine. Two clones can have the same version.
 */
export const engineVersion = `${brokerVersion}, engine ${engineFingerprint}`;
