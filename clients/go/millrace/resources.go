package millrace

import (
	"context"
	"os"
	"path/filepath"

	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/internal/variables"
)

// A Resource is a file for a deployment.
type Resource struct {
	// Name ends with .bpmn, .dmn or .form, which tells the kind of the file.
	Name    string
	Content []byte
}

// A Deployment lists what was deployed.
type Deployment struct {
	Key       int64
	Processes []*gatewaypb.ProcessMetadata
	Decisions []*gatewaypb.DecisionMetadata
	Forms     []*gatewaypb.FormMetadata
	// Warnings name parts of the files that have no effect. Only Millrace sends them.
	Warnings []*gatewaypb.DeploymentWarning
}

// Deploy deploys files with processes, decisions and forms, all or none.
func (c *Client) Deploy(ctx context.Context, files ...string) (*Deployment, error) {
	resources := make([]Resource, 0, len(files))
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			return nil, &Error{Code: InvalidArgument, Method: "Deploy", Reason: "expected a file, but " + err.Error(), cause: err}
		}
		resources = append(resources, Resource{Name: filepath.Base(file), Content: content})
	}
	return c.DeployResources(ctx, resources...)
}

// DeployResources deploys files from memory, such as those of package embed.
func (c *Client) DeployResources(ctx context.Context, resources ...Resource) (*Deployment, error) {
	var request api.DeployResourceRequest
	for _, resource := range resources {
		request.Resources = append(request.Resources, api.Resource{Name: resource.Name, Content: resource.Content})
	}
	answer, err := wireAnswer[gatewaypb.DeployResourceResponse](ctx, c, api.Client.DeployResource, request)
	if err != nil {
		return nil, err
	}
	deployment := &Deployment{Key: answer.Key, Warnings: answer.Warnings}
	for _, one := range answer.Deployments {
		switch {
		case one.GetProcess() != nil:
			deployment.Processes = append(deployment.Processes, one.GetProcess())
		case one.GetDecision() != nil:
			deployment.Decisions = append(deployment.Decisions, one.GetDecision())
		case one.GetForm() != nil:
			deployment.Forms = append(deployment.Forms, one.GetForm())
		}
	}
	return deployment, nil
}

// DeleteResource deletes a process definition, a decision requirements graph or a form.
func (c *Client) DeleteResource(ctx context.Context, key int64) error {
	_, err := c.API().DeleteResource(ctx, api.DeleteResourceRequest{ResourceKey: key})
	return err
}

// EvaluateDecision evaluates the latest version of a decision, and stores its output in result, a
// pointer for encoding/json. The output is null when no rule matched.
func (c *Client) EvaluateDecision(ctx context.Context, decisionID string, values, result any) error {
	answer, err := c.API().EvaluateDecision(ctx, api.EvaluateDecisionRequest{DecisionID: decisionID, Variables: values})
	if err != nil {
		return err
	}
	if answer.FailedDecisionID != "" {
		return &Error{Code: FailedPrecondition, Method: "EvaluateDecision", Attempts: 1,
			Reason: "expected a result, but decision " + answer.FailedDecisionID + " failed: " + answer.FailureMessage}
	}
	if err := variables.Decode(string(answer.DecisionOutput), result); err != nil {
		return &Error{Code: MalformedAnswer, Method: "EvaluateDecision", Reason: "expected an output that fits the result, but " + err.Error(), cause: err}
	}
	return nil
}

// Topology returns the brokers and partitions of the cluster.
func (c *Client) Topology(ctx context.Context) (*gatewaypb.TopologyResponse, error) {
	return wireAnswer[gatewaypb.TopologyResponse](ctx, c, api.Client.Topology, api.TopologyRequest{})
}
