import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import com.google.gson.JsonParser;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OrdersTest {
    Process broker;
    String bootstrap;

    @BeforeEach
    void startBroker(@TempDir Path data) throws Exception {
        broker = new ProcessBuilder("rollway", "dev", "--json", "--data", data.toString(),
                "--set", "listeners=PLAINTEXT://127.0.0.1:0", "--set", "rollway.http.listen=127.0.0.1:0")
                .redirectError(ProcessBuilder.Redirect.INHERIT).start();
        String ready = broker.inputReader().readLine();
        assertNotNull(ready, "the broker did not start");
        bootstrap = JsonParser.parseString(ready).getAsJsonObject().get("kafka").getAsString();
    }

    @AfterEach
    void stopBroker() throws Exception {
        if (broker != null) {
            broker.destroyForcibly().waitFor();
        }
    }

    @Test
    void roundTrip() throws Exception {
        Map<String, Object> config =
                Map.of("bootstrap.servers", bootstrap, "group.id", "shop", "auto.offset.reset", "earliest");
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            producer.send(new ProducerRecord<>("orders", "one")).get();
            consumer.subscribe(List.of("orders"));
            assertEquals("one", consumer.poll(Duration.ofMinutes(1)).iterator().next().value());
        }
    }
}
