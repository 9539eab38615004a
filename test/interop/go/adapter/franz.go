package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

var franzVerbs = map[string]func(){"version": version, "produce": franzProduce,
	"member": franzMember, "relay": franzRelay, "admin": franzAdmin}

func franzProduce() {
	codecs := map[string]kgo.CompressionCodec{"none": kgo.NoCompression(),
		"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
		"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression()}
	for _, codec := range strings.Split(argument, ",") {
		c := must(kgo.NewClient(franzOptions(kgo.DefaultProduceTopic(name+"-"+codec),
			kgo.ProducerBatchCompression(codecs[codec]))...))
		for n := range 100 {
			c.Produce(ctx, kgo.StringRecord(fmt.Sprintf("%0500d", n)), nil)
		}
		check(c.Flush(ctx))
	}
}

func franzGroup(more ...kgo.Opt) []kgo.Opt {
	return append(franzOptions(kgo.ConsumerGroup(name), kgo.ConsumeTopics(name),
		kgo.SessionTimeout(6 * time.Second), kgo.HeartbeatInterval(300 * time.Millisecond),
		kgo.FetchMaxWait(500 * time.Millisecond), kgo.FetchIsolationLevel(kgo.ReadCommitted())), more...)
}

func franzMember() {
	mode := map[string][]kgo.Opt{
		"eager":    {kgo.Balancers(kgo.RangeBalancer())},
		"static":   {kgo.InstanceID("one"), kgo.SessionTimeout(2 * time.Minute)},
		"consumer": {kgo.ServerSideBalancer()},
	}[argument]
	mode = append(mode, kgo.AutoCommitInterval(200*time.Millisecond))
	c := must(kgo.NewClient(franzGroup(mode...)...))
	for ctx.Err() == nil {
		fetches := c.PollFetches(ctx)
		check(fetches.Err())
		fetches.EachRecord(func(r *kgo.Record) { fmt.Println(string(r.Value)) })
	}
	c.Close()
}

func franzRelay() {
	s := must(kgo.NewGroupTransactSession(franzGroup(kgo.TransactionalID(name))...))
	for ctx.Err() == nil {
		fetches := s.PollRecords(ctx, 1)
		check(fetches.Err())
		fetches.EachRecord(func(r *kgo.Record) {
			check(s.Begin())
			check(s.ProduceSync(ctx, &kgo.Record{Topic: name + "-out", Value: r.Value}).FirstErr())
			stallIfAsked(r.Value)
			must(s.End(ctx, kgo.TryCommit))
		})
	}
}

func franzAdmin() {
	a := must(kadm.NewOptClient(franzOptions()...))
	must(a.CreateTopic(ctx, 2, 1, retention, name+"-new"))
	must(a.UpdatePartitions(ctx, 3, name+"-new"))
	must(a.DeleteTopic(ctx, name+"-old"))
	for _, config := range must(a.DescribeTopicConfigs(ctx, name))[0].Configs {
		if config.Key == "retention.ms" {
			fmt.Println("config", config.MaybeValue())
		}
	}
	fmt.Println("groups", must(a.ListGroups(ctx)).Groups())
	fmt.Println("state", must(a.DescribeGroups(ctx, name))[name].State)
	fmt.Println("offset", must(a.FetchOffsets(ctx, name))[name][0].At)
	must(a.DeleteGroup(ctx, name))
}
