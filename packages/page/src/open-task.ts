/** The search condition for an open user task. A task also counts as open while its listeners run, because they may deny the change. */
export const OPEN_TASK = { $in: ['CREATED', 'ASSIGNING', 'UPDATING', 'COMPLETING'] } as const;
