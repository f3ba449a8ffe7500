/**
 * Processors of MESSAGE_START_LOCK. A start lock keeps messages from starting a second instance of a process while one runs with the same
 * correlation key.
 *
 * After a change of the routing, the lock can be on another partition than its instance. When that instance ends, its partition sends
 * RELEASE, and repeats it until it is acknowledged.
 */
import { counterOfKey } from '../../protocol/key.ts';
import { type Rejection, rejection } from '../../protocol/record.ts';
import { sendRelease, startNext } from '../bpmn/messages/messages.ts';
import { type Processors, partitionIdOf } from '../processing/processing.ts';
import { forward } from '../routing/routing.ts';

export const messageStartLockCommands: Processors<'MESSAGE_START_LOCK'> = {
  /** A repeated release is harmless: whatever message waited for the lock has started its instance at the first one. */
  RELEASE(p, command) {
    const { value } = command;
    if (forward(p, command, value)) return undefined;
    p.emitWhole('MESSAGE_START_LOCK', 'RELEASED', -1, value);
    const instance = value.processInstanceKey;
    p.send(partitionIdOf(p.config, instance), 'MESSAGE_START_LOCK', 'ACKNOWLEDGE', counterOfKey(instance), value);
    startNext(p, value);
    return undefined;
  },
  ACKNOWLEDGE(p, { key }) {
    const row = p.state.messageTransfers.releases.get(key);
    if (row === undefined) return notReleasing(key);
    p.emitWhole('MESSAGE_START_LOCK', 'ACKNOWLEDGED', key, row.value);
    return undefined;
  },
  RETRY(p, { key }) {
    const row = p.state.messageTransfers.releases.get(key);
    if (row === undefined) return notReleasing(key);
    sendRelease(p, key, row.value);
    return undefined;
  },
};

function notReleasing(key: number): Rejection {
  return rejection('NOT_FOUND', `Expected instance ${key} to release a lock, but that has been acknowledged`);
}
