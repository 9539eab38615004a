package main

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

var saramaVerbs = map[string]func(){"version": version, "produce": saramaProduce,
	"member": saramaMember, "relay": saramaRelay, "admin": saramaAdmin}

func saramaConfig() *sarama.Config {
	c := sarama.NewConfig()
	saramaLogin(c)
	c.Version = sarama.MaxVersion
	c.Net.MaxOpenRequests = 1
	c.Producer.Idempotent = true
	c.Producer.RequiredAcks = sarama.WaitForAll
	c.Producer.Return.Successes = true
	c.Consumer.IsolationLevel = sarama.ReadCommitted
	c.Consumer.Offsets.Initial = sarama.OffsetOldest
	c.Consumer.Offsets.AutoCommit.Interval = 200 * time.Millisecond
	c.Consumer.Group.Session.Timeout = 6 * time.Second
	c.Consumer.Group.Heartbeat.Interval = 300 * time.Millisecond
	return c
}

func saramaMessage(topic string, value []byte) *sarama.ProducerMessage {
	return &sarama.ProducerMessage{Topic: topic, Value: sarama.ByteEncoder(value)}
}

func saramaProduce() {
	for _, codec := range strings.Split(argument, ",") {
		c := saramaConfig()
		check(c.Producer.Compression.UnmarshalText([]byte(codec)))
		var messages []*sarama.ProducerMessage
		for n := range 100 {
			messages = append(messages, saramaMessage(name+"-"+codec, fmt.Appendf(nil, "%0500d", n)))
		}
		check(must(sarama.NewSyncProducer([]string{broker}, c)).SendMessages(messages))
	}
}

type session = sarama.ConsumerGroupSession
type handler func(session, *sarama.ConsumerMessage)

func (handler) Setup(session) error   { return nil }
func (handler) Cleanup(session) error { return nil }
func (h handler) ConsumeClaim(s session, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		h(s, message)
	}
	return nil
}

func saramaConsume(c *sarama.Config, h handler) {
	group := must(sarama.NewConsumerGroup([]string{broker}, name, c))
	for ctx.Err() == nil {
		check(group.Consume(ctx, []string{name}, h))
	}
	check(group.Close())
}

func saramaMember() {
	c := saramaConfig()
	switch argument {
	case "static":
		c.Consumer.Group.InstanceId = "one"
		c.Consumer.Group.Session.Timeout = 2 * time.Minute
	case "cooperative":
		c.Consumer.Group.Rebalance.GroupStrategies[0] = sarama.NewBalanceStrategyCooperativeSticky()
	}
	saramaConsume(c, func(s session, m *sarama.ConsumerMessage) {
		fmt.Println(string(m.Value))
		s.MarkMessage(m, "")
	})
}

func saramaRelay() {
	c := saramaConfig()
	c.Producer.Transaction.ID = name
	producer := must(sarama.NewSyncProducer([]string{broker}, c))
	var oneTransaction sync.Mutex
	saramaConsume(c, func(_ session, m *sarama.ConsumerMessage) {
		oneTransaction.Lock()
		defer oneTransaction.Unlock()
		check(producer.BeginTxn())
		_, _, err := producer.SendMessage(saramaMessage(name+"-out", m.Value))
		check(err)
		check(producer.AddMessageToTxn(m, name, nil))
		stallIfAsked(m.Value)
		check(producer.CommitTxn())
	})
}

func saramaAdmin() {
	a := must(sarama.NewClusterAdmin([]string{broker}, saramaConfig()))
	detail := sarama.TopicDetail{NumPartitions: 2, ReplicationFactor: 1, ConfigEntries: retention}
	check(a.CreateTopic(name+"-new", &detail, false))
	check(a.CreatePartitions(name+"-new", 3, nil, false))
	check(a.DeleteTopic(name + "-old"))
	resource := sarama.ConfigResource{Type: sarama.TopicResource, Name: name}
	fmt.Println("config", must(a.DescribeConfig(resource)))
	fmt.Println("groups", must(a.ListConsumerGroups()))
	fmt.Println("state", must(a.DescribeConsumerGroups([]string{name}))[0].State)
	fmt.Println("offset", must(a.ListConsumerGroupOffsets(name, nil)).GetBlock(name, 0).Offset)
	check(a.DeleteConsumerGroup(name))
}
