// Appends each record to a file, as a line of JSON.
//
//	go run ./sink 127.0.0.1:50063 wet.jsonl
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log"
	"net"
	"os"

	pb "example.com/weather/conveyor/sinkpb"
	"example.com/weather/protection"
	"google.golang.org/grpc"
)

type sink struct {
	pb.UnimplementedSinkServiceServer
	file *os.File
}

func (s sink) WriteBatch(_ context.Context, request *pb.WriteBatchRequest) (*pb.WriteBatchResponse, error) {
	response := &pb.WriteBatchResponse{
		BatchId: request.Batch.GetBatchId(),
		Status:  pb.WriteStatus_WRITE_STATUS_SUCCESS,
	}
	var lines bytes.Buffer
	for _, record := range request.Batch.GetRecords() {
		line := map[string]any{"metadata": record.Metadata, "payload": string(record.Payload)}
		if err := json.NewEncoder(&lines).Encode(line); err != nil {
			return nil, err
		}
		response.Results = append(response.Results, &pb.RecordWriteResult{RecordId: record.Id, Success: true})
	}
	if _, err := s.file.Write(lines.Bytes()); err != nil {
		return nil, err
	}
	// The answer acks the records at their source, so they must be on disk first.
	return response, s.file.Sync()
}

// open removes half a line that a crash has left. The router sends its record again.
func open(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(file)
	if err != nil {
		return nil, err
	}
	return file, file.Truncate(int64(bytes.LastIndexByte(text, '\n') + 1))
}

func main() {
	file, err := open(os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	listener, err := net.Listen("tcp", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	// By default, gRPC refuses a message above 4 MiB. The router sends up to 64 MiB.
	server := grpc.NewServer(protection.For(listener), grpc.MaxRecvMsgSize(64<<20))
	pb.RegisterSinkServiceServer(server, sink{file: file})
	log.Fatal(server.Serve(listener))
}
