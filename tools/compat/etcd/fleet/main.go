// A fleet of service instances: each holds a session, registers an ephemeral entry and watches its service's other instances.
// Usage: fleet zookeeper|http|websocket|etcd|grpc HOST:PORT,... CLIENTS TIMEOUT_SECONDS [FOLDER]
// FOLDER is a client's folder from "quorate init". With it, every connection has a full mTLS handshake.
// Prints "served expired rejected" 10 times a second. A line on standard input silences every second client, as a lost zone would.
// Clients retry at another member after up to 1 s, unless this process lacks CPU time. Each has its own loopback source address.
package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log"
	"math/rand"
	"net"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const instancesPerService = 20

var (
	hosts    []string
	timeout  time.Duration
	expired  atomic.Int64
	rejected atomic.Int64 // HTTP responses with Retry-After
	halved   atomic.Bool
	secure   *tls.Config // nil for plaintext
)

type client struct {
	n        int
	watching atomic.Bool
	lastAck  atomic.Int64 // when the last heartbeat was acknowledged; 0 after a failed one
}

func (c *client) service() string {
	return fmt.Sprintf("/%s/s%d", os.Args[1]+"-services", c.n/instancesPerService)
}
func (c *client) instance() string { return fmt.Sprintf("%s/i%d", c.service(), c.n) }
func (c *client) silenced() bool   { return halved.Load() && c.n%2 == 1 }
func (c *client) ack()             { c.lastAck.Store(time.Now().UnixNano()) }
func (c *client) served() bool {
	return !c.silenced() && c.watching.Load() && time.Since(time.Unix(0, c.lastAck.Load())) < timeout*2/3
}
func (c *client) dialHost(host string) (net.Conn, error) {
	if isCPUSaturated() {
		return nil, errors.New("the clients' process lacks CPU time")
	}
	return c.connect(host)
}
func (c *client) connect(host string) (net.Conn, error) {
	source := &net.TCPAddr{IP: net.IPv4(127, 1, byte(c.n/200), byte(1+c.n%200))}
	dialer := &net.Dialer{LocalAddr: source, Timeout: timeout / 3}
	if secure != nil {
		return (&tls.Dialer{NetDialer: dialer, Config: secure}).Dial("tcp", host)
	}
	return dialer.Dial("tcp", host)
}
func (c *client) dial() net.Conn {
	for {
		if conn, err := c.dialHost(hosts[rand.Intn(len(hosts))]); err == nil {
			return conn
		}
		jitter()
	}
}
func jitter() { time.Sleep(time.Duration(rand.Int63n(int64(time.Second)))) }

// isCPUSaturated reports whether goroutines wait for a CPU. Real clients have their own. These would time out in their
// own run queue, after the member has done its part of the handshake, so they retry later.
func isCPUSaturated() bool {
	start := time.Now()
	runtime.Gosched()
	return time.Since(start) > 100*time.Millisecond
}

func loadCredentials(folder, protocol string) *tls.Config {
	identity, identityErr := tls.LoadX509KeyPair(folder+"/client.crt", folder+"/client.key")
	ca, caErr := os.ReadFile(folder + "/authority.crt")
	if err := errors.Join(identityErr, caErr); err != nil {
		log.Fatal(err)
	}
	// Only etcd would accept Go's post-quantum default, and pay for it.
	config := &tls.Config{Certificates: []tls.Certificate{identity}, RootCAs: x509.NewCertPool(), CurvePreferences: []tls.CurveID{tls.X25519, tls.CurveP256}}
	config.RootCAs.AppendCertsFromPEM(ca)
	if protocol == "grpc" || protocol == "etcd" {
		config.NextProtos = []string{"h2"}
	}
	return config
}

func main() {
	if len(os.Args) > 5 {
		secure = loadCredentials(os.Args[5], os.Args[1])
	}
	hosts = strings.Split(os.Args[2], ",")
	count, _ := strconv.Atoi(os.Args[3])
	seconds, _ := strconv.Atoi(os.Args[4])
	timeout = time.Duration(seconds) * time.Second
	protocols := map[string]func(*client){
		"zookeeper": (*client).zookeeper, "http": (*client).http, "websocket": (*client).websocket, "etcd": (*client).etcd, "grpc": (*client).grpc,
	}
	run := protocols[os.Args[1]]
	clients := make([]client, count)
	for n := range clients {
		clients[n].n = n
		go func() { time.Sleep(time.Duration(rand.Int63n(int64(timeout)))); run(&clients[n]) }()
	}
	go func() { bufio.NewReader(os.Stdin).ReadString('\n'); halved.Store(true) }()
	for end := time.Now().Add(15 * time.Minute); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		served := 0
		for n := range clients {
			if clients[n].served() {
				served++
			}
		}
		fmt.Println(served, expired.Load(), rejected.Load())
	}
}
