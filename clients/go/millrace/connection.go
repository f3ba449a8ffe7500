package millrace

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"path"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/attributes"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"
	"millrace.dev/clients/go/internal/hooks"
)

const (
	// connectTimeout is how long one gateway may take to accept a connection.
	connectTimeout = 3 * time.Second
	// connectBackoffMax is the longest wait before the next try to connect. It is short, because such
	// a try costs the gateway nothing.
	connectBackoffMax = time.Second
	// reconnectTimeout is how long a new stream waits for a connection that was lost.
	reconnectTimeout = time.Second
	// keepAliveTimeout is how long the answer to a ping may take.
	keepAliveTimeout = 20 * time.Second
	// answerBytesMax is the largest answer.
	answerBytesMax = 16 << 20
	// streamsPerConnection is the limit for long calls on one connection. Many proxies allow about
	// 100, and hold the next call back without a word.
	streamsPerConnection = 100
	// inTurn spreads calls over the gateways, and toOne keeps them at a random one while it is there.
	inTurn = `{"loadBalancingConfig":[{"round_robin":{}}]}`
	toOne  = `{"loadBalancingConfig":[{"pick_first":{"shuffleAddressList":true}}]}`
)

// connection sends the calls of a client. Generated code uses it like a *grpc.ClientConn. Calls with
// one answer share a connection. Streams have others, so that no command waits behind long polls.
type connection struct {
	options Options
	dial    func(balancing string) (*grpc.ClientConn, error)
	unary   *grpc.ClientConn
	silence silenceWatch

	mu      sync.Mutex
	streams []*streamConnection
	closed  bool
}

type streamConnection struct {
	*grpc.ClientConn
	calls     int
	balancing string
}

// connectAgain ends the wait of gRPC for its next try to connect, if there is no connection, and gives
// that try a moment. After a restart of the gateway, a stream would fail at once otherwise, although
// commands reach the gateway already.
func (s *streamConnection) connectAgain(ctx context.Context) {
	if s.GetState() != connectivity.TransientFailure {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, reconnectTimeout)
	defer cancel()
	s.ResetConnectBackoff()
	s.WaitForStateChange(ctx, connectivity.TransientFailure)
}

func connect(options Options) (*connection, error) {
	gateways := make([]gateway, 0, len(options.Addresses))
	for _, text := range options.Addresses {
		one, err := parseAddress(text)
		if err != nil {
			return nil, err
		}
		gateways = append(gateways, one)
	}
	config, err := transportSecurity(&options, gateways)
	if err != nil {
		return nil, err
	}
	c := &connection{options: options}
	// The dialer looks a name up for each connection. So a gateway that has a new address behind the
	// same name, as a restarted container does, is found at once.
	addresses := make([]resolver.Address, len(gateways))
	for index, one := range gateways {
		addresses[index] = resolver.Address{Addr: one.address, ServerName: one.host}
		if len(gateways) == 1 {
			break
		}
		probes, err := dial(&c.options, []resolver.Address{addresses[index]}, config, toOne, grpc.WithIdleTimeout(probeIdleMax))
		if err != nil {
			c.silence.close()
			return nil, err
		}
		watched := &watchedGateway{address: one.address, probes: probes, sockets: map[*watchedSocket]struct{}{}}
		c.silence.gateways = append(c.silence.gateways, watched)
		addresses[index].Attributes = attributes.New(watchedKey{}, watched)
	}
	c.dial = func(balancing string) (*grpc.ClientConn, error) {
		return dial(&c.options, slices.Clone(addresses), config, balancing)
	}
	c.unary, err = c.dial(inTurn)
	return c, err
}

