// Pushes each line of its input as a fresh event. Several copies can run at once.
//
//	echo hello | go run ./producer 10.0.0.1:50051,10.0.0.2:50051 people
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"log"
	"os"
	"strings"
	"time"

	pb "example.com/weather/conveyor/sourcepb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
)

// A dead machine closes no connection. Only a ping without an answer shows that it is gone.
var pings = keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 10 * time.Second}

type producer struct {
	routers []pb.SourceRouterClient
	current int
}

// push returns nil when the event is settled. Each attempt has the same key.
func (p *producer) push(sourceID string, payload []byte) error {
	event := &pb.FreshEvent{Payload: payload, IdempotencyKey: rand.Text()}
	request := &pb.PushEventsRequest{SourceId: sourceID, Events: []*pb.FreshEvent{event}}
	for {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		_, err := p.routers[p.current].Push(ctx, request)
		cancel()
		switch status.Code(err) {
		case codes.Unavailable:
			// Only this code changes the router. After a timeout, the router still has the event.
			p.current = (p.current + 1) % len(p.routers)
			fallthrough
		case codes.DeadlineExceeded, codes.FailedPrecondition:
			log.Print("pushing again: ", err)
			time.Sleep(time.Second)
		default:
			return err
		}
	}
}

func main() {
	var p producer
	for address := range strings.SplitSeq(os.Args[1], ",") {
		connection, err := grpc.NewClient(address,
			grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithKeepaliveParams(pings))
		if err != nil {
			log.Fatal(err)
		}
		defer connection.Close()
		p.routers = append(p.routers, pb.NewSourceRouterClient(connection))
	}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		if err := p.push(os.Args[2], lines.Bytes()); err != nil {
			log.Fatal(err)
		}
	}
	if err := lines.Err(); err != nil {
		log.Fatal(err)
	}
}
