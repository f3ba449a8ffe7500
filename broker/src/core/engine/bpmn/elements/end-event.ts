/**
 * The end event. It ends a path of its scope; its trigger may also throw an error, a message and so
 * on. BPMN 2.0.2 section 13.5.6.
 */
import { childEnded } from '../lifecycle/scope.ts';
import type { ElementBehavior } from './behavior.ts';
import { throwEvent } from './throw-event.ts';

export const endEvent: ElementBehavior = throwEvent((context) => childEnded(context, 'completed'));
