/** Stores documents with bulk requests, so that one which the server refuses does not keep the others out. */
import type { BrokerBatch, ExportedRecord } from '../exporter.ts';
import { withoutRepeatedNames } from './json-text.ts';
import { RefusedRequest, reasonOf, type SearchServer, type ServerError } from './opensearch-server.ts';

/** Size of a request, as that of Zeebe's exporter. It shrinks when the server, or a proxy before it, takes less. */
export const BULK_BYTES = 5 * 1024 * 1024;
const TOO_LARGE = 413;
/**
 * Refusals that the content of a document causes. The status does not tell them: a server without a free shard answers
 * 400, too, and takes the same document later.
 */
const OF_THE_DOCUMENT = /^(mapper_parsing|document_parsing|x_content_parse|json_parse|parse)_exception|immense term/;

export interface Document {
  readonly record: ExportedRecord;
  /** The line before it in a bulk request. */
  readonly action: string;
  readonly source: string;
}

interface Refused {
  readonly document: Document;
  readonly reason: string;
}

interface BulkAnswer {
  readonly errors?: boolean;
  readonly items?: readonly { readonly index: { readonly error?: ServerError } }[];
}

export class BulkWriter {
  readonly #server: SearchServer;
  #requestBytesMax = BULK_BYTES;

  constructor(server: SearchServer) {
    this.#server = server;
  }

  /** Rejects unless every document is stored, or a dead letter. */
  async store(documents: readonly Document[], batch: BrokerBatch): Promise<void> {
    const others: Document[] = [];
    for (const { document, reason } of await this.#storeAll(documents)) {
      // The broker accepts JSON objects with a duplicate member name, but these servers do not. Retry without the duplicates.
      const source = /duplicate field/i.test(reason) ? withoutRepeatedNames(document.source) : document.source;
      if (source === document.source) batch.deadLetter(document.record, reason);
      else others.push({ ...document, source });
    }
    for (const { document, reason } of await this.#storeAll(others)) batch.deadLetter(document.record, reason);
  }

  /** Resolves with those that the server will never take as they are. */
  async #storeAll(documents: readonly Document[]): Promise<readonly Refused[]> {
    let refused: readonly Refused[] = [];
    for (let rest = documents; rest.length > 0;) {
      const { piece, bytes } = this.#firstOf(rest);
      try {
        refused = refused.concat(await this.#bulk(piece));
      } catch (error) {
        if (!(error instanceof RefusedRequest) || error.status !== TOO_LARGE) throw error;
        if (piece.length > 1) {
          this.#requestBytesMax = Math.floor(bytes / 2);
          continue;
        }
        refused = refused.concat(piece.map((document) => ({ document, reason: `it has ${bytes} bytes, and ${error.message}` })));
      }
      rest = rest.slice(piece.length);
    }
    return refused;
  }

  /** As many documents as one request may have, and at least one. */
  #firstOf(documents: readonly Document[]): { readonly piece: readonly Document[]; readonly bytes: number } {
    let bytes = 0;
    let count = 0;
    for (const { action, source } of documents) {
      const size = action.length + Buffer.byteLength(source) + 2;
      if (count > 0 && bytes + size > this.#requestBytesMax) break;
      bytes += size;
      count++;
    }
    return { piece: documents.slice(0, count), bytes };
  }

  async #bulk(documents: readonly Document[]): Promise<readonly Refused[]> {
    const { host } = this.#server;
    const lines = documents.map(({ action, source }) => `${action}\n${source}\n`).join('');
    const { errors, items = [] } = (await this.#server.request('POST', '/_bulk', lines)) as BulkAnswer;
    if (errors === false) return [];
    if (items.length !== documents.length)
      throw new Error(`${host} does not answer as OpenSearch or Elasticsearch: correct the option 'url'`);
    const refused = documents.flatMap((document, index) => {
      const error = items[index]?.index.error;
      return error === undefined ? [] : [{ document, reason: reasonOf(error) }];
    });
    const other = refused.find(({ reason }) => !OF_THE_DOCUMENT.test(reason));
    if (other !== undefined)
      throw new Error(`${host} refused ${refused.length} records, such as ${other.document.record.id}: ${other.reason}`);
    return refused;
  }
}
