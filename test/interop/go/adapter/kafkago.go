package main

import (
	"fmt"
	"time"

	"github.com/segmentio/kafka-go"
)

var kafkaGoVerbs = map[string]func(){"version": version, "member": kafkaGoMember}

// kafka-go also delivers transaction markers, which only their keys and timestamps tell apart.
func kafkaGoMember() {
	r := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{broker}, Topic: name, GroupID: name,
		IsolationLevel: kafka.ReadCommitted, MaxWait: 2 * time.Second})
	for m := must(r.ReadMessage(ctx)); ctx.Err() == nil; m = must(r.ReadMessage(ctx)) {
		fmt.Printf("%d %d %x %s\n", m.Offset, m.Time.UnixMilli(), m.Key, m.Value)
	}
	check(r.Close())
}
