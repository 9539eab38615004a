// Transactions with Kafka's Java clients; run by Suite.

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A topic, a transactional id and a group of one name, with their clients. */
final class Transactions {
    interface Scenario {
        void run(Transactions t) throws Exception;
    }

    private final String name = "it-java-txn-" + System.nanoTime();
    private final TopicPartition partition = new TopicPartition(name, 0);
    private final Admin admin = Suite.admin();
    private final KafkaConsumer<String, String> consumer;
    private final KafkaProducer<String, String> producer;

    private Transactions(int timeoutMs) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, 1, (short) 1))).all().get();
        Properties p = Suite.base();
        p.putAll(Map.of("group.id", name, "isolation.level", "read_committed",
            "enable.auto.commit", false, "transactional.id", name,
            "transaction.timeout.ms", timeoutMs));
        consumer = new KafkaConsumer<>(p, new StringDeserializer(), new StringDeserializer());
        producer = new KafkaProducer<>(p, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
    }

    static void all() {
        test("commits and aborts with offsets", 600000, Transactions::commitsAndAborts);
        test("the admin client fences a producer", 600000, Transactions::fencing);
        test("the admin client aborts in a partition", 600000, Transactions::forcedAbort);
        test("a time-out", 10000, Transactions::timeOut);
    }

    private static void test(String what, int timeoutMs, Scenario scenario) {
        Suite.test("transactions: " + what, () -> {
            Transactions t = new Transactions(timeoutMs);
            try (t.admin; t.consumer; t.producer) {
                scenario.run(t);
            }
        });
    }

    private void send(String value) throws Exception {
        producer.send(new ProducerRecord<>(name, value)).get();
    }

    private List<String> readUpTo(long end) {
        List<String> values = new ArrayList<>();
        consumer.assign(List.of(partition));
        consumer.seek(partition, 0);
        for (int i = 0; i < 600 && consumer.position(partition) < end; i++) {
            consumer.poll(Duration.ofMillis(100)).forEach(r -> values.add(r.value()));
        }
        Suite.same(end, consumer.position(partition));
        return values;
    }

    private void commitsAndAborts() throws Exception {
        for (int i = 0; i < 6; i++) {
            producer.beginTransaction();
            send("v" + i);
            producer.sendOffsetsToTransaction(
                Map.of(partition, new OffsetAndMetadata(i)), consumer.groupMetadata());
            if (i % 2 == 0) {
                producer.commitTransaction();
            } else {
                producer.abortTransaction();
            }
        }
        producer.beginTransaction();
        producer.commitTransaction();
        Suite.same(List.of("v0", "v2", "v4"), readUpTo(12));
        Suite.same(4L, consumer.committed(consumer.assignment()).get(partition).offset());
    }

    private void fencing() throws Exception {
        producer.beginTransaction();
        send("open");
        Suite.same(TransactionState.ONGOING,
            admin.describeTransactions(List.of(name)).description(name).get().state());
        admin.fenceProducers(List.of(name)).all().get();
        Suite.fails(InvalidProducerEpochException.class, () -> send("fenced"));
        Suite.same(List.of(), readUpTo(2));
    }

    private void forcedAbort() throws Exception {
        producer.beginTransaction();
        send("open");
        var state = admin.describeProducers(List.of(partition)).partitionResult(partition).get()
            .activeProducers().get(0);
        Suite.same(0L, state.currentTransactionStartOffset().getAsLong());
        admin.abortTransaction(new AbortTransactionSpec(
            partition, state.producerId(), (short) state.producerEpoch(), 0)).all().get();
        Suite.same(List.of(), readUpTo(2));
    }

    private void timeOut() throws Exception {
        producer.beginTransaction();
        send("slow");
        Suite.same(List.of(), readUpTo(2));
        Suite.fails(InvalidProducerEpochException.class, () -> send("late"));
    }
}
