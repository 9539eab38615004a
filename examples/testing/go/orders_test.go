package orders

import (
	"context"
	"encoding/json"
	"os/exec"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// startBroker runs a broker until the test ends, and returns its bootstrap address.
func startBroker(t *testing.T) string {
	broker := exec.CommandContext(t.Context(), "rollway", "dev", "--json", "--data", t.TempDir(),
		"--set", "listeners=PLAINTEXT://127.0.0.1:0", "--set", "rollway.http.listen=127.0.0.1:0")
	broker.Stderr = t.Output()
	output, err := broker.StdoutPipe()
	if err == nil {
		err = broker.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = broker.Wait() }) // the context has killed it
	var ready struct{ Kafka string }
	if err := json.NewDecoder(output).Decode(&ready); err != nil {
		t.Fatal("the broker did not start: ", err)
	}
	return ready.Kafka
}

func TestRoundTrip(t *testing.T) {
	client, err := kgo.NewClient(kgo.SeedBrokers(startBroker(t)),
		kgo.AllowAutoTopicCreation(), kgo.ConsumeTopics("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("one")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	fetches := client.PollFetches(ctx)
	if records := fetches.Records(); len(records) != 1 || string(records[0].Value) != "one" {
		t.Fatal("unexpected records: ", records, fetches.Err())
	}
}
