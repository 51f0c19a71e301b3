// A fleet of etcd's Go clients in one process. client_protocol.ts describes its input and output.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand"
	"net"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

const retryPause = time.Second

type fleetSettings struct {
	Endpoints     []string
	CA            string
	Token         string
	Size          int
	LeaseSeconds  int
	ServicePrefix string
	ConfigPrefix  string
}

// bearerToken goes with each call. A login would cost RaftKV calls and connections that etcd, which
// has no authentication here, does not get.
type bearerToken string

func (token bearerToken) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"authorization": "Bearer " + string(token)}, nil
}

func (bearerToken) RequireTransportSecurity() bool {
	return true
}

type client struct {
	number   int
	settings fleetSettings
	store    *clientv3.Client
}

func main() {
	var settings fleetSettings
	if err := json.Unmarshal([]byte(os.Getenv("FLEET")), &settings); err != nil {
		log.Fatalf("Cannot read the settings: %v", err)
	}
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM([]byte(settings.CA))

	fmt.Println("starting")
	for number := 0; number < settings.Size; number++ {
		number := number
		delay := time.Second * time.Duration(number) / time.Duration(settings.Size)
		time.AfterFunc(delay, func() {
			started := client{number, settings, connect(settings, authorities)}
			go repeat(started.register)
			go repeat(started.watch)
		})
	}
	io.Copy(io.Discard, os.Stdin)
}

// connect returns a client, which opens its connections in the background.
func connect(settings fleetSettings, authorities *x509.CertPool) *clientv3.Client {
	// In one order, all clients would reach the same node first.
	var endpoints []string
	for _, at := range rand.Perm(len(settings.Endpoints)) {
		endpoints = append(endpoints, settings.Endpoints[at])
	}
	config := clientv3.Config{
		Endpoints: endpoints,
		TLS:       &tls.Config{RootCAs: authorities},
		// This also limits the wait for the first renewal, which should get the time of the lease.
		DialTimeout: time.Duration(settings.LeaseSeconds) * time.Second,
		DialOptions: []grpc.DialOption{grpc.WithContextDialer(dial)},
		LogConfig:   &zap.Config{Level: zap.NewAtomicLevelAt(zap.FatalLevel), Encoding: "json"},
	}
	if settings.Token != "" {
		credentials := grpc.WithPerRPCCredentials(bearerToken(settings.Token))
		config.DialOptions = append(config.DialOptions, credentials)
	}
	store, err := clientv3.New(config)
	if err != nil {
		log.Fatalf("Cannot create a client: %v", err)
	}
	return store
}

// dial connects from another address than the nodes have, as a client on a host of its own does.
func dial(ctx context.Context, endpoint string) (net.Conn, error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}
	return dialer.DialContext(ctx, "tcp", strings.TrimPrefix(endpoint, "https://"))
}

func repeat(work func() error) {
	for {
		if work() != nil {
			time.Sleep(retryPause)
		}
	}
}

// register holds a key under a new lease, until that is lost.
func (c client) register() error {
	session, err := concurrency.NewSession(c.store, concurrency.WithTTL(c.settings.LeaseSeconds))
	if err != nil {
		return err
	}
	alive, cancel := context.WithCancel(context.Background())
	go func() {
		<-session.Done()
		cancel()
	}()

	key := fmt.Sprint(c.settings.ServicePrefix, session.Lease())
	for alive.Err() == nil {
		_, err := c.store.Put(alive, key, "an address", clientv3.WithLease(session.Lease()))
		if err == nil {
			fmt.Println("registered", c.number, key)
			break
		}
		time.Sleep(retryPause)
	}
	<-alive.Done()
	fmt.Println("lost", c.number, key)
	return nil
}

// watch reads the configuration, and follows it until the watch fails.
func (c client) watch() error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	prefix := c.settings.ConfigPrefix
	listed, err := c.store.Get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	from := clientv3.WithRev(listed.Header.Revision + 1)
	responses := c.store.Watch(ctx, prefix, clientv3.WithPrefix(), from, clientv3.WithCreatedNotify())
	for response := range responses {
		if err := response.Err(); err != nil {
			return err
		}
		if response.Created {
			fmt.Println("watching", c.number)
		}
	}
	return io.EOF
}
