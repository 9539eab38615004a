//! The adapter of rust-rdkafka: see ../../matrix/README.md.
use futures_executor::block_on;
use rdkafka::admin::{AdminClient, AdminOptions, NewPartitions, NewTopic};
use rdkafka::admin::{ResourceSpecifier, TopicReplication};
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::producer::{BaseProducer, BaseRecord, Producer};
use rdkafka::{ClientConfig, Message, Offset, TopicPartitionList};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::Arc;
use std::time::Duration;

type Outcome<T = ()> = Result<T, Box<dyn std::error::Error>>;
const WAIT: Duration = Duration::from_secs(60);

fn main() -> Outcome {
    let args: Vec<String> = std::env::args().collect();
    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", &args[2]);
    match args[1].as_str() {
        "version" => version(),
        "produce" => produce(config, &args[3], &args[4]),
        "member" => member(config, &args[3], &args[4]),
        "relay" => relay(config, &args[3], &args[4]),
        "admin" => admin(config, &args[3]),
        verb => Err(verb.into()),
    }
}

fn version() -> Outcome {
    let mut quoted = include_str!("../Cargo.toml").split('"');
    let pinned = quoted.find_map(|s| s.strip_prefix('=')).ok_or("no pin")?;
    let (_, library) = rdkafka::util::get_rdkafka_version();
    println!("{pinned}, librdkafka {library}");
    Ok(())
}

fn send(producer: &BaseProducer, topic: &str, value: &[u8]) -> Outcome {
    let record = BaseRecord::<(), _>::to(topic).payload(value);
    Ok(producer.send(record).map_err(|(error, _)| error)?)
}

fn produce(mut config: ClientConfig, name: &str, codecs: &str) -> Outcome {
    config.set("enable.idempotence", "true");
    for codec in codecs.split(',') {
        let producer = config.set("compression.type", codec).create()?;
        let topic = format!("{name}-{codec}");
        for n in 0..100 {
            send(&producer, &topic, format!("{n:0500}").as_bytes())?;
        }
        producer.flush(WAIT)?;
    }
    Ok(())
}

fn subscribe(mut config: ClientConfig, name: &str, mode: &str) -> Outcome<BaseConsumer> {
    config.set("auto.offset.reset", "earliest");
    config.set("auto.commit.interval.ms", "200");
    if mode != "consumer" {
        let session = if mode == "static" { "120000" } else { "6000" };
        config.set("session.timeout.ms", session);
        config.set("heartbeat.interval.ms", "300");
    }
    match mode {
        "consumer" => config.set("group.protocol", mode),
        "static" => config.set("group.instance.id", "one"),
        "cooperative" => config.set("partition.assignment.strategy", "cooperative-sticky"),
        _ => config.set("partition.assignment.strategy", "roundrobin"),
    };
    let consumer: BaseConsumer = config.set("group.id", name).create()?;
    consumer.subscribe(&[name])?;
    Ok(consumer)
}

/// poll() also tells of connections that were lost; the library makes them again by itself.
fn matters<T>(polled: &rdkafka::error::KafkaResult<T>) -> bool {
    use rdkafka::error::RDKafkaErrorCode::{AllBrokersDown, BrokerTransportFailure};
    let code = polled.as_ref().err().and_then(|e| e.rdkafka_error_code());
    !matches!(code, Some(AllBrokersDown | BrokerTransportFailure))
}

fn member(config: ClientConfig, name: &str, mode: &str) -> Outcome {
    let stop = Arc::new(AtomicBool::new(false));
    signal_hook::flag::register(signal_hook::consts::SIGTERM, stop.clone())?;
    let consumer = subscribe(config, name, mode)?;
    while !stop.load(Ordering::Relaxed) {
        if let Some(record) = consumer.poll(Duration::from_millis(200)).filter(matters) {
            println!("{}", record?.payload_view::<str>().ok_or("no value")??);
        }
    }
    Ok(())
}

fn relay(mut config: ClientConfig, name: &str, stall_at: &str) -> Outcome {
    let producer: BaseProducer = config.clone().set("transactional.id", name).create()?;
    producer.init_transactions(WAIT)?;
    config.set("enable.auto.commit", "false");
    let consumer = subscribe(config, name, "eager")?;
    for record in consumer.iter().filter(matters) {
        let record = record?;
        let value = record.payload().ok_or("no value")?;
        let next = Offset::Offset(record.offset() + 1);
        let mut offsets = TopicPartitionList::new();
        offsets.add_partition_offset(name, record.partition(), next)?;
        producer.begin_transaction()?;
        send(&producer, &format!("{name}-out"), value)?;
        let group = consumer.group_metadata().ok_or("no group")?;
        producer.send_offsets_to_transaction(&offsets, &group, WAIT)?;
        if value == stall_at.as_bytes() {
            println!("stalled");
            std::thread::sleep(Duration::MAX);
        }
        producer.commit_transaction(WAIT)?;
    }
    Ok(())
}

fn admin(mut config: ClientConfig, name: &str) -> Outcome {
    let a: AdminClient<_> = config.create()?;
    let (new, options) = (format!("{name}-new"), AdminOptions::new());
    let topic = NewTopic::new(&new, 2, TopicReplication::Fixed(1)).set("retention.ms", "123456");
    block_on(a.create_topics([&topic], &options))?;
    block_on(a.create_partitions([&NewPartitions::new(&new, 3)], &options))?;
    block_on(a.delete_topics(&[&format!("{name}-old")], &options))?;
    let settings = block_on(a.describe_configs([&ResourceSpecifier::Topic(name)], &options))?;
    println!("config {settings:?}");
    let consumer: BaseConsumer = config.set("group.id", name).create()?;
    for group in consumer.fetch_group_list(Some(name), WAIT)?.groups() {
        println!("groups {}\nstate {}", group.name(), group.state());
    }
    let mut partitions = TopicPartitionList::new();
    partitions.add_partition(name, 0);
    println!("offset {:?}", consumer.committed_offsets(partitions, WAIT)?);
    block_on(a.delete_groups(&[name], &options))?;
    Ok(())
}
