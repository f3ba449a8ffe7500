/** The condition for the state of a user task that is open. It is so also while its listeners run, which may deny a change. */
export const OPEN_TASK = { $in: ['CREATED', 'ASSIGNING', 'UPDATING', 'COMPLETING'] } as const;
