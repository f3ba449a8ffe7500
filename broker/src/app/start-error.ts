/** The errors with which a start ends. */

/** The broker cannot start. The message is one line; all started parts have been stopped. */
export class StartError extends Error {
  override readonly name: string = 'StartError';
}

/** A {@link StartError} that is caused by a missing or wrong option. */
export class SettingError extends StartError {
  override readonly name = 'SettingError';
}
