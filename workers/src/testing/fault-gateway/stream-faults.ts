/** Puts the script's faults around the streaming calls of a scripted gateway, so that their handlers only serve jobs. */
import type { EventEmitter } from 'node:events';
import { behaviorNow, type GatewayState, refusal } from './gateway-state.ts';
import type { RpcBehavior, ScriptStatus } from './script.ts';
import type { WireCall } from './wire-log.ts';

/** The faults that apply to each streaming call, besides a refusal. The fault `late` is handled by the poll's own handler. */
const FAULTS: Readonly<Record<'ActivateJobs' | 'StreamActivatedJobs' | 'Work', readonly RpcBehavior['kind'][]>> = {
  ActivateJobs: ['silent', 'empty'],
  StreamActivatedJobs: ['end-streams'],
  Work: ['silent', 'end-streams'],
};

/** A stream that no fault has stopped so far. */
export interface ServedStream {
  /** Its entry in the log. */
  readonly seen: WireCall;
  readonly behavior: RpcBehavior;
  /** Runs what was deferred on it when the stream ends, for whatever reason. */
  readonly untilEnd: DisposableStack;
  /** Ends the stream; only the first end counts. */
  readonly close: (status: ScriptStatus | 'OK') => void;
}

/** Logs a call, and applies the fault that the script has for it now. Returns nothing if the call must not be served. */
export function openStream(
  state: GatewayState,
  rpc: keyof typeof FAULTS,
  call: EventEmitter & { end(): void },
  logged: WireCall['request'],
): ServedStream | undefined {
  const { call: seen, end } = state.log.begin(rpc, logged);
  const behavior = behaviorNow(state, rpc);
  const untilEnd = new DisposableStack();
  const close: ServedStream['close'] = (status) => {
    if (seen.end) return;
    untilEnd.dispose();
    end(status);
    if (status === 'OK') call.end();
    else call.emit('error', refusal(status));
  };
  call.on('error', () => {});
  call.on('cancelled', () => {
    untilEnd.dispose();
    end('cancelled by client');
  });
  if (behavior.kind === 'refuse') return void close(behavior.status);
  const fault = FAULTS[rpc].includes(behavior.kind) ? behavior : undefined;
  if (fault?.kind === 'silent') return undefined;
  if (fault?.kind === 'empty') return void close('OK');
  if (fault?.kind === 'end-streams') untilEnd.adopt(setTimeout(close, fault.afterMs, fault.status), clearTimeout);
  return { seen, behavior, untilEnd, close };
}
