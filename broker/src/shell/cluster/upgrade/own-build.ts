/** The build of this process. */
import { type Build, LEVELS } from '../../../core/protocol/levels.ts';
import { engineFingerprint } from '../../../gen/engine.ts';
import { zoneRulesVersion } from '../../platform/clock.ts';
import { brokerVersion } from '../../platform/version.ts';

/** The id covers all that decides the result of a command: the version, the engine, and the time zone rules that come with Node. */
export const ownBuild: Build = { id: `${brokerVersion}-${engineFingerprint}-tz${zoneRulesVersion}`, levels: LEVELS };
