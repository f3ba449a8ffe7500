/** The handler of HTTP tasks: builds the request, makes the call, redacts what comes back, and ends the job. */
import type { Job, JobContext, Outcome } from '@millrace/worker';
import { Authenticator } from './authentication.ts';
import { CallError } from './call-error.ts';
import { exchange, type RawResponse, type Rules } from './exchange.ts';
import { Hosts } from './hosts.ts';
import { type Answer, type Failure, JobEnding } from './job-outcome.ts';
import { Proxies } from './proxies.ts';
import type { Redactor } from './redactor.ts';
import { type HttpRequest, methodOf, requestOf } from './request.ts';
import { readingsOf } from './response.ts';
import { JobSecrets, readSecrets } from './secrets.ts';
import { authenticationOf, bodyOf, templateWarnings, textFormatOf } from './settings.ts';
import { BODY_INPUTS, INPUTS, TaskModel } from './task-model.ts';
import { isObject } from './values.ts';

/** The job type of Camunda's REST connector. */
export const httpJobType = 'io.camunda:http-json:1';

/** What the operator allows HTTP tasks. */
export interface HttpTaskOptions {
  /** At least one: `name`, `*.name` or `name:port`, each with or without a scheme. Without a port, only the scheme's default. */
  readonly allowedHosts: readonly string[];
  /** `host=http://server:port` sends the requests for a host, or with `*` for all, to an allowed server. The first match counts. */
  readonly hostMappings?: readonly string[] | undefined;
  /** `{{secrets.NAME}}` is the environment variable with this prefix and that name. Default `SECRET_`. */
  readonly secretPrefix?: string | undefined;
  /** `NAME=host` binds a secret to a host. A secret without such an entry may go to every allowed host that a model names. */
  readonly secretHosts?: readonly string[] | undefined;
  /** Where secrets, `MILLRACE_PUBLIC_SECRETS`, `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY` are read, once. Default `process.env`. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  /** Largest body of a response, also after decompression, in bytes. Default 1 MiB. */
  readonly responseBytesMax?: number | undefined;
}

const RESPONSE_BYTES_DEFAULT = 1024 * 1024;
/** Longest call with its token request and redirects, ms. It also ends a server that keeps sending a little. */
const CALL_MS_MAX = 10 * 60_000;

/**
 * Creates the handler for {@link httpJobType}. Throws RangeError for an option that is not valid.
 *
 * @example
 * worker().task(httpJobType, httpTask({ allowedHosts: ['api.example.com'] })).run();
 */
export function httpTask(
  options: HttpTaskOptions,
): (job: Job, context: Pick<JobContext, 'signal'> & Partial<Pick<JobContext, 'log'>>) => Promise<Outcome> {
  const { responseBytesMax = RESPONSE_BYTES_DEFAULT } = options;
  if (!Number.isInteger(responseBytesMax) || responseBytesMax < 1)
    throw new RangeError(`Expected responseBytesMax to be a whole number of at least 1, but got ${responseBytesMax}`);
  const hosts = new Hosts(options.allowedHosts, options.hostMappings ?? []);
  const env = options.env ?? process.env;
  const proxies = new Proxies(env);
  const store = readSecrets(env, options.secretPrefix ?? 'SECRET_', options.secretHosts ?? []);
  const authenticator = new Authenticator();
  return async (job, context) => {
    const ending = new JobEnding(job);
    const model = new TaskModel(job);
    const secrets = new JobSecrets(store, model);
    const { redactor } = secrets;
    const overdue = new AbortController();
    const timer = setTimeout(() => overdue.abort(), CALL_MS_MAX);
    const rules = { hosts, proxies, redactor, responseBytesMax, signal: AbortSignal.any([context.signal, overdue.signal]) };
    let answer: Answer;
    try {
      checkOrigins(job, model, secrets, hosts);
      const use = { isRead: ending.readsBody, asText: textFormatOf(job.variables) };
      const { request, response } = await call(job, secrets, rules, authenticator);
      for (const warning of templateWarnings(job, request.method, response.status)) context.log?.warn(warning);
      answer = { ...readingsOf(response, use, redactor), request: `${request.method} ${request.shownUrl}` };
    } catch (error) {
      // The job is lost or the worker stops. That is no failure for the error expression to decide on.
      context.signal.throwIfAborted();
      const late = new CallError('TIMEOUT', `Expected the call to end within ${CALL_MS_MAX / 1000} s, but the time ran out`);
      return ending.ofFailure(failureOf(overdue.signal.aborted ? late : error, redactor));
    } finally {
      clearTimeout(timer);
    }
    return ending.ofAnswer(answer);
  };
}

/** Throws CallError if data, and not the model, would set an input, name a secret, or choose where a secret goes. */
function checkOrigins(job: Job, model: TaskModel, secrets: JobSecrets, hosts: Hosts): void {
  const { variables } = job;
  model.refuseInherited(INPUTS);
  const sendsBody = bodyOf(job, methodOf(job)) !== undefined;
  if (sendsBody) model.refuseInherited(BODY_INPUTS);
  const inputs = ['url', 'headers', 'queryParameters', 'authentication', 'authenticationConfiguration', ...(sendsBody ? ['body'] : [])];
  model.refuseForeignSecrets(inputs, (text) => secrets.namesIn(text));
  if (!hosts.areSeveral) return;
  if (model.hasOpenHost('url')) secrets.requireBound(inputs.map((name) => variables[name]));
  const authentication = authenticationOf(variables);
  const path = authentication === variables['authentication'] ? ['authentication'] : ['authenticationConfiguration', 'authentication'];
  if (isObject(authentication) && authentication['oauthTokenEndpoint'] && model.hasOpenHost(...path, 'oauthTokenEndpoint'))
    secrets.requireBound(authentication);
}

async function call(
  job: Job,
  secrets: JobSecrets,
  rules: Rules,
  authenticator: Authenticator,
): Promise<{ request: HttpRequest; response: RawResponse }> {
  const { url, headers, queryParameters } = job.variables;
  const plain = requestOf(job, secrets);
  // Check the host first, so that no OAuth token is fetched for a host that is not allowed.
  rules.hosts.serverOf(plain.url, plain.shownUrl);
  secrets.checkHost([url, headers, queryParameters, bodyOf(job, plain.method)], plain.url);
  const request = await authenticator.authenticate(plain, authenticationOf(job.variables), secrets, rules);
  const response = await exchange(request, rules);
  if (response.status === 401) authenticator.forget(request);
  return { request, response };
}

function failureOf(error: unknown, redactor: Redactor): Failure {
  const message = redactor.redactDoubtful(redactor.redact(error instanceof Error ? error.message : String(error)), false);
  if (error instanceof CallError) return { code: error.code, camundaCode: error.camundaCode, message, isPermanent: error.isPermanent };
  return { code: 'FAILED', message, isPermanent: false };
}
