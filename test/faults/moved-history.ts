/** Judges the histories of a fleet after instances have moved, and then ended. */

export interface HistoryRow {
  readonly processInstanceKey: string;
  readonly state: string;
  readonly movedToKey?: string;
  readonly movedFromKey?: string;
}

/** Returns sentences. `keys`: those with which the instances were created. `moves`: how often each has moved. */
export function movedHistoryFaults(keys: readonly string[], rows: readonly HistoryRow[], moves = 1): { lost: string[]; doubled: string[] } {
  const byKey = new Map(rows.map((row) => [row.processInstanceKey, row]));
  const lost = keys.flatMap((key) => {
    let present = byKey.get(key);
    byKey.delete(key);
    for (let move = 0; move < moves; move++) {
      const former = present;
      present = byKey.get(former?.movedToKey ?? '');
      if (former?.state !== 'TERMINATED' || present?.movedFromKey !== former.processInstanceKey)
        return `instance ${key} is ${former?.state}, and leads to no successor`;
      byKey.delete(present.processInstanceKey);
    }
    return present?.state === 'COMPLETED' ? [] : `instance ${key} is ${present?.state} as ${present?.processInstanceKey}`;
  });
  return { lost, doubled: [...byKey.values()].map((row) => `instance ${row.processInstanceKey} is a further copy of ${row.movedFromKey}`) };
}
