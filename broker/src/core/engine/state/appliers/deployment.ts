/**
 * Appliers, which change the state as events say, for deployed definitions, and for the commands that distribute them from partition 1 to
 * the other partitions.
 */
import type { Appliers } from './applier.ts';

/** Appliers of PROCESS: versions of process definitions. */
export const processEvents: Appliers<'PROCESS'> = {
  CREATED: (state, record) => state.definitions.put(record.key, { value: record.value, state: 'ACTIVE' }),
  DELETING: (state, record) =>
    state.definitions.put(record.key, {
      value: { ...record.value, resource: state.definitions.get(record.key)?.value.resource ?? record.value.resource },
      state: 'DELETING',
    }),
  DELETED: (state, record) => state.definitions.table.delete(record.key),
};

/** Appliers of DECISION: versions of single DMN decisions. */
export const decisionEvents: Appliers<'DECISION'> = {
  CREATED: (state, record) => state.decisions.table.put(record.key, { value: record.value }),
  DELETED: (state, record) => state.decisions.table.delete(record.key),
};

/** Appliers of DECISION_REQUIREMENTS: versions of whole DMN files. */
export const decisionRequirementsEvents: Appliers<'DECISION_REQUIREMENTS'> = {
  CREATED: (state, record) => state.decisions.requirements.put(record.key, { value: record.value }),
  DELETED: (state, record) => state.decisions.requirements.delete(record.key),
};

/** Appliers of FORM: versions of forms. */
export const formEvents: Appliers<'FORM'> = {
  CREATED: (state, record) => state.forms.put(record.key, record.value),
  DELETED: (state, record) => state.forms.delete(record.key),
};

/** Appliers of RESOURCE: versions of files that jobs link to. */
export const resourceEvents: Appliers<'RESOURCE'> = {
  CREATED: (state, record) => state.resources.put(record.key, record.value),
  DELETED: (state, record) => state.resources.delete(record.key),
};

/**
 * Appliers of COMMAND_DISTRIBUTION: commands on their way to other partitions. A command's row lists the partitions that have yet to
 * acknowledge it, and `sent` has the command that was last sent to each, for retries.
 */
export const commandDistributionEvents: Appliers<'COMMAND_DISTRIBUTION'> = {
  STARTED: (state, record) => state.distributions.table.put(record.key, { value: record.value }),
  DISTRIBUTING: (state, record) =>
    state.distributions.sent.put(record.value.partitionId, {
      distributionKey: record.key,
      sentAtMs: record.timestampMs,
      retryAtMs: record.value.retryAt,
    }),
  ACKNOWLEDGED(state, record) {
    const { partitionId } = record.value;
    const row = state.distributions.get(record.key);
    if (row !== undefined) {
      const partitions = row.value.partitions.filter((one) => one !== partitionId);
      state.distributions.table.put(record.key, { value: { ...row.value, partitions } });
    }
    if (state.distributions.sent.get(partitionId)?.distributionKey === record.key) state.distributions.sent.delete(partitionId);
  },
  FINISHED: (state, record) => state.distributions.table.delete(record.key),
};