// transportSecurity returns nil for plain text. An option counts before the address, and the address
// before the environment.
func transportSecurity(options *Options, gateways []gateway) (*tls.Config, error) {
	if options.TLS != nil {
		return options.TLS, nil
	}
	_, isOAuth := options.Auth.(*oauth)
	secure := gateways[0].secure
	for _, one := range gateways {
		if (one.secure == nil) != (secure == nil) || (secure != nil && *one.secure != *secure) {
			return nil, invalid("expected all addresses to use TLS or none, but got %q", options.Addresses)
		}
	}
	if secure != nil && !*secure {
		return nil, nil
	}
	config, err := tlsFromEnvironment(isOAuth)
	if config == nil && secure != nil {
		config = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	return config, err
}

func dial(options *Options, addresses []resolver.Address, config *tls.Config, balancing string, more ...grpc.DialOption) (*grpc.ClientConn, error) {
	security := insecure.NewCredentials()
	if config != nil {
		security = credentials.NewTLS(config)
	}
	fixed := manual.NewBuilderWithScheme("millrace")
	fixed.InitialState(resolver.State{Addresses: addresses})
	return grpc.NewClient("millrace:///"+addresses[0].Addr, slices.Concat([]grpc.DialOption{
		grpc.WithResolvers(fixed),
		grpc.WithTransportCredentials(watchedCredentials{security}),
		grpc.WithDefaultServiceConfig(balancing),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 2, Jitter: 0.3, MaxDelay: connectBackoffMax},
			MinConnectTimeout: connectTimeout,
		}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: options.KeepAlive, Timeout: keepAliveTimeout}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(answerBytesMax)),
		grpc.WithUserAgent("millrace-go/" + version),
	}, options.DialOptions, more)...)
}

// callSettings are the options of one call that are ours, and not those of gRPC.
type callSettings struct {
	grpc.EmptyCallOption
	change func(*callPolicy)
}

// callPolicy says how one call is made.
type callPolicy struct {
	retry Retry
	// timeout is for one attempt.
	timeout time.Duration
	// isAwaited: the gateway waits on purpose. When that time is over, the caller has waited as long as it
	// wanted.
	isAwaited bool
	// failed learns of each attempt that has failed, before the next one. It may be nil.
	failed func(*Error)
}

// WithoutRetry makes a call in one attempt.
func WithoutRetry() grpc.CallOption {
	return callSettings{change: func(policy *callPolicy) { policy.retry.Attempts = 1 }}
}

// awaiting makes a call that the gateway answers after a wait.
func awaiting(timeout time.Duration) grpc.CallOption {
	return callSettings{change: func(policy *callPolicy) { policy.timeout, policy.isAwaited = timeout, true }}
}

// onFailure tells the caller of each attempt that has failed.
func onFailure(failed func(*Error)) grpc.CallOption {
	return callSettings{change: func(policy *callPolicy) { policy.failed = failed }}
}

// Invoke makes a call with one answer, and repeats it where that is safe.
func (c *connection) Invoke(ctx context.Context, method string, request, answer any, options ...grpc.CallOption) error {
	policy := callPolicy{retry: c.options.Retry, timeout: c.options.Timeout}
	for _, option := range options {
		if own, ok := option.(callSettings); ok {
			own.change(&policy)
		} else if held, ok := option.(hooks.Held); ok {
			policy.timeout += held.For
		}
	}
	return withRetries(ctx, policy, isRepeatable(method, request), func(ctx context.Context) *Error {
		return c.attempt(ctx, method, request, answer, options)
	})
}

func (c *connection) attempt(ctx context.Context, method string, request, answer any, options []grpc.CallOption) *Error {
	name := path.Base(method)
	c.silence.begin()
	defer c.silence.end()
	for renewed := false; ; renewed = true {
		outgoing, header, err := c.authorize(ctx)
		if err != nil {
			failure := errorFrom(err, name)
			failure.Unsent = true
			return failure
		}
		var gateway peer.Peer
		// The call waits for a connection until its time is over.
		all := append([]grpc.CallOption{grpc.WaitForReady(true), grpc.Peer(&gateway)}, options...)
		err = c.unary.Invoke(outgoing, method, request, answer, all...)
		if err == nil {
			return nil
		}
		if !renewed && c.canRenew(err, header) {
			continue
		}
		return c.failure(ctx, err, name, &gateway)
	}
}

