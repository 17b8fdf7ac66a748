// Command impostor poses as an etcd that gives bad answers. Its arguments name them; the first is given at port 3000, the next at 3001.
package main

import (
	"fmt"
	"log"
	"net"
	"os"

	"github.com/cozystack/etcd-operator/internal/etcd/impostor"
)

func main() {
	all := impostor.Misbehaviors(os.Getenv("POD_IP"))
	for i, name := range os.Args[1:] {
		listener, err := net.Listen("tcp", fmt.Sprint(":", 3000+i))
		if err != nil {
			log.Fatal(err)
		}
		impostor.Serve(listener, all[name])
	}
	select {}
}
