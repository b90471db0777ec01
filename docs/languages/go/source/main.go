// Serves the lines of a file. The number of a line is its sequence number.
//
//	go run ./source 127.0.0.1:50060 days.jsonl
package main

import (
	"bufio"
	"bytes"
	"cmp"
	"log"
	"net"
	"os"

	"example.com/weather/conveyor/commonpb"
	pb "example.com/weather/conveyor/sourcepb"
	"example.com/weather/protection"
	"google.golang.org/grpc"
)

// A batch must fit into a message, so long lines end it early.
const batchBytesMax = 1 << 20

type source struct {
	pb.UnimplementedSourceServiceServer
	path string
}

func (s source) PullRecords(request *pb.PullRequest, stream pb.SourceService_PullRecordsServer) error {
	// The router stores the position, and says where to go on.
	var start uint64
	for _, at := range request.Start {
		if at.Partition == 0 {
			start = at.NextSequence
		}
	}
	size := int(min(cmp.Or(request.MaxBatchRecords, 100), 100))
	file, err := os.Open(s.path)
	if err != nil {
		return err
	}
	defer file.Close()
	batch := &commonpb.RecordBatch{}
	batchBytes := 0
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 64<<20) // the largest message
	for number := uint64(1); lines.Scan(); number++ {
		if number < start {
			continue
		}
		isFull := len(batch.Records) == size || batchBytes+len(lines.Bytes()) > batchBytesMax
		if len(batch.Records) > 0 && isFull {
			if err := stream.Send(batch); err != nil {
				return err
			}
			batch = &commonpb.RecordBatch{}
			batchBytes = 0
		}
		batch.Records = append(batch.Records, &commonpb.Record{
			Id:      &commonpb.RecordId{SourceId: request.SourceId, SequenceNumber: number},
			Payload: bytes.Clone(lines.Bytes()),
		})
		batchBytes += len(lines.Bytes())
	}
	if len(batch.Records) > 0 {
		if err := stream.Send(batch); err != nil {
			return err
		}
	}
	return lines.Err()
}

func main() {
	listener, err := net.Listen("tcp", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	server := grpc.NewServer(protection.For(listener))
	pb.RegisterSourceServiceServer(server, source{path: os.Args[2]})
	log.Fatal(server.Serve(listener))
}
