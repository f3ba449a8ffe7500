/** An order calls a process with one job, and then waits for a signal. Meanwhile it handles messages, signals and a timer. */
import {
  between,
  definitions,
  eventSubProcess,
  extended,
  message,
  path,
  referring,
  serviceTask,
  tag,
  timer,
} from '../../../broker/src/core/model/testing/bpmn-xml.ts';

export const MODEL = definitions(
  message('m', 'note', '=label'),
  tag('bpmn:signal', { id: 's', name: 'finish' }),
  tag('bpmn:signal', { id: 'p', name: 'ping' }),
  tag('bpmn:process', { id: 'shipping', isExecutable: 'true' }, ...between('work', serviceTask('work'))),
  tag(
    'bpmn:process',
    { id: 'order', isExecutable: 'true' },
    tag('bpmn:startEvent', { id: 'ordered' }),
    tag('bpmn:callActivity', { id: 'call' }, extended(tag('zeebe:calledElement', { processId: 'shipping' }))),
    tag('bpmn:boundaryEvent', { id: 'late', attachedToRef: 'call', cancelActivity: 'false' }, timer('timeDuration', 'PT0.3S')),
    tag('bpmn:intermediateCatchEvent', { id: 'finished' }, referring('signal', 's')),
    eventSubProcess('noted', referring('message', 'm'), { isInterrupting: 'false' }),
    eventSubProcess('pinged', referring('signal', 'p'), { isInterrupting: 'false' }),
    tag('bpmn:endEvent', { id: 'reminded' }),
    path('late', 'reminded'),
    path('ordered', 'call', 'finished'),
  ),
);
