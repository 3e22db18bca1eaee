// Options for the producers and consumers of franz-go, which reads no config file. Copy this file
// into your application, and pass failoverOptions(new(net.Dialer).DialContext) to kgo.NewClient.
// For TLS, use the DialContext of a tls.Dialer instead of kgo.DialTLSConfig.
// Call failoverOptions once for each client.
package main

import (
	"context"
	"errors"
	"io"
	"net"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// A broker that freezes or loses power closes no connection, so the client waits for these
// timeouts. Raise them if a healthy request, or a connection with its handshakes, can take this
// long. See docs/guides/failover.md.
func failoverOptions(dial dialFunc) []kgo.Opt {
	return []kgo.Opt{
		kgo.RequestTimeoutOverhead(time.Second), // This is added to the next two.
		kgo.ProduceRequestTimeout(2 * time.Second),
		kgo.FetchMaxWait(500 * time.Millisecond),
		kgo.MetadataMinAge(250 * time.Millisecond),
		kgo.MetadataMaxAge(5 * time.Second),
		kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }),
		kgo.RequestRetries(300), // With the short backoff, 20 retries would last only 2 seconds.
		kgo.Dialer(requireResponse(dial, 500*time.Millisecond)),
		kgo.WithHooks(new(coordinatorReset)),
	}
}

// franz-go looks for a new coordinator after a failed dial, but not after a request timeout. The
// kernel of a frozen broker still accepts connections, so this dialer also requires a response.
func requireResponse(dial dialFunc, timeout time.Duration) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if ctx.Value(skipDialKey{}) != nil {
			return nil, errDialSkipped
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		if err := probe(ctx, dial, network, address); err != nil {
			return nil, &net.OpError{Op: "dial", Net: network, Err: err}
		}
		return dial(ctx, network, address)
	}
}

// The probe has its own connection, because Kafka allows only one ApiVersions request before SASL.
func probe(ctx context.Context, dial dialFunc, network, address string) error {
	connection, err := dial(ctx, network, address)
	if err != nil {
		return err
	}
	defer connection.Close()
	deadline, _ := ctx.Deadline()
	connection.SetDeadline(deadline)
	request := kmsg.NewRequestFormatter().AppendRequest(nil, &kmsg.ApiVersionsRequest{}, 0)
	if _, err = connection.Write(request); err == nil {
		_, err = io.ReadAtLeast(connection, make([]byte, 4096), 1)
	}
	return err
}

// franz-go 1.22 keeps its cached coordinator if the failed dial was for AddPartitionsToTxn or
// OffsetFetch. It drops the coordinator if the dial of a RetriableRequest fails, so this hook
// follows each failed connection with such a request, and the dialer fails it at once.
type coordinatorReset struct{ client *kgo.Client }

type skipDialKey struct{}

// franz-go does not retry after EPERM.
var errDialSkipped = &net.OpError{Op: "dial", Net: "skipped", Err: syscall.EPERM}

func (reset *coordinatorReset) OnNewClient(client *kgo.Client) { reset.client = client }

func (reset *coordinatorReset) OnBrokerConnect(
	broker kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error,
) {
	if err != nil && !errors.Is(err, errDialSkipped) {
		ctx := context.WithValue(context.Background(), skipDialKey{}, true)
		request := kmsg.NewPtrApiVersionsRequest()
		go reset.client.Broker(int(broker.NodeID)).RetriableRequest(ctx, request)
	}
}
