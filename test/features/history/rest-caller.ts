/** Calls the REST API of a broker so that each call sees what the calls before it have written. */
import { expect } from 'vitest';

/** The members of an answer that the tests read. */
export interface Answer {
  readonly httpStatus: number;
  readonly items: readonly Readonly<Record<string, string>>[];
  readonly page: { readonly totalItems: number; readonly endCursor: string | null; readonly startCursor: string | null };
  readonly [name: string]: unknown;
}

export class RestCaller {
  readonly #address: () => string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #positions: Map<string, string>;

  constructor(address: () => string, headers: Readonly<Record<string, string>> = {}, positions = new Map<string, string>()) {
    this.#address = address;
    this.#headers = headers;
    this.#positions = positions;
  }

  /** Returns a caller with other headers, or of another broker, that sees the same writes. */
  with(headers: Readonly<Record<string, string>>, address = this.#address): RestCaller {
    return new RestCaller(address, { ...this.#headers, ...headers }, this.#positions);
  }

  /** A GET without a body. A text is sent as it is. */
  async call(path: string, body?: object | string): Promise<Answer> {
    const after = [...this.#positions].map((one) => one.join('=')).join(',');
    const headers = { ...this.#headers, ...(after === '' ? {} : { 'millrace-after': after }) };
    const sent = typeof body === 'string' || body instanceof FormData ? body : JSON.stringify(body);
    const url = `http://${this.#address()}${path.startsWith('/') ? '' : '/v2/'}${path}`;
    const response = await fetch(url, body === undefined ? { headers } : { method: 'POST', headers, body: sent });
    const [partition, position] = response.headers.get('millrace-position')?.split('=') ?? [];
    if (partition !== undefined && position !== undefined) this.#positions.set(partition, position);
    return { ...(JSON.parse((await response.text()) || '{}') as Answer), httpStatus: response.status };
  }

  /** Returns the keys of the processes and forms. */
  async deploy(files: Readonly<Record<string, string>>, tenantId = '<default>'): Promise<readonly string[]> {
    const form = new FormData();
    for (const [name, content] of Object.entries(files)) form.append('resources', new Blob([content]), name);
    form.append('tenantId', tenantId);
    const answer = await this.call('deployments', form);
    expect(answer).toMatchObject({ httpStatus: 200 });
    const deployed = answer['deployments'] as readonly Readonly<Record<string, Readonly<Record<string, string>> | null>>[];
    return deployed.map((one) => one['processDefinition']?.['processDefinitionKey'] ?? one['form']?.['formKey'] ?? '');
  }

  async create(processDefinitionId: string, more: object = {}): Promise<string> {
    const answer = await this.call('process-instances', { processDefinitionId, ...more });
    expect(answer).toMatchObject({ httpStatus: 200 });
    return String(answer['processInstanceKey']);
  }

  async search(what: string, filter: object = {}): Promise<Answer['items']> {
    return (await this.call(`${what}/search`, { filter })).items;
  }

  /** Waits for the end of the batch operation of an answer, and returns its items. */
  async itemsOf({ batchOperationKey }: Answer): Promise<Answer['items']> {
    await expect
      .poll(() => this.call(`batch-operations/${String(batchOperationKey)}`), { timeout: 50_000 })
      .toMatchObject({ state: 'COMPLETED' });
    return await this.search('batch-operation-items', { batchOperationKey });
  }
}
