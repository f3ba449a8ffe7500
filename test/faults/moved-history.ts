/** Judges the histories of a fleet after instances have moved once, and then ended. */

export interface HistoryRow {
  readonly processInstanceKey: string;
  readonly state: string;
  readonly movedToKey?: string;
  readonly movedFromKey?: string;
}

/** Returns sentences. `keys`: those with which the instances were created. */
export function movedHistoryFaults(keys: readonly string[], rows: readonly HistoryRow[]): { lost: string[]; doubled: string[] } {
  const byKey = new Map(rows.map((row) => [row.processInstanceKey, row]));
  const lost = keys.flatMap((key) => {
    const former = byKey.get(key);
    const present = byKey.get(former?.movedToKey ?? '');
    byKey.delete(key);
    if (former?.state !== 'TERMINATED' || present?.movedFromKey !== key)
      return `instance ${key} is ${former?.state}, and leads to no successor`;
    byKey.delete(present.processInstanceKey);
    return present.state === 'COMPLETED' ? [] : `instance ${key} is ${present.state} as ${present.processInstanceKey}`;
  });
  return { lost, doubled: [...byKey.values()].map((row) => `instance ${row.processInstanceKey} is a further copy of ${row.movedFromKey}`) };
}
