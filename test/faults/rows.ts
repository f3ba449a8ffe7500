/** All faults that can be caused with real brokers. */

import { brokerRows } from './broker-rows.ts';
import { exporterRows } from './exporter-rows.ts';
import { fileRows } from './file-rows.ts';
import { linkRows } from './link-rows.ts';
import { machineRows } from './machine-rows.ts';
import { removalRows } from './removal-rows.ts';
import type { Row } from './row.ts';
import { zoneRows } from './zone-rows.ts';

export const allRows: readonly Row[] = [
  ...brokerRows,
  ...exporterRows,
  ...fileRows,
  ...linkRows,
  ...machineRows,
  ...removalRows,
  ...zoneRows,
].sort((left, right) => left.number - right.number);
