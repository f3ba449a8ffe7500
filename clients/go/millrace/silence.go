// Detects a frozen gateway, and ends its calls so that they can be retried on another one. A gateway that has sent
// nothing for a second gets health checks. If it misses them while another gateway answers, it counts as "silent".
// gRPC's keepalive would take a minute, because Zeebe's gateways punish more frequent pings. See "Silent gateways" in
// docs/reference/worker-protocol.md.

package millrace

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/protobuf/types/known/emptypb"
)

const (
	// silenceMax is the time without a byte after which a gateway is probed. It is also the deadline of a probe.
	silenceMax = time.Second
	// missesMax is the number of probes in a row without an answer. One says little: this process may have stood still itself.
	missesMax = 2
	// probeIdleMax closes an unused connection of the probes before a router forgets it.
	probeIdleMax = 30 * time.Second
	healthCheck  = "/grpc.health.v1.Health/Check"
)

// A silenceWatch probes the gateways of a client while it has calls. gRPC does not tell which gateway has a call, so the watch
// closes the sockets of a silent one, and refuses new ones. That ends its calls, and the balancer chooses among the others.
type silenceWatch struct {
	gateways []*watchedGateway
	calls    atomic.Int64
	isClosed atomic.Bool
}

type watchedGateway struct {
	address string
	// probes has a connection of its own, so that no upload delays them.
	probes *grpc.ClientConn
	// isHeard: bytes have come since the watch has last looked.
	isHeard, isWatched atomic.Bool

	mu       sync.Mutex
	sockets  map[*watchedSocket]struct{}
	isSilent bool
}

// begin counts a call until end.
func (w *silenceWatch) begin() {
	w.calls.Add(1)
	for _, gateway := range w.gateways {
		if !gateway.isWatched.Load() && !gateway.isWatched.Swap(true) {
			go w.keep(gateway)
		}
	}
}

func (w *silenceWatch) end() { w.calls.Add(-1) }

func (w *silenceWatch) close() {
	w.isClosed.Store(true)
	for _, gateway := range w.gateways {
		_ = gateway.probes.Close() // It only fails when it is closed already.
	}
}

// keep watches one gateway until there is no call and it is not silent.
func (w *silenceWatch) keep(gateway *watchedGateway) {
	// Silence is counted in several checks per silenceMax, so that a read only sets a flag and needs no clock.
	const looks = 4
	for quiet := 0; !w.isClosed.Load(); {
		time.Sleep(silenceMax / looks)
		if quiet++; gateway.isHeard.Swap(false) {
			quiet = 0
		}
		hasSockets, isSilent := gateway.state()
		if w.calls.Load() == 0 && !isSilent {
			gateway.isWatched.Store(false)
			// A call may have begun meanwhile.
			if w.calls.Load() == 0 || gateway.isWatched.Swap(true) {
				return
			}
		}
		if quiet >= looks && (hasSockets || isSilent) {
			if quiet = 0; w.shouldLeave(gateway) {
				gateway.leave()
			}
		}
	}
}

func (w *silenceWatch) shouldLeave(gateway *watchedGateway) bool {
	for range missesMax {
		if _, isSilent := gateway.state(); gateway.probe() != DeadlineExceeded || isSilent {
			return false
		}
	}
	others := slices.DeleteFunc(slices.Clone(w.gateways), func(other *watchedGateway) bool { return other == gateway })
	codes := make(chan Code, len(others))
	for _, other := range others {
		go func() { codes <- other.probe() }()
	}
	for range others {
		if isAnswer(<-codes) {
			return !gateway.isHeard.Load()
		}
	}
	return false
}

// isAnswer is also true of a refusal, so a probe needs neither the health service nor credentials.
func isAnswer(code Code) bool { return code != DeadlineExceeded && code != Unavailable }

// probe returns the code of a health check. It is sent as a stream, which the interceptors of commands do not see.
func (g *watchedGateway) probe() Code {
	ctx, cancel := context.WithTimeout(context.Background(), silenceMax)
	defer cancel()
	check, err := g.probes.NewStream(ctx, &grpc.StreamDesc{}, healthCheck, grpc.WaitForReady(true))
	if err == nil {
		_ = check.SendMsg(&emptypb.Empty{}) // If it fails, the receipt says why.
		err = check.RecvMsg(&emptypb.Empty{})
	}
	code := errorFrom(err, "").Code
	if isAnswer(code) {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.isSilent = false
	}
	return code
}

func (g *watchedGateway) state() (hasSockets, isSilent bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.sockets) > 0, g.isSilent
}

func (g *watchedGateway) leave() {
	g.mu.Lock()
	g.isSilent = true
	sockets := slices.Collect(maps.Keys(g.sockets))
	g.mu.Unlock()
	for _, socket := range sockets {
		socket.isLeft.Store(true)
		_ = socket.Close() // gRPC may have closed it first.
	}
}

func (g *watchedGateway) fallenSilent() error {
	return fmt.Errorf("expected the gateway at %s to answer, but it has fallen silent", g.address)
}

// watchedKey names the attribute of an address that has its *watchedGateway.
type watchedKey struct{}

// watchedCredentials are where gRPC shows a new socket, whichever dialer or proxy has opened it.
type watchedCredentials struct {
	credentials.TransportCredentials
}

func (c watchedCredentials) Clone() credentials.TransportCredentials {
	return watchedCredentials{c.TransportCredentials.Clone()}
}

func (c watchedCredentials) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	gateway, ok := credentials.ClientHandshakeInfoFromContext(ctx).Attributes.Value(watchedKey{}).(*watchedGateway)
	if !ok {
		return c.TransportCredentials.ClientHandshake(ctx, authority, raw)
	}
	socket := &watchedSocket{Conn: raw, gateway: gateway}
	gateway.mu.Lock()
	isSilent := gateway.isSilent
	if !isSilent {
		gateway.sockets[socket] = struct{}{}
	}
	gateway.mu.Unlock()
	if isSilent {
		// Refuse it here, because a proxy in front of the silent gateway would still accept the connection.
		return nil, nil, gateway.fallenSilent()
	}
	secured, info, err := c.TransportCredentials.ClientHandshake(ctx, authority, socket)
	if err != nil {
		_ = socket.Close() // The error of the handshake says more.
	}
	return secured, info, err
}

type watchedSocket struct {
	net.Conn
	gateway *watchedGateway
	isLeft  atomic.Bool
}

func (s *watchedSocket) Read(buffer []byte) (int, error) {
	count, err := s.Conn.Read(buffer)
	if count > 0 {
		s.gateway.isHeard.Store(true)
	}
	if err != nil && s.isLeft.Load() {
		err = s.gateway.fallenSilent()
	}
	return count, err
}

func (s *watchedSocket) Close() error {
	s.gateway.mu.Lock()
	delete(s.gateway.sockets, s)
	s.gateway.mu.Unlock()
	return s.Conn.Close()
}
