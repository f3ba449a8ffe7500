// Package cluster fetches and caches the identity of a client's cluster. The payload codec writes it into its object
// store as a "mark", so that the garbage collection (millrace sweep) of another cluster does not delete this one's
// objects.
package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"millrace.dev/clients/go/millracepb"
)

const (
	askTimeout = 3 * time.Second
	// After keptFor, a write fetches the identity and marks the store again. A restore changes the identity, and sweep
	// --adopt from another cluster removes the mark.
	keptFor = 30 * time.Second
)

// A Cluster is that of one client. It is safe for many goroutines.
type Cluster struct {
	admin    millracepb.AdminClient
	once     grpc.CallOption
	isMarked atomic.Bool

	mu       sync.Mutex
	identity string
	askedAt  time.Time
}

// Of makes no call yet. once is the option that keeps conn from repeating one.
func Of(conn grpc.ClientConnInterface, once grpc.CallOption) *Cluster {
	return &Cluster{admin: millracepb.NewAdminClient(conn), once: once}
}

// Identity is empty with Zeebe, with an earlier release, and without an answer.
func (c *Cluster) Identity(ctx context.Context) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.askedAt) < keptFor {
		return c.identity
	}
	limited, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	if answer, err := c.admin.GetClusterIdentity(limited, &millracepb.GetClusterIdentityRequest{}, c.once); err == nil {
		c.identity = answer.Identity
	}
	if ctx.Err() == nil {
		c.askedAt = time.Now()
	}
	c.isMarked.Store(false)
	return c.identity
}

// Mark calls mark, unless the store was marked since the identity was last fetched. After a failure, the next write
// tries again.
func (c *Cluster) Mark(ctx context.Context, mark func(ctx context.Context, identity string) error) error {
	identity := c.Identity(ctx)
	if identity == "" || c.isMarked.Load() {
		return nil
	}
	err := mark(ctx, identity)
	c.isMarked.Store(err == nil)
	return err
}
