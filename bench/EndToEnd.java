import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Records of 1 KB at a fixed rate to all partitions in turn, and a consumer of them, both with their
 * defaults. Each line of the input, BOOTSTRAP TOPIC RECORDS_A_SECOND SECONDS, is answered with one
 * JSON object. A record's time runs from when it was due, so a producer that is held up hides nothing.
 */
public class EndToEnd {
    private final KafkaProducer<byte[], byte[]> producer;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final List<TopicPartition> partitions;

    EndToEnd(String bootstrap, String topic) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap);
        producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        partitions = producer.partitionsFor(topic).stream()
            .map(p -> new TopicPartition(topic, p.partition())).toList();
        consumer.assign(partitions);
        partitions.forEach(consumer::position);
    }

    long[] receive(int count) {
        long[] nanos = new long[count];
        for (int n = 0; n < count;)
            for (var record : consumer.poll(Duration.ofSeconds(1)))
                nanos[n++] = System.nanoTime() - ByteBuffer.wrap(record.value()).getLong();
        Arrays.sort(nanos);
        return nanos;
    }

    String measure(int rate, double seconds) throws Exception {
        int count = (int) (rate * seconds);
        var received = CompletableFuture.supplyAsync(() -> receive(count));
        long began = System.nanoTime();
        for (int i = 0; i < count; i++) {
            long due = began + i * 1_000_000_000L / rate;
            while (System.nanoTime() < due)
                LockSupport.parkNanos(due - System.nanoTime());
            TopicPartition to = partitions.get(i % partitions.size());
            byte[] value = ByteBuffer.allocate(1000).putLong(due).array();
            producer.send(new ProducerRecord<>(to.topic(), to.partition(), null, value));
        }
        long[] nanos = received.get(2, TimeUnit.MINUTES);
        return String.format(Locale.ROOT, "{\"records\":%d,\"p50_ms\":%f,\"p99_ms\":%f,\"p999_ms\":%f}", count,
            nanos[count / 2] / 1e6, nanos[(int) (count * 0.99)] / 1e6, nanos[(int) (count * 0.999)] / 1e6);
    }

    public static void main(String[] args) {
        Map<String, EndToEnd> byTopic = new HashMap<>();
        try (Scanner input = new Scanner(System.in)) {
            while (input.hasNextLine()) {
                String[] words = input.nextLine().split(" ");
                EndToEnd clients = byTopic.computeIfAbsent(words[1], topic -> new EndToEnd(words[0], topic));
                System.out.println(clients.measure(Integer.parseInt(words[2]), Double.parseDouble(words[3])));
            }
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0); // the clients' threads would go on
    }
}
