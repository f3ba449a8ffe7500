/** The build of this process. */
import { type Build, LEVELS } from '../../../core/protocol/levels.ts';
import { engineFingerprint } from '../../../gen/engine.ts';
import { zoneRulesVersion } from '../../platform/clock.ts';
import { brokerVersion } from '../../platform/version.ts';

/** Commands have the same results only with the same engine and the same rules of time zones, which come with Node. */
export const ownBuild: Build = { id: `${brokerVersion}-${engineFingerprint}-tz${zoneRulesVersion}`, levels: LEVELS };
