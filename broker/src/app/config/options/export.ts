/** Options for exporters and the read model. */
import { isPostgresAddress } from '../../../shell/downstream/exporters/postgres/address.ts';
import { KEEP_DEFAULT, readKeep } from '../../../shell/downstream/read-model/keep.ts';
import { integer, type OptionTable } from '../config-option.ts';

const EXPORTER = /^[A-Za-z0-9_-]+:[^\s?]+(\?.*)?$/;
/** Matches a comma that separates two exporters, but not one inside an option's value, as in `a:9092,b:9092`. */
const BETWEEN_EXPORTERS = /,\s*(?=[A-Za-z0-9_-]+:(?!\d|\/\/))/;

export const exportOptions = {
  exporter: {
    flag: 'exporter',
    argument: 'SPEC',
    defaultValue: [],
    description: 'sends records elsewhere; may be repeated: name:module?option=value',
    expected: 'name:module?option=value',
    repeatable: true,
    parse: (given) => {
      const specs = given.split(BETWEEN_EXPORTERS);
      return specs.every((spec) => EXPORTER.test(spec)) ? specs : undefined;
    },
  },
  readModel: {
    flag: 'read-model',
    argument: 'WHERE',
    defaultValue: 'sqlite',
    description: 'history of instances, for queries; off: none',
    expected: 'sqlite, off, or postgres://user:password@host/database',
    parse: (given) => (given === 'sqlite' || given === 'off' || isPostgresAddress(given) ? given : undefined),
  },
  keep: {
    flag: 'keep',
    argument: 'LIMITS',
    defaultValue: KEEP_DEFAULT,
    defaultText: '30d,10GB',
    description: 'retention of the history: age, size or both',
    expected: 'whole hours or days, a size or both, such as 30d,10GB',
    parse: readKeep,
  },
  keepFreePercent: {
    flag: 'keep-free-percent',
    argument: 'N',
    defaultValue: undefined,
    defaultText: 'none',
    description: 'deletes the oldest history early while less of the disk is free',
    ...integer(1, 90),
  },
} satisfies Partial<OptionTable>;
