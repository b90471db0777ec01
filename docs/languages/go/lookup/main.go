// Finds advice for the weather of a record.
//
//	go run ./lookup 127.0.0.1:50062
package main

import (
	"context"
	"log"
	"net"
	"os"
	"strings"

	pb "example.com/weather/conveyor/lookuppb"
	"example.com/weather/protection"
	"google.golang.org/grpc"
)

var advice = map[string]string{"rain": "take an umbrella", "snow": "wear boots"}

type lookup struct {
	pb.UnimplementedLookupServiceServer
}

func (lookup) BatchLookup(_ context.Context, request *pb.BatchLookupRequest) (*pb.BatchLookupResponse, error) {
	response := &pb.BatchLookupResponse{}
	for _, record := range request.Records {
		var key []string
		for _, field := range request.KeyFields {
			key = append(key, record.Metadata[field])
		}
		result := &pb.LookupResponse{OriginalId: record.Id, Status: pb.LookupStatus_LOOKUP_STATUS_NOT_FOUND}
		if found, ok := advice[strings.Join(key, "/")]; ok {
			result.Status = pb.LookupStatus_LOOKUP_STATUS_FOUND
			result.LookupData = map[string][]byte{"advice": []byte(found)}
		}
		response.Results = append(response.Results, result)
	}
	return response, nil
}

func main() {
	listener, err := net.Listen("tcp", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	// By default, gRPC refuses a message above 4 MiB. The router sends up to 64 MiB.
	server := grpc.NewServer(protection.For(listener), grpc.MaxRecvMsgSize(64<<20))
	pb.RegisterLookupServiceServer(server, lookup{})
	log.Fatal(server.Serve(listener))
}
