/** Two builds that differ on purpose. */
import { processInstanceCreationCommands } from '../../../broker/src/core/engine/commands/process-instance-creation.ts';
import { type Build, featureLevels, LEVELS } from '../../../broker/src/core/protocol/levels.ts';
import { valueTypes } from '../../../broker/src/core/protocol/value-types.ts';
import type { PlantedMember } from '../planted-member.ts';

export const OLD: Build = { id: 'old', levels: featureLevels({ min: LEVELS.min, max: LEVELS.max }) };

/** The level that only the new build has. It brings signals. */
export const NEW_LEVEL = LEVELS.max + 1;

export const NEW: Build = {
  id: 'new',
  levels: featureLevels({ min: LEVELS.max, max: NEW_LEVEL }, { ...valueTypes, SIGNAL: { ...valueTypes.SIGNAL, level: NEW_LEVEL } }),
};

const { CREATE: create } = processInstanceCreationCommands;

/** The new build uses up one more key for each instance, so the two give the same command different results. */
export const differentKeys: PlantedMember = [
  processInstanceCreationCommands,
  'CREATE',
  {
    value: ((p, command) => {
      if (p.levels === NEW.levels) p.nextKey();
      return create?.(p, command);
    }) satisfies typeof create,
    configurable: true,
    enumerable: true,
  },
];
