// Pushes each line of its input as a fresh event. Several copies can run at once.
//
//	echo hello | go run ./producer 127.0.0.1:50051 people
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"log"
	"os"
	"time"

	pb "example.com/weather/conveyor/sourcepb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
)

// push returns nil when the event is settled. Each attempt has the same key.
func push(router pb.SourceRouterClient, sourceID string, payload []byte) error {
	event := &pb.FreshEvent{Payload: payload, IdempotencyKey: rand.Text()}
	request := &pb.PushEventsRequest{SourceId: sourceID, Events: []*pb.FreshEvent{event}}
	for {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		_, err := router.Push(ctx, request)
		cancel()
		switch status.Code(err) {
		case codes.Unavailable, codes.DeadlineExceeded, codes.FailedPrecondition:
			log.Print("pushing again: ", err)
			time.Sleep(time.Second)
		default:
			return err
		}
	}
}

func main() {
	connection, err := grpc.NewClient(os.Args[1], grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		log.Fatal(err)
	}
	defer connection.Close()
	router := pb.NewSourceRouterClient(connection)
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		if err := push(router, os.Args[2], lines.Bytes()); err != nil {
			log.Fatal(err)
		}
	}
	if err := lines.Err(); err != nil {
		log.Fatal(err)
	}
}
