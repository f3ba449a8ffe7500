/** Tells the web page the options that concern it. */
import { operations } from '../../../gateway/service/operations/operations.ts';
import { type Operation, writeJson } from '../operation.ts';
import { nullable, object, text } from '../shape.ts';

export const pageSettings: Operation = {
  id: 'getPageSettings',
  serves: operations.webPage,
  method: 'GET',
  path: '/page-settings',
  summary: 'Returns the settings of the web page: the value of --trace-url.',
  answer: object({ traceUrl: nullable(text) }).schema,
  run: (_request, _body, { traceUrl }) => ({
    body: writeJson({ traceUrl: traceUrl ?? null }),
  }),
};
