// Kafka Streams' word count, exactly once: WordCount HOST:PORT STATE_DIR [KEY=VALUE...].
// Counts are in RocksDB.
import java.util.*;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;

public class WordCount {
    public static void main(String[] args) {
        var settings = new Properties();
        settings.putAll(Map.of("application.id", "word-count", "bootstrap.servers", args[0],
                "state.dir", args[1], "processing.guarantee", "exactly_once_v2",
                "default.key.serde", Serdes.StringSerde.class,
                "default.value.serde", Serdes.StringSerde.class,
                // Without the cache each count is written, so a repeated or lost one shows.
                "statestore.cache.max.bytes", 0, "commit.interval.ms", 1000,
                "session.timeout.ms", 6000, "heartbeat.interval.ms", 1000));
        for (int i = 2; i < args.length; i++)
            settings.put(args[i].split("=")[0], args[i].split("=")[1]);
        var builder = new StreamsBuilder();
        builder.<String, String>stream("lines").flatMapValues(line -> List.of(line.split(" ")))
                .groupBy((key, word) -> word).count()
                .toStream().mapValues(count -> count.toString()).to("counts");
        var streams = new KafkaStreams(builder.build(), settings);
        streams.setUncaughtExceptionHandler(error -> {
            error.printStackTrace();
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
        streams.start();
    }
}
