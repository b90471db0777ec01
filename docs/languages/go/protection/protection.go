// Package protection protects a service. Beyond loopback, ./access must be the folder access/services.
package protection

import (
	"crypto/tls"
	"crypto/x509"
	"log"
	"net"
	"os"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

// For returns the option for a server on this listener. It ends the program if a file is missing.
func For(listener net.Listener) grpc.ServerOption {
	if listener.Addr().(*net.TCPAddr).IP.IsLoopback() {
		return grpc.EmptyServerOption{}
	}
	own, err := tls.LoadX509KeyPair("access/cert.pem", "access/key.pem")
	if err != nil {
		log.Fatal(err)
	}
	authority, err := os.ReadFile("access/ca.pem")
	if err != nil {
		log.Fatal(err)
	}
	// Routers, sidecars and the operator have a client's certificate of this authority.
	callers := x509.NewCertPool()
	callers.AppendCertsFromPEM(authority)
	return grpc.Creds(credentials.NewTLS(&tls.Config{
		Certificates: []tls.Certificate{own},
		ClientCAs:    callers,
		ClientAuth:   tls.RequireAndVerifyClientCert,
	}))
}
