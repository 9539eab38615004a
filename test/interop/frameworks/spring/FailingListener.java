// A Spring listener that fails on every record: FailingListener BROKER TOPIC. Spring writes the
// dead letters.
import java.util.Map;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.util.backoff.FixedBackOff;

public class FailingListener {
    public static void main(String[] args) throws InterruptedException {
        var producers = new DefaultKafkaProducerFactory<>(
            Map.<String, Object>of("bootstrap.servers", args[0]),
            new StringSerializer(), new StringSerializer());
        var consumers = new DefaultKafkaConsumerFactory<>(
            Map.<String, Object>of("bootstrap.servers", args[0], "group.id", "spring",
                                   "auto.offset.reset", "earliest"),
            new StringDeserializer(), new StringDeserializer());
        var properties = new ContainerProperties(args[1]);
        properties.setMessageListener((MessageListener<String, String>) record -> {
            throw new IllegalStateException("card declined");
        });
        var container = new KafkaMessageListenerContainer<>(consumers, properties);
        var recoverer = new DeadLetterPublishingRecoverer(new KafkaTemplate<>(producers));
        container.setCommonErrorHandler(new DefaultErrorHandler(recoverer, new FixedBackOff(0, 0)));
        container.start();
        Thread.currentThread().join();
    }
}
