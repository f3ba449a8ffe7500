# The options of millrace/v1/options.proto for gateway.proto, which imports nothing so that it can be used alone.
calls:
  Gateway.CancelProcessInstance: { idempotent: true }
  Gateway.CompleteJob: { idempotent: true }
  Gateway.EvaluateDecision: { idempotent: true }
  Gateway.DeployResource: { idempotent: true }
  Gateway.FailJob: { idempotent: true }
  Gateway.ThrowError: { idempotent: true }
  Gateway.ResolveIncident: { idempotent: true }
  Gateway.SetVariables: { idempotent: true }
  Gateway.Topology: { idempotent: true }
  Gateway.UpdateJobRetries: { idempotent: true }
  Gateway.MigrateProcessInstance: { idempotent: true }
  Gateway.UpdateJobTimeout: { idempotent: true }
  Gateway.DeleteResource: { idempotent: true }
  Gateway.CreateProcessInstanceWithResult: { wait: requestTimeout }
fields:
  CancelProcessInstanceRequest.processInstanceKey: { key: processInstance, required: true }
  CompleteJobRequest.jobKey: { key: job, required: true }
  CompleteJobRequest.variables: { variables: true }
  JobResultActivateElement.variables: { variables: true }
  CreateProcessInstanceRequest.processDefinitionKey: { key: processDefinition }
  CreateProcessInstanceRequest.version: { default_number: -1 }
  CreateProcessInstanceRequest.variables: { variables: true }
  CreateProcessInstanceResponse.processDefinitionKey: { key: processDefinition }
  CreateProcessInstanceResponse.processInstanceKey: { key: processInstance }
  CreateProcessInstanceWithResultRequest.request: { required: true }
  CreateProcessInstanceWithResultRequest.requestTimeout: { duration: true }
  CreateProcessInstanceWithResultResponse.processDefinitionKey: { key: processDefinition }
  CreateProcessInstanceWithResultResponse.processInstanceKey: { key: processInstance }
  CreateProcessInstanceWithResultResponse.variables: { variables: true }
  EvaluateDecisionRequest.decisionKey: { key: decision }
  EvaluateDecisionRequest.variables: { json: true }
  EvaluateDecisionResponse.decisionKey: { key: decision }
  EvaluateDecisionResponse.decisionRequirementsKey: { key: decisionRequirements }
  EvaluateDecisionResponse.decisionOutput: { json: true }
  EvaluateDecisionResponse.decisionEvaluationKey: { key: decisionEvaluation }
  EvaluatedDecision.decisionKey: { key: decision }
  EvaluatedDecision.decisionOutput: { json: true }
  EvaluatedDecisionInput.inputValue: { json: true }
  EvaluatedDecisionOutput.outputValue: { json: true }
  EvaluateConditionalRequest.processDefinitionKey: { key: processDefinition }
  EvaluateConditionalRequest.variables: { variables: true }
  EvaluateConditionalResponse.conditionalEvaluationKey: { key: conditionalEvaluation }
  ProcessInstanceReference.processDefinitionKey: { key: processDefinition }
  ProcessInstanceReference.processInstanceKey: { key: processInstance }
  DeployResourceRequest.resources: { required: true }
  DeployResourceRequest.strict: { defaultTrue: true }
  Resource.name: { required: true }
  Resource.content: { required: true }
  DeployResourceResponse.key: { key: deployment }
  ProcessMetadata.processDefinitionKey: { key: processDefinition }
  DecisionMetadata.decisionKey: { key: decision }
  DecisionMetadata.decisionRequirementsKey: { key: decisionRequirements }
  DecisionRequirementsMetadata.decisionRequirementsKey: { key: decisionRequirements }
  FormMetadata.formKey: { key: form }
  FailJobRequest.jobKey: { key: job, required: true }
  FailJobRequest.retries: { required: true }
  FailJobRequest.retryBackOff: { duration: true }
  FailJobRequest.variables: { variables: true }
  ThrowErrorRequest.jobKey: { key: job, required: true }
  ThrowErrorRequest.errorCode: { required: true }
  ThrowErrorRequest.variables: { variables: true }
  PublishMessageRequest.name: { required: true }
  PublishMessageRequest.timeToLive: { duration: true }
  PublishMessageRequest.variables: { variables: true }
  PublishMessageResponse.key: { key: message }
  ResolveIncidentRequest.incidentKey: { key: incident, required: true }
  UpdateJobRetriesRequest.jobKey: { key: job, required: true }
  UpdateJobRetriesRequest.retries: { required: true }
  UpdateJobTimeoutRequest.jobKey: { key: job, required: true }
  UpdateJobTimeoutRequest.timeout: { duration: true, required: true }
  SetVariablesRequest.elementInstanceKey: { key: any, required: true }
  SetVariablesRequest.variables: { variables: true, required: true }
  SetVariablesResponse.key: { key: variables }
  ModifyProcessInstanceRequest.ActivateInstruction.ancestorElementInstanceKey: { key: any }
  ModifyProcessInstanceRequest.VariableInstruction.variables: { variables: true }
  ModifyProcessInstanceRequest.TerminateInstruction.elementInstanceKey: { key: elementInstance }
  ModifyProcessInstanceRequest.MoveInstruction.sourceElementInstanceKey: { key: elementInstance }
  ModifyProcessInstanceRequest.MoveInstruction.ancestorElementInstanceKey: { key: any }
  ModifyProcessInstanceRequest.processInstanceKey: { key: processInstance, required: true }
  MigrateProcessInstanceRequest.MigrationPlan.targetProcessDefinitionKey: { key: processDefinition, required: true }
  MigrateProcessInstanceRequest.processInstanceKey: { key: processInstance, required: true }
  MigrateProcessInstanceRequest.migrationPlan: { required: true }
  MigrateProcessInstanceRequest.checkJoins: { defaultTrue: true }
  MigrateProcessInstanceRequest.checkCompensation: { defaultTrue: true }
  DeleteResourceRequest.resourceKey: { key: any, required: true }
  BroadcastSignalRequest.signalName: { required: true }
  BroadcastSignalRequest.variables: { variables: true }
  BroadcastSignalResponse.key: { key: signal }
