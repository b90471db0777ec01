// Keeps the wet days, and adds their temperature in Fahrenheit.
//
//	go run ./transform 127.0.0.1:50061
package main

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"net"
	"os"

	"example.com/weather/conveyor/commonpb"
	pb "example.com/weather/conveyor/transformpb"
	"example.com/weather/protection"
	"google.golang.org/grpc"
)

// change returns false for a dry day. The changed record keeps its id, its key and its cells.
func change(record *commonpb.Record) (keep bool, err error) {
	var day map[string]any
	if err := json.Unmarshal(record.Payload, &day); err != nil {
		return false, err
	}
	precipitation, hasPrecipitation := day["precipitation"].(float64)
	celsius, hasCelsius := day["temp_max"].(float64)
	weather, hasWeather := day["weather"].(string)
	if !hasPrecipitation || !hasCelsius || !hasWeather {
		return false, errors.New("it needs precipitation, temp_max and weather")
	}
	day["fahrenheit"] = celsius*9/5 + 32
	if record.Metadata == nil {
		record.Metadata = map[string]string{}
	}
	record.Metadata["weather"] = weather
	record.Payload, err = json.Marshal(day)
	return precipitation > 0, err
}

type transform struct {
	pb.UnimplementedTransformServiceServer
}

func (transform) ProcessBatch(_ context.Context, request *pb.ProcessBatchRequest) (*pb.ProcessBatchResponse, error) {
	response := &pb.ProcessBatchResponse{BatchId: request.InputBatch.GetBatchId()}
	for _, record := range request.InputBatch.GetRecords() {
		result := &pb.TransformResult{OriginalId: record.Id}
		switch keep, err := change(record); {
		case err != nil:
			result.Status = pb.TransformStatus_TRANSFORM_STATUS_ERROR
			result.ErrorMessage = "not a day: " + err.Error()
			// No retry can help, so the record becomes a dead letter at once.
			result.RecordAtFault = true
		case keep:
			result.Status = pb.TransformStatus_TRANSFORM_STATUS_SUCCESS
			result.OutputRecords = []*commonpb.Record{record}
		default:
			result.Status = pb.TransformStatus_TRANSFORM_STATUS_FILTERED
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
	pb.RegisterTransformServiceServer(server, transform{})
	log.Fatal(server.Serve(listener))
}
