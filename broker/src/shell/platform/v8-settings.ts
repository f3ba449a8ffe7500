/** Settings of V8's garbage collector and optimizing compiler for a server. */

import { availableParallelism } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { DIRECT_GROWTH, GRADUAL_GROWTH, LITTLE_GROWTH, sizeHeapsByCost } from './heap-sizing.ts';
import { memoryLimits, processBytes } from './memory-limits.ts';

/**
 * Turns pretenuring off. If most objects from one place in the code have lived long, V8 creates all later ones in the old generation. One
 * burst is enough for that, because its requests wait in a queue. From then on, only full collections would free requests.
 */
const NO_PRETENURING = '--no-allocation-site-pretenuring';

/**
 * A full collection drops the shapes of which no object is alive, such as that of a reader between two batches. All optimized code for
 * them goes too, so a broker under steady load would compile its codecs again every few seconds. V8's default is 2 collections.
 */
const KEEP_SHAPES = '--retain-maps-for-n-gc=1000';

/** With so few processors, the helpers of a young collection only take them from other threads. */
const FEW_PROCESSORS_MAX = 2;

/**
 * A broker's time is spread over a thousand functions, so they are optimized sooner. It takes both flags, because each change of type
 * feedback begins the second count anew.
 */
const EARLY_OPTIMIZATION = ['--invocation-count-for-maglev=50', '--minimum-invocations-after-ic-update=50'];
/**
 * Bytecode that is inlined into one function, where V8 allows 920 bytes. Less of it shortens the warm-up under load, but a lone job takes
 * 3 to 5 % longer. A single broker has less code to compile than the others, so it keeps more.
 */
const INLINED_BYTES_MAX = { single: 460, other: 250 };

/**
 * A thread's young generation grows only while that of the main thread may. In a cluster, that growth has ended before the thread that
 * writes the history gets work, so it would stay at 1 MiB.
 */
const THREADS_BEGIN_LARGER = '--min-semi-space-size=4';

/** Below this limit of a process, memory is scarcer than time. */
export const SMALL_PROCESS_BYTES = 768 * 1024 * 1024;

/** Other servers are gateways, proxies and standbys. */
type ServerRole = 'single-broker' | 'cluster-broker' | 'other';

/**
 * Applies the settings to every thread of this process.
 *
 * A call before the start slows it: with a changed flag, Node compiles its own modules anew. After the start, V8 compiles
 * in the background, so each flag must tolerate a change during a compilation. A lower `--max-inlined-bytecode-size` does not: V8
 * checks it twice, and aborts the process.
 */
export function applyServerSettings(role: ServerRole = 'other', limitBytes = processBytes(memoryLimits(), 1)): void {
  const flags = [NO_PRETENURING, KEEP_SHAPES];
  if (availableParallelism() <= FEW_PROCESSORS_MAX) flags.push('--no-parallel-scavenge');
  const inlinedBytesMax = role === 'single-broker' ? INLINED_BYTES_MAX.single : INLINED_BYTES_MAX.other;
  flags.push(...EARLY_OPTIMIZATION, `--max-inlined-bytecode-size-cumulative=${inlinedBytesMax}`);
  const isSmall = limitBytes < SMALL_PROCESS_BYTES;
  if (role === 'cluster-broker' && !isSmall) flags.push(THREADS_BEGIN_LARGER);
  for (const flag of flags) setFlagsFromString(flag);
  if (isSmall) sizeHeapsByCost(LITTLE_GROWTH);
  else sizeHeapsByCost(role === 'cluster-broker' ? GRADUAL_GROWTH : DIRECT_GROWTH);
}
