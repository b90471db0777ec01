// Pushes each line of its input as a fresh event. Several copies can run at once.
//
//	echo hello | go run ./producer 127.0.0.1:50051 people
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"log"
	mathrand "math/rand/v2"
	"os"
	"sync/atomic"
	"time"

	"example.com/weather/conveyor/commonpb"
	pb "example.com/weather/conveyor/sourcepb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

type producer struct {
	router     pb.SourceRouterClient
	sourceID   string
	producerID string
	partition  uint32
	count      atomic.Uint64 // only pairs a record with its ack
}

// push returns when the event is settled. Each attempt has the same key.
func (p *producer) push(payload []byte) {
	id := &commonpb.RecordId{
		SourceId:       p.sourceID,
		Partition:      p.partition,
		SequenceNumber: p.count.Add(1),
		IdempotencyKey: []byte(rand.Text()),
	}
	batch := &commonpb.RecordBatch{Records: []*commonpb.Record{{Id: id, Payload: payload}}}
	request := &pb.PushRequest{
		ProducerId: p.producerID,
		Traits:     &commonpb.ProducerTraits{FreshPartition: &p.partition},
		Msg:        &pb.PushRequest_Batch{Batch: batch},
	}
	for err := p.send(request); err != nil; err = p.send(request) {
		log.Print("pushing again: ", err)
		time.Sleep(time.Second)
	}
}

func (p *producer) send(request *pb.PushRequest) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	stream, err := p.router.PushRecords(ctx)
	if err != nil {
		return err
	}
	result := errors.New("the stream ended without an ack")
	for sent := false; ; {
		answer, err := stream.Recv()
		if err == io.EOF {
			return result
		}
		if err != nil {
			return err
		}
		if !sent && answer.GetCredits().GetCredits() > 0 {
			sent = true
			// The stream ends after the ack.
			if err := errors.Join(stream.Send(request), stream.CloseSend()); err != nil {
				return err
			}
		}
		for _, ack := range answer.GetAck().GetRecordAcks() {
			result = nil
			if ack.Status == pb.AckStatus_ACK_STATUS_REJECTED {
				result = errors.New(ack.ErrorMessage)
			}
		}
	}
}

func main() {
	connection, err := grpc.NewClient(os.Args[1], grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		log.Fatal(err)
	}
	defer connection.Close()
	events := producer{
		router:     pb.NewSourceRouterClient(connection),
		sourceID:   os.Args[2],
		producerID: rand.Text(),
		partition:  1<<30 + mathrand.Uint32N(1<<30),
	}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		events.push([]byte(lines.Text()))
	}
	if err := lines.Err(); err != nil {
		log.Fatal(err)
	}
}
