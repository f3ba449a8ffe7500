/** The version of this package. It is not read from package.json, which a bundle does not have. */

/** Goes into the user agent, where `millrace workers` finds it. */
export const SDK_PRODUCT = 'millrace-typescript/0.5.0';
