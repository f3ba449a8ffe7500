/**
 * Converts id reservations to and from their old form. A reservation keeps a second run (an enqueued job) from taking an id that is in use.
 * Old releases stored it as a buffered BPMN message with a special name. The state and the log have that form only in data from below
 * feature level 5, but exporters and the other clusters of a fleet still get it.
 */
import type { Value } from './value-types.ts';
import { LEAVING, message } from './values/message.ts';
import { type IdReservation, idReservation, type ReservationName } from './values/run-id.ts';

type Message = Value<'MESSAGE'>;
type Delivery = Value<'FLEET_DELIVERY'>;
type Sent = Pick<Message & Delivery, 'tenantId' | 'name' | 'correlationKey' | 'messageId' | 'timeToLive' | 'variables' | 'processIds'>;

const NAME_PREFIX = 'millrace:id:';
/** The message's name and correlation key already identify the reserved id, so all reservations have the same message id. */
const MESSAGE_ID = 'id';
const VARIABLES = /^\{"key":"(-1|\d{1,19})"\}$/;

/** The intents of MESSAGE for those of RUN_ID. */
export const MESSAGE_INTENTS = { HELD: 'PUBLISHED', RELEASED: 'EXPIRED' } as const;

/** Whether a message has the name of a reservation. */
export function hasReservationName({ name }: { readonly name: string }): boolean {
  return name.startsWith(NAME_PREFIX);
}

/** Whether a message is a reservation. The name is not enough, because a user can publish under such a name, too. */
export function isReservation(sent: Sent): boolean {
  return hasReservationName(sent) && sent.messageId === MESSAGE_ID && VARIABLES.test(sent.variables);
}

/** Returns a message with only the fields that are needed to look up a reservation. */
export function messageNamed({ tenantId, idScope, businessId }: ReservationName): Message {
  return message.codec.complete({ tenantId, name: NAME_PREFIX + idScope, correlationKey: businessId, messageId: MESSAGE_ID });
}

/** Encodes a reservation as a message. No process ever receives it, so `processIds` is free to hold the request id. */
export function messageOfReservation(reservation: IdReservation): Message {
  const { runKey, requestId, timeToLive, deadline, isLeaving, hasArrived } = reservation;
  const [variables, processIds] = [`{"key":"${runKey}"}`, requestId === '' ? [] : [requestId]];
  const way = { onlyProcessId: isLeaving ? LEAVING : '', claim: hasArrived ? 'THROWN' : 'NONE' } as const;
  return { ...messageNamed(reservation), variables, processIds, timeToLive, deadline, ...way };
}

/** Undefined for any other message. */
export function reservationOfMessage(value: Message): IdReservation | undefined {
  if (!isReservation(value)) return undefined;
  return {
    ...reservationOf(value),
    deadline: value.deadline,
    isLeaving: value.onlyProcessId === LEAVING,
    hasArrived: value.claim === 'THROWN',
  };
}

/**
 * Encodes a reservation for delivery to another cluster. `isMoved`: the reservation itself moves there; otherwise this is an update of it.
 */
export function deliveryOfReservation(reservation: IdReservation, isMoved: boolean): Partial<Delivery> {
  const { tenantId, name, correlationKey, messageId, timeToLive, variables, processIds } = messageOfReservation(reservation);
  const sent = { tenantId, name, correlationKey, messageId, timeToLive, variables, processIds, isMoved };
  const { runKey, latestKey } = reservation;
  if (latestKey === runKey) return sent;
  // Several runs share the reservation. A cluster below level 5 ignores `sharedHold`. If the delivery only says that another run has
  // joined, the key is left out of the variables, so that such a cluster does not take the delivery for a reservation.
  return { ...sent, variables: isMoved || timeToLive > 0 ? variables : '{}', sharedHold: { runKey, latestKey } };
}

/** Undefined for any other delivery. */
export function reservationOfDelivery(delivery: Delivery): IdReservation | undefined {
  if (delivery.sharedHold.latestKey >= 0n) return { ...reservationOf(delivery), ...delivery.sharedHold };
  return isReservation(delivery) ? reservationOf(delivery) : undefined;
}

function reservationOf({
  tenantId,
  name,
  correlationKey: businessId,
  timeToLive,
  variables,
  processIds: [requestId = ''],
}: Sent): IdReservation {
  const runKey = BigInt.asIntN(64, BigInt(VARIABLES.exec(variables)?.[1] ?? -1));
  return idReservation.complete({
    tenantId,
    idScope: name.slice(NAME_PREFIX.length),
    businessId,
    runKey,
    latestKey: runKey,
    requestId,
    timeToLive,
  });
}
