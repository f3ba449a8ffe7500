/**
 * Undefined and manual tasks. The engine does nothing for them; mappings are ignored, too. BPMN
 * 2.0.2 section 10.3.3.
 */
import type { ElementBehavior } from './behavior.ts';

export const plainTask: ElementBehavior = {
  mappings: 'none',
  subscribes: 'none',
  activated: () => 'complete',
};
