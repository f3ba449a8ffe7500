/**
 * The send task. It publishes a message if the model says how. Otherwise it is a job. BPMN 2.0.2
 * section 10.3.3.
 */
import type { ElementBehavior } from './behavior.ts';
import { messageThrow } from './throw-event.ts';

export const sendTask: ElementBehavior = {
  ...(messageThrow as Pick<ElementBehavior, 'prepare' | 'enter' | 'activated'>),
  mappings: 'both',
  subscribes: 'boundary',
};
