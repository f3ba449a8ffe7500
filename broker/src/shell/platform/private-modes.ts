/** Modes of what holds users' data. Other accounts get no access. The umask decides about the group, which may share a volume. */

export const FOLDER_MODE = 0o770;
export const FILE_MODE = 0o660;
