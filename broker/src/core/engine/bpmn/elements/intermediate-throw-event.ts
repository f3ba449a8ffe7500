/**
 * The intermediate throw event. It throws what its trigger says and continues. BPMN 2.0.2 section
 * 10.5.4.
 */
import { takeAllFlows } from '../lifecycle/completion.ts';
import type { ElementBehavior } from './behavior.ts';
import { throwEvent } from './throw-event.ts';

export const intermediateThrowEvent: ElementBehavior = throwEvent(takeAllFlows);
