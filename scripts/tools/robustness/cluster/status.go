package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
)

// Findings runs `lattice status` against all nodes of a cluster without TLS, and returns the texts of its findings.
func (c *Cluster) Findings(ctx context.Context) ([]string, error) {
	arguments := []string{"status", "--json"}
	for _, node := range c.Nodes {
		arguments = append(arguments, "--endpoints", node.Endpoint())
	}
	// The command also fails when it finds a problem.
	output, failure := c.Server.(Lattice).tool(ctx, c, arguments...).Output()
	var view struct{ Findings []struct{ Text string } }
	if err := json.Unmarshal(output, &view); err != nil {
		return nil, fmt.Errorf("lattice status has printed no report: %w", errors.Join(failure, err))
	}
	var texts []string
	for _, finding := range view.Findings {
		texts = append(texts, finding.Text)
	}
	return texts, nil
}
