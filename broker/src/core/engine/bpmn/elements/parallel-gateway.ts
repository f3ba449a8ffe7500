/**
 * The parallel gateway. It waits for all incoming flows (see bpmn/lifecycle/joins.ts) and takes all outgoing ones. BPMN 2.0.2 section
 * 13.4.1.
 */
import { takeAllFlows } from '../lifecycle/completion.ts';
import type { ElementBehavior } from './behavior.ts';

export const parallelGateway: ElementBehavior<true> = {
  mappings: 'none',
  subscribes: 'none',
  completesAtOnce: true,
  prepare: () => true,
  activated: () => 'complete',
  leave: takeAllFlows,
};