// failure explains why a call failed.
func (c *connection) failure(ctx context.Context, err error, method string, gateway *peer.Peer) *Error {
	failure := errorFrom(err, method)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed:
		return &Error{Code: Closed, Method: method, Reason: "expected an open client, but it was closed", Attempts: 1, cause: err}
	case gateway.Addr != nil:
		failure.Address = gateway.Addr.String()
	case ctx.Err() != context.Canceled:
		failure.Unsent = true
	}
	return failure
}

// canRenew reports whether a call that was refused can succeed with another token.
func (c *connection) canRenew(err error, header string) bool {
	auth, ok := c.options.Auth.(interface{ refused(header string) bool })
	return ok && errorFrom(err, "").Code == Unauthenticated && auth.refused(header)
}

func (c *connection) authorize(ctx context.Context) (outgoing context.Context, header string, err error) {
	header, err = c.options.Auth.Authorization(ctx)
	if err != nil || header == "" {
		return ctx, "", err
	}
	return metadata.AppendToOutgoingContext(ctx, "authorization", header), header, nil
}

// NewStream opens a stream in one attempt. It does not wait for a connection.
func (c *connection) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, options ...grpc.CallOption) (grpc.ClientStream, error) {
	name := path.Base(method)
	outgoing, header, err := c.authorize(ctx)
	if err != nil {
		failure := errorFrom(err, name)
		failure.Unsent = true
		return nil, failure
	}
	gateway := new(peer.Peer)
	carrier, err := c.acquire(options)
	if err != nil {
		return nil, c.failure(ctx, err, name, gateway)
	}
	carrier.connectAgain(ctx)
	c.silence.begin()
	release := sync.OnceFunc(func() { c.release(carrier) })
	opened, err := carrier.NewStream(outgoing, desc, method, append(options, grpc.Peer(gateway), grpc.OnFinish(func(error) { release() }))...)
	if err != nil {
		release()
		return nil, c.failure(ctx, err, name, gateway)
	}
	return &stream{ClientStream: opened, connection: c, method: name, header: header}, nil
}

// MayIntercept tells a worker whether interceptors may expect its outcomes as calls.
func (c *connection) MayIntercept() bool { return len(c.options.DialOptions) > 0 }

// stream is a stream whose errors are of our type.
type stream struct {
	grpc.ClientStream
	connection *connection
	method     string
	header     string
}

func (s *stream) RecvMsg(message any) error {
	err := s.ClientStream.RecvMsg(message)
	if err == nil || errors.Is(err, io.EOF) {
		return err
	}
	// The next stream gets another token.
	s.connection.canRenew(err, s.header)
	gateway, _ := peer.FromContext(s.Context())
	if gateway == nil {
		gateway = new(peer.Peer)
	}
	return s.connection.failure(s.Context(), err, s.method, gateway)
}

// acquire returns a connection that has room for one more stream.
func (c *connection) acquire(options []grpc.CallOption) (*streamConnection, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, Closed
	}
	pinned, balancing, callsMax := new(hooks.Pinned), inTurn, streamsPerConnection
	for _, option := range options {
		if given, ok := option.(*hooks.Pinned); ok {
			// A job session has up to two calls at a time.
			pinned, balancing, callsMax = given, toOne, streamsPerConnection/2
		}
	}
	for _, one := range c.streams {
		if pinned.Connection == one || (pinned.Connection == nil && one.balancing == balancing && one.calls < callsMax) {
			one.calls++
			pinned.Connection = one
			return one, nil
		}
	}
	opened, err := c.dial(balancing)
	if err != nil {
		return nil, err
	}
	one := &streamConnection{ClientConn: opened, calls: 1, balancing: balancing}
	pinned.Connection = one
	c.streams = append(c.streams, one)
	return one, nil
}

func (c *connection) release(one *streamConnection) {
	c.mu.Lock()
	defer c.mu.Unlock()
	one.calls--
	c.silence.end()
}

func (c *connection) close() error {
	c.mu.Lock()
	c.closed = true
	streams := c.streams
	c.mu.Unlock()
	c.silence.close()
	err := c.unary.Close()
	for _, one := range streams {
		err = errors.Join(err, one.Close())
	}
	return err
}
