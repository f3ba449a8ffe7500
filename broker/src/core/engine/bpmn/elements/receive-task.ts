/** The receive task: an activity that waits for a message. BPMN 2.0.2 section 10.3.3. */
import type { ElementBehavior } from './behavior.ts';

/** Boundary events belong to the task. In a loop the message belongs to each child. */
export const receiveTask: ElementBehavior = {
  mappings: 'both',
  subscribes: 'boundary',
  activated: () => 'wait',
};
