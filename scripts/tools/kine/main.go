// Command kine runs kine's gRPC server on its in-memory backend, at the address in its argument.
// kine's own program links all its databases, and takes minutes to build.
package main

import (
	"context"
	"log"
	"net"
	"os"
	"sync"
	"time"

	"github.com/k3s-io/kine/pkg/drivers"
	"github.com/k3s-io/kine/pkg/drivers/memory"
	"github.com/k3s-io/kine/pkg/server"
	"google.golang.org/grpc"
)

// emulatedVersion is a release that Lattice can follow, so the version alone does not reveal kine.
const emulatedVersion = "3.6.11"

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: kine HOST:PORT")
	}
	log.Fatal(serve(context.Background(), os.Args[1]))
}

func serve(ctx context.Context, address string) error {
	_, backend, err := memory.New(ctx, &sync.WaitGroup{}, &drivers.Config{})
	if err != nil {
		return err
	}
	if err := backend.Start(ctx); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	services := grpc.NewServer()
	server.New(backend, "http", 5*time.Second, emulatedVersion).Register(services)
	log.Print("kine is listening")
	return services.Serve(listener)
}
