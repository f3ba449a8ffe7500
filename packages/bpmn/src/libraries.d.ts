/** The parts of bpmn-moddle that are used here. It has no types for its entry point. */

declare module 'bpmn-moddle' {
  export class BpmnModdle {
    fromXML(xml: string): Promise<{ rootElement: unknown }>;
    toXML(root: unknown, options?: { format: boolean }): Promise<{ xml: string }>;
    create(type: string, properties: object): unknown;
  }
}
