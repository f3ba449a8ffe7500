/** Public API for exporters: their types, and batches for their tests. */
export type {
  ExportBatch,
  ExportedPartition,
  ExportedRecord,
  Exporter,
  ExporterContext,
  ExporterLog,
  ExporterModule,
  ExportResult,
  ReplicaFate,
} from './shell/downstream/exporters/exporter.ts';
export { type TestBatch, type TestEvent, testBatch } from './shell/downstream/exporters/test-batch.ts';
