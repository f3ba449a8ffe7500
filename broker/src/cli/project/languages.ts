/** The languages that `init` has a template for. */

export const languages = ['typescript', 'python', 'go', 'java', 'rust'] as const;
export type Language = (typeof languages)[number];
