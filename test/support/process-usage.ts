/** What processes use, from /proc. Linux only. */
import { type ChildProcess, execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { promisify } from 'node:util';

/** Clock ticks of /proc in a second: the kernel's own figure, 100 on every Linux we know. */
const TICKS_PER_SECOND = 100;
const MICROS_PER_TICK = 1_000_000 / TICKS_PER_SECOND;

/** User and system time so far of a program and of the processes that it has started, also of ended ones. Microseconds. */
export function cpuMicros(program: Pick<ChildProcess, 'pid'>): number {
  return sumOf(program, (one) => {
    const fields = readFileSync(`/proc/${one}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
    return fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) * MICROS_PER_TICK;
  });
}

/** Memory in use by a program and the processes that it has started, bytes. */
export function residentBytes(program: ChildProcess): number {
  return sumOf(program, (one) => Number(/VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${one}/status`, 'utf8'))?.[1] ?? 0) * 1024);
}

/** Bytes that a program and its processes have sent to the disk so far, in whole pages. */
export function writtenBytes(program: ChildProcess): number {
  return sumOf(program, (one) => Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${one}/io`, 'utf8'))?.[1] ?? 0));
}

/** How often the living threads of a program and of its processes have waited and were woken. */
export function wakeUps(program: ChildProcess): number {
  const ofThread = (folder: string): number => {
    try {
      return Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(readFileSync(`${folder}/status`, 'utf8'))?.[1] ?? 0);
    } catch {
      // The thread has ended meanwhile.
      return 0;
    }
  };
  return sumOf(program, (one) => readdirSync(`/proc/${one}/task`).reduce((sum, id) => sum + ofThread(`/proc/${one}/task/${id}`), 0));
}

/** TCP packets with data, and their bytes, that a program has sent over its open connections. NaN without `ss` of iproute2. */
export async function sentBy(program: ChildProcess): Promise<{ readonly packets: number; readonly sentBytes: number }> {
  const listed = await promisify(execFile)('ss', ['--tcp', '--info', '--numeric', '--processes', '--oneline']).catch(() => undefined);
  if (listed === undefined) return { packets: Number.NaN, sentBytes: Number.NaN };
  const sockets = listed.stdout.split('\n');
  const total = (field: RegExp): number =>
    sumOf(program, (one) =>
      sockets.reduce((sum, line) => sum + (line.includes(`,pid=${one},`) ? Number(field.exec(line)?.[1] ?? 0) : 0), 0),
    );
  return { packets: total(/ data_segs_out:(\d+)/), sentBytes: total(/ bytes_sent:(\d+)/) };
}

/** Time that all processors of the machine have worked since it started, also for other virtual machines. Microseconds. */
export function machineMicros(): number {
  const [user = 0, nice = 0, system = 0, , , interrupts = 0, softInterrupts = 0, stolen = 0] = (
    /^cpu +(.*)$/m.exec(readFileSync('/proc/stat', 'utf8'))?.[1] ?? ''
  )
    .split(' ')
    .map(Number);
  return (user + nice + system + interrupts + softInterrupts + stolen) * MICROS_PER_TICK;
}

function sumOf({ pid = 0 }: Pick<ChildProcess, 'pid'>, figureOf: (processId: number) => number): number {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);
  let sum = figureOf(pid);
  for (const child of children) {
    try {
      sum += figureOf(child);
    } catch {
      // The child has ended meanwhile.
    }
  }
  return sum;
}
