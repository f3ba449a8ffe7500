/** The public API of @millrace/webhook. */
export {
  github,
  type HmacOptions,
  hmac,
  type Secrets,
  slack,
  standardWebhooks,
  stripe,
  type ToleranceOptions,
  type Verify,
} from './signatures.ts';
export { type Delivery, type WebhookJob, type WebhookMessage, type WebhookOptions, webhook } from './webhook.ts';
