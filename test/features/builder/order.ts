/** Processes with every method of the builder. */
import { defineProcess, variables } from '@millrace/bpmn';

export const shipping = defineProcess('shipping', { variables: variables<{ orderId: string }>() }, (flow) =>
  flow.loop('delivered', { until: 'isDelivered', name: 'Delivered?' }, (attempt) =>
    attempt.serviceTask('deliver', { returns: variables<{ isDelivered: boolean }>() }),
  ),
);

export const order = defineProcess('order', { variables: variables<{ orderId: string; total: number; items: string[] }>() }, (flow) =>
  flow
    .exclusiveGateway('large-order', (gateway) =>
      gateway
        .when('total > 1000', (large) =>
          large
            .userTask('approve', { candidateGroups: 'sales', returns: variables<{ approver: string }>() })
            .onTimer('one-day', { duration: '1d', interrupting: false }, (late) => late.serviceTask('remind')),
        )
        .otherwise(),
    )
    .serviceTask('charge', {
      type: 'charge-card',
      headers: { currency: 'EUR' },
      inputs: { amount: 'total' },
      returns: variables<{ receipt: string }>(),
    })
    .onError('refused', { code: 'CARD_REFUSED' }, (refused) => refused.end('unpaid'))
    .eventBasedGateway('wait', (events) =>
      events
        .message('confirmed', { correlationKey: 'orderId', returns: variables<{ street: string }>() })
        .timer('three-days', { duration: '3d' }, (late) => late.end('expired')),
    )
    .parallelGateway('prepare', [
      (branch) =>
        branch.forEach(
          'pick-items',
          { collection: 'items', element: 'item', output: { element: 'shelf', collection: 'shelves' } },
          (each) => each.serviceTask('pick', { returns: variables<{ shelf: number }>() }),
        ),
      (branch) => branch.scriptTask('add-tax', { expression: 'total * 2', resultVariable: 'gross' }),
    ])
    .callActivity('ship', shipping)
    .end('done'),
);

export const support = defineProcess('support', { variables: variables<{ id: string }>(), start: { message: 'ticket opened' } }, (flow) =>
  flow
    .subProcess('work', (work) =>
      work
        .inclusiveGateway('needs', (gateway) =>
          gateway
            .when('mail', (branch) => branch.serviceTask('send-mail'))
            .when('call', (branch) => branch.timer('later', { duration: '90s' }))
            .otherwise((branch) => branch.throwError('no-way', { code: 'UNREACHABLE' })),
        )
        .message('answered', { correlationKey: 'id' }),
    )
    .onError('failed', {}, (failed) => failed.serviceTask('escalate'))
    .onMessage('withdrawn', { correlationKey: 'id' }, (withdrawn) => withdrawn.end('dropped', { terminate: true })),
);
