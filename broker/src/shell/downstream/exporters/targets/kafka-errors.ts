/** Tells the errors of Kafka apart, and says what a user can do about them. */
import { causesOf } from '../error-text.ts';

/** By the names that Kafka's protocol gives its errors. */
const REMEDIES: Readonly<Record<string, string>> = {
  SASL_AUTHENTICATION_FAILED: "correct the options 'user', 'password' and 'mechanism'",
  UNSUPPORTED_SASL_MECHANISM: "name another one with the option 'mechanism'. Without TLS, PLAIN is used only if it is named",
  ILLEGAL_SASL_STATE: "this port wants no password: remove the option 'user', or name another port",
  TOPIC_AUTHORIZATION_FAILED: 'allow the user to describe, write and read the topic, and to create it if it is missing',
  NOT_ENOUGH_REPLICAS: 'start the brokers of Kafka that are down',
};

/** Whether one of these protocol errors is among the causes. The Kafka client library wraps them several times. */
export function isKafkaError(error: unknown, ...names: readonly string[]): boolean {
  return causesOf(error).some((cause) => 'apiId' in cause && names.includes(String(cause.apiId)));
}

/** Whether an answer has come and could not be decoded, which a repetition does not change. */
export function isUndecodable(error: unknown): boolean {
  return !causesOf(error).some(
    (cause) => 'code' in cause && /^PLT_KFK_(NETWORK|TIMEOUT|PROTOCOL|AUTHENTICATION|USER)/.test(String(cause.code)),
  );
}

/** Returns an error that says the innermost cause, with the remedy. */
export function explainedKafkaError(error: unknown, brokers: readonly string[], topic: string): Error {
  const cause: Error & { apiId?: string; serverErrorMessage?: string | null; code?: string } =
    causesOf(error).at(-1) ?? new Error(String(error));
  const { message, apiId, serverErrorMessage, code = '' } = cause;
  const ofNetwork = /CERT|UNABLE_TO_VERIFY/.test(code)
    ? "name the authority of its certificate with the option 'ca'"
    : "see whether it runs, and whether it wants the options 'tls', 'cert' or 'user'";
  const remedy = apiId === undefined ? ofNetwork : REMEDIES[apiId];
  const reason = (serverErrorMessage ?? message).trim().replace(/\.$/, '');
  return new Error(`Kafka at ${brokers.join(',')}, topic '${topic}': ${reason}${apiId ? ` (${apiId})` : ''}${remedy ? `: ${remedy}` : ''}`);
}
