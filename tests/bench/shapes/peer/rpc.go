package main

import (
	"context"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
)

const (
	messageBytesMax = 64 << 20
	streamWindow    = 1 << 20
	connWindow      = 4 << 20
	otlpService     = "opentelemetry.proto.collector.logs.v1.LogsService"
	otlpExport      = "/" + otlpService + "/Export"
)

// rawCodec hands messages on as bytes.
type rawCodec struct{}

func (rawCodec) Name() string { return "proto" }

func (rawCodec) Marshal(message any) (mem.BufferSlice, error) {
	return mem.BufferSlice{mem.SliceBuffer(message.([]byte))}, nil
}

func (rawCodec) Unmarshal(data mem.BufferSlice, message any) error {
	*message.(*[]byte) = data.Materialize()
	return nil
}

func dial(options ...grpc.CallOption) *grpc.ClientConn {
	trust := insecure.NewCredentials()
	if settings.TLS {
		trust = must(credentials.NewClientTLSFromFile(settings.CAFile, ""))
	}
	return must(grpc.NewClient("passthrough:///"+settings.Target,
		grpc.WithTransportCredentials(trust),
		grpc.WithInitialWindowSize(streamWindow),
		grpc.WithInitialConnWindowSize(connWindow),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(rawCodec{})),
		grpc.WithDefaultCallOptions(options...),
	))
}

// callContext has the token, if the shape has TLS.
func callContext() context.Context {
	if !settings.TLS {
		return context.Background()
	}
	return metadata.AppendToOutgoingContext(context.Background(), "authorization", "Bearer "+settings.Token)
}

func call(conn *grpc.ClientConn, method string, request []byte) (answer []byte, err error) {
	err = conn.Invoke(callContext(), method, request, &answer)
	return answer, err
}

type methods map[string]func(request []byte) []byte

// serve answers unary calls at an address.
func serve(address, service string, answers methods) {
	identity := insecure.NewCredentials()
	if settings.TLS {
		identity = must(credentials.NewServerTLSFromFile(settings.CertFile, settings.KeyFile))
	}
	server := grpc.NewServer(
		grpc.Creds(identity),
		grpc.InitialWindowSize(streamWindow),
		grpc.InitialConnWindowSize(connWindow),
		grpc.ForceServerCodecV2(rawCodec{}),
		grpc.MaxRecvMsgSize(messageBytesMax),
	)
	description := &grpc.ServiceDesc{ServiceName: service}
	for name, answer := range answers {
		handler := func(_ any, _ context.Context, read func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
			var request []byte
			if err := read(&request); err != nil {
				return nil, err
			}
			return answer(request), nil
		}
		description.Methods = append(description.Methods, grpc.MethodDesc{MethodName: name, Handler: handler})
	}
	server.RegisterService(description, nil)
	listener := must(net.Listen("tcp", address))
	go func() { check(server.Serve(listener)) }()
}
