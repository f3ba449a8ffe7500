/** Every method of every API has a row in the table of operations, and nothing is allowed by the look of its name. */
import { GatewayService } from '@millrace/proto/gateway';
import { AdminService } from '@millrace/proto/v1/admin';
import { CommandsService } from '@millrace/proto/v1/commands';
import { JobStreamService } from '@millrace/proto/v1/job_stream';
import { RecordsService } from '@millrace/proto/v1/records';
import { expect, test } from 'vitest';
import { operationOf } from '../../../api/grpc/guarded-services.ts';
import { operations as restOperations } from '../../../api/rest/api.ts';
import { servedBy } from '../../../api/rest/operation.ts';

test('each gRPC method has a row, and needs credentials', () => {
  const methods = [GatewayService, AdminService, CommandsService, JobStreamService, RecordsService].flatMap((service) =>
    Object.values<{ path: string }>(service),
  );
  expect(methods.filter(({ path }) => operationOf(path).permission.includes('open'))).toEqual([]);
});

test.each(['GetSecrets', 'SearchSecrets', 'Constructor'])('a method %s without a row is not served', (name) => {
  expect(() => operationOf(`/millrace.v1.Admin/${name}`)).toThrow('add a row');
});

test('a REST operation that changes something is not for readers', () => {
  const forReaders = restOperations.filter((operation) => servedBy(operation).permission.includes('read'));
  const changing = forReaders.filter(({ id, method }) => method !== 'GET' && !/^(search|get)/.test(id));
  expect(changing.map(({ id }) => id)).toEqual(['evaluateExpression']);
});
