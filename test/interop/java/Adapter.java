// The adapter of kafka-clients 3.9 and 4: see ../matrix/README.md.
import java.time.Duration;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.Utils;

public class Adapter {
    static String broker, name;
    static volatile boolean stopping;

    public static void main(String[] args) throws Exception {
        broker = args[1];
        name = args[2];
        switch (args[0]) {
            case "version" -> System.out.println(version());
            case "produce" -> produce(args[3]);
            case "member" -> member(args[3]);
            case "relay" -> relay(args[3]);
            case "admin" -> admin();
            default -> throw new IllegalArgumentException(args[0]);
        }
    }

    static String version() {
        var build = new Properties();
        try {
            build.load(Admin.class.getResourceAsStream("/kafka/kafka-version.properties"));
        } catch (java.io.IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
        return build.getProperty("version");
    }

    /** With the broker, and the login of ROLLWAY_COMMAND_CONFIG if there is one. */
    static Map<String, Object> reaching(Map<String, Object> more) {
        var settings = new HashMap<>(more);
        var file = System.getenv("ROLLWAY_COMMAND_CONFIG");
        try {
            if (file != null)
                Utils.loadProps(file).forEach((key, value) -> settings.put((String) key, value));
        } catch (java.io.IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
        settings.put("bootstrap.servers", broker);
        return settings;
    }

    static Producer<String, String> producer(String key, String value) {
        return new KafkaProducer<>(reaching(Map.of(key, value)),
                new StringSerializer(), new StringSerializer());
    }

    static Consumer<String, String> consumer(String mode, boolean autoCommit) {
        var settings = reaching(Map.of(
                "group.id", name, "auto.offset.reset", "earliest", "enable.auto.commit", autoCommit,
                "auto.commit.interval.ms", 200, "isolation.level", "read_committed"));
        settings.putAll(mode.equals("consumer") ? Map.of("group.protocol", mode)
                : Map.of("session.timeout.ms", 6000, "heartbeat.interval.ms", 300));
        if (mode.equals("static"))
            settings.putAll(Map.of("group.instance.id", "one", "session.timeout.ms", 120000));
        if (mode.equals("cooperative"))
            settings.put("partition.assignment.strategy", List.of(CooperativeStickyAssignor.class));
        var text = new StringDeserializer();
        var consumer = new KafkaConsumer<>(settings, text, text);
        consumer.subscribe(List.of(name));
        return consumer;
    }

    static void produce(String codecs) {
        for (var codec : codecs.split(",")) {
            try (var producer = producer("compression.type", codec)) {
                for (int n = 0; n < 100; n++)
                    producer.send(new ProducerRecord<>(name + "-" + codec, "%0500d".formatted(n)));
            }
        }
    }

    static void member(String mode) {
        var closed = new CompletableFuture<Void>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            stopping = true;
            closed.join();
        }));
        try (var consumer = consumer(mode, true)) {
            while (!stopping)
                consumer.poll(Duration.ofMillis(200)).forEach(r -> System.out.println(r.value()));
        } finally {
            closed.complete(null);
        }
    }

    static void relay(String stallAt) throws Exception {
        var producer = producer("transactional.id", name);
        producer.initTransactions();
        var consumer = consumer("eager", false);
        while (true) {
            for (var r : consumer.poll(Duration.ofSeconds(1))) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>(name + "-out", r.value()));
                producer.sendOffsetsToTransaction(Map.of(new TopicPartition(name, r.partition()),
                        new OffsetAndMetadata(r.offset() + 1)), consumer.groupMetadata());
                if (r.value().equals(stallAt)) {
                    System.out.println("stalled");
                    Thread.sleep(Long.MAX_VALUE);
                }
                producer.commitTransaction();
            }
        }
    }

    static void admin() throws Exception {
        try (var a = Admin.create(reaching(Map.of()))) {
            var topic = new NewTopic(name + "-new", 2, (short) 1);
            a.createTopics(List.of(topic.configs(Map.of("retention.ms", "123456")))).all().get();
            a.createPartitions(Map.of(topic.name(), NewPartitions.increaseTo(3))).all().get();
            a.deleteTopics(List.of(name + "-old")).all().get();
            var resource = new ConfigResource(ConfigResource.Type.TOPIC, name);
            System.out.println("config " + a.describeConfigs(List.of(resource)).all().get());
            System.out.println("groups " + a.listConsumerGroups().all().get());
            var group = a.describeConsumerGroups(List.of(name)).all().get().get(name);
            System.out.println("state " + group.state());
            System.out.println("offset " + a.listConsumerGroupOffsets(name).all().get());
            a.deleteConsumerGroups(List.of(name)).all().get();
        }
    }
}
