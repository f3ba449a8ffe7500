/** The version of this package. `npm run release -- set-version` writes it. */
import { engineFingerprint } from '../../gen/engine.ts';

/** Version of the broker, as semantic version. */
export const brokerVersion: string = '0.5.0';

/**
 * The version with a fingerprint of the engine. Two clones can have the same version.
 */
export const engineVersion = `${brokerVersion}, engine ${engineFingerprint}`;
