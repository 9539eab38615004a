import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Three share consumers: QueueWorkers BROKER GROUP TOPIC. A value says what to do with its record.
 * Prints "got VALUE" for each delivery, and "done VALUE" when the broker has confirmed an accept.
 * In the mode batch_optimized the client fetches ahead, and hands out such records even after their
 * lock has ended. Those consumers print "refused VALUE" when an acknowledgement has failed.
 */
public class QueueWorkers {
    public static void main(String[] args) {
        Thread.setDefaultUncaughtExceptionHandler((thread, e) -> {
            e.printStackTrace();
            System.exit(1);
        });
        for (String mode : List.of("batch_optimized", "record_limit", "batch_optimized")) {
            new Thread(() -> consume(args[0], args[1], args[2], mode)).start();
        }
    }

    static AcknowledgeType verdict(ConsumerRecord<String, String> record) {
        if (record.value().startsWith("bad")) {
            return AcknowledgeType.REJECT;
        }
        boolean fails = record.value().startsWith("flaky") && record.deliveryCount().get() < 2;
        return fails ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT;
    }

    static void consume(String broker, String group, String topic, String mode) {
        Map<String, Object> config = Map.of("bootstrap.servers", broker, "group.id", group,
            "share.acknowledgement.mode", "explicit", "share.acquire.mode", mode,
            "max.poll.records", 50);
        var strings = new StringDeserializer();
        var consumer = new KafkaShareConsumer<>(config, strings, strings);
        consumer.subscribe(List.of(topic));
        for (long round = 1; ; round++) {
            var records = consumer.poll(Duration.ofSeconds(1));
            boolean renews = round % 10 == 0;
            for (var record : records) {
                System.out.println("got " + record.value());
                consumer.acknowledge(record, renews ? AcknowledgeType.RENEW : verdict(record));
            }
            consumer.commitSync().forEach((partition, error) -> {
                for (var record : records.records(partition.topicPartition())) {
                    if (error.isEmpty() && !renews && verdict(record) == AcknowledgeType.ACCEPT) {
                        System.out.println("done " + record.value());
                    } else if (error.isPresent() && mode.equals("batch_optimized")) {
                        System.out.println("refused " + record.value());
                    }
                }
            });
        }
    }
}
