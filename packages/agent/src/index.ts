/** The public API of @millrace/agent. */

export { type AgentHandler, type AgentOptions, type AgentResponse, agent, type PerJob } from './agent.ts';
export { type CamundaAgentOptions, camundaAgent, camundaAgentJobType, camundaAgentV2JobType } from './camunda.ts';
export type { RequestedModel } from './camunda-provider.ts';
export type {
  AgentContext,
  AgentMetrics,
  AssistantMessage,
  Content,
  Message,
  ProviderData,
  TokenUsage,
  ToolCall,
  ToolResult,
} from './conversation.ts';
export type { JsonSchema } from './json.ts';
export { type AgentLimits, limitErrorCodes } from './limits.ts';
export type { ModelSettings } from './model-call.ts';
