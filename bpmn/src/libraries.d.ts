/** The parts of two libraries that are used here. Neither has types for its entry point. */

declare module 'bpmn-auto-layout' {
  export function layoutProcess(xml: string): Promise<string>;
}

declare module 'bpmn-moddle' {
  export class BpmnModdle {
    fromXML(xml: string): Promise<{ rootElement: unknown }>;
    toXML(root: unknown, options?: { format: boolean }): Promise<{ xml: string }>;
    create(type: string, properties: object): unknown;
  }
}
