// Writes each line of its input to a topic, reads the topic and searches it, through the death of
// any broker. README.md says how to generate the package that it imports.
//
//	echo "disk error" | go run . HOST:PORT[,HOST:PORT...] TOPIC
package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	pb "example/rollway/v1"
)

var brokers []*grpc.ClientConn

// Any broker will do, so each new attempt goes to the next.
func retry(attempt func(conn *grpc.ClientConn) error) {
	err := attempt(brokers[0])
	for tries := 1; status.Code(err) == codes.Unavailable && tries < 100; tries++ {
		brokers = append(brokers[1:], brokers[0])
		time.Sleep(100 * time.Millisecond)
		err = attempt(brokers[0])
	}
	if err != nil && err != io.EOF { // the end of a stream
		log.Fatal(err)
	}
}

func main() {
	ctx, topic := context.Background(), os.Args[2]
	for _, address := range strings.Split(os.Args[1], ",") {
		conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			log.Fatal(err)
		}
		brokers = append(brokers, conn)
	}

	// With a producer and a sequence, a request that is sent again is not stored again.
	write := &pb.ProduceRequest{Topic: topic, Producer: fmt.Sprint(rand.Uint64(), rand.Uint64())}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		write.Sequence++
		write.Records = []*pb.Record{{Value: lines.Bytes()}}
		retry(func(conn *grpc.ClientConn) error {
			stored, err := pb.NewBrokerServiceClient(conn).Produce(ctx, write)
			if err == nil {
				fmt.Println("wrote", stored.Partitions[0], stored.Offsets[0])
			}
			return err
		})
	}

	// With the offsets that it has been told, a stream goes on where the last one broke.
	read := &pb.ConsumeRequest{Topic: topic, UntilEnd: true, Offsets: map[int32]int64{}}
	retry(func(conn *grpc.ClientConn) error {
		stream, err := pb.NewBrokerServiceClient(conn).Consume(ctx, read)
		for err == nil {
			var message *pb.ConsumeResponse
			message, err = stream.Recv()
			for _, record := range message.GetRecords() {
				fmt.Println("read", string(record.Value))
			}
			for partition, next := range message.GetNext() {
				read.Offsets[partition] = next
			}
		}
		return err
	})

	var matches []*pb.Match
	search := &pb.SearchRequest{Query: "error", Topics: []string{topic}}
	retry(func(conn *grpc.ClientConn) error {
		stream, err := pb.NewSearchServiceClient(conn).Search(ctx, search)
		for matches = nil; err == nil; {
			var message *pb.SearchResponse
			message, err = stream.Recv()
			matches = append(matches, message.GetMatches()...)
		}
		return err
	})
	for _, match := range matches {
		fmt.Println("found", string(match.Record.Value))
	}
}
