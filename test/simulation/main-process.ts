/** One of the processes of `npm run simulate -- --processes P`: runs the chunks of seeds that main.ts sends. */
import { type Chunk, runChunk } from './seed-chunks.ts';
import { simulationOf } from './simulations.ts';

const loaded = simulationOf(process.argv[2] ?? '');
process.on('message', (chunk) => void loaded.then(async ({ run }) => process.send?.(await runChunk(run, chunk as Chunk))));
