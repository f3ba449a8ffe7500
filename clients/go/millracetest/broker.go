// Package millracetest starts a broker for a test, with a clock that the test moves.
//
//	func TestReminder(t *testing.T) {
//		broker := millracetest.Start(t)
//		client := broker.Client()
//		// Deploy, start a worker and an instance.
//		broker.Advance(3 * 24 * time.Hour)
//		// The reminder was sent.
//	}
//
// [InMemory] is enough for jobs and steps. The broker of [Start] is the program `millrace` of the npm package @millrace/broker, so the machine needs
// Node. The environment variable MILLRACE_BROKER names the command that starts it, such as
// "node /src/millrace/broker/bin/millrace.js". Default: "npx --no-install millrace".
package millracetest

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/millrace"
)

const (
	// startTimeout is how long the broker may take to start.
	startTimeout = 30 * time.Second
	// stopTimeout is how long it may take to stop before it is killed.
	stopTimeout = 5 * time.Second
)

// A Broker runs until the test ends. All its methods end the test when they fail.
type Broker struct {
	// Address is where clients find it: host:port.
	Address string

	test   testing.TB
	folder string
	client *millrace.Client
	mu     sync.Mutex
	// process is the running program; ended is closed when it has ended.
	process *exec.Cmd
	ended   chan struct{}
	// whenIdle is nil until Serve is called. It is replaced, never changed.
	whenIdle *api.IdleWait
	clock    *clock
}

// Start starts a broker with a data folder of its own.
func Start(t testing.TB) *Broker {
	t.Helper()
	b := &Broker{test: t, folder: t.TempDir()}
	b.run("0")
	t.Cleanup(func() { b.stop(syscall.SIGTERM) })
	b.connect()
	return b
}

func (b *Broker) connect() {
	b.test.Helper()
	b.client = b.newClient(0)
	b.clock = &clock{api: b.newClient(advanceTimeout).API(), address: b.Address, blockedAfter: blockedAfter, settleTimeout: settleTimeout}
}

func (b *Broker) newClient(timeout time.Duration) *millrace.Client {
	b.test.Helper()
	client, err := millrace.New(millrace.Options{Addresses: []string{"grpc://" + b.Address}, Auth: millrace.NoAuth(), Timeout: timeout})
	if err != nil {
		b.test.Fatal(err)
	}
	b.test.Cleanup(func() { _ = client.Close() })
	return client
}

// Client returns a client of this broker. It is closed when the test ends.
func (b *Broker) Client() *millrace.Client { return b.client }

// Restart kills the broker, as a crash does, and starts it again at the same address with its data.
func (b *Broker) Restart() {
	b.test.Helper()
	if b.folder == "" {
		b.test.Fatal("expected a broker that keeps its data, but this one is in memory. Use millracetest.Start")
	}
	b.stop(syscall.SIGKILL)
	_, port, _ := strings.Cut(b.Address, ":")
	b.run(port)
}

// installedBroker returns the command of the nearest npm installation. It avoids npx where it can, which
// does not pass a signal on, so that the broker would outlive the test.
func installedBroker() []string {
	for folder, _ := os.Getwd(); ; folder = filepath.Dir(folder) {
		program := filepath.Join(folder, "node_modules", ".bin", "millrace")
		if _, err := os.Readlink(program); err == nil {
			return []string{"node", program}
		}
		if folder == filepath.Dir(folder) {
			return []string{"npx", "--no-install", "millrace"}
		}
	}
}

// run starts the program and waits until it serves.
func (b *Broker) run(port string) {
	b.test.Helper()
	command := strings.Fields(os.Getenv("MILLRACE_BROKER"))
	if len(command) == 0 {
		command = installedBroker()
	}
	command = append(command, "broker", "--port", port, "--management-port", "0", "--data-dir", b.folder, "--clock", "controlled")
	process := exec.Command(command[0], command[1:]...)
	// Options of the broker in the environment, such as a port, are not for this one.
	process.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "MILLRACE_") })
	output, err := process.StdoutPipe()
	if err != nil {
		b.test.Fatal(err)
	}
	process.Stderr = process.Stdout
	if err := process.Start(); err != nil {
		b.test.Fatalf("expected the broker to start, but %v. Set MILLRACE_BROKER to the command that starts it", err)
	}
	ended := make(chan struct{})
	b.mu.Lock()
	b.process, b.ended = process, ended
	b.mu.Unlock()
	address := make(chan string, 1)
	var text strings.Builder
	go func() {
		defer close(ended)
		readOutput(output, &text, address)
		_ = process.Wait()
	}()
	select {
	case b.Address = <-address:
	case <-ended:
		b.test.Fatalf("expected the broker to serve, but it ended. Set MILLRACE_BROKER to the command that starts it. It said:\n%s", text.String())
	case <-time.After(startTimeout):
		b.stop(syscall.SIGKILL)
		b.test.Fatalf("expected the broker to serve within %s, but it did not. It said:\n%s", startTimeout, text.String())
	}
}

// readOutput reads the log of the broker, which tells its address, until the broker has ended.
func readOutput(output io.Reader, text *strings.Builder, address chan<- string) {
	isReady := false
	for lines := bufio.NewScanner(output); lines.Scan(); {
		if isReady {
			continue
		}
		text.WriteString(lines.Text() + "\n")
		var line struct{ Gateway string }
		if json.Unmarshal(lines.Bytes(), &line) == nil && line.Gateway != "" {
			isReady = true
			address <- line.Gateway
		}
	}
}

func (b *Broker) stop(signal os.Signal) {
	b.mu.Lock()
	process, ended := b.process, b.ended
	b.mu.Unlock()
	if process.Process.Signal(signal) != nil {
		// Windows knows no other signal.
		_ = process.Process.Kill()
	}
	select {
	case <-ended:
	case <-time.After(stopTimeout):
		_ = process.Process.Kill()
		<-ended
	}
}
