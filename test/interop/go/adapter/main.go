// The adapters of franz-go, sarama and kafka-go (see ../../matrix/README.md), with the client's name in front.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path"
	"runtime/debug"
	"syscall"
	"time"
)

var (
	client, verb, broker, name, argument = os.Args[1], os.Args[2], os.Args[3], os.Args[4], os.Args[5]

	ctx, _    = signal.NotifyContext(context.Background(), syscall.SIGTERM)
	retention = map[string]*string{"retention.ms": new("123456")}
)

func main() {
	map[string]map[string]func(){"franz-go": franzVerbs, "sarama": saramaVerbs,
		"kafka-go": kafkaGoVerbs}[client][verb]()
}

func version() {
	info, _ := debug.ReadBuildInfo()
	for _, module := range info.Deps {
		if path.Base(module.Path) == client {
			fmt.Println(module.Version[1:])
		}
	}
}

func stallIfAsked(value []byte) {
	if string(value) == argument {
		fmt.Println("stalled")
		time.Sleep(time.Hour)
	}
}

func check(err error) {
	if err != nil && ctx.Err() == nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
